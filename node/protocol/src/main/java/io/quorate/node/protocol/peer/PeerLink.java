/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.peer;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.quorate.internal.v1.GroupMessage;
import io.quorate.internal.v1.Hello;
import io.quorate.internal.v1.PeerFrame;
import io.quorate.internal.v1.PeerServiceGrpc;
import io.quorate.node.protocol.rpc.AliasingMarshaller;
import io.quorate.node.protocol.rpc.GrpcServers;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.seam.PeerMessage;
import io.quorate.raft.Prng;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.AppendRequest;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connection with one peer: two streams that this node opens, and two that the peer opens.
 *
 * <p>The link is connected while both outbound lanes and the peer's control stream are up. When the peer is killed, all
 * three break at once. But its last messages may still be read after the first break, and would pass for signs of life. So
 * the loss is reported again after them.
 *
 * <p>The messages of one turn leave as one frame per lane, or as several if they exceed the frame size. Event loop
 * only.
 */
final class PeerLink {
    /** Frames are cut so that they do not exceed this, unless a single entry does. */
    static final int MAX_FRAME_BYTES = GrpcServers.MAX_PEER_FRAME_BYTES;

    /** Limit for the queue of the control lane, whose messages are small. */
    private static final int MAX_CONTROL_BYTES = 4 << 20;

    /** Approximate size of a message in a frame, without its entries. */
    static final int MESSAGE_OVERHEAD_BYTES = 64;

    private static final MethodDescriptor<PeerFrame, PeerFrame> CONTROL =
            AliasingMarshaller.applyTo(PeerServiceGrpc.getControlMethod());
    private static final MethodDescriptor<PeerFrame, PeerFrame> REPLICATE =
            AliasingMarshaller.applyTo(PeerServiceGrpc.getReplicateMethod());

    private final NodeId peer;
    private final PeerHandshake handshake;
    private final OutboundLane control;
    private final OutboundLane replicate;
    private final EventLoop loop;
    private final Listener listener;
    private final Map<PeerLane, InboundPeerStream> inbound = new EnumMap<>(PeerLane.class);

    private List<PeerMessage.ForGroup> queuedControl = new ArrayList<>();
    private List<PeerMessage.ForGroup> queuedAppends = new ArrayList<>();
    private List<PeerMessage.Repair> queuedRepairControl = new ArrayList<>();
    private List<PeerMessage.Exchange> queuedExchanges = new ArrayList<>();
    private List<PeerMessage.Repair> queuedRepairBulk = new ArrayList<>();
    private PeerMessage.@Nullable Status queuedStatus;
    private PeerMessage.@Nullable Standing queuedStanding;
    private boolean isSignOfLifeQueued;
    private boolean open;
    private boolean cut;
    private boolean connected;
    private boolean hasDeliveredSinceReport;
    private final AtomicLong droppedMessages = new AtomicLong();

    /** The process number in the peer's last hello; 0 if there was none yet, or its release has no such number. */
    private long process;

    private long heardNanos;

    /** Receives the events of a link. */
    interface Listener {
        /** {@link #isConnected()} has changed, or the streams of a lost peer have ended after further messages. */
        void onConnectionChange(PeerLink link);

        /** A new process of the peer has connected. Called before any of its messages is delivered. */
        void onNewProcess(PeerLink link);

        /** This node has rejected a second process with the peer's id. */
        void onSecondProcess(PeerLink link, String address);

        /** The peer has rejected this process, because it is connected to another one with the same id. */
        void onTurnedAway(PeerLink link);
    }

    /** @param room limits the entries that are queued for this peer; read for each new connection */
    PeerLink(
            NodeId peer,
            EventLoop loop,
            Prng prng,
            Supplier<Dialer.Line> dial,
            PeerHandshake handshake,
            Listener listener,
            Supplier<QueueRoom> room) {
        this.peer = peer;
        this.handshake = handshake;
        this.loop = loop;
        this.listener = listener;
        this.control = lane(CONTROL, prng.split(), dial, () -> QueueRoom.of(MAX_CONTROL_BYTES));
        this.replicate = lane(REPLICATE, prng.split(), dial, room);
    }

