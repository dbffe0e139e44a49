/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.records;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.quorate.node.protocol.http.exchange.Exchange;
import io.quorate.node.protocol.http.exchange.Problem;
import io.quorate.node.protocol.rpc.TopicRecords;
import io.quorate.node.protocol.schemas.Payload;
import io.quorate.v1.Decoded;
import io.quorate.v1.GetValueResponse;
import io.quorate.v1.PlainHeader;
import io.quorate.v1.ReadRecord;
import io.quorate.v1.ReadTopicRequest;
import io.quorate.v1.SearchRequest;
import io.quorate.v1.SearchResponse;
import io.quorate.v1.TopicRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds decoded keys and values to the records of one exchange. It hands them to the {@link DecodingThreads} in short
 * turns, so that exchanges alternate and little JSON waits in memory. HTTP loop only.
 */
public final class Decoding {
    public static final String PARAMETER = "decode";

    private static final Logger LOG = LoggerFactory.getLogger(Decoding.class);
    private static final int TURN_BYTES = 32 << 10;
    private static final Duration TURN = Duration.ofMillis(5);

    /** A search answers at once, so all of its JSON is in memory together, and its client waits for all of it. */
    private static final int PAGE_BYTES = 8 << 20;

    private static final Duration PAGE_TIME = Duration.ofSeconds(15);

    /** The text on the heap, and again with escapes in the answer. */
    private static final int COPIES = 3;

    private final DecodingThreads threads;
    private final Exchange exchange;
    private final String topic;
    private long maxValueBytes = Long.MAX_VALUE;

    /** Set while a turn waits or runs. */
    private @Nullable Runnable turn;

    public Decoding(DecodingThreads threads, Exchange exchange, String topic) {
        this.threads = threads;
        this.exchange = exchange;
        this.topic = topic;
        exchange.onEnd(() -> {
            Optional.ofNullable(turn).ifPresent(threads::remove);
            exchange.client().holdBesides(0);
        });
    }

    /** A value that is cut cannot be decoded. So the node is asked for more, and this class cuts afterwards. */
    public Message widen(Message request) {
        if (request instanceof SearchRequest search && search.hasMaxValueBytes()) {
            return search.toBuilder()
                    .setMaxValueBytes(widen(search.getMaxValueBytes()))
                    .build();
        } else if (request instanceof ReadTopicRequest read && read.hasMaxValueBytes()) {
            return read.toBuilder()
                    .setMaxValueBytes(widen(read.getMaxValueBytes()))
                    .build();
        }
        return request;
    }

    private int widen(int wanted) {
        maxValueBytes = Integer.toUnsignedLong(wanted);
        // Even after a cut between two characters, a value that is too large stays too large.
        return (int) Math.max(maxValueBytes, DecodingThreads.MAX_BYTES + Integer.BYTES);
    }

    /** Decodes the records of a search, or the value of a key. */
    public void complete(Message answer, Consumer<Message> reply) {
        if (!exchange.client().hold(COPIES * (long) answer.getSerializedSize())) {
            exchange.refuse(exchange.noMemory());
        } else if (answer instanceof SearchResponse page) {
            new Page(page, reply).next();
        } else if (answer instanceof GetValueResponse value && value.hasRecord()) {
            next(
                    List.of(value.getRecord()).iterator(),
                    one -> reply.accept(value.toBuilder().setRecord(one.next()).build()),
                    exchange::refuse);
        } else {
            reply.accept(answer);
        }
    }

    private final class Page {
        private final SearchResponse.Builder answer;
        private final Iterator<TopicRecord> records;
        private final Consumer<Message> reply;
        private final long startNanos = exchange.nanoTime();
        private long bytes;

        Page(SearchResponse page, Consumer<Message> reply) {
            this.answer = page.toBuilder().clearRecords();
            this.records = page.getRecordsList().iterator();
            this.reply = reply;
        }

        void next() {
            if (!records.hasNext() || bytes > PAGE_BYTES || exchange.nanoTime() - startNanos > PAGE_TIME.toNanos()) {
                String reason = "a search decodes " + (PAGE_BYTES >> 20) + " MiB of JSON and for "
                        + PAGE_TIME.toSeconds() + " s at most; ask for fewer records";
                records.forEachRemaining(record -> {
                    Parts parts = Parts.of(topic, record);
                    answer.addRecords(with(
                            record,
                            parts.key().flatMap(key -> DecodingThreads.failure(key, reason)),
                            parts.value().flatMap(value -> DecodingThreads.failure(value, reason))));
                });
                reply.accept(answer.build());
                return;
            }
            new Turn<>(records, bytes, this::add, exchange::refuse).submit(false);
        }

        private void add(Iterator<TopicRecord> some) {
            some.forEachRemaining(record -> {
                bytes += jsonBytesOf(record);
                answer.addRecords(record);
            });
            next();
        }
    }

    /**
     * Takes the next few records, and passes them on decoded. Their memory stays reserved until the next call.
     *
     * @param records of ReadRecord or TopicRecord; another thread uses it until a callback runs
     */
    <T extends Message> void next(Iterator<T> records, Consumer<Iterator<T>> then, Consumer<Problem> onRefused) {
        if (records.hasNext()) {
            new Turn<>(records, 0, then, onRefused).submit(false);
        } else {
            then.accept(records);
        }
    }

