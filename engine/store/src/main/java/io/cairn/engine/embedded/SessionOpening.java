package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import org.agrona.DirectBuffer;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Opens a session for an {@link EmbeddedClient}, and blocks until the reply arrives.
 *
 * @hidden
 */
public final class SessionOpening {
    private static final long WAIT_NS = TimeUnit.MICROSECONDS.toNanos(20);

    private boolean isDone;
    private int status;
    private long sessionId;
    private long lastSequenceNumber;

    private SessionOpening() {
    }

    /**
     * Opens or resumes a session.
     *
     * @param client a client with nothing in flight, which no other thread uses during this call.
     * @param name the session's name; empty for an anonymous session.
     * @param timeoutNs the log time without a command after which the session expires.
     * @param isServing returns false once no reply can arrive.
     * @return the session, whose next sequence number follows the last one executed.
     * @throws KeyValueException if the request is rejected.
     */
    public static SessionIdentity open(
        final EmbeddedClient client, final String name, final long timeoutNs, final BooleanSupplier isServing) {
        final SessionOpening opening = new SessionOpening();
        final byte[] nameBytes = name.getBytes(StandardCharsets.UTF_8);
        long correlationId = send(client, timeoutNs, nameBytes);
        while (correlationId == ReplyStatus.BACK_PRESSURED) {
            pause(client, opening, isServing);
            correlationId = send(client, timeoutNs, nameBytes);
        }
        if (correlationId < 0) {
            throw new KeyValueException((int)correlationId);
        }
        while (!opening.isDone) {
            pause(client, opening, isServing);
        }
        if (opening.status < 0) {
            throw new KeyValueException(opening.status, client.explain(opening.status));
        }
        return new SessionIdentity(opening.sessionId, opening.lastSequenceNumber + 1, opening.status == ApplyStatus.SESSION_RESUMED);
    }

    private static long send(final EmbeddedClient client, final long timeoutNs, final byte[] name) {
        return client.openSession(TimeUnit.NANOSECONDS.toMillis(timeoutNs), Limits.SESSION_WINDOW_MAX, name);
    }

    private static void pause(final EmbeddedClient client, final SessionOpening opening, final BooleanSupplier isServing) {
        if (client.poll(opening::onReply, 1) == 0) {
            if (!isServing.getAsBoolean()) {
                throw new KeyValueException(ReplyStatus.CLOSED);
            }
            if (client.isRemoteWaitInterrupted()) {
                throw new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while it waited for its session");
            }
            LockSupport.parkNanos(WAIT_NS);
        }
    }

    private void onReply(
        final long correlationId, final int replyStatus, final long index, final DirectBuffer buffer, final int offset, final int length) {
        isDone = true;
        status = replyStatus;
        if (replyStatus >= 0) {
            sessionId = buffer.getLong(offset);
            lastSequenceNumber = buffer.getLong(offset + Long.BYTES);
        }
    }
}
