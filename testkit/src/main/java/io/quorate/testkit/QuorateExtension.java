/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit;

import io.quorate.client.QuorateClient;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/** Starts the cluster of a {@link WithQuorate} when a test first asks for it, and closes it with its class or method. */
final class QuorateExtension implements ParameterResolver, AfterEachCallback, AfterAllCallback {
    private static final Namespace CLUSTERS = Namespace.create(QuorateExtension.class);

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == TestCluster.class || type == QuorateClient.class;
    }

    @Override
    public synchronized Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        ExtensionContext owner = outwards(context)
                .filter(each -> annotationOf(each).isPresent())
                .findFirst()
                .orElseThrow();
        TestCluster cluster = clusterOf(owner).orElseGet(() -> start(owner));
        return parameter.getParameter().getType() == TestCluster.class ? cluster : cluster.client();
    }

    @Override
    public void afterEach(ExtensionContext context) {
        closeClusterOf(context);
        outwards(context).forEach(each -> clusterOf(each).ifPresent(TestCluster::restore));
    }

    @Override
    public void afterAll(ExtensionContext context) {
        closeClusterOf(context);
    }

    private static TestCluster start(ExtensionContext owner) {
        WithQuorate wanted = annotationOf(owner).orElseThrow();
        TestClusterConfig config = TestClusterConfig.ofNodes(wanted.nodes());
        for (String setting : wanted.settings()) {
            String[] parts = setting.split("=", 2);
            if (parts.length < 2) {
                throw new ExtensionConfigurationException(
                        "write a setting of @WithQuorate as key=value, not \"" + setting + "\"");
            }
            config = config.withSetting(parts[0], parts[1]);
        }
        if (wanted.secure()) {
            config = config.withSecurity();
        }
        TestCluster cluster = TestCluster.start(wanted.http() ? config.withHttp() : config);
        owner.getStore(CLUSTERS).put(owner.getUniqueId(), cluster);
        return cluster;
    }

    /** Only JUnit 5.13 and newer close an AutoCloseable in a store by themselves. */
    private static void closeClusterOf(ExtensionContext owner) {
        if (owner.getStore(CLUSTERS).remove(owner.getUniqueId()) instanceof TestCluster cluster) {
            cluster.close();
        }
    }

    private static Optional<TestCluster> clusterOf(ExtensionContext owner) {
        return Optional.ofNullable(owner.getStore(CLUSTERS).get(owner.getUniqueId(), TestCluster.class));
    }

    private static Optional<WithQuorate> annotationOf(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getElement(), WithQuorate.class);
    }

    /** The test, its class, and the classes around that. */
    private static Stream<ExtensionContext> outwards(ExtensionContext context) {
        return Stream.concat(Stream.of(context), context.getParent().stream().flatMap(QuorateExtension::outwards));
    }
}
