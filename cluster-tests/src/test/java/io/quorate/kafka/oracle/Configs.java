/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import java.util.List;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.jspecify.annotations.Nullable;

/** Builds the requests about the settings of one resource. */
record Configs(int type, String name) {
    static final int TOPIC = 2;
    static final int BROKER = 4;
    static final int GROUP = 32;

    static final int SET = 0;
    static final int DELETE = 1;

    record Edit(String name, int operation, @Nullable String value) {}

    /** @param keys null for all */
    DescribeConfigsRequestData describe(@Nullable List<String> keys) {
        return new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType((byte) type)
                        .setResourceName(name)
                        .setConfigurationKeys(keys)));
    }

    IncrementalAlterConfigsRequestData edit(List<Edit> edits) {
        var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType((byte) type)
                .setResourceName(name);
        edits.forEach(edit -> resource.configs()
                .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                        .setName(edit.name())
                        .setConfigOperation((byte) edit.operation())
                        .setValue(edit.value())));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        return request;
    }

    AlterConfigsRequestData replace(List<Edit> edits) {
        var resource = new AlterConfigsRequestData.AlterConfigsResource()
                .setResourceType((byte) type)
                .setResourceName(name);
        edits.forEach(edit -> resource.configs()
                .add(new AlterConfigsRequestData.AlterableConfig()
                        .setName(edit.name())
                        .setValue(edit.value())));
        var request = new AlterConfigsRequestData();
        request.resources().add(resource);
        return request;
    }
}
