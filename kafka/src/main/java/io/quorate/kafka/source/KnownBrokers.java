/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import io.quorate.kafka.source.Connections.Kind;
import io.quorate.kafka.source.Connections.Route;
import io.quorate.node.links.source.SourceCalls.Leader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntToLongFunction;
import java.util.stream.Stream;

/**
 * The brokers of the source's last description, and how often each may have been replaced. It outlives the connections, so that
 * no count ever falls. Source's thread only.
 */
final class KnownBrokers {
    private final Map<Integer, Long> losses = new HashMap<>();

    /** These count for each broker. */
    private long lossesOfAll;

    private Map<Integer, Address> addresses = Map.of();
    private Optional<String> clusterId = Optional.empty();

    /** The addresses that have failed to describe the source since they last did it, the oldest failure first. */
    private final List<Address> failed = new ArrayList<>();

    private Optional<Address> lastDescriber = Optional.empty();

    void learn(String cluster, Map<Integer, Address> brokers, Address describer) {
        if (clusterId.isPresent() && !clusterId.get().equals(cluster)) {
            lossesOfAll++;
        }
        loseEach((broker, address) -> !address.equals(brokers.get(broker)));
        clusterId = Optional.of(cluster);
        addresses = brokers;
        lastDescriber = Optional.of(describer);
        failed.remove(describer);
    }

    void lose(Address lost) {
        loseEach((broker, address) -> address.equals(lost));
        if (lastDescriber.equals(Optional.of(lost))) {
            // A Quorate that is cut off still answers, without leaders, and then closes the connection.
            onNoDescription(lost);
        }
    }

    private void loseEach(BiPredicate<Integer, Address> isLost) {
        addresses.forEach((broker, address) -> {
            if (isLost.test(broker, address)) {
                losses.merge(broker, 1L, Long::sum);
            }
        });
    }

    /** Follows the end of all connections. The file may name another source from now on. */
    void forget() {
        lossesOfAll++;
        addresses = Map.of();
        clusterId = Optional.empty();
        lastDescriber = Optional.empty();
        failed.clear();
    }

    /** Returns the present count of each broker. Later losses do not change it. */
    IntToLongFunction lossesSoFar() {
        Map<Integer, Long> present = Map.copyOf(losses);
        long ofAll = lossesOfAll;
        return broker -> ofAll + present.getOrDefault(broker, 0L);
    }

    /** Whether the leader's broker is surely still the one that its description has meant. */
    boolean isUnbroken(Leader leader) {
        return addresses.containsKey(leader.broker())
                && leader.lostConnections() == lossesOfAll + losses.getOrDefault(leader.broker(), 0L);
    }

    Route routeTo(int broker, Kind kind) {
        Address address = addresses.get(broker);
        if (address == null) {
            throw RefusedException.unavailable("the source no longer lists broker " + broker + "; describe it again");
        }
        return new Route(address, kind, clusterId);
    }

    /** Returns the addresses that can describe the source, the most promising one first. */
    List<Address> describers(SourceFile file) {
        List<Address> all = Stream.concat(file.bootstrap().stream(), addresses.values().stream())
                .filter(address -> file.allows(address.host(), address.port()))
                .distinct()
                .toList();
        failed.retainAll(all);
        return all.stream()
                .sorted(Comparator.<Address>comparingInt(failed::indexOf)
                        .thenComparing(address -> !lastDescriber.equals(Optional.of(address))))
                .toList();
    }

    void onNoDescription(Address address) {
        failed.remove(address);
        failed.add(address);
    }
}
