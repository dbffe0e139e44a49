/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The rows of the table of clients: how each driver starts, and what its client can do. */
enum Client {
    JAVA_3_9,
    JAVA_4_4,
    JAVA_4_4_KIP_848,
    TOOLS,
    KCAT,
    PYTHON3_KAFKA,
    CONFLUENT,
    CONFLUENT_KIP_848,
    KAFKAJS,
    PLATFORMATIC;

    /** Whether {@code -Dkafka.clients} has this client. */
    boolean isChosen() {
        return name().matches(System.getProperty("kafka.clients", ".*"));
    }

    /** Starts the driver. The package describes verbs and options. */
    Driver start(String verb, List<String> options) throws IOException {
        assumeTrue(isChosen(), "-Dkafka.clients leaves it out");
        List<String> arguments = new ArrayList<>(List.of(verb));
        arguments.addAll(options);
        if (this == JAVA_4_4_KIP_848 || this == CONFLUENT_KIP_848) {
            arguments.add("protocol=consumer");
        }
        return switch (this) {
            case JAVA_3_9 -> Driver.inThread("kafka-clients-3.9", JavaDriver.class, arguments);
            case JAVA_4_4, JAVA_4_4_KIP_848 -> Driver.inThread("kafka-clients-4.4", JavaDriver.class, arguments);
            case TOOLS -> process(Programs.java("kafka-tools", ToolsDriver.class.getName()), arguments);
            case KCAT -> script("/bin/bash", "kcat.sh", arguments);
            case PYTHON3_KAFKA -> script("/usr/bin/python3", "python3_kafka.py", arguments);
            case CONFLUENT, CONFLUENT_KIP_848 -> script(python(), "confluent.py", arguments);
            case KAFKAJS -> script("node", "kafkajs.js", arguments);
            case PLATFORMATIC -> script("node", "platformatic.js", arguments);
        };
    }

    boolean isIdempotent() {
        return this != PYTHON3_KAFKA;
    }

    boolean reportsAcknowledgements() {
        return this != TOOLS && this != KCAT;
    }

    /** The codecs that the client has without further libraries. The tools add nothing to those of their Java client. */
    List<String> codecs() {
        return switch (this) {
            case TOOLS -> List.of("none");
            case PYTHON3_KAFKA, KAFKAJS -> List.of("none", "gzip");
            default -> List.of("none", "gzip", "snappy", "lz4", "zstd");
        };
    }

    /** The mechanisms of SASL. Each client also logs in with a certificate. */
    List<String> mechanisms() {
        return switch (this) {
            case TOOLS, JAVA_4_4_KIP_848 -> List.of("SCRAM-SHA-512"); // They log in as JAVA_4_4 does.
            case KCAT -> List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512");
            default -> List.of("PLAIN", "OAUTHBEARER", "SCRAM-SHA-256", "SCRAM-SHA-512");
        };
    }

    private static String python() {
        return Programs.file("kafka-drivers/target/conda/bin/python");
    }

    private static Driver script(String interpreter, String script, List<String> arguments) throws IOException {
        return process(List.of(interpreter, Programs.file("kafka-drivers/" + script)), arguments);
    }

    private static Driver process(List<String> command, List<String> arguments) throws IOException {
        return Driver.inProcess(
                Stream.concat(command.stream(), arguments.stream()).toList());
    }
}
