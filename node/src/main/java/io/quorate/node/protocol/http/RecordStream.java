/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.protocol.http.json.BadInputException;
import io.quorate.node.protocol.http.json.JsonOutput;
import io.quorate.node.protocol.http.json.Schemas;
import io.quorate.node.protocol.http.json.Shape;
import io.quorate.v1.DescribeTopicRequest;
import io.quorate.v1.ReadRecord;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import io.quorate.v1.Topic;
import io.quorate.v1.TopicServiceGrpc;
import java.util.Iterator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpVersion;
import org.jspecify.annotations.Nullable;

/**
 * Sends records as JSON lines or, if the read follows the log, as server-sent events. The next piece is made only when
 * the client has taken the last one. HTTP loop only.
 *
 * <p>The id of an event is the position after it: the partition's group id and the next offset. With the group id, a
 * client that resumes notices a topic that was deleted and created again.
 */
final class RecordStream implements ResumingRead.Sink {
    static final String LINES = "application/x-ndjson";
    static final String EVENTS = "text/event-stream";
    static final String LAST_EVENT_ID = "Last-Event-ID";

    private static final Shape RECORD = Shape.of(ReadRecord.getDescriptor());
    private static final Pattern POSITION = Pattern.compile("([1-9][0-9]{0,17}):([0-9]{1,18})");
    private static final int PIECE_BYTES = 32 << 10;
    private static final String RECONNECT_SOON = "retry: 500\n";
    private static final Refusal SHUTTING_DOWN = Refusal.of(
                    Reason.SHUTTING_DOWN, "this node is shutting down; go on at another one, behind the last record")
            .retryAfter(500);

    private final Exchange exchange;
    private final NodeCalls calls;
    private final ReadRequest.Builder request;
    private final boolean events;
    private @Nullable ResumingRead read;
    /** Null unless a response over HTTP/1.0 has begun. */
    private @Nullable ResetOnClose reset;

    private boolean begun;
    private boolean writing;

    /** Whether the node is stopping. The refusal then follows the piece that is being written. */
    private boolean stopping;

    /** Whether the last piece is made. Late answers of the node are ignored then. */
    private boolean over;

    RecordStream(Exchange exchange, NodeCalls calls, ReadRequest request) {
        this.exchange = exchange;
        this.calls = calls;
        this.request = request.toBuilder();
        this.events = request.getFollow();
    }

    void start() {
        exchange.header(LAST_EVENT_ID).filter(id -> !id.isEmpty()).ifPresent(this::resumeAt);
        if (request.getGroupId() != 0) {
            open();
            return;
        }
        DescribeTopicRequest describe =
                DescribeTopicRequest.newBuilder().setTopic(request.getTopic()).build();
        calls.ask(
                TopicServiceGrpc.getDescribeTopicMethod(),
                describe,
                answer -> onDescribed(answer.getTopic()),
                this::onRefused);
    }

    /** Ends the read as SHUTTING_DOWN, behind a whole record. */
    void stop() {
        stopping = true;
        if (!writing) {
            exchange.run(() -> onRefused(Problem.of(SHUTTING_DOWN)));
        }
    }

    /** The header overrides the query, because a browser reconnects with the same address. */
    private void resumeAt(String id) {
        Matcher position = POSITION.matcher(id);
        if (!position.matches()) {
            throw new BadInputException(
                    LAST_EVENT_ID,
                    "must be the id of an event, such as 7:42, not " + BadInputException.quoted(id)
                            + "; to start at an offset, use ?offset=42");
        }
        request.setGroupId(Long.parseLong(position.group(1))).setOffset(Long.parseLong(position.group(2)));
    }

    private void onDescribed(Topic topic) {
        long partition = Integer.toUnsignedLong(request.getPartition());
        if (partition >= topic.getPartitionsCount()) {
            String message = "topic " + topic.getName() + " has the partitions 0 to " + (topic.getPartitionsCount() - 1)
                    + ", not " + partition;
            onRefused(Problem.of(Refusal.of(Reason.UNKNOWN_PARTITION, message)
                    .with("topic", topic.getName())
                    .with("partition", partition)));
        } else {
            request.setGroupId(topic.getPartitions(request.getPartition()).getGroupId());
            open();
        }
    }

    private void open() {
        read = new ResumingRead(exchange, calls, request.build(), this);
        read.next();
    }

