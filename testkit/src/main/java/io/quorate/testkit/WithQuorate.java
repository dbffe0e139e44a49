/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Gives JUnit Jupiter tests a cluster. Test methods, lifecycle methods and constructors may then have parameters of the
 * types {@link TestCluster} and {@link io.quorate.client.QuorateClient}.
 *
 * <p>On a class, all tests share one cluster and run one at a time. After each test its faults are
 * {@linkplain TestCluster#restore ended}, but its topics stay. On a method, the test has a cluster of its own.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@ExtendWith(QuorateExtension.class)
@Execution(ExecutionMode.SAME_THREAD)
public @interface WithQuorate {
    /** The number of nodes. Three survive the loss of one. */
    int nodes() default 1;

    /** Whether the nodes serve HTTP too. */
    boolean http() default false;

    /** Whether the nodes require TLS, a login and rights. The client of the test is the administrator. */
    boolean secure() default false;

    /** Settings of all nodes, each as {@code key=value}. */
    String[] settings() default {};
}
