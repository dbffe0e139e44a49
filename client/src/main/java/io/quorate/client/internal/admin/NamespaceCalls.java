/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.admin;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.quorate.client.internal.net.Arguments;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.security.NamespaceAdmin;
import io.quorate.client.security.NamespaceChange;
import io.quorate.v1.AlterNamespaceRequest;
import io.quorate.v1.CreateNamespaceRequest;
import io.quorate.v1.DeleteNamespaceRequest;
import io.quorate.v1.DescribeNamespaceRequest;
import io.quorate.v1.ListNamespacesRequest;
import io.quorate.v1.Namespace;
import io.quorate.v1.NamespaceAmounts;
import io.quorate.v1.NamespaceServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Turns the requests of {@link NamespaceAdmin} into calls. */
public final class NamespaceCalls implements NamespaceAdmin {
    private final SecurityCalls calls;

    public NamespaceCalls(Cluster cluster) {
        this.calls = new SecurityCalls(cluster);
    }

    @Override
    public NamespaceInfo create(String prefix, NamespaceChange values) {
        AlterNamespaceRequest all = toWire(prefix, values);
        CreateNamespaceRequest request = CreateNamespaceRequest.newBuilder()
                .setPrefix(prefix)
                .setLimits(all.getLimits())
                .setDefaults(all.getDefaults())
                .addAllAdministrators(all.getAddAdministratorsList())
                .build();
        return info(calls.change("creation of a namespace", NamespaceServiceGrpc.getCreateNamespaceMethod(), request)
                .getNamespace());
    }

    @Override
    public NamespaceInfo alter(String prefix, NamespaceChange change) {
        AlterNamespaceRequest request = toWire(prefix, change);
        return info(calls.change("change of a namespace", NamespaceServiceGrpc.getAlterNamespaceMethod(), request)
                .getNamespace());
    }

    @Override
    public NamespaceInfo describe(String prefix) {
        var request = DescribeNamespaceRequest.newBuilder().setPrefix(prefix).build();
        return info(calls.ask("description of a namespace", NamespaceServiceGrpc.getDescribeNamespaceMethod(), request)
                .getNamespace());
    }

    @Override
    public List<NamespaceInfo> list() {
        var request = ListNamespacesRequest.getDefaultInstance();
        return calls
                .ask("list of namespaces", NamespaceServiceGrpc.getListNamespacesMethod(), request)
                .getNamespacesList()
                .stream()
                .map(NamespaceCalls::info)
                .toList();
    }

    @Override
    public boolean delete(String prefix) {
        var request = DeleteNamespaceRequest.newBuilder().setPrefix(prefix).build();
        return calls.change("deletion of a namespace", NamespaceServiceGrpc.getDeleteNamespaceMethod(), request)
                .getDeleted();
    }

    private static AlterNamespaceRequest toWire(String prefix, NamespaceChange change) {
        Arguments.requireNotNegative(
                "defaultPartitions", change.defaultPartitions().orElse(0));
        Arguments.requireNotNegative(
                "defaultReplicationFactor", change.defaultReplicationFactor().orElse(0));
        AlterNamespaceRequest.Builder request =
                AlterNamespaceRequest.newBuilder().setPrefix(prefix);
        change.limits().forEach((limit, most) -> {
            Arguments.requireNotNegative("the limit on " + limit, most);
            request.getLimitsBuilder().setField(fieldOf(limit), most);
        });
        var defaults = request.getDefaultsBuilder();
        change.defaultPartitions().ifPresent(defaults::setPartitions);
        change.defaultReplicationFactor().ifPresent(defaults::setReplicationFactor);
        change.defaultSettings()
                .forEach((name, value) ->
                        defaults.addSettingsBuilder().setKey(name).setValue(value));
        change.administrators().forEach((name, added) -> {
            if (added) {
                request.addAddAdministrators(name);
            } else {
                request.addRemoveAdministrators(name);
            }
        });
        return request.build();
    }

    private static NamespaceInfo info(Namespace row) {
        var defaults = row.getDefaults();
        return new NamespaceInfo(
                row.getPrefix(),
                row.getTopics(),
                amounts(row.getLimits()),
                amounts(row.getUsage()),
                row.getFull(),
                new TopicDefaults(
                        defaults.getPartitions(),
                        defaults.getReplicationFactor(),
                        AdminAnswers.byName(defaults.getSettingsList())),
                List.copyOf(row.getAdministratorsList()));
    }

    private static Map<Limit, Long> amounts(NamespaceAmounts message) {
        Map<Limit, Long> amounts = new TreeMap<>();
        for (Limit limit : Limit.values()) {
            if (message.hasField(fieldOf(limit))) {
                amounts.put(limit, (Long) message.getField(fieldOf(limit)));
            }
        }
        return amounts;
    }

    private static FieldDescriptor fieldOf(Limit limit) {
        return NamespaceAmounts.getDescriptor().findFieldByName(limit.toString());
    }
}
