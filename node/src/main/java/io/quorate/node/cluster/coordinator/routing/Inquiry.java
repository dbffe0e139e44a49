/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import io.quorate.node.api.FoundOffset;
import io.quorate.node.api.GroupDescription.Kind;
import io.quorate.node.api.GroupDescription.State;
import io.quorate.node.api.GroupDescription.Summary;
import io.quorate.node.api.Marks;
import io.quorate.node.api.Result;
import io.quorate.node.replication.group.FieldReader;
import io.quorate.node.replication.group.FieldWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A question to the node that leads a Raft group. Its bytes are a code and the components of its record. The bytes of
 * an answer are a flag, then the value or the refusal.
 *
 * @param <T> the value of the answer
 */
sealed interface Inquiry<T> {
    int CREATE_TOPIC = 1;
    int LIST_GROUPS = 2;
    int FIND_OFFSETS = 3;

    /** Answers the questions. */
    interface Desk {
        void createTopic(Consumer<Result<Boolean>> answer);

        void listGroups(int partition, Consumer<Result<List<Summary>>> answer);

        void findOffsets(FindOffsets question, Consumer<Result<Map<Long, FoundOffset>>> answer);
    }

    void putTo(Desk desk, Consumer<Result<T>> answer);

    void write(FieldWriter out);

    void writeValue(FieldWriter out, T value);

    T readValue(FieldReader in);

    static Inquiry<?> read(FieldReader in) {
        int code = in.integer();
        return switch (code) {
            case CREATE_TOPIC -> new CreateTopic();
            case LIST_GROUPS -> new ListGroups(in.integer());
            case FIND_OFFSETS -> new FindOffsets(in.flag(), in.list(() -> new Place(in.number(), in.number())));
            default -> throw in.unreadable("code " + code);
        };
    }

    /** Asks the metadata leader to create the internal topic. */
    record CreateTopic() implements Inquiry<Boolean> {
        @Override
        public void putTo(Desk desk, Consumer<Result<Boolean>> answer) {
            desk.createTopic(answer);
        }

        @Override
        public void write(FieldWriter out) {
            out.number(CREATE_TOPIC);
        }

        @Override
        public void writeValue(FieldWriter out, Boolean created) {
            out.flag(created);
        }

        @Override
        public Boolean readValue(FieldReader in) {
            return in.flag();
        }
    }

    /** Asks for the groups in one partition of the internal topic. */
    record ListGroups(int partition) implements Inquiry<List<Summary>> {
        @Override
        public void putTo(Desk desk, Consumer<Result<List<Summary>>> answer) {
            desk.listGroups(partition, answer);
        }

        @Override
        public void write(FieldWriter out) {
            out.number(LIST_GROUPS).number(partition);
        }

        @Override
        public void writeValue(FieldWriter out, List<Summary> groups) {
            out.list(groups, group -> out.text(group.name())
                    .constant(group.kind())
                    .constant(group.state())
                    .number(group.generation())
                    .number(group.members())
                    .number(group.coordinatorId()));
        }

        @Override
        public List<Summary> readValue(FieldReader in) {
            return in.list(() -> new Summary(
                    in.text(),
                    in.constant(Kind.values()),
                    in.constant(State.values()),
                    in.number(),
                    in.integer(),
                    in.integer(),
                    partition));
        }
    }

    /**
     * A place in the log of a partition.
     *
     * @param partition its group id
     * @param timeMillis the time of an append, or {@link #END}
     */
    record Place(long partition, long timeMillis) {
        static final long END = -1;
    }

    /**
     * Asks for offsets and marks, by group id. The answer leaves out the partitions that the node cannot serve.
     *
     * @param confirmed whether a majority must confirm each leader, which wakes idle partitions
     */
    record FindOffsets(boolean confirmed, List<Place> places) implements Inquiry<Map<Long, FoundOffset>> {
        @Override
        public void putTo(Desk desk, Consumer<Result<Map<Long, FoundOffset>>> answer) {
            desk.findOffsets(this, answer);
        }

        @Override
        public void write(FieldWriter out) {
            out.number(FIND_OFFSETS).flag(confirmed);
            out.list(places, place -> out.number(place.partition()).number(place.timeMillis()));
        }

        @Override
        public void writeValue(FieldWriter out, Map<Long, FoundOffset> found) {
            out.list(found.entrySet(), entry -> {
                Marks marks = entry.getValue().marks();
                out.number(entry.getKey()).number(entry.getValue().offset());
                out.number(marks.lowWatermark()).number(marks.highWatermark());
                out.number(marks.generation()).number(marks.leaderId());
            });
        }

        @Override
        public Map<Long, FoundOffset> readValue(FieldReader in) {
            Map<Long, FoundOffset> found = new TreeMap<>();
            in.each(() -> found.put(
                    in.number(),
                    new FoundOffset(in.number(), new Marks(in.number(), in.number(), in.number(), in.integer()))));
            return found;
        }
    }
}
