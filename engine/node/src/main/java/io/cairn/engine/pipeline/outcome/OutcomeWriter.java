package io.cairn.engine.pipeline.outcome;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Moves {@link Outcomes} from memory to disk, and deletes them when the log is compacted. Owner: the Snapshotter.
 *
 * <p>Crash argument: (1) A restart replays the log after its snapshot, which recreates those outcomes. (2) The outcomes up to a snapshot are fsynced
 * before the snapshot is published. (3) Stored outcomes after the snapshot may belong to entries lost in a power failure, whose indices will be
 * reused. A restart durably discards those outcomes before it applies anything.
 *
 * <p>A failed write is reported, and the outcomes in that file become unknown. The node and its snapshots continue, because a snapshot may be needed
 * to free a full disk.
 *
 * <p>No command reserves space for its events. So the oldest are deleted early if they would take the space that the state and the log need.
 */
public final class OutcomeWriter implements AutoCloseable {
    /** The subdirectory of the data directory that holds the outcomes. */
    public static final String DIRECTORY = "outcomes";

    /** Files are kept small so that their fsync only briefly delays an fsync of the log. */
    private static final int FILE_BYTES = 2 << 20;
    /** What stays of the newest events however short space is, for subscribers that keep up. */
    private static final int KEPT_BYTES_MIN = 3 * FILE_BYTES;

    private final Outcomes outcomes;
    private final OutcomeFiles files;
    private final Consumer<Throwable> errors;
    /** The oldest block in memory; never null. All earlier blocks have been written, or lost in a failed write. */
    private OutcomeBlock oldestBlock;
    /** True from a failed write until the next successful {@link #sync}. */
    private boolean isFailing;
    private long spareBytes = Long.MAX_VALUE;

    /**
     * Recovers the stored outcomes. Must run before any entry is applied.
     *
     * @param errors receives the first error in each series of failed writes.
     */
    public OutcomeWriter(final StorageIo io, final Path dataDirectory, final Outcomes outcomes, final Consumer<Throwable> errors) {
        this.outcomes = outcomes;
        this.errors = errors;
        files = new OutcomeFiles(io, dataDirectory.resolve(DIRECTORY), outcomes);
        files.recover(outcomes.lastIndex());
        outcomes.attach(files);
        oldestBlock = outcomes.oldest();
    }

    /** Sets the free space beyond all reserves, which bounds the files of a machine that emits events. */
    public void spareBytes(final long bytes) {
        spareBytes = bytes;
    }

    /** Writes completed blocks, and deletes the oldest file if its entries all precede the log's first index or its space is needed. */
    public int doWork(final long firstLogIndex) {
        try {
            final int deleted = files.deleteOneBelow(firstLogIndex) || trim() ? 1 : 0;
            return deleted + (oldestBlock.next == null ? 0 : writeBlocksBefore(outcomes.lastIndex() + 1));
        } catch (final StorageException ex) {
            onFailure(ex);
            return 1;
        }
    }

    /** Makes the outcomes of all applied entries durable. Call it before a snapshot is published. */
    public void sync() {
        final long last = outcomes.lastIndex();
        try {
            writeBlocksBefore(last + 1);
            write(Math.min(last, oldestBlock.lastIndex));
            files.finish();
            isFailing = false;
        } catch (final StorageException ex) {
            onFailure(ex);
        }
    }

    private int writeBlocksBefore(final long index) {
        int count = 0;
        while (oldestBlock.next != null && oldestBlock.lastIndex < index) {
            try {
                write(oldestBlock.lastIndex);
            } finally {
                oldestBlock = oldestBlock.next;
                outcomes.recycleOldest();
            }
            count++;
        }
        return count;
    }

    private void write(final long last) {
        if (last >= oldestBlock.firstIndex && files.append(oldestBlock, last) >= FILE_BYTES) {
            files.finish();
            trim();
        }
    }

    private boolean trim() {
        return outcomes.hasEvents() && files.trim(spareBytes, KEPT_BYTES_MIN);
    }

    private void onFailure(final StorageException cause) {
        files.close();
        if (!isFailing) {
            errors.accept(new EngineException(
                "command outcomes cannot be stored, so change streams that lag or resume may get COMPACTED: " + cause.getMessage(), cause));
        }
        isFailing = true;
    }

    @Override
    public void close() {
        files.close();
    }
}
