package io.cairn.bench.peers.cluster;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.Limits;
import io.cairn.fsm.Reply;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTreeCursor;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.Consumer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Runs one of Cairn's state machines as an Aeron Cluster service. A request is an eight-byte correlation number followed by a command, and the
 * reply starts with that number. The events of an entry go to every session, behind its negated index. Orders expire by the cluster's timers, of
 * which those with the same deadline share one. Owned by the service thread.
 */
final class AeronService implements ClusteredService {
    private static final int SNAPSHOT_CHUNK_BYTES = 1 << 20;

    private final OrderedState state;
    private final ExpandableArrayBuffer message = new ExpandableArrayBuffer();
    private final Consumer<ClientSession> send = this::send;
    private int messageLength;
    private Cluster cluster;

    AeronService(final OrderedState state) {
        this.state = state;
    }

    @Override
    public void onStart(final Cluster started, final Image snapshotImage) {
        if (snapshotImage != null) {
            throw new IllegalStateException("a member began with a snapshot, although its directory was empty");
        }
        cluster = started;
    }

    @Override
    public void onSessionMessage(
        final ClientSession session,
        final long timestamp,
        final DirectBuffer buffer,
        final int offset,
        final int length,
        final Header header) {
        final Reply reply = state.apply(timestamp, buffer, offset + Long.BYTES, length - Long.BYTES);
        encode(buffer.getLong(offset, LITTLE_ENDIAN), reply.buffer(), reply.length());
        send(session);
        sendEvents();
        final long deadlineMs = state.newDeadlineMs();
        while (deadlineMs != Timers.NONE && !cluster.scheduleTimer(deadlineMs, deadlineMs)) {
            cluster.idleStrategy().idle();
        }
    }

    private void sendEvents() {
        final ChangeDetails events = state.entry().details();
        if (state.entry().eventBytesLeft() < Limits.EVENT_BYTES_PER_ENTRY) {
            encode(-state.entry().index(), events.buffer(), events.length());
            cluster.forEachClientSession(send);
        }
    }

    private void encode(final long number, final DirectBuffer body, final int length) {
        message.putLong(0, number, LITTLE_ENDIAN);
        message.putBytes(Long.BYTES, body, 0, length);
        messageLength = Long.BYTES + length;
    }

    private void send(final ClientSession session) {
        while (mustRetryOffer(session.offer(message, 0, messageLength))) {
            cluster.idleStrategy().idle();
        }
    }

    /** Returns true if an offer failed only temporarily. Other failures, such as a disconnected client, are not retried. */
    private static boolean mustRetryOffer(final long position) {
        return position == Publication.BACK_PRESSURED || position == Publication.ADMIN_ACTION;
    }

    @Override
    public void onTakeSnapshot(final ExclusivePublication publication) {
        final UnsafeBuffer piece = new UnsafeBuffer(new byte[Math.min(SNAPSHOT_CHUNK_BYTES, publication.maxMessageLength())]);
        state.forEachTable(rows -> writeTable(publication, rows, piece));
    }

    private void writeTable(final ExclusivePublication publication, final BTreeCursor rows, final UnsafeBuffer piece) {
        int length = 0;
        for (boolean isRow = rows.seekFirst(); isRow; isRow = rows.next()) {
            if (length + rows.keyLength() + rows.valueLength() > piece.capacity()) {
                write(publication, piece, length);
                length = 0;
            }
            rows.copyKey(piece, length);
            length += rows.keyLength();
            rows.copyValue(piece, length, piece.capacity() - length);
            length += rows.valueLength();
        }
        write(publication, piece, length);
    }

    private void write(final ExclusivePublication publication, final DirectBuffer piece, final int length) {
        cluster.idleStrategy().reset();
        for (long position = publication.offer(piece, 0, length); position < 0; position = publication.offer(piece, 0, length)) {
            if (!mustRetryOffer(position)) {
                throw new IllegalStateException("a snapshot cannot be written: " + Publication.errorString(position));
            }
            cluster.idleStrategy().idle();
        }
    }

    @Override
    public void onSessionOpen(final ClientSession session, final long timestamp) {
    }

    @Override
    public void onSessionClose(final ClientSession session, final long timestamp, final CloseReason closeReason) {
    }

    @Override
    public void onTimerEvent(final long correlationId, final long timestamp) {
        boolean isDue = true;
        while (isDue) {
            isDue = state.tick(timestamp);
            sendEvents();
        }
    }

    @Override
    public void onRoleChange(final Cluster.Role newRole) {
    }

    @Override
    public void onTerminate(final Cluster terminated) {
    }
}
