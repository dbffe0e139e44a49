/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import java.io.File;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.ServerSocket;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("scenarios")
@DisplayName("Without OpenTelemetry on the class path")
@Timeout(300)
class WithoutTracesTest {
    /**
     * The loader must live as long as this JVM. Java unloads a loader's native libraries with it, and Netty's library then
     * unregisters its methods from the classes that the other tests use.
     */
    private static ClassLoader loader;

    @Test
    @DisplayName("a node and a client ask for none of its classes, and a node with an endpoint says what it lacks")
    void nothingIsLoaded() throws Exception {
        List<String> asked = new CopyOnWriteArrayList<>();
        // It stays open, because threads of the libraries may still load classes while they end.
        loader = new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.startsWith("io.opentelemetry.")) {
                    asked.add(name);
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }
        };

        run(AppendAndConsume.class);
        assertEquals(List.of(), asked);

        RuntimeException refusal = assertThrows(RuntimeException.class, () -> run(StartWithEndpoint.class));
        assertTrue(refusal.getMessage().contains("needs opentelemetry-exporter-otlp"), refusal::toString);
    }

    private static URL[] classPath() throws MalformedURLException {
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return urls.toArray(URL[]::new);
    }

    private static void run(Class<?> program) throws Exception {
        ClassLoader usual = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            ((Callable<?>) loader.loadClass(program.getName()).getConstructor().newInstance()).call();
        } finally {
            Thread.currentThread().setContextClassLoader(usual);
        }
    }

    public static final class AppendAndConsume implements Callable<Integer> {
        @Override
        public Integer call() throws Exception {
            byte[] traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".getBytes(US_ASCII);
            try (TestCluster cluster =
                    TestCluster.start(TestClusterConfig.ofNodes(1).withHttp())) {
                cluster.createTopic("orders", 1);
                try (Producer producer = cluster.client().producer("orders", ProducerConfig.DEFAULT);
                        Consumer consumer = cluster.client().consumer("orders", ConsumerConfig.DEFAULT)) {
                    producer.send(LogRecord.of(new byte[1]).withHeader("traceparent", traceparent))
                            .get();
                    consumer.run(record -> consumer.stop());
                }
                HttpRequest scrape = HttpRequest.newBuilder(
                                cluster.node(1).httpUri().resolve("/metrics"))
                        .build();
                return HttpClient.newHttpClient()
                        .send(scrape, HttpResponse.BodyHandlers.discarding())
                        .statusCode();
            }
        }
    }

    public static final class StartWithEndpoint implements Callable<Integer> {
        @Override
        public Integer call() throws Exception {
            try (ServerSocket collector = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                    TestCluster cluster = TestCluster.start(TestClusterConfig.ofNodes(1)
                            .withSetting("traces.endpoint", "http://127.0.0.1:" + collector.getLocalPort()))) {
                return cluster.nodes().size();
            }
        }
    }
}