    /** Frees the memory of records that the client has taken. */
    void free() {
        exchange.client().holdBesides(0);
    }

    private final class Turn<T extends Message> {
        private final Iterator<T> records;
        private final long keptBytes;
        private final Consumer<Iterator<T>> then;
        private final Consumer<Problem> onRefused;
        private final List<T> done = new ArrayList<>();

        /** The record whose schema is not known yet. */
        private @Nullable T waiting;

        Turn(Iterator<T> records, long keptBytes, Consumer<Iterator<T>> then, Consumer<Problem> onRefused) {
            this.records = records;
            this.keptBytes = keptBytes;
            this.then = then;
            this.onRefused = onRefused;
        }

        void submit(boolean fetches) {
            Runnable task = () -> {
                Runnable next = () -> onRefused.accept(Problem.internal());
                try {
                    work(fetches);
                    next = this::onWorked;
                } catch (RuntimeException bug) {
                    LOG.error("a record could not be decoded", bug);
                } finally {
                    exchange.execute(next);
                }
            };
            turn = task;
            threads.execute(task, fetches);
        }

        /** On a decoding thread. */
        private void work(boolean fetches) {
            long startNanos = System.nanoTime();
            long bytes = done.stream().mapToLong(Message::getSerializedSize).sum();
            do {
                T record = waiting == null ? records.next() : waiting;
                Parts parts = Parts.of(topic, record);
                Optional<Supplier<Optional<Decoded>>> key = workFor(parts.key(), fetches);
                Optional<Supplier<Optional<Decoded>>> value = workFor(parts.value(), fetches);
                waiting = key.isEmpty() || value.isEmpty() ? record : null;
                if (waiting != null) {
                    return;
                }
                T decoded = with(record, key.get().get(), value.get().get());
                done.add(decoded);
                bytes += decoded.getSerializedSize();
            } while (!fetches
                    && records.hasNext()
                    && bytes < TURN_BYTES
                    && System.nanoTime() - startNanos < TURN.toNanos());
        }

        private void onWorked() {
            turn = null;
            long bytes =
                    keptBytes + done.stream().mapToLong(Decoding::jsonBytesOf).sum();
            if (!exchange.client().holdBesides(COPIES * bytes)) {
                onRefused.accept(exchange.noMemory());
            } else if (waiting != null) {
                submit(true);
            } else {
                then.accept(done.iterator());
            }
        }
    }

    private Optional<Supplier<Optional<Decoded>>> workFor(Optional<Payload> payload, boolean fetches) {
        return payload.isEmpty() ? Optional.of(Optional::empty) : threads.workFor(payload.get(), fetches);
    }

    private record Parts(Optional<Payload> key, Optional<Payload> value) {
        static Parts of(String topic, Message record) {
            if (record instanceof TopicRecord own) {
                return new Parts(
                        payload(topic, own.hasKey(), true, own.getKey(), own.getHeadersList()),
                        payload(topic, !own.getNoValue(), false, own.getValue(), own.getHeadersList()));
            }
            ReadRecord own = (ReadRecord) record;
            return new Parts(
                    payload(topic, own.hasKey(), true, own.getKey(), own.getHeadersList()),
                    payload(topic, !own.getNoValue(), false, own.getValue(), own.getHeadersList()));
        }

        private static Optional<Payload> payload(
                String topic, boolean exists, boolean isKey, ByteString bytes, List<PlainHeader> headers) {
            Optional<ByteString> header = headers.stream()
                    .filter(each -> each.getName().equals(Payload.headerName(isKey)))
                    .reduce((earlier, later) -> later)
                    .map(PlainHeader::getValue);
            return exists ? Optional.of(new Payload(topic, isKey, bytes, header)) : Optional.empty();
        }
    }

    private static long jsonBytesOf(Message record) {
        return record instanceof TopicRecord own
                ? own.getDecodedKey().getSerializedSize()
                        + own.getDecodedValue().getSerializedSize()
                : ((ReadRecord) record).getDecodedKey().getSerializedSize()
                        + ((ReadRecord) record).getDecodedValue().getSerializedSize();
    }

    @SuppressWarnings("unchecked") // The result has the record's own class.
    private <T extends Message> T with(T record, Optional<Decoded> key, Optional<Decoded> value) {
        if (record instanceof ReadRecord read) {
            ReadRecord.Builder whole = read.toBuilder();
            key.ifPresent(whole::setDecodedKey);
            value.ifPresent(whole::setDecodedValue);
            return (T) whole.build();
        }
        TopicRecord.Builder own = ((TopicRecord) record).toBuilder();
        key.ifPresent(own::setDecodedKey);
        value.map(this::cut).ifPresent(own::setDecodedValue);
        if (own.getValue().size() > maxValueBytes) {
            own.setValueSizeBytes(
                            Math.max(own.getValueSizeBytes(), own.getValue().size()))
                    .setValue(TopicRecords.cut(own.getValue(), (int) maxValueBytes));
        }
        return (T) own.build();
    }

    private Decoded cut(Decoded value) {
        ByteString json = value.getJsonBytes();
        return json.size() <= maxValueBytes
                ? value
                : value.toBuilder()
                        .setJsonBytes(TopicRecords.cut(json, (int) maxValueBytes))
                        .setJsonSizeBytes(json.size())
                        .build();
    }
}
