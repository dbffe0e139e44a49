/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.client.internal.route.Cluster;
import io.quorate.v1.ReadResponse;

/** The read of one partition from one node. Loop only. */
sealed interface ReadStream permits ReadLane, SoleRead {
    /** Nodes send about this much at a time. */
    long RESPONSE_BYTES = 512 << 10;

    interface Listener {
        /** Runs the calls of this listener, and reports their bugs. */
        LoopTasks tasks();

        void onResponse(ReadStream stream, ReadResponse response);

        /** The node still serves the read, and has nothing new. */
        void onSignOfLife();

        /** The node has not sent the response that it has promised. */
        void onNodeSilent();

        /** The node has sent all records that were asked for. */
        void onCompleted(ReadStream stream);

        void onFailed(ReadStream stream, Failure failure);

        /** The node's release has no lanes. The read is to be opened again. */
        void onUnsupported(ReadStream stream);
    }

    /** The node that is read from. */
    Cluster.Target target();

    /** Lets the node send one more response with records. */
    void request();

    /** The number of requested responses that have not come yet. */
    int requested();

    /** The likely size of the next response with records. */
    long expectedBytes();

    /** Ends the read. The listener gets no further calls. */
    void cancel();

    /** As {@link #cancel}, for a read whose records have all been sent. */
    void leave();
}
