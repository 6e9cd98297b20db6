package io.cairn.snapshot.write;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSink;
import org.agrona.CloseHelper;
import org.agrona.LangUtil;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes and closes a {@link MachineSnapshot}, which is a user's code and may take any time. The thread that runs this owns the sink, with its files
 * and buffers, until {@link #tryFinish} returns true or {@link #abandon} returns. The {@link SnapshotWriter}'s thread calls all other methods.
 *
 * <p>The writing thread only fills the unpublished directory, which is published or deleted after that thread has finished. So a crash leaves what it
 * would in any snapshot. Meanwhile:
 * <ul>
 * <li>The Snapshotter's other work goes on: outcome files, grants of disk space, freeing deleted values and files, shrinking the cache, reading
 * ahead, noticing a suspend, and transfers. What the machine has written comes out of the reserve for its files.
 * <li>A close, or the installation of a peer's snapshot, cancels the write and waits for it, because a machine must not be closed under it.
 * <li>Changed pages stay in the cache, and the log and old snapshots on disk. Writers wait only once the cache or the disk runs out.
 * <li>Rebuilding a state with an unreadable page waits, because this snapshot may hold the last good copy.
 * </ul>
 */
final class MachineWrite implements Runnable {
    private final MachineSnapshot snapshot;
    private final SnapshotSink sink;
    /** Whoever sets this closes the snapshot. */
    private final AtomicBoolean isClaimed = new AtomicBoolean();
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    /** What the machine or the sink has thrown, or null. Written before {@link #end} is completed. */
    private Throwable failure;

    MachineWrite(final MachineSnapshot snapshot, final SnapshotSink sink) {
        this.snapshot = snapshot;
        this.sink = sink;
    }

    @Override
    public void run() {
        if (isClaimed.compareAndSet(false, true)) {
            try (snapshot) {
                if (!snapshot.inTables()) {
                    snapshot.writeTo(sink);
                }
            } catch (final Throwable ex) {
                failure = ex;
            } finally {
                end.complete(null);
            }
        }
    }

    boolean isRunning() {
        return isClaimed.get() && !end.isDone();
    }

    /** Returns true if the snapshot is written and closed, and rethrows what that has thrown. */
    boolean tryFinish() {
        final boolean hasEnded = end.isDone();
        if (hasEnded && failure != null) {
            LangUtil.rethrowUnchecked(failure);
        }
        return hasEnded;
    }

    /** Prevents the write, or waits for its end. There is no timeout, because the memory that it uses is freed next. */
    void abandon() {
        if (isClaimed.compareAndSet(false, true)) {
            end.complete(null);
            CloseHelper.quietClose(snapshot);
        }
        end.join();
    }
}
