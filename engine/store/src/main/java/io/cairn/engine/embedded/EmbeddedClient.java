package io.cairn.engine.embedded;

import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.CallWindow;
import io.cairn.engine.embedded.call.CommandEncoder;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.live.LocalGet;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.RequestDeadlines;
import io.cairn.engine.pipeline.local.StackGuard;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.pipeline.signal.Backoff;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.command.KeyValueLookup;
import io.cairn.fsm.session.SessionTable;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.ControlledMessageHandler;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * A client that writes requests to the ingress ring and reads replies from its own reply ring. Allocation-free in steady state, and for one thread at
 * a time.
 *
 * <p>Each reply's space in the ring is released before the next reply is delivered, not at the end of the batch. A handler may send new requests
 * whose replies arrive during the batch, and the ring only has room for one window of replies.
 */
public final class EmbeddedClient implements AsyncKeyValue, ControlledMessageHandler {
    private static final int NO_FLAGS = 0;
    private static final int NO_INDEX = -1;

    private final ManyToOneRingBuffer ingress;
    private final ClientChannel channel;
    private final BooleanSupplier isOpen;
    private final BooleanSupplier hasEnded;
    private final Runnable onIngress;
    private final Runnable driver;
    private final IntSupplier callerCycle;
    private final Runnable onClose;
    private final int inFlightMax;
    /** The longest request in the ring, and the longest command. One in between is a {@link LongCommand}. */
    private final int requestBytesMax;
    private final int commandBytesMax;
    /** The limit that a query sets for a page of rows, or 0 if the engine knows the ring and can send a longer row by itself. */
    private final int pageBytesMax;
    private final LongCommand longCommand;
    private final RequestSlots slots;
    private final KeyValueCommands commands = new KeyValueCommands();
    private final KeyValueLookup lookup = new KeyValueLookup();
    private final UnsafeBuffer keyBuffer = new UnsafeBuffer(0, 0);
    private final MutableDirectBuffer scratch = new ExpandableArrayBuffer(512);
    /** Null if every get goes through the pipeline. */
    private final LocalGet localGet;
    /** Null unless the engine is remote. */
    private final RequestDeadlines deadlines;

    private SessionIdentity session;
    private ReplyHandler handler;
    private boolean isClosed;
    private boolean isBlockingCall;
    private int queryFlags;
    private boolean belongsToStore;
    private Runnable beforeWrite = RunningBodies::checkNotSpeculative;
    private Call<?> copyTarget;
    private boolean isCopyOnly;
    private long callStartNs;
    private long callLimitNs;

    /**
     * Creates a client on the given link.
     *
     * @param session the session for exactly-once commands; null for none.
     * @hidden
     */
    public EmbeddedClient(final ClientLink link, final SessionIdentity session) {
        this(link, session, null);
    }

    /**
     * Creates a client that can serve gets on the calling thread.
     *
     * @param session the session for exactly-once commands; null for none.
     * @param reads the reader of an engine in this process; null to send every get through the pipeline.
     * @hidden
     */
    public EmbeddedClient(final ClientLink link, final SessionIdentity session, final LiveReader reads) {
        localGet = reads == null || reads.needsReadIndex() ? null : new LocalGet(reads, link.channel().bodyBytesMax());
        this.ingress = link.ingress();
        this.channel = link.channel();
        this.deadlines = channel.deadlines();
        this.isOpen = link.isOpen();
        this.hasEnded = link.hasEnded();
        this.onIngress = link.onIngress();
        this.driver = link.driver();
        this.callerCycle = link.lender();
        this.onClose = link.onClose();
        this.session = session;
        this.inFlightMax = link.inFlightMax();
        this.requestBytesMax = ingress.maxMsgLength() - IngressDescriptor.HEADER_LENGTH - EntryDescriptor.SESSION_HEADER_LENGTH;
        this.commandBytesMax = channel.longCommands() == null ? requestBytesMax : Math.max(requestBytesMax, channel.recordBytesMax());
        this.longCommand = new LongCommand(channel);
        this.pageBytesMax = channel.longReplies() == null ? channel.bodyBytesMax() : 0;
        this.slots = new RequestSlots(inFlightMax);
    }

    /** Sets what throws if the caller's thread may not send a command now. */
    void beforeWrite(final Runnable check) {
        beforeWrite = check;
    }

    /** Returns the current session, or null if there is none. */
    public SessionIdentity session() {
        return session;
    }

