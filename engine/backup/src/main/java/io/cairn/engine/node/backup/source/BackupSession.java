package io.cairn.engine.node.backup.source;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.versions.Version;
import io.cairn.wal.io.StorageException;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.concurrent.TimeUnit;

/**
 * The member's side of a backup that another process runs. It serves the member's {@link SnapshotFiles}, log time and log entries, using the query
 * layout of {@link SnapshotFiles}. Unless stale data is allowed, a session opens only after the member has confirmed that it has every acknowledged
 * write. Not thread-safe.
 */
public final class BackupSession implements Version {
    /** Passed as the {@code leastIndex} of {@link #open} to accept a member that may lack the latest acknowledged writes. */
    public static final long STALE_ALLOWED = -1;

    /** Query that returns {@link NodeSource#logTimeMs} as an i64. */
    static final byte CLOCK = 6;
    /**
     * Query that loads a batch of at most {@code length} entries from index {@code position} on, and returns its size in bytes as an i64. Its path
     * is empty, or a decimal number that grows with each batch. A numbered batch is longer, and is loaded only once: the query may be repeated after
     * a lost connection, and its first copy may arrive late.
     */
    public static final byte LOAD_LOG = 7;
    /**
     * Query that returns bytes of the loaded batch from offset {@code position}. Batches are read in pieces because one entry may exceed the message
     * size. A piece has {@code length} bytes, or as many as possible if that is 0.
     */
    public static final byte READ_LOG = 8;
    /** Query that confirms again that the member is up to date, and returns a committed index that covers every acknowledged write, as an i64. */
    static final byte CONFIRM = 9;
    /** Query that returns the id of the member's history as an i64. Operations 10 and 11 are those of {@link SnapshotFiles}. */
    static final byte HISTORY = 12;
    /** Query that has the member check the snapshot named by the path, which seems damaged. */
    static final byte SUSPECT = 13;

    /**
     * The bounds of the timeout for confirming that the member is up to date. It is short because other readers are blocked meanwhile; the client
     * tries the next member and returns to this one later.
     */
    private static final long CONFIRM_MIN_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long CONFIRM_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    private static final int NUMBERED_BATCH_BYTES = 4 << 20;

    private final NodeSource node;
    private final long index;
    private final boolean isCurrent;
    private final Runnable pause;
    private final SnapshotFiles files;
    private final SegmentLogSource log;
    private DirectBuffer batch = new UnsafeBuffer(new byte[0]);
    private long batchNumber;

    private BackupSession(final NodeSource node, final long index, final boolean isCurrent, final Runnable pause) {
        this.pause = pause;
        this.node = node;
        this.index = index;
        this.isCurrent = isCurrent;
        files = new SnapshotFiles(node.settings().storageIo(), NodeStorage.snapshotDirectory(node.settings()), node::takeSnapshot, node.holds());
        log = node.openLog();
    }

    /**
     * @param pause called repeatedly while waiting.
     * @throws EngineException if the member cannot confirm in time that it has every acknowledged write.
     */
    public static BackupSession open(final NodeSource node, final long leastIndex, final Runnable pause) {
        return new BackupSession(node, node.awaitCurrent(leastIndex == STALE_ALLOWED, confirmNs(node), pause), leastIndex != STALE_ALLOWED, pause);
    }

    /** A confirmation takes up to two round trips, which the minimum election timeout covers. */
    private static long confirmNs(final NodeSource node) {
        final long electionNs = node.settings().configuration().durationNs(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MIN);
        return Math.max(CONFIRM_MIN_NS, Math.min(CONFIRM_MAX_NS, electionNs));
    }

    /** Returns the log index that the backup must include at least. */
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
        final int length = request.getInt(1 + Long.BYTES, ByteOrder.LITTLE_ENDIAN);
        return switch (query[0]) {
            case CLOCK -> SnapshotFiles.longAnswer(node.logTimeMs(isCurrent));
            case CONFIRM -> confirm();
            case HISTORY -> SnapshotFiles.longAnswer(node.historyId());
            case SUSPECT -> {
                node.onSuspect().accept(pathOf(request));
                yield SnapshotFiles.longAnswer(0);
            }
            case LOAD_LOG -> load(position, length, numberOf(request));
            case READ_LOG -> readBatch(position, length > 0 ? Math.min(length, SnapshotFiles.LENGTH_MAX) : SnapshotFiles.LENGTH_MAX);
            default -> files.query(query);
        };
    }

    private static String pathOf(final DirectBuffer request) {
        return request.getStringWithoutLengthAscii(SnapshotFiles.HEADER_LENGTH, request.capacity() - SnapshotFiles.HEADER_LENGTH);
    }

    private static long numberOf(final DirectBuffer request) {
        final String path = pathOf(request);
        return path.matches("[0-9]{1,18}") ? Long.parseLong(path) : 0;
    }

    private Answer readBatch(final long position, final int length) {
        return position < 0 || position >= batch.capacity() ? SnapshotFiles.failed("the position is outside the batch") :
            new Answer(SnapshotFiles.OK, new UnsafeBuffer(batch, (int)position, Math.min(batch.capacity() - (int)position, length)));
    }

    private Answer load(final long fromIndex, final int count, final long number) {
        if (fromIndex < 1 || count < 1) {
            return SnapshotFiles.failed("the range of entries is empty");
        }
        try {
            if (number == 0) {
                batch = log.read(fromIndex, fromIndex + count - 1);
            } else if (number > batchNumber) {
                batch = log.read(fromIndex, fromIndex + count - 1, NUMBERED_BATCH_BYTES);
                batchNumber = number;
            }
            return SnapshotFiles.longAnswer(batch.capacity());
        } catch (final StorageException ex) {
            return SnapshotFiles.failed(ex.getMessage());
        }
    }

    private Answer confirm() {
        // The reader may have buffered entries that were not committed then, and have been replaced since.
        log.close();
        try {
            return SnapshotFiles.longAnswer(node.awaitCurrent(false, confirmNs(node), pause));
        } catch (final EngineException ex) {
            return SnapshotFiles.failed(ex.getMessage());
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(files, log);
    }
}
