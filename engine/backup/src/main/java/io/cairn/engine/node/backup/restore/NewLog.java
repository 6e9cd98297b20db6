package io.cairn.engine.node.backup.restore;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogArchive;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.Limits;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.function.LongSupplier;

/** Writes the log of a {@link NewDataDirectory}: the entries after its snapshot, which the node applies when it starts. Not thread-safe. */
public final class NewLog implements AutoCloseable {
    private static final int APPEND_ATTEMPTS_MAX = 1_000_000;
    private static final long FSYNC_BYTES = 8 << 20;

    private final Path dir;
    private final WriteAheadLog log;
    private final SnapshotCopy.Progress progress;
    private LogPoint start;
    private long endIndex;
    private long appendedBytes;
    private long syncedBytes;
    /** The newest configuration entry that was appended, or null. */
    private ClusterConfiguration configuration;
    /** The highest level that an appended entry has set. */
    private int featureLevel = FeatureLevel.BASE;

    /** @param logId the id of the source's log, which its snapshots carry too. */
    public NewLog(final NodeSettings settings, final Path dir, final long logId, final SnapshotCopy.Progress progress) {
        this.dir = dir;
        this.progress = progress;
        final WalContext context = NodeStorage.walContext(settings);
        if (context.recordBytesMax() < Limits.COMMIT_BYTES_MAX && !settings.configuration().setting(ConfigKeys.WAL_RECORD_MAX).isSetByUser()) {
            // The source may have had a higher limit. A node reads such records whatever its own is.
            context.usualRecordBytes(context.recordBytesMax()).recordBytesMax(Limits.COMMIT_BYTES_MAX);
        }
        log = new WriteAheadLog(context.dir(dir).singleMember(true).throttlePreparation(false).newClusterId(logId).conclude());
    }

    /** Starts the log after a snapshot, if there is one. It is durable once the entry at {@code lastIndex} has been appended. */
    public void begin(final LogPoint start, final long lastIndex) {
        this.start = start;
        endIndex = lastIndex;
        if (start.index() > 0) {
            log.reset(start.index(), start.term(), start.chain());
        }
    }

    public void append(final EntryCursor entry) {
        append(entry.index(), entry.payloadLength(), () -> entry.appendTo(log));
        if (entry.type() == RecordDescriptor.CONFIGURATION) {
            configuration = ConfigurationCodec.decode(entry.payload(), 0, entry.payloadLength());
        }
        featureLevel = Math.max(featureLevel, entry.featureLevel());
        appendedBytes += RecordDescriptor.alignedLength(entry.payloadLength());
        if (appendedBytes - syncedBytes >= FSYNC_BYTES || entry.index() == endIndex) {
            sync();
            syncedBytes = appendedBytes;
            LogArchive.reportProgress(progress, appendedBytes, entry.index() - start.index(), endIndex - start.index());
        }
    }

    long appendedBytes() {
        return appendedBytes;
    }

    /** Returns the newest configuration entry that was appended, or null. */
    public ClusterConfiguration configuration() {
        return configuration;
    }

    /**
     * Appends a configuration that replaces the members and the history id of earlier ones, so that a single node can open the log. It keeps the
     * feature level, so that the source's release can open it too.
     *
     * @param snapshot the one that the log continues, or null.
     */
    public void appendSingleNode(final SnapshotManifest snapshot, final LogPoint last, final long historyId) {
        final boolean hasState = snapshot != null && snapshot.index() > 0;
        final int level = Math.max(featureLevel, hasState ? ConfigurationCodec.decode(snapshot.configuration()).featureLevel() : FeatureLevel.BASE);
        final UnsafeBuffer payload = new UnsafeBuffer(singleNodeConfiguration(level, historyId));
        final int length = payload.capacity();
        final int crc = Crc32c.compute(payload, 0, length);
        log.stableStore().store(last.term() + 1, 0);
        append(last.index() + 1, length,
            () -> log.append(RecordDescriptor.CONFIGURATION, 0, last.index() + 1, last.term() + 1, last.timestampMs(), crc, payload, 0, length));
        sync();
    }

    /** Returns the payload of the entry that {@link #appendSingleNode} appends. */
    public static byte[] singleNodeConfiguration(final int featureLevel, final long historyId) {
        return ConfigurationCodec.encode(ClusterConfiguration.of(Membership.of(0)).withFeatureLevel(featureLevel).withSingleHistoryId(historyId));
    }

    private void append(final long index, final int length, final LongSupplier attempt) {
        long result = attempt.getAsLong();
        if (result == WriteAheadLog.SEGMENT_EMPTY && index == start.index() + 1) {
            // The first entry needs a longer segment, in which the log begins again.
            log.allocator().doWork();
            log.reset(start.index(), start.term(), start.chain());
            result = attempt.getAsLong();
        }
        for (int i = 0; result == WriteAheadLog.NOT_READY && i < APPEND_ATTEMPTS_MAX; i++) {
            sync();
            log.allocator().doWork();
            result = attempt.getAsLong();
        }
        if (result != index) {
            final StorageException cause = log.allocator().spaceFailure();
            throw new EngineException(dir + ": entry " + index + (result == WriteAheadLog.TOO_LARGE ?
                " has " + length + " bytes, more than wal.record.max; run this again with the settings of the original node" :
                " cannot be written (" + (cause == null ? "result " + result : cause.getMessage()) + "); check the disk and run this again"));
        }
    }

    private void sync() {
        log.publish();
        log.force();
    }

    @Override
    public void close() {
        log.close();
    }
}