    private OutboundLane lane(
            MethodDescriptor<PeerFrame, PeerFrame> method,
            Prng prng,
            Supplier<Dialer.Line> dial,
            Supplier<QueueRoom> room) {
        return new OutboundLane(peer, method, loop, prng, dial, this::objectionTo, handshake, this::update, room);
    }

    NodeId peer() {
        return peer;
    }

    boolean isConnected() {
        return connected;
    }

    boolean isCut() {
        return cut;
    }

    /** Counts the messages that were dropped because there was no stream or its queue was full. */
    long droppedMessages() {
        return droppedMessages.get();
    }

    PeerFrame helloFrame() {
        return PeerFrame.newBuilder().setHello(handshake.hello(peer)).build();
    }

    void open() {
        open = true;
        if (!cut) {
            control.open();
            replicate.open();
        }
    }

    void close(Status why) {
        open = false;
        disconnect(why);
    }

    /** Fault injection: a cut peer is neither sent to nor listened to. */
    void setCut(boolean cut) {
        this.cut = cut;
        if (cut) {
            disconnect(Status.UNAVAILABLE.withDescription("isolated by fault injection"));
        } else if (open) {
            open();
        }
    }

    /** Checks the peer's hellos again, and disconnects if they are rejected now. The peer may connect again. */
    void recheckHellos() {
        Optional<String> objection = control.objection()
                .or(replicate::objection)
                .or(() -> inbound.values().stream()
                        .flatMap(stream -> handshake.objectionTo(stream.hello()).stream())
                        .findFirst());
        if (objection.isPresent()) {
            disconnect(Status.FAILED_PRECONDITION.withDescription(objection.get()));
            if (open) {
                open();
            }
        }
    }

    // ---- telling the peer's processes apart

    /**
     * A live process sends its status every second. Another process that uses its id within this time is a duplicate,
     * for example on a cloned machine. After a longer silence, the new process counts as a restart of the peer.
     */
    private static final long ALIVE_WITHIN_NANOS = 3_000_000_000L;

    /** Notes that the peer has just sent a status or a hello. */
    void heard() {
        heardNanos = loop.clock().nanoTime();
    }

    private boolean isOtherProcess(Hello hello) {
        return process != 0 && hello.getProcess() != 0 && hello.getProcess() != process;
    }

    private boolean isAlive() {
        return inbound.containsKey(PeerLane.CONTROL) && loop.clock().nanoTime() - heardNanos < ALIVE_WITHIN_NANOS;
    }

    /**
     * Returns the frame that rejects a duplicate of the connected process. Otherwise accepts the sender as the peer and
     * returns empty.
     */
    Optional<PeerFrame> rejectIfDuplicate(Hello hello) {
        if (!isOtherProcess(hello) || !isAlive()) {
            acceptProcess(hello);
            return Optional.empty();
        }
        listener.onSecondProcess(this, hello.getPeerAddress());
        return Optional.of(PeerFrame.newBuilder()
                .setHello(handshake.hello(peer).toBuilder().setOtherProcess(process))
                .build());
    }

    /** Returns the reason to reject the process that answers at the peer's address; empty if it is accepted. */
    private Optional<String> objectionTo(Hello answer) {
        if (answer.getOtherProcess() != 0) {
            listener.onTurnedAway(this);
        }
        Optional<String> objection = handshake.objectionTo(answer, OptionalInt.of(peer.value()));
        if (objection.isEmpty() && isOtherProcess(answer) && isAlive() && (control.isUp() || replicate.isUp())) {
            // The two lanes have reached different processes at the same address.
            listener.onSecondProcess(this, answer.getPeerAddress());
            return Optional.of("a second process calls itself " + peer + " at the same address");
        }
        if (objection.isEmpty()) {
            acceptProcess(answer);
        }
        return objection;
    }

    /**
     * Accepts the sender of the hello as the peer, and closes the inbound streams of any earlier process. So the
     * process at the peer's address wins over one that has only dialed in.
     */
    private void acceptProcess(Hello hello) {
        boolean replaces = isOtherProcess(hello);
        boolean isNew = hello.getProcess() != process;
        process = hello.getProcess();
        heard();
        if (replaces) {
            for (InboundPeerStream stream : List.copyOf(inbound.values())) {
                stream.close(Status.ABORTED.withDescription("replaced by another process"));
            }
        }
        if (isNew) {
            listener.onNewProcess(this);
        }
    }

