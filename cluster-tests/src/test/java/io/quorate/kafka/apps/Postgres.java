/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.Programs;
import io.quorate.live.LiveCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Debian's PostgreSQL with logical decoding, in a directory and on a port of its own. */
final class Postgres implements AutoCloseable {
    static final String USER = "postgres";

    /** PostgreSQL refuses to run as root. */
    private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

    final String port = LiveCluster.freePorts(1).get(0).toString();

    private final Path programs;
    private final Path directory;

    /** @param directory an empty one that every user can reach */
    Postgres(Path directory) throws IOException {
        this.directory = directory;
        try (Stream<Path> versions = Files.list(Path.of(Programs.file("/usr/lib/postgresql")))) {
            programs = versions.max(Comparator.naturalOrder()).orElseThrow().resolve("bin");
        }
        if (IS_ROOT) {
            Files.setOwner(
                    directory,
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(USER));
        }
        run(
                "initdb",
                "--pgdata=data",
                "--username=" + USER,
                "--auth=trust",
                "--encoding=UTF8",
                "--no-locale",
                "--no-sync");
        run(
                "pg_ctl",
                "start",
                "--pgdata=data",
                "--log=server.log",
                "--options=-h 127.0.0.1 -p " + port
                        + " -k '' -c wal_level=logical -c fsync=off -c shared_buffers=16MB");
    }

    void execute(String sql) throws IOException {
        run("psql", "--no-psqlrc", "--host=127.0.0.1", "--port=" + port, "--username=" + USER, "--command=" + sql);
    }

    private void run(String program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("env", "--chdir=" + directory));
        if (IS_ROOT) {
            command.addAll(List.of("setpriv", "--reuid=" + USER, "--regid=" + USER, "--clear-groups"));
        }
        command.add(programs.resolve(program).toString());
        command.addAll(List.of(arguments));
        try (Driver process = Driver.inProcess(command)) {
            process.finish();
        }
    }

    @Override
    public void close() throws IOException {
        run("pg_ctl", "stop", "--pgdata=data", "--mode=immediate");
    }
}
