/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.config.NodeMemory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@DisplayName("A server")
class ServerVerbTest {
    /** Java 25 describes itself with the first text if its cache is whole, and with the second if that is truncated. */
    @ParameterizedTest(name = "the launcher says \"{0}\", and Java \"{1}\"")
    @CsvSource({
        "given,'mixed mode, sharing',false",
        "given,mixed mode,true",
        "outdated,'mixed mode, sharing',true",
        "'',mixed mode,false"
    })
    @DisplayName("warns if a cache was made for it, but Java does not use it")
    void lostCache(String launcher, String java, boolean warns) {
        Properties system = new Properties();
        system.setProperty("quorate.aot", launcher);
        system.setProperty("java.vm.info", java);
        system.setProperty("quorate.memory.heap", "256MiB");
        NodeConfig config = NodeConfigLoader.load(
                Optional.empty(),
                Map.of(),
                List.of("cluster.id=c", "cluster.nodes=1@127.0.0.1:7500", "node.id=1", "data.dir=data"));
        Logger log = (Logger) LoggerFactory.getLogger(ServerVerb.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        Level before = log.getLevel();
        lines.start();
        log.setLevel(Level.WARN);
        log.addAppender(lines);

        try {
            ServerVerb.log(NodeMemory.of(system).orElseThrow(), config, system);
        } finally {
            log.detachAppender(lines);
            log.setLevel(before);
        }

        assertEquals(warns, lines.list.toString().contains("QUORATE_CDS=create quorate training"));
    }
}
