package io.cairn.bench.peers.cluster;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import io.cairn.fsm.page.BTreeCursor;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Runs Cairn's key-value state machine as an Aeron Cluster service. A request is an eight-byte correlation number followed by a command, and the
 * reply echoes that number. Owned by the service thread.
 */
final class AeronService implements ClusteredService {
    private static final int SNAPSHOT_CHUNK_BYTES = 1 << 20;

    private final OrderedState state;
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
        state.apply(timestamp, buffer, offset + Long.BYTES, length - Long.BYTES);
        while (mustRetryOffer(session.offer(buffer, offset, Long.BYTES))) {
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
        final BTreeCursor rows = state.cursor();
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
    }

    @Override
    public void onRoleChange(final Cluster.Role newRole) {
    }

    @Override
    public void onTerminate(final Cluster terminated) {
    }
}
