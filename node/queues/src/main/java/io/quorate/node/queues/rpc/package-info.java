/* SPDX-License-Identifier: Apache-2.0 */
/** How do gRPC and HTTP reach the queues? Start at {@link io.quorate.node.queues.rpc.QueuesPlugin}. */
@NullMarked
package io.quorate.node.queues.rpc;

import org.jspecify.annotations.NullMarked;
