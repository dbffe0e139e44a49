/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.records;

import io.quorate.node.protocol.http.exchange.Backend;
import io.quorate.node.protocol.http.exchange.Exchange;
import io.quorate.node.protocol.http.exchange.NodeCalls;
import io.quorate.node.protocol.http.json.JsonOutput;
import io.quorate.node.protocol.http.json.Shape;
import io.quorate.v1.QueueServiceGrpc;
import io.quorate.v1.ReceiveRequest;
import io.quorate.v1.ReceiveResponse;
import io.quorate.v1.SettleRequest;
import java.io.IOException;
import java.time.Duration;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.util.BufferUtil;

/**
 * Serves a worker's wait for records. Jetty does not watch a connection while its request waits. So the request of a worker that was
 * stopped would take the next record, and hold it for a lock time. This class looks at the connection itself. HTTP loop only.
 */
public final class QueuePoll {
    private static final Duration LOOK_AGAIN = Duration.ofSeconds(1);

    private final Backend backend;
    private final Exchange exchange;
    private final ReceiveRequest request;
    private boolean waiting;

    public QueuePoll(Backend backend, Exchange exchange, ReceiveRequest request) {
        this.backend = backend;
        this.exchange = exchange;
        this.request = request;
    }

    public void start() {
        exchange.repeat(LOOK_AGAIN, () -> {
            if (waiting && hasClientGone()) {
                exchange.client().drop();
            }
        });
        waiting = true;
        new NodeCalls(backend, exchange).ask(QueueServiceGrpc.getReceiveMethod(), request, this::onAnswer, problem -> {
            waiting = false;
            exchange.refuse(problem);
        });
    }

    private void onAnswer(ReceiveResponse response) {
        waiting = false;
        JsonOutput json = new JsonOutput().message(Shape.of(ReceiveResponse.getDescriptor()), response);
        if (response.getRecordsCount() == 0) {
            exchange.reply(json);
        } else if (hasClientGone()) {
            handBack(response, exchange.client()::drop);
        } else if (exchange.client().hold(json.sizeBytes() + 1L)) {
            exchange.reply(json);
        } else {
            handBack(response, () -> exchange.refuse(exchange.noMemory()));
        }
    }

    private void handBack(ReceiveResponse response, Runnable then) {
        SettleRequest.Builder settle = SettleRequest.newBuilder().setQueue(request.getQueue());
        response.getRecordsList().forEach(record -> settle.getSettleBuilder().addHandBack(record.getReceipt()));
        new NodeCalls(backend, exchange)
                .askWithinQuota(
                        QueueServiceGrpc.getSettleMethod(),
                        settle.build(),
                        settled -> then.run(),
                        problem -> then.run());
    }

    private boolean hasClientGone() {
        EndPoint connection =
                exchange.request().getConnectionMetaData().getConnection().getEndPoint();
        try {
            int read = connection.fill(BufferUtil.allocate(1));
            if (read > 0) {
                // That byte is now missing from a pipelined request. HTTP makes the client repeat it on a new
                // connection.
                exchange.response().getHeaders().put(HttpHeader.CONNECTION, HttpHeaderValue.CLOSE);
            }
            return read < 0;
        } catch (IOException reset) {
            return true;
        }
    }
}
