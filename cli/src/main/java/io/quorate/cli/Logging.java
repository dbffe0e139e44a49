/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import io.quorate.cli.server.LogConfigurator;
import io.quorate.cli.server.LogFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * Decides what is logged, before the first logger exists. A server logs through logback.
 *
 * <p>A client verb prints everything that its user must know. Without {@code --verbose} its libraries log nothing, and
 * logback is not loaded: it takes longer to start than most verbs take to run.
 */
final class Logging {
    private static final String SILENT_PROVIDER = "org.slf4j.helpers.NOP_FallbackServiceProvider";

    private Logging() {}

    static void prepare(List<String> arguments, Map<String, String> environment) {
        boolean verbose = arguments.stream()
                .takeWhile(word -> !word.equals("--"))
                .anyMatch(word -> word.equals("-v") || word.equals("--verbose"));
        boolean server = !arguments.isEmpty() && arguments.get(0).equals("server");
        boolean training = !arguments.isEmpty() && arguments.get(0).equals("training");
        if (training) {
            System.setProperty("QUORATE_LOGLEVEL", "WARN");
        } else if (!server && !verbose) {
            System.setProperty("slf4j.internal.verbosity", "WARN");
            System.setProperty("slf4j.provider", SILENT_PROVIDER);
        }
        // gRPC logs through java.util.logging. Its warnings about lost peers are not useful: the verb or node reports
        // them itself.
        Logger.getLogger("").setLevel(verbose ? Level.INFO : server ? Level.SEVERE : Level.OFF);
        if (server && LogFormat.of(environment).equals(Optional.of(LogFormat.JSON))) {
            System.setProperty(LogConfigurator.FORMAT, LogFormat.JSON.name());
            Logger root = Logger.getLogger("");
            Stream.of(root.getHandlers()).forEach(root::removeHandler);
            root.addHandler(new ToLogback());
        }
    }

    /** Passes gRPC's messages to logback, so that they become JSON too. */
    private static final class ToLogback extends Handler {
        private final SimpleFormatter formatter = new SimpleFormatter();

        @Override
        public void publish(LogRecord record) {
            org.slf4j.Logger log = LoggerFactory.getLogger(String.valueOf(record.getLoggerName()));
            (record.getLevel().equals(Level.SEVERE) ? log.atError() : log.atWarn())
                    .setCause(record.getThrown())
                    .log(formatter.formatMessage(record));
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