    /** Sets the session for subsequent commands; null for none. Requests in flight stay in their original session. */
    public void session(final SessionIdentity value) {
        slots.forgetSequenceNumbersAbove(Long.MIN_VALUE);
        session = value;
    }

    @Override
    public long put(
        final int tableId,
        final DirectBuffer key,
        final int keyOffset,
        final int keyLength,
        final DirectBuffer value,
        final int valueOffset,
        final int valueLength) {
        final MutableDirectBuffer to = scratchFor((long)keyLength + valueLength);
        return to == null ? ReplyStatus.TOO_LARGE :
            command(to, 0, commands.encodePut(to, 0, tableId, key, keyOffset, keyLength, value, valueOffset, valueLength, NO_EXPIRY));
    }

    /** Returns where to encode a command with this many bytes of keys and values, or null if it exceeds the limit or the heap. */
    private MutableDirectBuffer scratchFor(final long bytes) {
        if (bytes <= requestBytesMax) {
            return scratch;
        }
        final byte[] array = bytes > commandBytesMax ? null : CommandEncoder.tryAllocate(KeyValueCommands.lengthBound((int)bytes));
        return array == null ? null : new UnsafeBuffer(array);
    }

    @Override
    public long get(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        checkRunningBodies(false);
        if (localGet != null && inFlight() == 0 && !isClosed && localGet.tryRead(slots.nextCorrelationId(), tableId, key, keyOffset, keyLength)) {
            return slots.occupy(0);
        }
        return query(scratch, 0, commands.encodeGet(scratch, 0, tableId, key, keyOffset, keyLength));
    }

    @Override
    public long delete(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        return command(scratch, 0, commands.encodeDelete(scratch, 0, tableId, key, keyOffset, keyLength));
    }

    @Override
    public long put(final int tableId, final Bytes key, final Bytes value, final long ttlMs) {
        final MutableDirectBuffer to = scratchFor((long)key.length() + value.length());
        return to == null ? ReplyStatus.TOO_LARGE : command(to, 0, commands.encodePut(
            to, 0, tableId, key.buffer(), key.offset(), key.length(), value.buffer(), value.offset(), value.length(), ttlMs));
    }

    @Override
    public long putIfAbsent(final int tableId, final Bytes key, final Bytes value, final long ttlMs) {
        final MutableDirectBuffer to = scratchFor((long)key.length() + value.length());
        return to == null ? ReplyStatus.TOO_LARGE : command(to, 0, commands.encodePutIfAbsent(
            to, 0, tableId, key.buffer(), key.offset(), key.length(), value.buffer(), value.offset(), value.length(), ttlMs));
    }

    @Override
    public long compareAndSet(final int tableId, final Bytes key, final Bytes expected, final Bytes value, final long ttlMs) {
        final MutableDirectBuffer to = scratchFor((long)key.length() + expected.length() + value.length());
        return to == null ? ReplyStatus.TOO_LARGE : command(to, 0, commands.encodeCompareAndSet(to, 0, tableId, key, expected, value, ttlMs));
    }

    @Override
    public long increment(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength, final long delta) {
        return command(scratch, 0, commands.encodeIncrement(scratch, 0, tableId, key, keyOffset, keyLength, delta));
    }

    @Override
    public long deleteRange(final int tableId, final Bytes from, final Bytes to, final int keysMax) {
        return command(scratch, 0, commands.encodeDeleteRange(
            scratch, 0, tableId, from.buffer(), from.offset(), from.length(), to.buffer(), to.offset(), to.length(), keysMax));
    }

    /** Queries many keys at once. The reply has a row for each key that exists. */
    long getMany(final int tableId, final List<byte[]> keys) {
        lookup.begin(scratch, 0, tableId, pageBytesMax);
        for (final byte[] key : keys) {
            keyBuffer.wrap(key);
            lookup.add(keyBuffer, 0, key.length);
        }
        return query(scratch, 0, lookup.length());
    }

    @Override
    public long scan(final int tableId, final ScanRange range) {
        // Limit the page to this client's reply ring, which may be smaller than the server's reply buffer.
        final int wanted = range.bytesMax();
        range.bytesMax(wanted == 0 || pageBytesMax == 0 ? Math.max(wanted, pageBytesMax) : Math.min(wanted, pageBytesMax));
        final int length = commands.encodeScan(scratch, 0, tableId, range);
        range.bytesMax(wanted);
        return query(scratch, 0, length);
    }

    @Override
    public long createTable(final Bytes name) {
        return command(scratch, 0, commands.encodeCreateTable(scratch, 0, name.buffer(), name.offset(), name.length()));
    }

