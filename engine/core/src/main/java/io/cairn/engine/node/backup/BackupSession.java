package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.versions.Version;
import io.cairn.wal.io.StorageException;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.concurrent.TimeUnit;

/**
 * A member's side of a backup by another process: its {@link SnapshotFiles}, its log time and its log. A session opens only once the member has
 * confirmed that it is current. Queries have the layout of {@link SnapshotFiles}. One thread.
 */
public final class BackupSession implements Version {
    /** As the least index of a session: the member need not be current. */
    public static final long STALE_ALLOWED = -1;

    /** Answers {@link NodeSource#logTimeMs} as i64. A member that does not know this query has not confirmed that it is current either. */
    static final byte CLOCK = 6;
    /** Reads a batch of at most {@code length} entries from index {@code position}, and answers {@code i64 size}. */
    static final byte LOAD_LOG = 7;
    /** Answers bytes of that batch from {@code position}: one entry may be longer than a message. */
    static final byte READ_LOG = 8;

    /** Short, because other readers wait meanwhile; the client then tries the next member, and later this one again. */
    private static final long CONFIRM_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final NodeSource node;
    private final long index;
    private final boolean isCurrent;
    private final SnapshotFiles files;
    private final SegmentLogSource log;
    private DirectBuffer batch = new UnsafeBuffer(new byte[0]);

    private BackupSession(final NodeSource node, final long index, final boolean isCurrent) {
        this.node = node;
        this.index = index;
        this.isCurrent = isCurrent;
        files = new SnapshotFiles(node.settings().storageIo(), NodeStorage.snapshotDirectory(node.settings()), node::takeSnapshot);
        log = node.openLog();
    }

    /**
     * @param pause      called while waiting.
     * @throws EngineException if the member cannot confirm in time that it is current.
     */
    public static BackupSession open(final NodeSource node, final long leastIndex, final Runnable pause) {
        return new BackupSession(node, node.awaitCurrent(leastIndex == STALE_ALLOWED, CONFIRM_NS, pause), leastIndex != STALE_ALLOWED);
    }

    /** @return the index that the backup must include. */
    @Override
    public long index() {
        return index;
    }

    @Override
    public Answer query(final byte[] query) {
        if (query.length < SnapshotFiles.HEADER_LENGTH) {
            return files.query(query);
        }
        final UnsafeBuffer request = new UnsafeBuffer(query);
        final long position = request.getLong(1, ByteOrder.LITTLE_ENDIAN);
        return switch (query[0]) {
            case CLOCK -> number(node.logTimeMs(isCurrent));
            case LOAD_LOG -> load(position, request.getInt(1 + Long.BYTES, ByteOrder.LITTLE_ENDIAN));
            case READ_LOG -> position < 0 || position >= batch.capacity() ? SnapshotFiles.failed("the position is outside the batch") : new Answer(
                SnapshotFiles.OK, new UnsafeBuffer(batch, (int)position, Math.min(batch.capacity() - (int)position, SnapshotFiles.LENGTH_MAX)));
            default -> files.query(query);
        };
    }

    private Answer load(final long fromIndex, final int count) {
        if (fromIndex < 1 || count < 1) {
            return SnapshotFiles.failed("the range of entries is empty");
        }
        try {
            batch = log.read(fromIndex, fromIndex + count - 1);
            return number(batch.capacity());
        } catch (final StorageException ex) {
            return SnapshotFiles.failed(ex.getMessage());
        }
    }

    private static Answer number(final long value) {
        final UnsafeBuffer body = new UnsafeBuffer(new byte[Long.BYTES]);
        body.putLong(0, value, ByteOrder.LITTLE_ENDIAN);
        return new Answer(SnapshotFiles.OK, body);
    }

    @Override
    public void close() {
        CloseHelper.closeAll(files, log);
    }
}
