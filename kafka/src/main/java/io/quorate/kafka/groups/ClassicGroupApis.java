/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import io.quorate.kafka.wire.Apis;
import io.quorate.node.protocol.port.Protocol;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;

/** Lists the APIs of classic consumer groups, and those that show and delete consumer groups. */
public final class ClassicGroupApis {
    private ClassicGroupApis() {}

    public static void addTo(Apis apis, Protocol.Host host) {
        apis.add(JoinGroupRequestData.class, 0, 9, JoinGroup::serve);
        apis.add(SyncGroupRequestData.class, 0, 5, ClassicMembers::sync);
        apis.add(HeartbeatRequestData.class, 0, 4, ClassicMembers::heartbeat);
        apis.add(LeaveGroupRequestData.class, 0, 5, ClassicMembers::leave);
        apis.add(DescribeGroupsRequestData.class, 0, 6, DescribeGroups::serve);
        apis.add(ListGroupsRequestData.class, 0, 5, GroupAdministration::list);
        apis.add(DeleteGroupsRequestData.class, 0, 3, GroupAdministration::delete);
    }
}