    @Override
    public long dropTable(final Bytes name) {
        return command(scratch, 0, commands.encodeDropTable(scratch, 0, name.buffer(), name.offset(), name.length()));
    }

    @Override
    public long tableByName(final Bytes name) {
        return query(scratch, 0, commands.encodeTableByName(scratch, 0, name.buffer(), name.offset(), name.length()));
    }

    @Override
    public long listTables() {
        return query(scratch, 0, commands.encodeListTables(scratch, 0, 0));
    }

    @Override
    public long command(final DirectBuffer command, final int offset, final int length) {
        copy(command, offset, length);
        if (session == null) {
            return length > requestBytesMax ? sendLong(null, 0, 0, command, offset, length) :
                request(IngressDescriptor.COMMAND, NO_FLAGS, command, offset, length);
        }
        if (session.nextSerial() - session.acknowledgedSequenceNumber() > Limits.SESSION_WINDOW_MAX) {
            // Too many results are unacknowledged, so the session would reject the command.
            channel.onBackPressured();
            return ReplyStatus.BACK_PRESSURED;
        }
        return sessionCommand(session.nextSerial(), command, offset, length);
    }

    /**
     * Sends a command with an explicit sequence number, for example to repeat a command after a client crash.
     *
     * @return the correlation id, or a negative status.
     */
    public long sessionCommand(final long sequenceNumber, final DirectBuffer command, final int offset, final int length) {
        return sessionCommand(sequenceNumber, identity().acknowledgedSequenceNumber(), command, offset, length);
    }

    /**
     * Sends a command with an explicit sequence number and acknowledgement. Intended for a proxy, which may acknowledge a result only after its own
     * client has received it.
     *
     * @param acknowledgedSerial the session may discard the results up to this sequence number.
     * @return the correlation id, or a negative status.
     */
    public long sessionCommand(
        final long sequenceNumber, final long acknowledgedSerial, final DirectBuffer command, final int offset, final int length) {
        // Validate before claiming ring space: an uncommitted claim would block the ring forever.
        final SessionIdentity within = identity();
        command.boundsCheck(offset, length);
        final int total = EntryDescriptor.SESSION_HEADER_LENGTH + length;
        if (total > requestBytesMax) {
            return sendLong(within, sequenceNumber, acknowledgedSerial, command, offset, length);
        }
        final int claim = claim(IngressDescriptor.COMMAND, total);
        if (claim < 0) {
            return claim;
        }
        final AtomicBuffer buffer = ingress.buffer();
        final int payload = claim + IngressDescriptor.HEADER_LENGTH;
        EntryDescriptor.encodeSessionHeader(buffer, payload, within.sessionId(), sequenceNumber, acknowledgedSerial);
        buffer.putBytes(payload + EntryDescriptor.SESSION_HEADER_LENGTH, command, offset, length);
        return commit(claim, IngressDescriptor.FLAG_SESSION, Crc32c.compute(buffer, payload, total), sequenceNumber);
    }

    /** Sends a command that the ring cannot hold. The session is null for none. */
    private long sendLong(
        final SessionIdentity within, final long sequenceNumber, final long acknowledgedSerial,
        final DirectBuffer command, final int offset, final int length) {
        command.boundsCheck(offset, length);
        final int headerLength = within == null ? 0 : EntryDescriptor.SESSION_HEADER_LENGTH;
        final int refusal = refusal(true, (long)headerLength + length > commandBytesMax);
        if (refusal < 0) {
            return refusal;
        }
        final int status = longCommand.begin(headerLength + length);
        if (status < 0) {
            return status;
        }
        if (within != null) {
            EntryDescriptor.encodeSessionHeader(longCommand.payload(), 0, within.sessionId(), sequenceNumber, acknowledgedSerial);
        }
        longCommand.finish(command, offset, length);
        final int claim = claim(IngressDescriptor.LONG_COMMAND, Long.BYTES);
        if (claim < 0) {
            longCommand.cancel();
            return claim;
        }
        ingress.buffer().putLong(claim + IngressDescriptor.HEADER_LENGTH, longCommand.id());
        return commit(claim, within == null ? NO_FLAGS : IngressDescriptor.FLAG_SESSION, longCommand.crc(), sequenceNumber);
    }

    private SessionIdentity identity() {
        if (session == null) {
            throw new IllegalStateException("this client has no session: open one, or send the command without a serial");
        }
        return session;
    }

