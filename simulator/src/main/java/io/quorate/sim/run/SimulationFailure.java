/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.run;

import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.scenario.Fault;
import io.quorate.sim.scenario.Scenario;
import io.quorate.sim.scenario.SimulationOptions;
import java.util.List;
import java.util.Locale;

/** Reports a run that broke an invariant, with everything needed to repeat it. */
public final class SimulationFailure extends AssertionError {
    private static final long serialVersionUID = 1L;

    private final transient Scenario scenario;
    private final transient SimulationOptions options;
    private final transient List<Fault> faults;
    private final long virtualNanos;
    private final Violation violation;

    SimulationFailure(
            Scenario scenario, long virtualNanos, SimulationOptions options, List<Fault> faults, Violation violation) {
        super(
                String.format(
                        Locale.ROOT,
                        "seed 0x%X, at %d ms of virtual time: %s%n"
                                + "  options: %s%n"
                                + "  replay:  mvn -pl simulator -am test -Dtest=SimulationTest -Dsim.seed=0x%X"
                                + " -Dsurefire.failIfNoSpecifiedTests=false%n"
                                + "  shorter: the same with -Dsim.minimise=true",
                        scenario.seed(),
                        virtualNanos / 1_000_000,
                        violation.getMessage(),
                        options,
                        scenario.seed()),
                violation);
        this.scenario = scenario;
        this.virtualNanos = virtualNanos;
        this.options = options;
        this.faults = List.copyOf(faults);
        this.violation = violation;
    }

    public Invariant invariant() {
        return violation.invariant();
    }

    /** The message of the violation, without the seed and the options. */
    public String detail() {
        return String.valueOf(violation.getMessage());
    }

    public Scenario scenario() {
        return scenario;
    }

    /** The number of nodes that founded the cluster. */
    public int nodes() {
        return options.nodes();
    }

    /** The faults up to the failure. */
    public List<Fault> faults() {
        return faults;
    }

    /** The virtual time of the failure. */
    public long virtualNanos() {
        return virtualNanos;
    }
}
