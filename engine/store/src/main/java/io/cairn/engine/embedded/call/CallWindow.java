package io.cairn.engine.embedded.call;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.RequestDeadlines;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.jit.Outlined;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Tracks the calls in flight on one {@link RingClient}: sends them in order, matches their replies, and manages the session. Never blocks.
 * {@link StoreConnection} ensures that one thread at a time uses it.
 *
 * <p>The first command opens the session. A command is not executed if its session has expired, or if an earlier command was rejected and left a gap
 * in the sequence numbers. Once all commands in flight have replies, the unexecuted ones are resent in order, before any newer call. A rejection
 * therefore fails only the call that caused it.
 *
 * <p>A query is resent when nothing else is in flight if its reply did not fit in the reply ring, or if it overtook an unexecuted command that it
 * must see.
 *
 * <p>A remote command that times out ends its session, which is closed before the next one opens. See docs/decisions/clients.md.
 *
 * <p>An allocation failure fails only the call that it occurs in, so a full heap neither loses calls nor stops an engine thread.
 */
public final class CallWindow implements ReplyHandler {

    /** Never modified. */
    private static final Deque<Call<?>> NO_RETRIES = new ArrayDeque<>(0);
    private static final int POLL_LIMIT = 256;
    private static final byte[] EMPTY = new byte[0];
    private static final int ATTEMPTS_MAX = 16;
    /** After this many attempts a command is sent alone, so that no other command can cause a sequence gap. */
    private static final int PIPELINED_ATTEMPTS_MAX = 2;

    private enum SessionState {
        NONE, OPENING, OPEN,
        /** A command of the session may still be on its way, so the session must be closed before another is used. */
        STALE, CLOSING
    }