    @Override
    public long query(final DirectBuffer query, final int offset, final int length) {
        copy(query, offset, length);
        return request(IngressDescriptor.QUERY, queryFlags, query, offset, length);
    }

    /** Sends a call of a store. The call's request invokes one of this client's public methods, and the options set here last for that one only. */
    long send(final Call<?> call, final CallWindow window) {
        // The store offers the same call again, which would be encoded in vain.
        if (longCommand.isBlocked() && isOpen()) {
            return ReplyStatus.BACK_PRESSURED;
        }
        isBlockingCall = call.isBlocking();
        queryFlags = call.kind == Call.Kind.UNORDERED_QUERY ? IngressDescriptor.FLAG_UNORDERED : NO_FLAGS;
        copyTarget = isBlockingCall || call.encoded != null ? null : call;
        callStartNs = call.startNs;
        callLimitNs = call.limitNs;
        try {
            return call.encode(window);
        } finally {
            queryFlags = NO_FLAGS;
            copyTarget = null;
        }
    }

    /** Fills {@link Call#encoded} of an asynchronous call without sending it. It stays null if the request is too long. */
    void copy(final Call<?> call, final CallWindow window) {
        isCopyOnly = true;
        try {
            send(call, window);
        } finally {
            isCopyOnly = false;
        }
    }

    private void copy(final DirectBuffer request, final int offset, final int length) {
        if (copyTarget != null && length <= commandBytesMax) {
            final byte[] bytes = new byte[length];
            request.getBytes(offset, bytes);
            copyTarget.encoded = bytes;
        }
    }

    /**
     * Opens or resumes a session. The reply holds the session id and its last executed sequence number, as two longs.
     *
     * @param timeoutMs the log time without a command after which the session expires.
     * @param window the maximum number of unacknowledged results.
     * @param name the session's name; empty for an anonymous session.
     * @return the correlation id, or a negative status.
     */
    public long openSession(final long timeoutMs, final int window, final byte[] name) {
        final int length = EntryDescriptor.encodeOpen(scratch, 0, timeoutMs, window, name);
        return request(IngressDescriptor.OPEN_SESSION, NO_FLAGS, scratch, 0, length);
    }

    /**
     * Closes a session.
     *
     * @return the correlation id, or a negative status.
     */
    public long closeSession(final long sessionId) {
        scratch.putLong(0, sessionId);
        return request(IngressDescriptor.CLOSE_SESSION, NO_FLAGS, scratch, 0, EntryDescriptor.CLOSE_LENGTH);
    }

    /**
     * Requests an fsync of the log, at any durability level. An OK reply means that a majority has fsynced all entries up to the reply's index.
     *
     * @return the correlation id, or a negative status.
     */
    public long sync() {
        scratch.putLong(0, SessionTable.SYNC_ID);
        return request(IngressDescriptor.KEEP_ALIVE_SESSION, NO_FLAGS, scratch, 0, EntryDescriptor.CLOSE_LENGTH);
    }

    private long request(final int typeId, final int flags, final DirectBuffer payload, final int offset, final int length) {
        // Validate before claiming ring space: an uncommitted claim would block the ring forever.
        payload.boundsCheck(offset, length);
        final int claim = claim(typeId, length);
        if (claim < 0) {
            return claim;
        }
        ingress.buffer().putBytes(claim + IngressDescriptor.HEADER_LENGTH, payload, offset, length);
        return commit(claim, flags, Crc32c.compute(ingress.buffer(), claim + IngressDescriptor.HEADER_LENGTH, length), 0);
    }

    /** A store's own client sends for other threads too, and the store has done this for each of them. */
    private void checkRunningBodies(final boolean isWrite) {
        if (belongsToStore) {
            return;
        }
        if (isWrite) {
            beforeWrite.run();
        } else {
            RunningBodies.beforeRead();
        }
    }

    /** Returns the status with which a request is refused before it is copied, or 0. */
    private int refusal(final boolean isWrite, final boolean isTooLarge) {
        checkRunningBodies(isWrite);
        if (isClosed || !isOpen.getAsBoolean()) {
            return ReplyStatus.CLOSED;
        }
        if (isTooLarge) {
            return ReplyStatus.TOO_LARGE;
        }
        // A client whose commands wait for their turn leaves half of the shared ring to the others.
        final boolean isCrowding = channel.hasBacklog() && ingress.size() > ingress.capacity() / 2;
        if (inFlight() >= inFlightMax || isCrowding || isCopyOnly) {
            channel.onBackPressured();
            return ReplyStatus.BACK_PRESSURED;
        }
        // Probe the stack first: an overflow between claim and commit would block the ring forever.
        if (!belongsToStore) {
            StackGuard.requireForRequest(slots.requestCount());
        }
        return 0;
    }

