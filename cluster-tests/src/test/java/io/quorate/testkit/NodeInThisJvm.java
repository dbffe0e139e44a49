/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import io.quorate.node.api.NodeApi;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.ServerOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Stands in for the process of a node, with the same variables, ports, directory and log. It shares the loaded and compiled
 * code of the tests, and so costs a fraction of a process. It lies in the test kit's package to use {@link NodeRun}.
 */
public final class NodeInThisJvm {
    private static final Logger NODES = (Logger) LoggerFactory.getLogger("io.quorate.node");
    private static final Level USUAL_LEVEL = NODES.getLevel();

    private final FileAppender<ILoggingEvent> log;
    private volatile boolean hasFailed;

    /** Null after the end. A static field may keep this object, and a server has 16 MiB or more outside the heap. */
    private NodeRun run;

    /** The log gets the lines of the threads that have this node's id. So only one such cluster may run at a time. */
    public NodeInThisJvm(Map<String, String> environment, Path logFile) {
        this(Optional.empty(), environment, logFile);
    }

    public NodeInThisJvm(Optional<Path> configFile, Map<String, String> environment, Path logFile) {
        NodeConfig config = NodeConfigLoader.load(configFile, environment, List.of());
        log = openLog("quorate-" + config.nodeId() + "-", logFile);
        try {
            run = new NodeRun(ServerOptions.of(config, failure -> hasFailed = true));
        } catch (RuntimeException failure) {
            closeLog();
            throw failure;
        }
    }

    private static FileAppender<ILoggingEvent> openLog(String threads, Path file) {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(NODES.getLoggerContext());
        encoder.setPattern("%d{HH:mm:ss.SSS} %-5level %msg%n");
        encoder.start();
        FileAppender<ILoggingEvent> appender = new FileAppender<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getThreadName().startsWith(threads)) {
                    super.append(event);
                }
            }
        };
        appender.setContext(NODES.getLoggerContext());
        appender.setEncoder(encoder);
        appender.setFile(file.toString());
        appender.start();
        NODES.addAppender(appender);
        NODES.setLevel(Level.INFO);
        return appender;
    }

    private void closeLog() {
        NODES.detachAppender(log);
        log.stop();
        if (!NODES.iteratorForAppenders().hasNext()) {
            NODES.setLevel(USUAL_LEVEL);
        }
    }

    public boolean isAlive() {
        return run != null && !hasFailed;
    }

    public boolean isReady() {
        return run.ask(NodeApi::isReady);
    }

    /** Like SIGKILL: the node writes and sends nothing more. */
    public void kill() {
        if (isAlive()) {
            run.pause();
        }
        end(NodeRun::kill);
    }

    /** Like SIGTERM, but it returns when the node has ended. */
    public void stop() {
        end(NodeRun::stop);
    }

    private void end(Consumer<NodeRun> ending) {
        NodeRun last = run;
        if (last != null) {
            run = null;
            ending.accept(last);
            closeLog();
        }
    }
}