    private final Outlined<Call<?>> encoding = (call, unused) -> encode(call);
    private final CommandEncoder encoder;
    private final RingClient client;
    private Call<?>[] inFlight;
    private final KeyValueReplies replies = new KeyValueReplies();
    private final ScanRange range = new ScanRange();
    private final Bytes[] bytes = {new Bytes(), new Bytes(), new Bytes(), new Bytes()};
    private final UnsafeBuffer[] buffers = {new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY)};
    private final Call<?> sessionOpening;
    private final Call<?> sessionClosing;
    /** Null unless the engine is remote. */
    private final RequestDeadlines deadlines;
    /** Null unless the window belongs to a {@code CairnClient}. */
    private final Silence silence;
    /**
     * The retry queues never resize: they hold only calls that were in flight, and no new call is sent until they are empty. Commands are sorted,
     * because a remote link refuses those that it has not sent before the member refuses the earlier ones.
     */
    private Queue<Call<?>> commandRetries;
    private Deque<Call<?>> queryRetries;
    private SessionState sessionState = SessionState.NONE;
    private int sessionFailure;
    private int commandsInFlight;
    private int notExecutedCount;
    private boolean isRecovering;
    private Call<?> toWake;
    private long nextOrder;
    private long copiedBytes;

    CallWindow(final RingClient client, final long sessionTimeoutNs, final Silence silence) {
        this.client = client;
        this.silence = silence;
        deadlines = client.channel().deadlines();
        encoder = new CommandEncoder(client.requestBytesMax());
        final long timeoutMs = TimeUnit.NANOSECONDS.toMillis(sessionTimeoutNs);
        sessionOpening = new Call<>(Call.Kind.OPEN_SESSION, out -> client.openSession(timeoutMs), null, null);
        sessionClosing = new Call<>(Call.Kind.CLOSE_SESSION, out -> client.closeSession(), null, null);
        inFlight = new Call<?>[client.inFlightMax()];
        commandRetries = new PriorityQueue<>(Comparator.comparingLong(call -> call.order));
        queryRetries = new ArrayDeque<>();
    }

    /** Closes the client, and frees what is sized for a full window. No call may be in flight or await a retry. Later ones fail with CLOSED. */
    void close() {
        client.close();
        inFlight = null;
        commandRetries = NO_RETRIES;
        queryRetries = NO_RETRIES;
    }

    /** Returns the client that a {@link Call.Request} sends with. */
    public RingClient client() {
        return client;
    }

    public AsyncKeyValue requests() {
        return client.requests();
    }

    CommandEncoder encoder() {
        return encoder;
    }

    /** Wraps an array in one of four reusable flyweights, for a {@link Call.Request}. */
    public Bytes wrap(final int which, final byte[] array) {
        buffers[which].wrap(array);
        return bytes[which].wrap(buffers[which], 0, array.length);
    }

    /** Returns a cleared, reusable range for a {@link Call.Request} to fill. */
    public ScanRange range() {
        return range.clear();
    }

    /** Processes all available replies, then resends the calls that need a retry. */
    void receive() {
        // The previous round reported any failure to open the session to all waiting commands, so allow a new attempt.
        sessionFailure = 0;
        // Stop only after two empty reads: a single one may just have reached the point where the ring wraps.
        int emptyReads = 0;
        while (emptyReads < 2 && client.inFlight() > 0) {
            emptyReads = client.readReplies(this, POLL_LIMIT) == 0 ? emptyReads + 1 : 0;
        }
        if (isRecovering && commandsInFlight == 0) {
            retryCommands();
        }
        while (!queryRetries.isEmpty() && !isRecovering && client.inFlight() == 0 && send(queryRetries.peekFirst())) {
            queryRetries.removeFirst();
        }
    }

    /**
     * Sends a call, unless retries are pending or there is back pressure.
     *
     * @return true if the call was sent or has failed; false if it must be offered again.
     */
    boolean offer(final Call<?> call) {
        call.order = nextOrder++;
        return !hasRetries() && send(call);
    }

    /** Returns the number of calls that are in flight or wait for a retry. */
    int callCount() {
        final boolean isChangingSession = sessionState == SessionState.OPENING || sessionState == SessionState.CLOSING;
        return client.inFlight() - (isChangingSession ? 1 : 0) + commandRetries.size() + queryRetries.size();
    }

    /** Returns the length of the requests that were {@linkplain #countBytes counted} and are not done. */
    long copiedBytes() {
        return copiedBytes;
    }

    void countBytes(final Call<?> call) {
        if (call.encoded != null && !call.isDone && call.countedBytes == 0) {
            call.countedBytes = call.encoded.length;
            copiedBytes += call.countedBytes;
        }
    }

    void expireRetries(final long nowNs) {
        expire(commandRetries, nowNs);
        expire(queryRetries, nowNs);
    }

    /** Ends and removes the remote calls that have timed out or lost their callers. None may be in flight. */
    void expire(final Queue<Call<?>> calls, final long nowNs) {
        if (calls.isEmpty()) {
            return;
        }
        for (final Iterator<Call<?>> each = calls.iterator(); each.hasNext();) {
            if (expire(each.next(), nowNs)) {
                each.remove();
            }
        }
    }

    /** Returns true if the call is done, now or already. */
    boolean expire(final Call<?> call, final long nowNs) {
        final boolean isUnwanted = call.isAbandoned() || nowNs - call.startNs >= call.limitNs || deadlines.leftNs(call.startNs, nowNs) <= 0;
        if (isUnwanted && !call.isDone) {
            complete(call, ReplyStatus.UNAVAILABLE, -1);
        }
        return call.isDone;
    }

    void fail(final Call<?> call, final Throwable cause) {
        call.fail(cause);
        wakeLater(call);
    }

    boolean hasRetries() {
        return isRecovering || !queryRetries.isEmpty();
    }

    /** Removes and returns the completed calls whose callers are parked, linked by {@link Call#nextToWake}; null if there are none. */
    Call<?> takeToWake() {
        final Call<?> first = toWake;
        toWake = null;
        return first;
    }

    private void retryCommands() {
        while (!commandRetries.isEmpty()) {
            final Call<?> call = commandRetries.peek();
            if (call.attempts >= PIPELINED_ATTEMPTS_MAX && commandsInFlight > 0 || !send(call)) {
                return;
            }
            commandRetries.remove();
        }
        isRecovering = false;
    }

    private boolean send(final Call<?> call) {
        if (call.isDone) {
            return true;
        }
        final long correlationId;
        try {
            correlationId = Outlined.call(encoding, call, 0);
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            fail(call, ex);
            return true;
        }
        if (correlationId == ReplyStatus.BACK_PRESSURED) {
            return false;
        }
        if (correlationId < 0) {
            complete(call, (int)correlationId, -1);
            return true;
        }
        onSent(call, correlationId);
        return true;
    }

    private void onSent(final Call<?> call, final long correlationId) {
        inFlight[client.slotOf(correlationId)] = call;
        commandsInFlight += call.kind == Call.Kind.COMMAND ? 1 : 0;
        if (call.kind == Call.Kind.CLOSE_SESSION && sessionState == SessionState.OPEN) {
            sessionState = SessionState.NONE;
        }
        call.notExecutedCountAtSend = notExecutedCount;
        call.isSent = true;
        if (call.isBlocking() && (call.waiter != null || call.hasDeadline())) {
            // The caller is parked or has a timeout, and cannot run the engine, so wake the engine's thread.
            client.wakeEngine();
        } else {
            LockSupport.unpark(call.waiter);
        }
    }

    private long encode(final Call<?> call) {
        if (call.isOverdue()) {
            throw call.deadline.failure();
        }
        if (call.kind == Call.Kind.COMMAND && sessionState != SessionState.OPEN) {
            return openSession();
        }
        if (call.kind == Call.Kind.CLOSE_SESSION && !canCloseSession()) {
            return ReplyStatus.CLOSED;
        }
        if (call.kind == Call.Kind.SYNC && commandsInFlight > 0) {
            // Hold the sync back: a command in flight may need a retry, which would be logged after the sync.
            return ReplyStatus.BACK_PRESSURED;
        }
        return client.send(call, this);
    }

    private boolean canCloseSession() {
        final boolean hasSession = sessionState == SessionState.OPEN || sessionState == SessionState.STALE;
        return hasSession && commandsInFlight == 0;
    }

    /** Starts to open the session if necessary. Returns {@code BACK_PRESSURED} while that is in progress, or the status with which it failed. */
    private long openSession() {
        if (sessionFailure != 0) {
            return sessionFailure;
        }
        if (deadlines != null && commandsInFlight > 0) {
            return ReplyStatus.BACK_PRESSURED;
        }
        if (sessionState == SessionState.NONE || sessionState == SessionState.STALE) {
            final Call<?> step = sessionState == SessionState.NONE ? sessionOpening : sessionClosing;
            step.startNs = deadlines == null ? 0 : deadlines.nanoTime();
            final long correlationId = client.send(step, this);
            if (correlationId < 0) {
                return correlationId;
            }
            inFlight[client.slotOf(correlationId)] = step;
            sessionState = step == sessionOpening ? SessionState.OPENING : SessionState.CLOSING;
        }
        return ReplyStatus.BACK_PRESSURED;
    }

    @Override
    public void onReply(final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        final int slot = client.slotOf(correlationId);
        final Call<?> call = inFlight[slot];
        inFlight[slot] = null;
        if (silence != null && index >= 0) {
            silence.onAnswer();
        }
        if (call == sessionClosing) {
            final boolean isClosed = status >= 0 || status == ApplyStatus.SESSION_EXPIRED;
            sessionState = isClosed ? SessionState.NONE : SessionState.STALE;
            sessionFailure = isClosed ? 0 : sessionFailureOf(status);
            return;
        }
        if (call == sessionOpening) {
            sessionState = status >= 0 && enterSession(buffer.getLong(offset)) ? SessionState.OPEN : SessionState.NONE;
            sessionFailure = sessionFailureOf(status);
            return;
        }
        if (call.kind == Call.Kind.COMMAND) {
            onCommandReply(call, status, index);
        }
        if (call.kind == Call.Kind.COMMAND && isRefusedBySession(status) && ++call.attempts < ATTEMPTS_MAX) {
            isRecovering = true;
            notExecutedCount++;
            commandRetries.add(call);
        } else if (shouldRetryQuery(call, status)) {
            queryRetries.addLast(call);
        } else {
            replies.wrap(buffer, offset, length);
            complete(call, status, index);
        }
    }

    /** Returns the status that fails the waiting commands, or 0. A timeout does not, because each of them has its own deadline. */
    private int sessionFailureOf(final int status) {
        return isRemoteTimeout(status) && client.isOpen() ? 0 : Math.min(status, 0);
    }

    private boolean isRemoteTimeout(final int status) {
        final boolean isUnanswered = status == ReplyStatus.UNAVAILABLE || status == ReplyStatus.UNKNOWN;
        return isUnanswered && deadlines != null;
    }

    /** Returns true if the query met back pressure, which counts as an attempt, or may have missed an earlier command that has to be sent again. */
    private boolean shouldRetryQuery(final Call<?> call, final int status) {
        if (status == ReplyStatus.BACK_PRESSURED) {
            return call.kind.isQuery() && ++call.attempts < ATTEMPTS_MAX;
        }
        return call.kind == Call.Kind.QUERY && status >= 0 && call.notExecutedCountAtSend != notExecutedCount;
    }

    /** Starts using the new session. Returns false if the heap is full; the next command then opens another session, and this one expires. */
    private boolean enterSession(final long sessionId) {
        try {
            client.enterSession(sessionId);
            return true;
        } catch (final OutOfMemoryError ex) {
            return false;
        }
    }

    void complete(final Call<?> call, final int status, final long index) {
        final boolean hasCause = (status == ReplyStatus.UNAVAILABLE || status == ReplyStatus.UNKNOWN) && client.channel().cause() != null;
        final boolean isPastLimit = isRemoteTimeout(status) && deadlines.nanoTime() - call.startNs >= call.limitNs;
        if (isPastLimit || hasCause || status == ReplyStatus.NO_SPACE) {
            call.fail(toException(status, isPastLimit ? call.deadline : null));
        } else {
            call.complete(status, index, replies);
        }
        wakeLater(call);
    }

    private Throwable toException(final int status, final CallDeadline missed) {
        try {
            return missed != null ? missed.failure() : new KeyValueException(status, requests().explain(status));
        } catch (final VirtualMachineError | LinkageError ex) {
            return ex;
        }
    }

    private void onCommandReply(final Call<?> call, final int status, final long index) {
        commandsInFlight--;
        // A command rejected before logging frees its sequence number, so the later commands in flight will be rejected for the gap.
        isRecovering |= index < 0 && commandsInFlight > 0;
        // After an unknown outcome, the next sequence number is unknown too. A gap for a command that was sent alone means that the server lost
        // commands. Both cases need a new session.
        final boolean hasServerLostCommands = status == ApplyStatus.SESSION_GAP && call.attempts >= PIPELINED_ATTEMPTS_MAX;
        final boolean isSessionLost = status == ReplyStatus.UNKNOWN || status == ApplyStatus.SESSION_EXPIRED || hasServerLostCommands;
        if (isRemoteTimeout(status)) {
            // The session is still this command's, because none is opened or closed while commands are in flight.
            sessionState = SessionState.STALE;
        } else if (isSessionLost && sessionState == SessionState.OPEN) {
            sessionState = SessionState.NONE;
        }
    }

    private static boolean isRefusedBySession(final int status) {
        return status == ApplyStatus.SESSION_GAP || status == ApplyStatus.SESSION_EXPIRED || status == ApplyStatus.SESSION_WINDOW_EXCEEDED;
    }

    private void wakeLater(final Call<?> call) {
        copiedBytes -= call.countedBytes;
        if (call.waiter != null) {
            call.nextToWake = toWake;
            toWake = call;
        } else {
            call.isReleased = true;
        }
    }
}
