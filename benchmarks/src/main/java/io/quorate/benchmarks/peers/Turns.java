/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import java.util.ArrayList;
import java.util.List;

/** One round in which the throughput is measured without a feature and with it. */
record Turns(double without, double with) {
    interface Run {
        double recordsPerSecond(boolean withFeature) throws InterruptedException;
    }

    /** Single rounds differ by a tenth, so it takes dozens to show a change of a few percent. */
    static List<Turns> measure(int count, Run run) throws InterruptedException {
        List<Turns> rounds = new ArrayList<>();
        for (int round = 0; round < count; round++) {
            rounds.add(take(round, run));
        }
        return rounds;
    }

    /** The order changes from round to round, so that a drift favours neither. */
    private static Turns take(int round, Run run) throws InterruptedException {
        boolean withFirst = round % 2 == 0;
        double first = run.recordsPerSecond(withFirst);
        double second = run.recordsPerSecond(!withFirst);
        return withFirst ? new Turns(second, first) : new Turns(first, second);
    }

    /** Returns three cells of a table: both throughputs, and the change in percent. */
    static String cells(List<Turns> rounds) {
        return Comparison.cell(rounds, Turns::without, "%,.0f")
                + " | " + Comparison.cell(rounds, Turns::with, "%,.0f")
                + " | " + Comparison.cell(rounds, round -> 100 * (round.with() / round.without() - 1), "%+.1f");
    }
}
