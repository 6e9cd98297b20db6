package io.cairn.engine.pipeline.space;

import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Tells the disk budget about space that other threads than the agents take: snapshot files that a backup has open, and a loader's spill files.
 * Thread-safe.
 */
public final class DiskHolders {
    /** A reservation waits this long for a new plan, and up to the longer time while the node is reclaiming space. */
    private static final long WAIT_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The size of the node's files other than its log and its intact snapshots. Writer: the thread that measures it. */
    public volatile long unlistedBytes;
    /** The size of the deleted snapshot files that views and backups keep open. Writer: Snapshotter. */
    public volatile long deletedOpenBytes;

    private final Wakeup snapshotterWakeup;
    /** The next three are written under this object's monitor. The list is immutable, and replaced at each change. */
    private volatile List<Hold> holds = List.of();
    /** The bytes ever reserved for spill files, and those of them that are not released yet. */
    private volatile long spilledTotalBytes;
    private volatile long spillBytes;
    /** The limit of {@link #spilledTotalBytes}, and whether waiting may raise it. Writer: Snapshotter. */
    private volatile long spillLimit;
    private volatile boolean isReclaiming;
    /** The most that spill files may take together, however long they wait. Writer: Snapshotter. */
    private volatile long spillBytesMax;

    DiskHolders(final Wakeup snapshotterWakeup) {
        this.snapshotterWakeup = snapshotterWakeup;
    }

    /**
     * Records that files of a snapshot are open, so that deleting the snapshot frees no space until the result is closed.
     *
     * @param snapshot the name of the snapshot's directory.
     * @param bytes the size of the open files.
     * @param release asks the holder to close them, once writers have waited for that space. It runs on the Snapshotter, and may be repeated.
     */
    public synchronized Hold hold(final String snapshot, final long bytes, final Runnable release) {
        final Hold hold = new Hold(snapshot, bytes, release);
        holds = Stream.concat(holds.stream(), Stream.of(hold)).toList();
        snapshotterWakeup.signal();
        return hold;
    }

    /**
     * Reserves space for bytes that are about to be written to a spill file. Reserve about a MiB at a time. Waits for at most 30 s.
     *
     * @throws StorageException of kind {@code NO_SPACE} if the store has no room for them.
     */
    public void reserveSpill(final Path file, final long bytes) {
        final long startNs = System.nanoTime();
        while (!tryReserveSpill(bytes)) {
            if (spillBytes + bytes > spillBytesMax || System.nanoTime() - startNs > (isReclaiming ? WAIT_MAX_NS : WAIT_MIN_NS)) {
                throw new StorageException(StorageException.Kind.NO_SPACE, file, "the store has no room for more than " + spillBytes +
                    " bytes of spill files; load less at a time, free space or raise disk.max");
            }
            snapshotterWakeup.signal();
            LockSupport.parkNanos(POLL_NS);
        }
    }

    private synchronized boolean tryReserveSpill(final long bytes) {
        if (spilledTotalBytes + bytes > spillLimit || spillBytes + bytes > spillBytesMax) {
            return false;
        }
        spillBytes += bytes;
        spilledTotalBytes += bytes;
        return true;
    }

    /** Returns reserved bytes after their file has been deleted and closed. */
    public synchronized void releaseSpill(final long bytes) {
        spillBytes -= bytes;
        snapshotterWakeup.signal();
    }

    public long spillBytes() {
        return spillBytes;
    }

    public long spilledTotalBytes() {
        return spilledTotalBytes;
    }

    /** Lets {@link #spilledTotalBytes} grow to {@code limit}, and {@link #spillBytes} to {@code bytesMax}. Called by the Snapshotter. */
    public void limitSpills(final long limit, final long bytesMax, final boolean isReclaimingSpace) {
        spillLimit = limit;
        spillBytesMax = bytesMax;
        isReclaiming = isReclaimingSpace;
    }

    public List<Hold> holds() {
        return holds;
    }

    /** Open files of one snapshot. Closing it again has no effect. */
    public final class Hold implements AutoCloseable {
        public final String snapshot;
        public final long bytes;
        public final Runnable release;

        private Hold(final String snapshot, final long bytes, final Runnable release) {
            this.release = release;
            this.snapshot = snapshot;
            this.bytes = bytes;
        }

        @Override
        public void close() {
            synchronized (DiskHolders.this) {
                holds = holds.contains(this) ? holds.stream().filter(other -> other != this).toList() : holds;
                snapshotterWakeup.signal();
            }
        }
    }
}
