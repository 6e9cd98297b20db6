package io.cairn.snapshot;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSink;
import org.agrona.CloseHelper;
import org.agrona.LangUtil;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Writes and closes a {@link MachineSnapshot}, which is a user's code and may take any time. The thread that runs this owns the sink, with its files
 * and buffers, until {@link #tryFinish} returns true or {@link #abandon} returns. The {@link SnapshotWriter}'s thread calls all other methods.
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
