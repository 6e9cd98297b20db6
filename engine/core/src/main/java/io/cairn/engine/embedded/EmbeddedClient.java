package io.cairn.engine.embedded;

import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.Backoff;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.DirectCommand;
import io.cairn.engine.pipeline.link.StackGuard;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueLookup;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.SessionTable;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.ControlledMessageHandler;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;

import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * A client inside the engine's process: writes into the ingress ring, reads its own reply ring. Allocation-free in steady state.
 *
 * <p>A correlation id is a counter with, in its low bits, the slot of the window that the request holds until it is answered; the slot
 * remembers the serial. Refusals overtake outcomes, so ids alone would not stay within a window of each other.
 *
 * <p>Each answer's room in the ring is given back before the next is handed over, not at the end of a batch: a handler that asks again from
 * within gets its answers while the batch goes on, and the window promises room for no more than one window of them.
 */
public final class EmbeddedClient implements AsyncKeyValue, ControlledMessageHandler {
    private static final int NO_FLAGS = 0;
    private static final int NO_INDEX = -1;
    private static final long ANSWERED = -1;
    /** Where a command for one key is encoded, so that a session header fits before it. */
    private static final int BODY = EntryDescriptor.SESSION_HEADER_LENGTH;
    private static final int SLOT_BITS = 20;
    private static final int SLOT_MASK = (1 << SLOT_BITS) - 1;

    private final ManyToOneRingBuffer ingress;
    private final ClientChannel channel;
    private final BooleanSupplier isOpen;
    private final BooleanSupplier hasEnded;
    private final Runnable onIngress;
    private final Runnable driver;
    private final IntSupplier lender;
    private final Runnable onClose;
    private final int inFlightMax;
    private final int requestBytesMax;
    private final long[] serials;
    private final long[] outstanding;
    private final int[] freeSlots;
    private final KeyValueCommands commands = new KeyValueCommands();
    private final KeyValueLookup lookup = new KeyValueLookup();
    private final UnsafeBuffer keyBuffer = new UnsafeBuffer(0, 0);
    private final MutableDirectBuffer scratch = new ExpandableArrayBuffer(512);
    /** Null where every get takes the pipeline. */
    private final LocalGet localGet;

    private SessionIdentity session;
    private ReplyHandler handler;
    private long nextSequence;
    private int inFlight;
    private boolean closed;
    private boolean isAwaited;
    private boolean isDirect;
    private int queryFlags;
    private boolean isStackChecked;
    private Call<?> copyTarget;

    /**
     * @param link    where requests and replies travel, and how to reach the engine.
     * @param session null for commands that need not be exactly-once.
     */
    public EmbeddedClient(final ClientLink link, final SessionIdentity session) {
        this(link, session, null);
    }

    /**
     * Internal.
     *
     * @param link    to the engine.
     * @param session of the client, or null.
     * @param reads   of an engine in this process, or null.
     */
    public EmbeddedClient(final ClientLink link, final SessionIdentity session, final LocalReads reads) {
        localGet = reads == null || reads.needsReadIndex() ? null : new LocalGet(reads, link.channel().bodyBytesMax());
        this.ingress = link.ingress();
        this.channel = link.channel();
        this.isOpen = link.isOpen();
        this.hasEnded = link.hasEnded();
        this.onIngress = link.onIngress();
        this.driver = link.driver();
        this.lender = link.lender();
        this.onClose = link.onClose();
        this.session = session;
        this.inFlightMax = link.inFlightMax();
        this.requestBytesMax = ingress.maxMsgLength() - IngressDescriptor.HEADER_LENGTH - EntryDescriptor.SESSION_HEADER_LENGTH;
        this.serials = new long[inFlightMax];
        this.outstanding = new long[inFlightMax];
        Arrays.fill(outstanding, ANSWERED);
        this.freeSlots = new int[inFlightMax];
        for (int i = 0; i < inFlightMax; i++) {
            freeSlots[i] = i;
        }
    }

    /** @return the session, or null. */
    public SessionIdentity session() {
        return session;
    }

    /**
     * Goes on in another session, or in none. Requests in flight stay in the one that they were made in.
     *
     * @param value the session of the commands that follow, or null.
     */
    public void session(final SessionIdentity value) {
        Arrays.fill(serials, 0);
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
        final int length = commands.encodePut(scratch, 0, tableId, key, keyOffset, keyLength, value, valueOffset, valueLength, 0);
        return command(scratch, 0, length);
    }

