/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A real nginx or haproxy. */
record ReverseProxy(String name, Process process, int port) implements AutoCloseable {
    private static final Path SHIPPED = Path.of("..", "deploy", "proxy");

    /** Starts nginx in front of one address, with its defaults for proxying. */
    static ReverseProxy nginx(Path directory, String target) throws IOException {
        int port = LiveCluster.freePorts(1).get(0);
        String server = "server { listen 127.0.0.1:%d; location / { proxy_pass http://%s; } }".formatted(port, target);
        return startNginx(directory, port, server);
    }

    /** Starts haproxy in front of one address, with its defaults for proxying. */
    static ReverseProxy haproxy(Path directory, String target) throws IOException {
        int port = LiveCluster.freePorts(1).get(0);
        return startHaproxy(directory, port, """
                listen quorate
                  mode http
                  bind 127.0.0.1:%d
                  server node %s
                """.formatted(port, target));
    }

    /** Starts the proxy of a file in {@code deploy/proxy}. Only the addresses differ: all lead to the target. */
    static ReverseProxy shipped(Path directory, String file, String target) throws IOException {
        return shipped(directory, file, target, UnaryOperator.identity());
    }

    /** @param edit follows an advice in the file's comments */
    static ReverseProxy shipped(Path directory, String file, String target, UnaryOperator<String> edit)
            throws IOException {
        int port = LiveCluster.freePorts(1).get(0);
        String config = edit.apply(Files.readString(SHIPPED.resolve(file)))
                .replaceAll("10\\.0\\.0\\.\\d:7600", target)
                .replaceAll("(listen|bind) :?80\\b", "$1 127.0.0.1:" + port);
        return file.startsWith("nginx") ? startNginx(directory, port, config) : startHaproxy(directory, port, config);
    }

    private static ReverseProxy startNginx(Path directory, int port, String servers) throws IOException {
        Path file = Files.writeString(directory.resolve("nginx.conf"), """
                daemon off; master_process off; pid nginx.pid;
                events {}
                http {
                  access_log off;
                  client_body_temp_path t1; proxy_temp_path t2; fastcgi_temp_path t3; uwsgi_temp_path t4; scgi_temp_path t5;
                  %s
                }
                """.formatted(servers));
        return start(directory, port, "nginx", "-e", "stderr", "-p", directory.toString(), "-c", file.toString());
    }

    private static ReverseProxy startHaproxy(Path directory, int port, String config) throws IOException {
        Path file = Files.writeString(directory.resolve("haproxy.cfg"), config);
        return start(directory, port, "haproxy", "-db", "-f", file.toString());
    }

    private static ReverseProxy start(Path directory, int port, String program, String... arguments)
            throws IOException {
        List<String> command =
                Stream.concat(Stream.of(find(program)), Stream.of(arguments)).toList();
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(program + ".log").toFile())
                .start();
        try {
            Await.until(program + " listens", LiveCluster.START_LIMIT, () -> {
                new Socket(InetAddress.getLoopbackAddress(), port).close();
                return true;
            });
        } catch (AssertionError failure) {
            process.destroyForcibly();
            throw failure;
        }
        return new ReverseProxy(program, process, port);
    }

    /** Debian puts servers into a directory that is not on the path of every user. */
    private static String find(String program) {
        return Stream.of((System.getenv("PATH") + ":/usr/sbin").split(":", -1))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst()
                .orElseThrow(() -> new AssertionError(program + " is not installed"));
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
