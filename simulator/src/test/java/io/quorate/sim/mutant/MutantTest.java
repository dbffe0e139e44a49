/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.scenario.Reduction;
import io.quorate.sim.soak.MinimiserRun;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the simulator with a few deliberate bugs. {@link MutantTableTest} hunts all of them. */
@Execution(ExecutionMode.CONCURRENT)
@DisplayName("The simulator")
class MutantTest {
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"M03", "M05", "M24", "E83"})
    @Tag("mutants")
    @DisplayName("finds a deliberate bug and names the broken invariant")
    void kills(String id) {
        MutantHunt hunt = new MutantHunt(Mutant.named(id)).run(1, 100);

        assertTrue(hunt.isKilledByItsInvariants(), () -> hunt.mutant() + " ended with " + hunt.fired());
    }

    @Test
    @Tag("mutants")
    @DisplayName(
            "finds a bug, and shortens the failing run to a scenario that breaks the same invariant and has a timeline")
    void minimises() {
        // Any vote exposes this mutant, so every fault can be dropped and every reduction applies.
        MutantHunt hunt = new MutantHunt(Mutant.named("M01")).run(1, 100);
        assertTrue(hunt.isKilledByItsInvariants(), () -> "ended with " + hunt.fired());

        String outcome = hunt.load(MinimiserRun.class.getName()).apply(hunt.killingSeed());

        String[] facts = outcome.lines().findFirst().orElseThrow().split(">");
        assertEquals(facts[0], facts[1], "invariants");
        assertEquals("0", facts[3], () -> "faults: " + outcome);
        assertTrue(outcome.lines().anyMatch("no-faults"::equals), outcome);
        String withoutAll =
                "without " + Arrays.stream(Reduction.values()).map(Enum::name).collect(Collectors.joining(" "));
        assertTrue(outcome.lines().anyMatch(withoutAll::equals), outcome);
        assertTrue(outcome.contains("VIOLATION " + facts[0]), outcome);
        assertTrue(outcome.contains("BecamePreCandidate"), outcome);
    }

    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"C1", "C6"})
    @Tag("mutants")
    @DisplayName("reports nothing for a harmless change")
    void sparesControl(String id) {
        MutantHunt hunt = new MutantHunt(Mutant.named(id)).run(1, 5);

        assertFalse(hunt.isKilled(), () -> "flagged as " + hunt.fired());
    }

    @TestFactory
    @DisplayName("can apply every mutant")
    Stream<DynamicTest> everyMutantApplies() {
        return Mutant.all().stream()
                .map(mutant -> DynamicTest.dynamicTest(mutant.toString(), () -> {
                    Map<?, String> sources = MutantCompiler.sourcesOf(mutant);
                    assertEquals(mutant.isApplicable(), !sources.isEmpty());
                    assertTrue(
                            mutant.by().properties().containsAll(mutant.breaks()),
                            () -> "unknown to " + mutant.by() + ": " + mutant.breaks());
                }));
    }

    @TestFactory
    @Tag("mutants")
    @DisplayName("can compile every mutant")
    Stream<DynamicTest> everyMutantCompiles() {
        return Mutant.all().stream()
                .filter(Mutant::isApplicable)
                .map(mutant -> DynamicTest.dynamicTest(
                        mutant.toString(),
                        () -> assertFalse(MutantCompiler.compile(mutant).isEmpty())));
    }

    @Test
    @DisplayName("has all mutants M01 to M30 and all controls C1 to C4")
    void catalogueIsComplete() {
        List<String> ids = Mutant.all().stream().map(Mutant::id).toList();

        for (int number = 1; number <= 30; number++) {
            String id = String.format(Locale.ROOT, "M%02d", number);
            assertTrue(ids.contains(id), id);
        }
        assertTrue(ids.containsAll(List.of("C1", "C2", "C3", "C4")));
    }
}
