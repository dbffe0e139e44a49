/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * The test waits for timers of Kafka's clients, so it runs beside the other tests of its class. It needs topics of its
 * own, and a cluster of its own if it causes a fault.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Execution(ExecutionMode.CONCURRENT)
@interface MostlyWaits {}
