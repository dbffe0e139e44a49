/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.mutant;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.platform.engine.CancellationToken;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the ordinary test that a mutant names, in the program with all mutants. */
final class NamedTestRun {
    record Failure(TestIdentifier test, Throwable cause) {
        @Override
        public String toString() {
            return "found by \"" + test.getDisplayName() + "\": "
                    + cause.toString().lines().findFirst().orElseThrow();
        }
    }

    private final Mutant mutant;
    private final ClassLoader loader;
    private final Method method;

    /** @throws IllegalStateException if the test does not exist, or the mutant cannot be switched off */
    NamedTestRun(Mutant mutant) {
        if (!MutantSchema.has(mutant)) {
            throw new IllegalStateException(mutant + " names a test, so it may change only the bodies of methods");
        }
        this.mutant = mutant;
        this.loader = MutantSchema.loaderOf(mutant);
        String[] names = mutant.fails().split("#", 2);
        try {
            this.method = Stream.of(loader.loadClass(names[0]).getDeclaredMethods())
                    .filter(each -> each.getName().equals(names[1]))
                    .findFirst()
                    .orElseThrow(NoSuchMethodException::new);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    mutant + " names " + mutant.fails() + ", which is neither in node nor in " + Mutant.OUTER_MODULES,
                    e);
        }
    }

    /**
     * Returns the first case of the test that fails with the mutant.
     *
     * @throws AssertionError if that case fails without the mutant too
     */
    Optional<Failure> run() {
        Optional<Failure> found = ActiveMutant.with(
                mutant.id(),
                () -> firstFailure(loader, DiscoverySelectors.selectMethod(method.getDeclaringClass(), method)));
        found.flatMap(failure -> firstFailure(
                        loader, DiscoverySelectors.selectUniqueId(failure.test().getUniqueId())))
                .ifPresent(again -> {
                    throw new AssertionError(mutant.fails() + " fails without " + mutant + " too", again.cause());
                });
        return found;
    }

    /** Runs on this thread, without the settings and listeners of the outer run. The node's tests expect to run one at a time. */
    private static synchronized Optional<Failure> firstFailure(ClassLoader loader, DiscoverySelector tests) {
        List<Failure> failures = new ArrayList<>();
        CancellationToken rest = CancellationToken.create();
        TestExecutionListener listener = new TestExecutionListener() {
            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
                if (result.getStatus() == TestExecutionResult.Status.FAILED) {
                    failures.add(new Failure(test, result.getThrowable().orElseThrow()));
                    rest.cancel();
                }
            }
        };
        Thread thread = Thread.currentThread();
        ClassLoader outer = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            LauncherFactory.create(LauncherConfig.builder()
                            .enableLauncherSessionListenerAutoRegistration(false)
                            .enableTestExecutionListenerAutoRegistration(false)
                            .build())
                    .execute(LauncherDiscoveryRequestBuilder.request()
                            .selectors(tests)
                            .enableImplicitConfigurationParameters(false)
                            .forExecution()
                            .listeners(listener)
                            .cancellationToken(rest)
                            .build());
        } finally {
            thread.setContextClassLoader(outer);
        }
        return failures.stream().findFirst();
    }
}