    void inboundOpened(PeerLane lane, InboundPeerStream stream) {
        InboundPeerStream replaced = inbound.remove(lane);
        if (replaced != null) {
            // The peer dialed again before this node saw the old stream end. Its last messages may be lost.
            update();
            replaced.close(Status.ABORTED.withDescription("replaced by a newer stream"));
        }
        inbound.put(lane, stream);
        control.retryNow();
        replicate.retryNow();
        update();
    }

    void inboundClosed(PeerLane lane, InboundPeerStream stream) {
        if (inbound.remove(lane, stream)) {
            update();
            if (inbound.isEmpty() && hasDeliveredSinceReport) {
                report();
            }
        }
    }

    void onDelivered() {
        hasDeliveredSinceReport = true;
    }

    void enqueue(PeerMessage message) {
        switch (message) {
            case PeerMessage.Status status -> queuedStatus = queuedStatus == null ? status : status.after(queuedStatus);
            case PeerMessage.Repair repair ->
                (RepairCodec.isBulk(repair) ? queuedRepairBulk : queuedRepairControl).add(repair);
            case PeerMessage.Standing standing -> queuedStanding = standing;
            case PeerMessage.SignOfLife _ -> isSignOfLifeQueued = true;
            case PeerMessage.Exchange exchange -> queuedExchanges.add(exchange);
            case PeerMessage.ForGroup forGroup ->
                (forGroup.message() instanceof AppendRequest ? queuedAppends : queuedControl).add(forGroup);
            case PeerMessage.Unreadable _ -> throw new IllegalArgumentException("only a receiver makes " + message);
        }
    }

    /** Sends the messages of this turn. Drops them if their lane is down or full. */
    void flush() {
        if (queuedStatus != null
                || queuedStanding != null
                || isSignOfLifeQueued
                || !queuedControl.isEmpty()
                || !queuedRepairControl.isEmpty()) {
            PeerFrame.Builder head = PeerFrame.newBuilder().setSignOfLife(isSignOfLifeQueued);
            isSignOfLifeQueued = false;
            if (queuedStatus != null) {
                head.setStatus(PeerCodec.encode(queuedStatus));
            }
            if (queuedStanding != null) {
                head.setStanding(PeerCodec.encode(queuedStanding));
            }
            writeControl(head, queuedControl, queuedRepairControl);
            queuedStatus = null;
            queuedRepairControl = new ArrayList<>();
            queuedStanding = null;
            queuedControl = new ArrayList<>();
        }
        if (!queuedAppends.isEmpty() || !queuedRepairBulk.isEmpty() || !queuedExchanges.isEmpty()) {
            writeBulk(queuedAppends, queuedRepairBulk, queuedExchanges);
            queuedExchanges = new ArrayList<>();
            queuedAppends = new ArrayList<>();
            queuedRepairBulk = new ArrayList<>();
        }
    }

    /** The arguments belong to the socket's loop from now on. */
    private void writeControl(
            PeerFrame.Builder head, List<PeerMessage.ForGroup> messages, List<PeerMessage.Repair> repairs) {
        int count = Math.max(1, messages.size() + repairs.size());
        long bytes = (long) (count + head.getStatus().getLeadsCount()) * MESSAGE_OVERHEAD_BYTES;
        write(control, count, bytes, stream -> {
            FrameWriter writer = new FrameWriter(stream, head);
            for (PeerMessage.ForGroup message : messages) {
                writer.add(message, MESSAGE_OVERHEAD_BYTES);
            }
            for (PeerMessage.Repair message : repairs) {
                writer.add(RepairCodec.encode(message), MESSAGE_OVERHEAD_BYTES);
            }
            writer.send();
        });
    }