    private int claim(final int typeId, final int payloadLength) {
        final boolean isWrite = typeId == IngressDescriptor.COMMAND || typeId == IngressDescriptor.LONG_COMMAND;
        final int refusal = refusal(isWrite, payloadLength > requestBytesMax);
        if (refusal < 0) {
            return refusal;
        }
        final int claim = ingress.tryClaim(typeId, IngressDescriptor.HEADER_LENGTH + payloadLength);
        if (claim < 0) {
            channel.onBackPressured();
            return ReplyStatus.BACK_PRESSURED;
        }
        return claim;
    }

    private long commit(final int claim, final int flags, final int crc, final long sequenceNumber) {
        final AtomicBuffer buffer = ingress.buffer();
        final long correlationId = slots.occupy(sequenceNumber);
        if (sequenceNumber != 0 && sequenceNumber == session.nextSerial()) {
            session.takeSequenceNumber();
        }
        IngressDescriptor.encodeHeader(buffer, claim, correlationId, channel.id(), crc, flags);
        if (deadlines != null && belongsToStore) {
            deadlines.set(slotOf(correlationId), callStartNs, callLimitNs);
        } else if (deadlines != null) {
            deadlines.set(slotOf(correlationId), deadlines.nanoTime(), RequestDeadlines.NO_LIMIT);
        }
        ingress.commit(claim);
        if (!isBlockingCall || callerCycle == null) {
            onIngress.run();
        }
        return correlationId;
    }

    /**
     * Runs a duty cycle of the engine if the threading mode lets callers do so, and returns the amount of work done. Any waiting thread may call it.
     */
    int runEngineOnCaller() {
        return callerCycle == null ? 0 : callerCycle.getAsInt();
    }

    @Override
    public int poll(final ReplyHandler replyHandler, final int limit) {
        if (isBlockingCall && inFlight() > 0) {
            wakeEngine();
        }
        isBlockingCall = false;
        return takeReplies(replyHandler, limit);
    }

    @Override
    public int poll(final ReplyHandler replyHandler, final int limit, final long timeoutNs) {
        isBlockingCall = true;
        int count = takeReplies(replyHandler, limit);
        if (count > 0 || inFlight() == 0) {
            return count;
        }
        final long startNs = timeoutNs == 0 ? 0 : System.nanoTime();
        int idleCount = 0;
        do {
            idleCount = runEngineOnCaller() == 0 && timeoutNs != 0 ? Backoff.pause(idleCount) : 0;
            count = takeReplies(replyHandler, limit);
        } while (count == 0 && timeoutNs != 0 && System.nanoTime() - startNs < timeoutNs && !isRemoteWaitInterrupted());
        return count;
    }

    boolean isRemoteWaitInterrupted() {
        return deadlines != null && Thread.currentThread().isInterrupted();
    }

    /** Like {@link #poll(ReplyHandler, int)}, but leaves {@link #isBlockingCall} unchanged. */
    private int takeReplies(final ReplyHandler replyHandler, final int limit) {
        drive();
        if (!hasLocalReply() || limit <= 0) {
            return readReplies(replyHandler, limit);
        }
        slots.free(localGet.correlationId());
        localGet.deliver(replyHandler);
        return 1 + (inFlight() == 0 ? 0 : readReplies(replyHandler, limit - 1));
    }

    private boolean hasLocalReply() {
        return localGet != null && localGet.hasReply();
    }

    /** Runs one duty cycle of the engine in invoker mode. */
    void drive() {
        // What the engine completes meanwhile is no part of a waiting transaction's body.
        RunningBodies.runOutside(driver);
    }

    /** Wakes the engine's thread, because the caller is about to stop running the engine. Thread-safe. */
    void wakeEngine() {
        if (callerCycle != null) {
            onIngress.run();
        }
    }

    /** Frees the slots of a client that is closed and has nothing in flight. */
    void releaseSlots() {
        slots.release();
    }

    /** Disables the stack probe and the check for a speculative body before each request, because a store does both itself. */
    void dedicateToStore() {
        belongsToStore = true;
    }

    @Override
    public String explain(final int status) {
        if (status == ReplyStatus.NO_SPACE) {
            return channel.explainNoSpace();
        }
        final String cause = status == ReplyStatus.UNAVAILABLE || status == ReplyStatus.UNKNOWN ? channel.cause() : null;
        if (cause == null) {
            return ReplyStatus.explain(status);
        }
        return (status == ReplyStatus.UNKNOWN ? "the request may have taken effect; " : "nothing was done; ") + cause;
    }