    @Override
    public void onResponse(ReadResponse response) {
        if (over) {
            return;
        }
        JsonOutput piece = new JsonOutput();
        boolean first = !begun;
        if (first) {
            begin().put("Quorate-Group-Id", request.getGroupId())
                    .put("Quorate-Low-Watermark", response.getLowWatermark())
                    .put("Quorate-High-Watermark", response.getHighWatermark());
            if (!events) {
                begin().put(
                                "Quorate-Record-Count",
                                response.getRecordsCount()
                                        + requireNonNull(read).recordsLeft());
            }
        }
        // The first event gives the client a position, even if it gets no record before it reconnects.
        if (events && (first || response.getRecordsCount() == 0)) {
            piece.raw(first ? RECONNECT_SOON : "")
                    .raw("event: watermarks\n" + idAndData(response.getNextOffset() - response.getRecordsCount()))
                    .tree(Schemas.object(
                            "lowWatermark",
                            Long.toString(response.getLowWatermark()),
                            "highWatermark",
                            Long.toString(response.getHighWatermark())))
                    .raw("\n\n");
        }
        send(piece, response.getRecordsList().iterator());
    }

    private HttpFields.Mutable begin() {
        HttpFields.Mutable headers = exchange.response().getHeaders();
        if (!begun) {
            begun = true;
            // Without the second header, nginx holds events back until its buffer is full.
            headers.put(HttpHeader.CONTENT_TYPE, events ? EVENTS : LINES).put("X-Accel-Buffering", "no");
            // Chunks make a broken response visible, also to a client that has asked for "Connection: close".
            if (hasChunks(exchange)) {
                headers.put(HttpHeader.TRANSFER_ENCODING, "chunked");
            } else {
                reset = new ResetOnClose(exchange);
            }
        }
        return headers;
    }

    static boolean hasChunks(Exchange exchange) {
        return exchange.request().getConnectionMetaData().getHttpVersion() == HttpVersion.HTTP_1_1;
    }

    private void send(JsonOutput piece, Iterator<ReadRecord> records) {
        while (records.hasNext() && piece.sizeBytes() < PIECE_BYTES) {
            ReadRecord record = records.next();
            if (events) {
                piece.raw(idAndData(record.getOffset() + 1))
                        .message(RECORD, record)
                        .raw("\n\n");
            } else {
                piece.message(RECORD, record).raw("\n");
            }
        }
        writing = true;
        exchange.write(piece.toBytes(), () -> onWritten(records));
    }

    private void onWritten(Iterator<ReadRecord> records) {
        writing = false;
        if (stopping) {
            stop();
        } else if (records.hasNext()) {
            send(new JsonOutput(), records);
        } else {
            requireNonNull(read).next();
        }
    }

    private String idAndData(long nextOffset) {
        return "id: " + request.getGroupId() + ":" + nextOffset + "\ndata: ";
    }

    @Override
    public void onEnd() {
        if (!over) {
            over = true;
            begin();
            finish(ByteString.copyFromUtf8(events ? "event: end\ndata: {}\n\n" : ""));
        }
    }

    private void finish(ByteString last) {
        if (reset != null) {
            reset.cancel();
        }
        exchange.finish(last);
    }

    private void cut() {
        if (reset == null) {
            exchange.client().drop();
        } else {
            reset.resetWhenSent();
        }
    }

    /**
     * An EventSource reconnects when a response ends, and gives up for ever after an error status. So it gets a status
     * only if a retry cannot help. For other clients the connection is cut after the refusal, so that they cannot take
     * the response for complete.
     */
    @Override
    public void onRefused(Problem problem) {
        if (over) {
            return;
        }
        over = true;
        if (events && (begun || (problem.retryable() && !problem.is(Reason.UNAUTHENTICATED)))) {
            begin();
            ByteString event = ByteString.copyFromUtf8(
                    RECONNECT_SOON + "event: refusal\ndata: " + problem.toLine().toStringUtf8() + "\n");
            boolean eventSource = exchange.request().getHeaders().contains(HttpHeader.ACCEPT, EVENTS);
            exchange.write(event, eventSource ? () -> finish(ByteString.EMPTY) : this::cut);
        } else if (begun) {
            exchange.write(problem.toLine(), this::cut);
        } else {
            exchange.refuse(problem);
        }
    }
}
