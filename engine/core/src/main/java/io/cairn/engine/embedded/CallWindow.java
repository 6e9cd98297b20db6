package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.jit.Outlined;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * Tracks the calls in flight on one {@link EmbeddedClient}: sends them in order, matches their replies, and manages the session. Never blocks.
 * {@link StoreConnection} ensures that one thread at a time uses it.
 *
 * <p>The first command opens the session. A command is not executed if its session has expired, or if an earlier command was rejected and left a gap
 * in the sequence numbers. Once all commands in flight have replies, the unexecuted ones are resent in order, before any newer call. A rejection
 * therefore fails only the call that caused it.
 *
 * <p>A query is resent when nothing else is in flight if its reply did not fit in the reply ring, or if it overtook an unexecuted command that it
 * must see.
 *
 * <p>An allocation failure fails only the call that it occurs in, so a full heap neither loses calls nor stops an engine thread.
 */
final class CallWindow implements ReplyHandler {

    private static final int POLL_LIMIT = 256;
    private static final byte[] EMPTY = new byte[0];
    private static final int ATTEMPTS_MAX = 16;
    /** After this many attempts a command is sent alone, so that no other command can cause a sequence gap. */
    private static final int PIPELINED_ATTEMPTS_MAX = 2;

    private enum SessionState {
        NONE, OPENING, OPEN
    }

