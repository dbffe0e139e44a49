/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientConfig;
import io.quorate.client.Credentials;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Tls;
import io.quorate.kafka.clients.Count;
import io.quorate.kubernetes.Release.Pod;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/**
 * Follows the guide for Kubernetes while a {@link Writer} runs. It is a program of its own, because only a process in the namespaces
 * of that Kubernetes reaches its Services. The arguments name the steps; none means all. Without "install", it goes on with the
 * release that an earlier run has left in the same Kubernetes.
 */
final class Procedures {
    private static final Logger GRPC = Logger.getLogger("io.grpc");

    private final Release release = new Release(Path.of(System.getenv("KUBERNETES")));
    private final Map<String, Executable> steps = new LinkedHashMap<>();
    private QuorateClient client;
    private Writer writer;

    private Procedures() {
        steps.put("install", this::install);
        steps.put("upgrade", this::upgrade);
        steps.put("drain", this::drainWorker);
        steps.put("lose-volume", this::loseVolume);
        steps.put("grow", this::grow);
        steps.put("stop-zone", this::stopZone);
        steps.put("shrink", this::shrink);
        steps.put("renew", this::renewCertificates);
        steps.put("delete-pods", this::deleteAllPods);
    }

    public static void main(String[] names) {
        // It prints a stack whenever the name of a removed node is not found.
        GRPC.setLevel(Level.SEVERE);
        Procedures procedures = new Procedures();
        int exitCode = 1;
        try {
            for (String name : names.length > 0 ? List.of(names) : procedures.steps.keySet()) {
                procedures.run(name);
            }
            exitCode = 0;
        } catch (Throwable failure) {
            failure.printStackTrace(System.out);
            System.out.println(procedures.release.describe());
        } finally {
            System.exit(exitCode);
        }
    }

    /** A step lasts until the leaders are back in their places, because their return makes writers wait too. */
    private void run(String name) throws Throwable {
        long began = System.nanoTime();
        assertTrue(steps.containsKey(name), () -> "the steps are " + steps.keySet() + ", not " + name);
        if (writer == null && !name.equals("install")) {
            startWriter();
        }
        steps.get(name).execute();
        Release.await("the cluster is healthy, and any one zone may fail", () -> {
            Command status = release.quorate("cluster status");
            return status.exitCode() == 0 && status.output().contains("any one zone may fail");
        });
        Release.await(
                "the preferred replicas lead", () -> client.admin().describeTopic(Writer.TOPIC).partitions().stream()
                        .allMatch(partition ->
                                partition.leaderId() == partition.replicas().get(0)));
        int acknowledged = writer.awaitProgress();
        Count count = writer.count(acknowledged);
        System.out.printf(
                Locale.ROOT,
                "%-12s took %3.0f s, longest pause %5.2f s; of %,d records: %s%n",
                name,
                (System.nanoTime() - began) / 1e9,
                writer.longestPause().toMillis() / 1e3,
                acknowledged,
                count);
        assertEquals(Count.NONE, count);
    }

    private void install() throws Exception {
        release.kubectl("create namespace shop").succeeded();
        release.kubectl("label namespace shop pod-security.kubernetes.io/enforce=restricted")
                .succeeded();
        release.kubectl("wait --for=create configmap/kube-root-ca.crt serviceaccount/default --timeout 3m")
                .succeeded();
        // The optimising compilers of five nodes would take most of a small machine.
        String values = "--set image=test/image:1,cpu=100m,minReadySeconds=0,javaOptions=-XX:TieredStopAtLevel=1";
        release.helm(values).refused("there is no Secret log-tls with ca.crt");
        secure("authority").succeeded();

        String notes = release.helm(values + " --wait").succeeded();

        followNotes(notes);
        try (QuorateClient stranger = QuorateClient.connect(config())) {
            QuorateException refusal =
                    assertThrows(QuorateException.class, () -> stranger.admin().listTopics());
            assertEquals("UNAUTHENTICATED", refusal.reason());
        }
        release.quorate("explain --kafka").succeeded();
        startWriter();
    }

    private Command secure(String directory) {
        return Command.run("deploy/helm/secure -n 5 shop log " + release.file(directory));
    }

    /** Runs the commands that Helm has printed. They open a port-forward, through which a token is then made. */
    private void followNotes(String notes) {
        String awaitForward =
                ">forward & trap 'kill $!' EXIT; until grep -qs 7600 forward; do kill -0 $!; sleep 0.1; done";
        String commands = notes.lines()
                .filter(line -> line.startsWith("  "))
                .map(line -> line.replace("&", awaitForward))
                // The internal topics may still be electing.
                .map(line -> line.endsWith("cluster status") ? line + " || [ $? = 3 ]" : line)
                .collect(Collectors.joining("\n"));
        Command.run("PATH=$PWD/bin:$PATH; cd $KUBERNETES; export QUORATE_CONTEXTS_FILE=$PWD/contexts.json\n" + commands
                        + "\nquorate token create --valid-for 1d >token")
                .succeeded();
    }

    private ClientConfig config() {
        return ClientConfig.of(Release.ADDRESS).withTls(Tls.trusting(release.file("log-ca.crt")));
    }

    private void startWriter() {
        if (release.quorate("topic describe " + Writer.TOPIC).exitCode() == 0) {
            release.quorate("topic delete " + Writer.TOPIC).succeeded();
        }
        release.quorate("topic create " + Writer.TOPIC + " --partitions " + Writer.PARTITIONS)
                .succeeded();
        client = QuorateClient.connect(config().withCredentials(Credentials.tokenFile(release.file("token")))
                .withRequestTimeout(Duration.ofMinutes(1)));
        writer = new Writer(client);
        // The first records wait for this JVM.
        writer.awaitProgress();
        writer.longestPause();
    }

