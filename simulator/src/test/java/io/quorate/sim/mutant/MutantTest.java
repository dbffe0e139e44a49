/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.sim.run.Simulation;
import io.quorate.sim.scenario.Reduction;
import io.quorate.sim.scenario.Trait;
import io.quorate.sim.soak.MinimiserRun;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the simulator with a few deliberate bugs, and with a tenth of the others: {@code -Dmutants.share=0} to {@code 9}.
 * {@link MutantTableTest} hunts all of them.
 */
@Execution(ExecutionMode.CONCURRENT)
@DisplayName("The simulator")
class MutantTest {
    private static final List<String> ALWAYS = List.of("M01", "M03", "M05", "M24", "E83", "C1", "C6");
    private static final int SHARES = 10;
    private static final int CONTROL_SEEDS = 5;

    /** Neighbours have the same harness and a similar cost, so they go to different shares. */
    private static Stream<Mutant> share(int share) {
        if (share < 0 || share >= SHARES) {
            throw new IllegalArgumentException("mutants.share is " + share + ", and must be 0 to " + (SHARES - 1));
        }
        List<Mutant> others = Mutant.all().stream()
                .filter(mutant -> mutant.isApplicable() && !ALWAYS.contains(mutant.id()))
                .toList();
        return IntStream.range(0, others.size())
                .filter(at -> at % SHARES == share)
                .mapToObj(others::get);
    }

    static Stream<Mutant> chosen() {
        return Stream.concat(
                ALWAYS.stream().map(Mutant::named), share(Integer.parseInt(System.getProperty("mutants.share", "0"))));
    }

    static Stream<Mutant> bugs() {
        return chosen().filter(mutant -> !mutant.isControl());
    }

    static Stream<Mutant> controls() {
        return chosen().filter(Mutant::isControl);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("bugs")
    @Tag("mutants")
    @DisplayName("finds a deliberate bug and names the broken invariant")
    void kills(Mutant mutant) {
        MutantHunt.Outcome outcome = new MutantHunt(mutant).run(1, MutantHunt.SEEDS);

        assertTrue(outcome.isFound(), () -> mutant + " should break " + mutant.breaks() + ", but is " + outcome);
    }

    @Test
    @Tag("mutants")
    @DisplayName(
            "finds a bug, and shortens the failing run to a scenario that breaks the same invariant and has a timeline")
    void minimises() {
        // Any vote exposes this mutant, so every fault can be dropped and every reduction applies.
        MutantHunt hunt = new MutantHunt(Mutant.named("M01"));
        long seed = hunt.run(1, MutantHunt.SEEDS).seed().orElseThrow();

        String outcome = hunt.load(MinimiserRun.class.getName()).apply(seed);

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
    @MethodSource("controls")
    @Tag("mutants")
    @DisplayName("reports nothing for a harmless change")
    void sparesControl(Mutant control) {
        MutantHunt.Outcome outcome = new MutantHunt(control).search(1, CONTROL_SEEDS);

        assertFalse(outcome.isFound(), () -> control + " is " + outcome);
    }

    @Test
    @Tag("mutants")
    @DisplayName("runs a seed in the program with all mutants as in the product, while none is switched on")
    void schemaIsNeutral() throws ReflectiveOperationException {
        Class<?> inSchema = MutantSchema.loaderOf(Mutant.named("M01")).loadClass(Simulation.class.getName());

        assertEquals(
                Simulation.run(1).toString(),
                inSchema.getMethod("run", long.class).invoke(null, 1L).toString());
    }

    @Test
    @DisplayName("hunts each mutant in exactly one share or always, and rejects an unknown share or id")
    void sharesHaveAll() {
        Stream<String> shared =
                IntStream.range(0, SHARES).boxed().flatMap(MutantTest::share).map(Mutant::id);

        assertEquals(
                Mutant.all().stream()
                        .filter(Mutant::isApplicable)
                        .map(Mutant::id)
                        .sorted()
                        .toList(),
                Stream.concat(ALWAYS.stream(), shared).sorted().toList());
        assertThrows(IllegalArgumentException.class, () -> share(SHARES));
        assertThrows(IllegalArgumentException.class, () -> Mutant.named("M00"));
    }

    @TestFactory
    @DisplayName("can apply every mutant")
    Stream<DynamicTest> everyMutantApplies() {
        return Mutant.all().stream()
                .map(mutant -> DynamicTest.dynamicTest(mutant.toString(), () -> {
                    mutant.traits().forEach(Trait::valueOf);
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
                .map(mutant -> DynamicTest.dynamicTest(mutant.toString(), () -> MutantSchema.loaderOf(mutant)));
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