    ClientChannel channel() {
        return channel;
    }

    int requestBytesMax() {
        return commandBytesMax;
    }

    int ringBytes() {
        return ingress.capacity();
    }

    boolean isOpen() {
        return !isClosed && isOpen.getAsBoolean();
    }

    int inFlightMax() {
        return inFlightMax;
    }

    /** Delivers the available replies without driving the engine. */
    int readReplies(final ReplyHandler replyHandler, final int limit) {
        // Read this flag before the ring: if the agents have stopped, all their replies are then visible.
        final boolean isLast = hasEnded.getAsBoolean();
        handler = replyHandler;
        final int count = channel.replies().controlledRead(this, limit);
        channel.onRepliesRead();
        // Check the size too: an empty read may just have reached the point where the ring wraps.
        return count == 0 && isLast && inFlight() > 0 && channel.replies().size() == 0 ? failOutstanding(limit) : count;
    }

    /** Completes outstanding requests with {@code UNKNOWN}, after the engine has stopped. */
    private int failOutstanding(final int limit) {
        int count = 0;
        for (int slot = 0; slot < inFlightMax && count < limit; slot++) {
            final long correlationId = slots.correlationId(slot);
            if (correlationId != RequestSlots.FREE) {
                slots.free(correlationId);
                count++;
                handler.onReply(correlationId, ReplyStatus.UNKNOWN, NO_INDEX, scratch, 0, 0);
            }
        }
        return count;
    }

    @Override
    public Action onMessage(final int typeId, final MutableDirectBuffer buffer, final int offset, final int length) {
        final long correlationId = ReplyDescriptor.correlationId(buffer, offset);
        final long index = ReplyDescriptor.index(buffer, offset);
        final int status = ReplyDescriptor.status(buffer, offset);
        if (typeId == ReplyDescriptor.LONG_REPLY) {
            onLongReply(correlationId, status, index, buffer.getLong(offset + ReplyDescriptor.HEADER_LENGTH));
        } else if (completeRequest(correlationId, status, index)) {
            handler.onReply(correlationId, status, index, buffer, offset + ReplyDescriptor.HEADER_LENGTH, length - ReplyDescriptor.HEADER_LENGTH);
        }
        // If the handler made a local get, stop here so that its reply is delivered before those of later requests.
        return hasLocalReply() ? Action.BREAK : Action.COMMIT;
    }

    private void onLongReply(final long correlationId, final int status, final long index, final long bodyId) {
        final UnsafeBuffer body = channel.longReplies().get(bodyId);
        try {
            if (completeRequest(correlationId, status, index)) {
                handler.onReply(correlationId, status, index, body, 0, body.capacity());
            }
        } finally {
            channel.longReplies().remove(bodyId);
        }
    }

    /** Frees a request's slot and updates the session. Returns false if the request already had a reply. */
    private boolean completeRequest(final long correlationId, final int status, final long index) {
        if (slots.correlationId(slotOf(correlationId)) != correlationId) {
            // A late reply from a failed engine: the request was already completed with UNKNOWN.
            return false;
        }
        final long sequenceNumber = slots.free(correlationId);
        // An unknown outcome consumes its sequence number. If the next command reused it, that command could be treated as a duplicate.
        if (sequenceNumber != 0 && status != ReplyStatus.UNKNOWN) {
            if (!isPassedOver(status, index)) {
                session.onExecuted(sequenceNumber);
            } else if (session.rewindTo(sequenceNumber)) {
                slots.forgetSequenceNumbersAbove(sequenceNumber);
            }
        }
        return true;
    }

    /** Returns true if a reply with this status and index means that the session command was not executed, so that its sequence number is reused. */
    public static boolean isPassedOver(final int status, final long index) {
        final boolean isRefusedBySession = status == ApplyStatus.SESSION_GAP || status == ApplyStatus.SESSION_WINDOW_EXCEEDED;
        return status != ReplyStatus.UNKNOWN && (index < 0 || isRefusedBySession);
    }

    /** Returns the window slot that a request occupies until its reply, from 0 to the window size − 1. */
    public static int slotOf(final long correlationId) {
        return RequestSlots.slotOf(correlationId);
    }

    @Override
    public int inFlight() {
        return slots.inFlight();
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            onClose.run();
        }
    }
}
