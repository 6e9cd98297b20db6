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
import java.util.concurrent.locks.LockSupport;

/**
 * The calls in flight on one {@link EmbeddedClient}: sends them in order, matches replies, and keeps the session. Never blocks. Owner: one thread
 * at a time, chosen by {@link StoreConnection}.
 * <p>
 * The session is opened with the first command. A command is not executed if its session has expired, or if an earlier one was refused and left a
 * gap in the sequence numbers. Such commands are sent again in order, before anything newer, once all others are answered. So a refusal concerns
 * only the call that caused it.
 * <p>
 * A query whose reply found no room in the reply ring is sent again when nothing else is in flight, so that it has the ring to itself. So is a
 * query that followed a command which was not executed yet: it must see that command.
 * <p>
 * Whatever allocates here fails only the call that it is for, so a full heap loses no call and stops no engine thread.
 */
final class CallWindow implements ReplyHandler {

    private static final int POLL_LIMIT = 256;
    private static final byte[] EMPTY = new byte[0];
    private static final int ATTEMPTS_MAX = 16;
    /** After so many attempts a command is sent alone, where no other can cause a gap. */
    private static final int PIPELINED_ATTEMPTS_MAX = 2;

    private enum SessionState {
        NONE, OPENING, OPEN
    }

    private final Outlined<Call<?>> encoder = (call, direct) -> encode(call, direct != 0);
    private final EmbeddedClient client;
    private final Call<?>[] inFlight;
    private final KeyValueReplies replies = new KeyValueReplies();
    private final ScanRange range = new ScanRange();
    private final Bytes[] bytes = {new Bytes(), new Bytes(), new Bytes(), new Bytes()};
    private final UnsafeBuffer[] buffers = {new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY), new UnsafeBuffer(EMPTY)};
    private final Call<?> sessionOpening;
    /** These three never grow: they hold calls that were in flight, and no new call is sent while they hold any. */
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
        final long timeoutMs = TimeUnit.NANOSECONDS.toMillis(sessionTimeoutNs);
        sessionOpening = new Call<>(Call.Kind.OPEN_SESSION, out -> client.openSession(timeoutMs, Limits.SESSION_WINDOW_MAX, EMPTY), null, null);
        inFlight = new Call<?>[client.inFlightMax()];
        notExecuted = new ArrayDeque<>(inFlight.length);
        commandRetries = new ArrayDeque<>(inFlight.length);
        queryRetries = new ArrayDeque<>(inFlight.length);
    }

    /** For a request: the client to send with. */
    EmbeddedClient client() {
        return client;
    }

    /** For a request: one of four flyweights over an array. */
    Bytes wrap(final int which, final byte[] array) {
        buffers[which].wrap(array);
        return bytes[which].wrap(buffers[which], 0, array.length);
    }

    /** For a request: the range to fill. */
    ScanRange range() {
        return range.clear();
    }

    /** Takes all replies and sends what they left to retry. */
    void receive() {
        // A failure to open the session has been reported to all commands that waited for it.
        sessionFailure = 0;
        // A read that takes nothing may only have reached the end of the ring.
        int emptyReads = 0;
        while (emptyReads < 2 && client.inFlight() > 0) {
            emptyReads = client.readReplies(this, POLL_LIMIT) == 0 ? emptyReads + 1 : 0;
        }
        if (isRecovering && commandsInFlight == 0) {
            retryCommands();
        }
        while (!queryRetries.isEmpty() && !isRecovering && client.inFlight() == 0 && send(queryRetries.peekFirst(), false)) {
            queryRetries.removeFirst();
        }
    }

    /**
     * @param isDirect true if this thread is the caller of a blocking command, and may run the engine for it when nothing else is in flight.
     * @return false if the call must wait; true if it was sent or has failed.
     */
    boolean offer(final Call<?> call, final boolean isDirect) {
        final boolean isTaken = !hasRetries() && send(call, isDirect);
        if (isDirect) {
            client.readDirectReply(this);
        }
        return isTaken;
    }

    boolean hasRetries() {
        return isRecovering || !queryRetries.isEmpty();
    }

    /** @return the finished calls whose threads are parked, linked by {@link Call#nextToWake}; null for none. */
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
            if (call.attempts >= PIPELINED_ATTEMPTS_MAX && commandsInFlight > 0 || !send(call, false)) {
                return;
            }
            commandRetries.removeFirst();
        }
        isRecovering = false;
    }

    private boolean send(final Call<?> call, final boolean isDirect) {
        final long correlationId;
        try {
            correlationId = Outlined.call(encoder, call, isDirect ? 1 : 0);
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
        call.notExecutedBefore = notExecutedCount;
        call.isSent = true;
        if (call.waiter != null && call.isBlocking()) {
            // Its caller is parked and does not run the engine.
            client.wakeEngine();
        } else {
            LockSupport.unpark(call.waiter);
        }
    }

    private long encode(final Call<?> call, final boolean isDirect) {
        if (call.kind == Call.Kind.COMMAND && sessionState != SessionState.OPEN) {
            return openSession();
        }
        if (call.kind == Call.Kind.CLOSE_SESSION && (sessionState != SessionState.OPEN || commandsInFlight > 0)) {
            return ReplyStatus.CLOSED;
        }
        if (call.kind == Call.Kind.SYNC && commandsInFlight > 0) {
            // One of them may have to be sent again, and would then be logged after the sync.
            return ReplyStatus.BACK_PRESSURED;
        }
        return client.send(call, this, isDirect);
    }

    /** @return BACK_PRESSURED while the session is being opened, or why it cannot be. */
    private long openSession() {
        if (sessionFailure != 0) {
            return sessionFailure;
        }
        if (sessionState == SessionState.NONE) {
            final long correlationId = client.send(sessionOpening, this, false);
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
        } else if (call.kind.isQuery() && status == ReplyStatus.BACK_PRESSURED && ++call.attempts < ATTEMPTS_MAX ||
            call.kind == Call.Kind.QUERY && status >= 0 && call.notExecutedBefore != notExecutedCount) {
            queryRetries.addLast(call);
        } else {
            replies.wrap(buffer, offset, length);
            complete(call, status, index);
        }
    }

    /** @return false if the heap is full. The next command then opens another session, and this one expires. */
    private boolean enterSession(final long sessionId) {
        try {
            client.session(new SessionIdentity(sessionId, 1, false));
            return true;
        } catch (final OutOfMemoryError ex) {
            return false;
        }
    }

    private void complete(final Call<?> call, final int status, final long index) {
        if ((status == ReplyStatus.UNAVAILABLE || status == ReplyStatus.UNKNOWN) && client.channel().cause() != null) {
            call.fail(explained(status));
        } else {
            call.complete(status, index, replies);
        }
        wakeLater(call);
    }

    private Throwable explained(final int status) {
        try {
            return new KeyValueException(status, client.explain(status));
        } catch (final VirtualMachineError | LinkageError ex) {
            return ex;
        }
    }

    private void onCommandReply(final Call<?> call, final int status, final long index) {
        commandsInFlight--;
        // Refused before it was logged: its sequence number is free again, and later commands will be refused as a gap.
        isRecovering |= index < 0 && commandsInFlight > 0;
        // After an unknown outcome the next sequence number is unknown too. A gap before a lone command means that the server lost commands.
        final boolean isSessionLost = status == ReplyStatus.UNKNOWN || status == ApplyStatus.SESSION_EXPIRED ||
            status == ApplyStatus.SESSION_GAP && call.attempts >= PIPELINED_ATTEMPTS_MAX;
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
        }
    }
}
