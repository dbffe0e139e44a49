/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.consumer;

import io.quorate.raft.Prng;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.workload.Clients;
import io.quorate.sim.workload.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Runs the members of a classic group as a supervisor would, and makes them leave, crash and freeze. After the faults
 * they must share all partitions in one generation, for longer than a session. It needs {@link ConsumerGroups} beside it.
 */
public final class ClassicGroup implements Workload.Addition {
    private static final int MEMBERS_MAX = 4;
    private static final int SUPERVISE_MILLIS_MAX = 300;
    private static final int FREEZE_MILLIS_MAX = 2_000;
    private static final long REST_MILLIS = ClassicMember.SESSION_MILLIS_MAX * 3 / 2;
    private static final long LIMIT_MILLIS = 30_000;

    private enum Mishap {
        LEAVE,
        CRASH,
        FREEZE,
        REJOIN,
        SECOND_PROCESS
    }

    private final Workload workload;
    private final Clients clients;
    private final Prng prng;
    private final int size;

    /** The places below this number have static members. */
    private final int staticPlaces;

    private final int mishapOneIn;

    /** The latest member of each place. */
    private final Map<Integer, ClassicMember> places = new TreeMap<>();

    private final List<ClassicMember> all = new ArrayList<>();

    private boolean calm;
    private boolean settled;
    private long waitedMillis;

    public ClassicGroup(Workload workload, Clients clients, Prng prng) {
        this.workload = workload;
        this.clients = clients;
        this.prng = prng;
        this.size = 2 + prng.nextInt(MEMBERS_MAX - 1);
        this.staticPlaces = prng.nextInt(2) == 0 ? 0 : 1 + prng.nextInt(size);
        this.mishapOneIn = 2 + prng.nextInt(6);
    }

    @Override
    public void start() {
        supervise(new ClassicMember.Context(
                new SimulatedGroup("classic", false, clients, prng.split()),
                new GenerationChecker(clients.time()::nowNanos),
                new ClassicAssignor(prng.nextInt(2) == 0),
                workload.topics().get(0),
                clients));
    }

    /** Looks after one place, and schedules the next look. */
    private void supervise(ClassicMember.Context context) {
        int place = prng.nextInt(size);
        ClassicMember member = places.get(place);
        if (member == null || member.hasEnded()) {
            start(place, context);
        } else if (!calm && prng.nextInt(mishapOneIn) == 0) {
            switch (Mishap.values()[prng.nextInt(Mishap.values().length)]) {
                case LEAVE -> member.leave();
                case CRASH -> member.crash();
                case FREEZE -> member.freeze(prng.nextInt(FREEZE_MILLIS_MAX));
                case REJOIN -> member.rejoin();
                case SECOND_PROCESS -> start(place, context);
            }
        }
        int pauseMillis = 1 + prng.nextInt(SUPERVISE_MILLIS_MAX);
        if (calm && workload.writersAndOperatorsAreDone()) {
            settled = hasSettled();
            waitedMillis += pauseMillis;
            Violation.require(settled || waitedMillis < LIMIT_MILLIS, Invariant.GENERATION_SETTLES, "%s", unfinished());
        }
        if (settled) {
            running().forEach(ClassicMember::leave);
        } else {
            clients.after(pauseMillis, "supervise-classic", () -> supervise(context));
        }
    }

    private void start(int place, ClassicMember.Context context) {
        ClassicMember member = new ClassicMember(
                context, "c" + all.size(), place < staticPlaces ? "place-" + place : "", prng.split());
        if (calm) {
            member.calmDown();
        }
        places.put(place, member);
        all.add(member);
        member.step();
    }

    private List<ClassicMember> running() {
        return all.stream().filter(member -> !member.hasEnded()).toList();
    }

    private boolean hasSettled() {
        List<ClassicMember> members = running();
        return members.stream().allMatch(member -> member.hasWorkedFor(REST_MILLIS))
                && members.stream().map(ClassicMember::assignedIn).distinct().count() == 1
                && members.stream().mapToInt(ClassicMember::partitions).sum() == ClassicAssignor.ALL;
    }

    @Override
    public void finish() {
        calm = true;
        all.forEach(ClassicMember::calmDown);
    }

    @Override
    public void checkAgain() {}

    @Override
    public List<String> unfinished() {
        return settled ? List.of() : List.of("the classic group has not settled: " + running());
    }
}
