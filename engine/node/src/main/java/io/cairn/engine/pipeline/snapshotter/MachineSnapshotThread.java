package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.storage.NodeSettings;
import io.cairn.threads.Threads;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Runs a state machine's code for one snapshot on a thread of its own, because the Applier and subscribers depend on the Snapshotter's duty cycle.
 * Owned by the Snapshotter.
 */
final class MachineSnapshotThread implements Executor {
    private final NodeSettings settings;
    private final Consumer<Throwable> errors;
    /** The thread of the latest snapshot, or null. */
    private volatile Thread thread;

    MachineSnapshotThread(final NodeSettings settings, final Consumer<Throwable> errors) {
        this.settings = settings;
        this.errors = errors;
    }

    @Override
    public void execute(final Runnable write) {
        if (!settings.backgroundThreads()) {
            settings.hooks().runMachineSnapshot(write);
            return;
        }
        try {
            thread = settings.threadFactory().newThread(write);
            thread.setName("cairn-machine-snapshot");
            thread.start();
        } catch (final RuntimeException | OutOfMemoryError noThread) {
            // A delay is better than a log that grows for lack of snapshots.
            errors.accept(noThread);
            write.run();
        }
    }

    /** Any thread may call this. */
    boolean isCurrent() {
        return Thread.currentThread() == thread;
    }

    void join() {
        if (thread != null) {
            Threads.joinUninterruptibly(thread);
        }
    }
}
