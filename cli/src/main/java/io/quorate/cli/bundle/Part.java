/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bundle;

import com.google.protobuf.Message;
import io.quorate.v1.DescribeClusterResponse;
import io.quorate.v1.DescribeGroupResponse;
import io.quorate.v1.GetGroupLagResponse;
import io.quorate.v1.ListEventsResponse;
import io.quorate.v1.ListGroupSummariesResponse;

/**
 * A file in a bundle that commands read. It has a message of the client protocol, so every release can read it.
 *
 * @param type the empty message
 */
public record Part<M extends Message>(String name, M type) {
    /** The same as for an answer of a node. */
    public static final int MAX_BYTES = 16 << 20;

    public static final Part<ListGroupSummariesResponse> GROUPS =
            new Part<>("groups/list.pb", ListGroupSummariesResponse.getDefaultInstance());

    public static String folderOfNode(int id) {
        return "nodes/" + id + "/";
    }

    public static String folderOfDirectory(int nodeId) {
        return "directories/" + nodeId + "/";
    }

    public static Part<DescribeClusterResponse> view(int nodeId) {
        return new Part<>(folderOfNode(nodeId) + "view.pb", DescribeClusterResponse.getDefaultInstance());
    }

    public static Part<ListEventsResponse> events(String folder) {
        return new Part<>(folder + "events.pb", ListEventsResponse.getDefaultInstance());
    }

    /** @param place in {@link #GROUPS}. A group's name may be any text, so it names no file */
    public static Part<DescribeGroupResponse> group(int place) {
        return new Part<>("groups/" + place + "/description.pb", DescribeGroupResponse.getDefaultInstance());
    }

    /** @param place as in {@link #group} */
    public static Part<GetGroupLagResponse> lag(int place) {
        return new Part<>("groups/" + place + "/lag.pb", GetGroupLagResponse.getDefaultInstance());
    }
}