    /** The arguments belong to the socket's loop from now on. */
    private void writeBulk(
            List<PeerMessage.ForGroup> appends,
            List<PeerMessage.Repair> repairs,
            List<PeerMessage.Exchange> exchanges) {
        int count = appends.size() + repairs.size() + exchanges.size();
        long bytes = (long) count * MESSAGE_OVERHEAD_BYTES;
        for (PeerMessage.ForGroup message : appends) {
            for (LogEntry entry : ((AppendRequest) message.message()).entries()) {
                bytes += entry.sizeBytes();
            }
        }
        for (PeerMessage.Repair message : repairs) {
            bytes += RepairCodec.sizeBytes(message);
        }
        for (PeerMessage.Exchange message : exchanges) {
            bytes += message.body().size();
        }
        write(replicate, count, bytes, stream -> {
            FrameWriter writer = new FrameWriter(stream, PeerFrame.newBuilder());
            for (PeerMessage.ForGroup message : appends) {
                writer.addAppend(message, (AppendRequest) message.message());
            }
            for (PeerMessage.Repair message : repairs) {
                writer.add(RepairCodec.encode(message), RepairCodec.sizeBytes(message));
            }
            for (PeerMessage.Exchange message : exchanges) {
                writer.add(
                        QuestionCodec.encode(message),
                        MESSAGE_OVERHEAD_BYTES + message.body().size());
            }
            writer.send();
        });
    }

    private void write(OutboundLane lane, int messages, long bytes, Consumer<OutboundLane.Frames> writer) {
        if (!lane.write(bytes, writer)) {
            droppedMessages.addAndGet(messages);
        }
    }

    private void disconnect(Status why) {
        control.close();
        replicate.close();
        List.copyOf(inbound.values()).forEach(stream -> stream.close(why));
    }

    private void update() {
        boolean now = control.isUp() && replicate.isUp() && inbound.containsKey(PeerLane.CONTROL);
        if (now != connected) {
            connected = now;
            report();
        }
    }

    private void report() {
        hasDeliveredSinceReport = false;
        listener.onConnectionChange(this);
    }

    /** Fills frames for one lane, and sends each frame when it is full. Socket's loop only. */
    private final class FrameWriter {
        private final OutboundLane.Frames lane;
        private PeerFrame.Builder frame;
        private long bytes;

        private FrameWriter(OutboundLane.Frames lane, PeerFrame.Builder first) {
            this.lane = lane;
            this.frame = first;
        }

        private void add(PeerMessage.ForGroup message, long messageBytes) {
            add(PeerCodec.encode(message), messageBytes);
        }

        private void add(GroupMessage message, long messageBytes) {
            if (bytes > 0 && bytes + messageBytes > MAX_FRAME_BYTES) {
                send();
            }
            if (!lane.hasRoom()) {
                droppedMessages.incrementAndGet();
                return;
            }
            frame.addMessages(message);
            bytes += messageBytes;
        }

        /** Splits an append that is larger than a frame into consecutive appends. */
        private void addAppend(PeerMessage.ForGroup message, AppendRequest append) {
            List<LogEntry> entries = append.entries();
            AppendRequest rest = append;
            long partBytes = MESSAGE_OVERHEAD_BYTES;
            int from = 0;
            for (int i = 0; i < entries.size(); i++) {
                int entryBytes = entries.get(i).sizeBytes();
                if (i > from && partBytes + entryBytes > MAX_FRAME_BYTES) {
                    add(
                            with(
                                    message,
                                    new AppendRequest(
                                            append.term(),
                                            rest.previous(),
                                            entries.subList(from, i),
                                            append.commitIndex())),
                            partBytes);
                    from = i;
                    partBytes = MESSAGE_OVERHEAD_BYTES;
                    rest = new AppendRequest(
                            append.term(),
                            entries.get(i - 1).id(),
                            entries.subList(i, entries.size()),
                            append.commitIndex());
                }
                partBytes += entryBytes;
            }
            add(with(message, rest), partBytes);
        }

        private PeerMessage.ForGroup with(PeerMessage.ForGroup message, AppendRequest part) {
            return new PeerMessage.ForGroup(message.groupId(), message.fromStay(), message.toStay(), part);
        }

        private void send() {
            if (frame.getMessagesCount() == 0 && !frame.hasStatus() && !frame.hasStanding() && !frame.getSignOfLife()) {
                return;
            }
            if (lane.hasRoom()) {
                lane.send(frame.build());
            } else {
                droppedMessages.addAndGet(Math.max(1, frame.getMessagesCount()));
            }
            frame = PeerFrame.newBuilder();
            bytes = 0;
        }
    }
}