    private void upgrade() {
        List<Pod> before = release.pods();
        release.helm("--set settings.raft.tick_ms=0").refused("raft.tick_ms");
        release.helm("--set storage.size=30Gi").refused("must stay 20Gi");
        assertTrue(release.stillRun(before), "a pod has restarted");

        release.helm("--set image=test/image:2,settings.scrub.interval_ms=172800000 --wait")
                .succeeded();

        release.awaitPods(3, before).forEach(pod -> assertEquals("test/image:2", pod.image()));
    }

    private void drainWorker() {
        Pod evicted = inZone("a").get(0);

        release.kubectl("drain " + evicted.worker() + " --delete-emptydir-data --timeout 3m")
                .succeeded();

        Pod moved = release.awaitPods(3, List.of(evicted)).get(evicted.id() - 1);
        assertNotEquals(evicted.worker(), moved.worker());
        release.kubectl("uncordon " + evicted.worker()).succeeded();
    }

    private void loseVolume() throws Exception {
        Pod lost = release.pods().get(1);
        release.helm("--set-json 'stopped=[2]'").succeeded();
        release.kubectl("delete pvc/data-log-2 pod/log-2").succeeded();
        // A pod that was made while its claim was being deleted may wait for that claim.
        release.kubectl("delete pod/log-2 --ignore-not-found").succeeded();
        Release.await(
                "the pod of node 2 runs without the node",
                () -> release.kubectl("logs log-2").output().contains("node 2 waits"));
        assertEquals(
                "lost+found\n",
                release.kubectl("exec log-2 -- ls /var/lib/quorate").succeeded());
        release.helm("--set-json 'stopped=[]'").succeeded();

        Release.await("the metadata leader knows that node 2 has lost its disk", () -> Stream.of(1, 3)
                .map(id -> client.admin().describeCluster("log-" + id + ".shop.svc:7400"))
                .filter(view -> view.metadata().leaderId() == view.answeringNode())
                .anyMatch(view -> view.nodes().get(1).standing().equals("LOST")));
        release.kubectl("wait pdb/log --for=jsonpath={.status.disruptionsAllowed}=0 --timeout 3m")
                .succeeded();
        Path eviction = Files.writeString(
                release.file("eviction.json"),
                "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"log-1\"}}");
        release.kubectl("create --raw /api/v1/namespaces/shop/pods/log-1/eviction -f " + eviction)
                .refused("disruption budget");
        release.quorate("node readmit 2").succeeded();

        release.awaitPods(3, List.of(lost));
    }

    private void grow() {
        List<Pod> before = release.pods();

        release.helm("--set nodes=5 --wait --wait-for-jobs").succeeded();

        release.awaitPods(5, List.of());
        assertTrue(release.stillRun(before), "an old pod has restarted");
        assertEquals(List.of(1, 2, 3, 4, 5), nodesWithReplicas());
    }

    /** Two of five nodes fall silent at once. */
    private void stopZone() {
        List<Pod> stopped = inZone("a");
        assertEquals(2, stopped.size());

        Command.run("worker stop a1; worker stop a2").succeeded();
        writer.awaitProgress();
        client.admin().createTopic("without-zone-a", 1, 3);
        client.admin().deleteTopic("without-zone-a");
        Command.run("worker start a1; worker start a2").succeeded();

        release.awaitPods(5, stopped);
    }

    private void shrink() {
        List<Pod> before = release.pods();

        release.helm("--set nodes=3 --wait").succeeded();

        release.awaitPods(3, List.of());
        assertTrue(release.stillRun(before.subList(0, 3)), "a remaining pod has restarted");
        assertEquals(List.of(1, 2, 3), nodesWithReplicas());
        release.helm("--set nodes=5").refused("the claim data-log-4 is left from an earlier node 4");
        release.kubectl("delete pvc data-log-4 data-log-5").succeeded();
    }

    private void renewCertificates() throws Exception {
        List<Pod> before = release.pods();
        secure("another").refused("name the directory of the first run");
        String earlier = Files.readString(release.file("authority/nodes/node-1.crt"));

        secure("authority").succeeded();

        assertNotEquals(earlier, Files.readString(release.file("authority/nodes/node-1.crt")));
        for (Pod pod : before) {
            String renewed = Files.readString(release.file("authority/nodes/node-" + pod.id() + ".crt"))
                    .lines()
                    .limit(3)
                    .collect(Collectors.joining("\n"));
            Release.await(pod.name() + " shows its new certificate", () -> Command.run(
                            "openssl s_client " + pod.name() + ".shop.svc:7600")
                    .output()
                    .contains(renewed));
        }
        assertTrue(release.stillRun(before), "a pod has restarted");
    }

    private void deleteAllPods() {
        List<Pod> before = release.pods();

        release.kubectl("delete pod log-1 log-2 log-3 --now --wait=false").succeeded();

        release.awaitPods(3, before);
    }

    private List<Pod> inZone(String zone) {
        return release.pods().stream().filter(pod -> pod.zone().equals(zone)).toList();
    }

    private List<Integer> nodesWithReplicas() {
        return client.admin().describeTopic(Writer.TOPIC).partitions().stream()
                .flatMap(partition -> partition.replicas().stream())
                .distinct()
                .sorted()
                .toList();
    }
}
