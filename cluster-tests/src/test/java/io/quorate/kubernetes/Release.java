/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.Main;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.output.Terminal;
import io.quorate.live.Await;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The release "log" in the namespace "shop", and the commands of its operator. */
final class Release {
    static final Duration PATIENCE = Duration.ofMinutes(3);
    static final String ADDRESS = "log.shop.svc";

    private static final String PODS = "pods -l app.kubernetes.io/component=node";
    private static final String COLUMNS = "id:.metadata.labels.apps\\.kubernetes\\.io/pod-index,worker:.spec.nodeName,"
            + "container:.status.containerStatuses[0].containerID,image:.spec.containers[0].image,"
            + "ready:.status.containerStatuses[0].ready,deleted:.metadata.deletionTimestamp";

    /** @param container changes with each start of the node */
    record Pod(int id, String worker, String container, String image, boolean ready) {
        String name() {
            return "log-" + id;
        }

        String zone() {
            return worker.substring(0, 1);
        }
    }

    private final Path directory;

    /** @param directory for the operator's files */
    Release(Path directory) {
        this.directory = directory;
    }

    Path file(String name) {
        return directory.resolve(name);
    }

    /** Installs the chart, or changes some of its values. The API server checks the objects, so Helm need not. */
    Command helm(String options) {
        return Command.run("helm -n shop upgrade --install log deploy/helm/quorate --reset-then-reuse-values"
                + " --disable-openapi-validation --timeout "
                + PATIENCE.toSeconds() + "s " + options);
    }

    Command kubectl(String arguments) {
        return Command.run("kubectl -n shop " + arguments);
    }

    /** Runs the command as the administrator, in this JVM. */
    Command quorate(String arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        Terminal terminal = new Terminal(
                InputStream.nullInputStream(), output, new PrintStream(errors, true, UTF_8), false, false, false);
        Map<String, String> environment = Map.of(
                "QUORATE_BOOTSTRAP",
                ADDRESS,
                "QUORATE_CA_FILE",
                file("log-ca.crt").toString(),
                "QUORATE_TOKEN_FILE",
                file("token").toString());
        int exitCode = Main.run(new CliContext(terminal, environment, directory), arguments.split(" "));
        return new Command("quorate " + arguments, exitCode, output.toString(UTF_8), errors.toString(UTF_8));
    }

    /** Returns the pods of the nodes, by id. */
    List<Pod> pods() {
        return kubectl("get " + PODS + " --no-headers -o 'custom-columns=" + COLUMNS + "'")
                .succeeded()
                .lines()
                .map(line -> line.split(" +"))
                .map(row -> new Pod(
                        Integer.parseInt(row[0]),
                        row[1],
                        row[2],
                        row[3],
                        row[4].equals("true") && row[5].equals("<none>")))
                .toList();
    }

    /** Whether the pods still run the containers that they ran. */
    boolean stillRun(List<Pod> pods) {
        return containersOf(pods()).containsAll(containersOf(pods));
    }

    private static List<String> containersOf(List<Pod> pods) {
        return pods.stream().map(Pod::container).toList();
    }

    /** Waits until there are so many pods, all are ready, and none runs one of the earlier containers. */
    List<Pod> awaitPods(int count, List<Pod> replaced) {
        List<String> earlier = containersOf(replaced);
        await(count + " pods are ready, and these are replaced: " + replaced, () -> {
            List<Pod> pods = pods();
            return pods.size() == count
                    && pods.stream().allMatch(pod -> pod.ready() && !earlier.contains(pod.container()));
        });
        return pods();
    }

    static void await(String what, Await.Condition condition) {
        Await.slowly(what, PATIENCE, condition);
    }

    /** Returns what helps to understand a failure. */
    String describe() {
        return kubectl("get nodes,pods,jobs,pvc,pdb,endpointslices -o wide").toString()
                + kubectl("get events --sort-by .lastTimestamp | tail -n 40")
                + kubectl("logs -l app.kubernetes.io/instance=log --prefix --tail 40 --ignore-errors")
                + quorate("cluster status")
                + Command.run("tail -n 4 \"$KUBERNETES\"/logs/* | cut -c -250");
    }
}