    @Override
    public long get(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        if (localGet != null && inFlight == 0 && !closed && localGet.tryRead(nextCorrelationId(), tableId, key, keyOffset, keyLength)) {
            return occupySlot(0);
        }
        return query(scratch, 0, commands.encodeGet(scratch, 0, tableId, key, keyOffset, keyLength));
    }

    @Override
    public long delete(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength) {
        return command(scratch, BODY, commands.encodeDelete(scratch, BODY, tableId, key, keyOffset, keyLength));
    }

    @Override
    public long put(final int tableId, final Bytes key, final Bytes value, final long ttlMs) {
        return command(scratch, BODY, commands.encodePut(
            scratch, BODY, tableId, key.buffer(), key.offset(), key.length(), value.buffer(), value.offset(), value.length(), ttlMs));
    }

    @Override
    public long putIfAbsent(final int tableId, final Bytes key, final Bytes value, final long ttlMs) {
        return command(scratch, BODY, commands.encodePutIfAbsent(
            scratch, BODY, tableId, key.buffer(), key.offset(), key.length(), value.buffer(), value.offset(), value.length(), ttlMs));
    }

    @Override
    public long compareAndSet(final int tableId, final Bytes key, final Bytes expected, final Bytes value, final long ttlMs) {
        return command(scratch, BODY, commands.encodeCompareAndSet(scratch, BODY, tableId, key, expected, value, ttlMs));
    }

    @Override
    public long increment(final int tableId, final DirectBuffer key, final int keyOffset, final int keyLength, final long delta) {
        return command(scratch, BODY, commands.encodeIncrement(scratch, BODY, tableId, key, keyOffset, keyLength, delta));
    }

    @Override
    public long deleteRange(final int tableId, final Bytes from, final Bytes to, final int keysMax) {
        return command(scratch, 0, commands.encodeDeleteRange(
            scratch, 0, tableId, from.buffer(), from.offset(), from.length(), to.buffer(), to.offset(), to.length(), keysMax));
    }

    /** A query for the number of keys of a table. */
    long count(final int tableId) {
        return query(scratch, 0, commands.encodeCount(scratch, 0, tableId));
    }

    /** A query for many keys at once; the answer has the rows of those that are there. */
    long getMany(final int tableId, final List<byte[]> keys) {
        lookup.begin(scratch, 0, tableId, channel.bodyBytesMax());
        for (final byte[] key : keys) {
            keyBuffer.wrap(key);
            lookup.add(keyBuffer, 0, key.length);
        }
        return query(scratch, 0, lookup.length());
    }