    private final Outlined<Call<?>> encoding = (call, unused) -> encode(call);
    private final CommandEncoder encoder;
    private final EmbeddedClient client;
    private final Call<?>[] inFlight;
    private final KeyValueReplies replies = new KeyValueReplies();
    private final ScanRange range = new ScanRange();
    private final Bytes[] bytes = {new Bytes(), new Bytes(), new Bytes(), new Bytes()};
    private final UnsafeBuffer[] buffers = {new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY)};
    private final Call<?> sessionOpening;
    /** The three retry queues never resize: they hold only calls that were in flight, and no new call is sent until they are empty. */
    private final Deque<Call<?>> notExecuted;
    private final Deque<Call<?>> commandRetries;
    private final Deque<Call<?>> queryRetries;
    private SessionState sessionState = SessionState.NONE;
    private int sessionFailure;
    private int commandsInFlight;
    private int notExecutedCount;
    private boolean isRecovering;
    private Call<?> toWake;

    CallWindow(final EmbeddedClient client, final long sessionTimeoutNs) {
        this.client = client;
        encoder = new CommandEncoder(client.requestBytesMax(), new AtomicReference<>());
        final long timeoutMs = TimeUnit.NANOSECONDS.toMillis(sessionTimeoutNs);
        sessionOpening = new Call<>(Call.Kind.OPEN_SESSION, out -> client.openSession(timeoutMs, Limits.SESSION_WINDOW_MAX, EMPTY), null, null);
        inFlight = new Call<?>[client.inFlightMax()];
        notExecuted = new ArrayDeque<>(inFlight.length);
        commandRetries = new ArrayDeque<>(inFlight.length);
        queryRetries = new ArrayDeque<>(inFlight.length);
    }

    /** Returns the client that a {@link Call.Request} sends with. */
    EmbeddedClient client() {
        return client;
    }

    CommandEncoder encoder() {
        return encoder;
    }

    /** Wraps an array in one of four reusable flyweights, for a {@link Call.Request}. */
    Bytes wrap(final int which, final byte[] array) {
        buffers[which].wrap(array);
        return bytes[which].wrap(buffers[which], 0, array.length);
    }

    /** Returns a cleared, reusable range for a {@link Call.Request} to fill. */
    ScanRange range() {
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
        return !hasRetries() && send(call);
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
        while (!notExecuted.isEmpty()) {
            commandRetries.addFirst(notExecuted.removeLast());
        }
        while (!commandRetries.isEmpty()) {
            final Call<?> call = commandRetries.peekFirst();
            if (call.attempts >= PIPELINED_ATTEMPTS_MAX && commandsInFlight > 0 || !send(call)) {
                return;
            }
            commandRetries.removeFirst();
        }
        isRecovering = false;
    }

    private boolean send(final Call<?> call) {
        final long correlationId;
        try {
            correlationId = Outlined.call(encoding, call, 0);
        } catch (final RuntimeException | VirtualMachineError | LinkageError ex) {
            call.fail(ex);
            wakeLater(call);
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
        inFlight[EmbeddedClient.slotOf(correlationId)] = call;
        commandsInFlight += call.kind == Call.Kind.COMMAND ? 1 : 0;
        if (call.kind == Call.Kind.CLOSE_SESSION) {
            sessionState = SessionState.NONE;
        }
        call.notExecutedCountAtSend = notExecutedCount;
        call.isSent = true;
        if (call.waiter != null && call.isBlocking()) {
            // The caller is parked and cannot run the engine, so wake the engine's thread.
            client.wakeEngine();
        } else {
            LockSupport.unpark(call.waiter);
        }
    }

    private long encode(final Call<?> call) {
        if (call.kind == Call.Kind.COMMAND && sessionState != SessionState.OPEN) {
            return openSession();
        }
        if (call.kind == Call.Kind.CLOSE_SESSION && (sessionState != SessionState.OPEN || commandsInFlight > 0)) {
            return ReplyStatus.CLOSED;
        }
        if (call.kind == Call.Kind.SYNC && commandsInFlight > 0) {
            // Hold the sync back: a command in flight may need a retry, which would be logged after the sync.
            return ReplyStatus.BACK_PRESSURED;
        }
        return client.send(call, this);
    }

    /** Starts to open the session if necessary. Returns {@code BACK_PRESSURED} while that is in progress, or the status with which it failed. */
    private long openSession() {
        if (sessionFailure != 0) {
            return sessionFailure;
        }
        if (sessionState == SessionState.NONE) {
            final long correlationId = client.send(sessionOpening, this);
            if (correlationId < 0) {
                return correlationId;
            }
            inFlight[EmbeddedClient.slotOf(correlationId)] = sessionOpening;
            sessionState = SessionState.OPENING;
        }
        return ReplyStatus.BACK_PRESSURED;
    }

    @Override
    public void onReply(final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        final int slot = EmbeddedClient.slotOf(correlationId);
        final Call<?> call = inFlight[slot];
        inFlight[slot] = null;
        if (call.kind == Call.Kind.OPEN_SESSION) {
            sessionState = status >= 0 && enterSession(buffer.getLong(offset)) ? SessionState.OPEN : SessionState.NONE;
            sessionFailure = Math.min(status, 0);
            return;
        }
        if (call.kind == Call.Kind.COMMAND) {
            onCommandReply(call, status, index);
        }
        if (call.kind == Call.Kind.COMMAND && isRefusedBySession(status) && ++call.attempts < ATTEMPTS_MAX) {
            isRecovering = true;
            notExecutedCount++;
            notExecuted.addLast(call);
        } else if (shouldRetryQuery(call, status)) {
            queryRetries.addLast(call);
        } else {
            replies.wrap(buffer, offset, length);
            complete(call, status, index);
        }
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
            client.session(new SessionIdentity(sessionId, 1, false));
            return true;
        } catch (final OutOfMemoryError ex) {
            return false;
        }
    }

    private void complete(final Call<?> call, final int status, final long index) {
        final boolean hasCause = (status == ReplyStatus.UNAVAILABLE || status == ReplyStatus.UNKNOWN) && client.channel().cause() != null;
        if (hasCause || status == ReplyStatus.NO_SPACE) {
            call.fail(toException(status));
        } else {
            call.complete(status, index, replies);
        }
        wakeLater(call);
    }

    private Throwable toException(final int status) {
        try {
            return new KeyValueException(status, client.explain(status));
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
        if (isSessionLost && sessionState == SessionState.OPEN) {
            sessionState = SessionState.NONE;
        }
    }

    private static boolean isRefusedBySession(final int status) {
        return status == ApplyStatus.SESSION_GAP || status == ApplyStatus.SESSION_EXPIRED || status == ApplyStatus.SESSION_WINDOW_EXCEEDED;
    }

    private void wakeLater(final Call<?> call) {
        if (call.waiter != null) {
            call.nextToWake = toWake;
            toWake = call;
        } else {
            call.isReleased = true;
        }
    }
}