    @Override
    public long scan(final int tableId, final ScanRange range) {
        // A page that gets here: what answers it may hold more than the ring of this client.
        final int wanted = range.bytesMax();
        range.bytesMax(wanted == 0 ? channel.bodyBytesMax() : Math.min(wanted, channel.bodyBytesMax()));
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
            return request(IngressDescriptor.COMMAND, NO_FLAGS, command, offset, length);
        }
        if (session.nextSerial() - session.acknowledgedSerial() > Limits.SESSION_WINDOW_MAX) {
            // The session would refuse it: so many results wait for this client.
            channel.onBackPressured();
            return ReplyStatus.BACK_PRESSURED;
        }
        return sessionCommand(session.nextSerial(), command, offset, length);
    }

    /**
     * A command with a serial of the caller's choosing: what a client that came back after a crash sends again.
     *
     * @param serial  of the session.
     * @param command buffer of the command.
     * @param offset  of the command.
     * @param length  in bytes.
     * @return correlation id, or a negative status.
     */
    public long sessionCommand(final long serial, final DirectBuffer command, final int offset, final int length) {
        return sessionCommand(serial, identity().acknowledgedSerial(), command, offset, length);
    }

    /**
     * A command with a serial of the caller's choosing, for one who passes results on and has them only once they arrived there.
     *
     * @param serial             of the session.
     * @param acknowledgedSerial results up to this serial need not be kept any more.
     * @param command            buffer of the command.
     * @param offset             of the command.
     * @param length             in bytes.
     * @return correlation id, or a negative status.
     */
    public long sessionCommand(
        final long serial, final long acknowledgedSerial, final DirectBuffer command, final int offset, final int length) {
        // As in request(): whatever can be wrong is found before the claim.
        final SessionIdentity within = identity();
        command.boundsCheck(offset, length);
        final int total = EntryDescriptor.SESSION_HEADER_LENGTH + length;
        if (isDirect && command == scratch && offset == BODY && inFlight == 0 && total <= requestBytesMax && !closed && isOpen.getAsBoolean()) {
            EntryDescriptor.encodeSessionHeader(scratch, 0, within.sessionId(), serial, acknowledgedSerial);
            if (channel.direct().tryRun(nextCorrelationId(), scratch, total)) {
                return occupySlot(serial);
            }
        }

        final int claim = claim(IngressDescriptor.COMMAND, total);
        if (claim < 0) {
            return claim;
        }
        final AtomicBuffer buffer = ingress.buffer();
        final int payload = claim + IngressDescriptor.HEADER_LENGTH;
        EntryDescriptor.encodeSessionHeader(buffer, payload, within.sessionId(), serial, acknowledgedSerial);
        buffer.putBytes(payload + EntryDescriptor.SESSION_HEADER_LENGTH, command, offset, length);
        return commit(claim, IngressDescriptor.FLAG_SESSION, total, serial);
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

    /**
     * Sends a call of a store. The call's request invokes one of this client's public methods, and the options set here last for that method only.
     *
     * @param mayRunDirectly true if a single-key command may run as a {@link DirectCommand}. {@link #readDirectReply} must then follow.
     */
    long send(final Call<?> call, final CallWindow window, final boolean mayRunDirectly) {
        isAwaited = call.isBlocking();
        isDirect = mayRunDirectly;
        queryFlags = call.kind == Call.Kind.UNORDERED_QUERY ? IngressDescriptor.FLAG_UNORDERED : NO_FLAGS;
        copyTarget = isAwaited || call.encoded != null ? null : call;
        try {
            return call.encode(window);
        } finally {
            isDirect = false;
            queryFlags = NO_FLAGS;
            copyTarget = null;
        }
    }

    private void copy(final DirectBuffer request, final int offset, final int length) {
        if (copyTarget != null && length <= requestBytesMax) {
            final byte[] bytes = new byte[length];
            request.getBytes(offset, bytes);
            copyTarget.encoded = bytes;
        }
    }

    /**
     * Opens a session; the answer's body is what the session table says.
     *
     * @param timeoutMs log time without a command after which it expires.
     * @param window    results it may leave unacknowledged.
     * @param name      bytes of its name; empty for none.
     * @return correlation id, or a negative status.
     */
    public long openSession(final long timeoutMs, final int window, final byte[] name) {
        final int length = EntryDescriptor.encodeOpen(scratch, 0, timeoutMs, window, name);
        return request(IngressDescriptor.OPEN_SESSION, NO_FLAGS, scratch, 0, length);
    }

    /**
     * Closes a session.
     *
     * @param sessionId its id.
     * @return correlation id, or a negative status.
     */
    public long closeSession(final long sessionId) {
        scratch.putLong(0, sessionId);
        return request(IngressDescriptor.CLOSE_SESSION, NO_FLAGS, scratch, 0, EntryDescriptor.CLOSE_LENGTH);
    }

    /**
     * Asks for an fsync of the log, at any durability level. The answer OK means that a majority has synced everything up to its index.
     *
     * @return correlation id, or a negative status.
     */
    public long sync() {
        scratch.putLong(0, SessionTable.SYNC_ID);
        return request(IngressDescriptor.KEEP_ALIVE_SESSION, NO_FLAGS, scratch, 0, EntryDescriptor.CLOSE_LENGTH);
    }

    private long request(final int typeId, final int flags, final DirectBuffer payload, final int offset, final int length) {
        // An exception between claim and commit would leave a gap in the ring that nobody gets past.
        payload.boundsCheck(offset, length);
        final int claim = claim(typeId, length);
        if (claim < 0) {
            return claim;
        }
        ingress.buffer().putBytes(claim + IngressDescriptor.HEADER_LENGTH, payload, offset, length);
        return commit(claim, flags, length, 0);
    }

    private int claim(final int typeId, final int payloadLength) {
        if (closed || !isOpen.getAsBoolean()) {
            return ReplyStatus.CLOSED;
        }
        if (payloadLength > requestBytesMax) {
            return ReplyStatus.TOO_LARGE;
        }
        if (inFlight >= inFlightMax) {
            channel.onBackPressured();
            return ReplyStatus.BACK_PRESSURED;
        }
        // Between claim and commit no exception may come: the ring would have a gap that nobody gets past.
        if (!isStackChecked) {
            StackGuard.require(nextSequence);
        }
        final int claim = ingress.tryClaim(typeId, IngressDescriptor.HEADER_LENGTH + payloadLength);
        if (claim < 0) {
            channel.onBackPressured();
            return ReplyStatus.BACK_PRESSURED;
        }
        return claim;
    }

    private long commit(final int claim, final int flags, final int payloadLength, final long serial) {
        final AtomicBuffer buffer = ingress.buffer();
        final long correlationId = occupySlot(serial);
        final int crc = Crc32c.compute(buffer, claim + IngressDescriptor.HEADER_LENGTH, payloadLength);
        IngressDescriptor.encodeHeader(buffer, claim, correlationId, channel.id(), crc, flags);
        ingress.commit(claim);
        if (!isAwaited || lender == null) {
            onIngress.run();
        }
        return correlationId;
    }

    private long nextCorrelationId() {
        return nextSequence << SLOT_BITS | freeSlots[inFlight];
    }

    /** @param serial 0 outside a session. */
    private long occupySlot(final long serial) {
        final long correlationId = nextCorrelationId();
        serials[slotOf(correlationId)] = serial;
        outstanding[slotOf(correlationId)] = correlationId;
        nextSequence++;
        inFlight++;
        if (serial != 0 && serial == session.nextSerial()) {
            session.takeSerial();
        }
        return correlationId;
    }

    void readDirectReply(final ReplyHandler replyHandler) {
        final DirectCommand direct = channel.direct();
        if (direct.takeReply() && settle(direct.correlationId(), direct.status(), direct.replyIndex())) {
            replyHandler.onReply(direct.correlationId(), direct.status(), direct.replyIndex(), scratch, 0, 0);
        }
    }

    /** @return true if waiting callers do the engine's work. */
    boolean runsEngine() {
        return lender != null;
    }

    /** While waiting, any thread: does some of the engine's work, where callers do. @return amount of work done. */
    int lend() {
        return lender == null ? 0 : lender.getAsInt();
    }

    @Override
    public int poll(final ReplyHandler replyHandler, final int limit) {
        if (isAwaited && inFlight > 0) {
            wakeEngine();
        }
        isAwaited = false;
        return takeReplies(replyHandler, limit);
    }

    @Override
    public int poll(final ReplyHandler replyHandler, final int limit, final long timeoutNs) {
        isAwaited = true;
        int count = takeReplies(replyHandler, limit);
        if (count > 0 || inFlight == 0) {
            return count;
        }
        final long startNs = timeoutNs == 0 ? 0 : System.nanoTime();
        int idleCount = 0;
        do {
            idleCount = lend() == 0 && timeoutNs != 0 ? Backoff.pause(idleCount) : 0;
            count = takeReplies(replyHandler, limit);
        } while (count == 0 && timeoutNs != 0 && System.nanoTime() - startNs < timeoutNs);
        return count;
    }

    /** As {@link #poll(ReplyHandler, int)}, and says nothing about what is asked next. */
    private int takeReplies(final ReplyHandler replyHandler, final int limit) {
        drive();
        if (!hasLocalReply() || limit <= 0) {
            return readReplies(replyHandler, limit);
        }
        free(slotOf(localGet.correlationId()));
        localGet.deliver(replyHandler);
        return 1 + (inFlight == 0 ? 0 : readReplies(replyHandler, limit - 1));
    }

    private boolean hasLocalReply() {
        return localGet != null && localGet.hasReply();
    }

    /** In invoker mode: one duty cycle of the engine. */
    void drive() {
        driver.run();
    }

    /** Any thread: the caller stops running the engine, so the engine's own thread has to. */
    void wakeEngine() {
        if (lender != null) {
            onIngress.run();
        }
    }

    /** The owner checks the stack before each request, so this client need not. */
    void skipStackCheck() {
        isStackChecked = true;
    }

    @Override
    public String explain(final int status) {
        final String cause = status == ReplyStatus.UNAVAILABLE || status == ReplyStatus.UNKNOWN ? channel.cause() : null;
        if (cause == null) {
            return ReplyStatus.explain(status);
        }
        return (status == ReplyStatus.UNKNOWN ? "the request may have taken effect; " : "nothing was done; ") + cause;
    }

    ClientChannel channel() {
        return channel;
    }

    int inFlightMax() {
        return inFlightMax;
    }

    /** Takes the replies that are there, without driving the engine. */
    int readReplies(final ReplyHandler replyHandler, final int limit) {
        // Looked at first: what the agents answered before they stopped is in the ring by then.
        final boolean isLast = hasEnded.getAsBoolean();
        handler = replyHandler;
        final int count = channel.replies().controlledRead(this, limit);
        // A read that took nothing may only have come to the end of the ring, to go on at its start.
        return count == 0 && isLast && inFlight > 0 && channel.replies().size() == 0 ? answerUnknown(limit) : count;
    }

    /** The engine has stopped: nobody else will answer. */
    private int answerUnknown(final int limit) {
        int count = 0;
        for (int slot = 0; slot < inFlightMax && count < limit; slot++) {
            final long correlationId = outstanding[slot];
            if (correlationId != ANSWERED) {
                free(slot);
                count++;
                handler.onReply(correlationId, ReplyStatus.UNKNOWN, NO_INDEX, scratch, 0, 0);
            }
        }
        return count;
    }

    private void free(final int slot) {
        outstanding[slot] = ANSWERED;
        freeSlots[--inFlight] = slot;
    }

    @Override
    public Action onMessage(final int typeId, final MutableDirectBuffer buffer, final int offset, final int length) {
        final long correlationId = ReplyDescriptor.correlationId(buffer, offset);
        final long index = ReplyDescriptor.index(buffer, offset);
        final int status = ReplyDescriptor.status(buffer, offset);
        if (settle(correlationId, status, index)) {
            handler.onReply(correlationId, status, index, buffer, offset + ReplyDescriptor.HEADER_LENGTH, length - ReplyDescriptor.HEADER_LENGTH);
        }
        // The reply to a get that the handler sent precedes those to its later requests.
        return hasLocalReply() ? Action.BREAK : Action.COMMIT;
    }

    /** Frees the slot of a request. @return false if it was answered before. */
    private boolean settle(final long correlationId, final int status, final long index) {
        final int slot = slotOf(correlationId);
        if (outstanding[slot] != correlationId) {
            // The engine failed, UNKNOWN was answered, and an agent got this far all the same.
            return false;
        }
        free(slot);
        final long serial = serials[slot];
        serials[slot] = 0;
        // An unknown outcome uses its serial up: were the next command given it, it might be taken for a repetition.
        if (serial != 0 && status != ReplyStatus.UNKNOWN) {
            if (isPassedOver(status, index)) {
                onNotExecuted(serial);
            } else {
                session.onExecuted(serial);
            }
        }
        return true;
    }

    /**
     * Whether a command of a session was not executed, so that its serial is used again.
     *
     * @param status of its answer.
     * @param index  of its answer.
     * @return true then.
     */
    public static boolean isPassedOver(final int status, final long index) {
        return status != ReplyStatus.UNKNOWN &&
            (index < 0 || status == ApplyStatus.SESSION_GAP || status == ApplyStatus.SESSION_WINDOW_EXCEEDED);
    }

    /**
     * The place in the window that a request holds until it is answered.
     *
     * @param correlationId of the request.
     * @return 0 to the window's length − 1.
     */
    public static int slotOf(final long correlationId) {
        return (int)correlationId & SLOT_MASK;
    }

    private void onNotExecuted(final long serial) {
        if (session.windBack(serial)) {
            for (int slot = 0; slot < inFlightMax; slot++) {
                if (serials[slot] > serial) {
                    serials[slot] = 0;
                }
            }
        }
    }

    @Override
    public int inFlight() {
        return inFlight;
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            onClose.run();
        }
    }
}
