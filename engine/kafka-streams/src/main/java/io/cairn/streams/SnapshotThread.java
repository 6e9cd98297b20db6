package io.cairn.streams;

import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The single background thread that writes the snapshots of all stores in this process. It obeys their rate limit unless dirty pages fill half of the
 * cache. It exits when the last store closes. If it is stuck on one store's disk, a new thread takes over the others.
 */
final class SnapshotThread implements Runnable {
    static final String NAME = "cairn-streams-snapshots";

    private static final long WATCH_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long IDLE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** After writing this many slices for one store, the thread moves on to the next store. */
    private static final int SLICES_PER_TURN = 256;
    /** The open stores. This list's monitor guards the list and the next two fields. */
    private static final List<StoreSnapshots> STORES = new ArrayList<>();
    /** The thread in charge, or null. Any other ends after its round. */
    private static SnapshotThread running;
    /** Null while no store is open. */
    private static SharedTask watch;

    /** The store that this thread works on, or null. */
    private volatile StoreSnapshots current;
    private long nextSliceNs = System.nanoTime();

    private SnapshotThread() {
    }

    static void add(final StoreSnapshots store) {
        synchronized (STORES) {
            if (running == null) {
                start();
            }
            if (watch == null) {
                watch = new SharedTask(NAME, SnapshotThread::replaceIfStuck, Threads::reportUncaught).start();
            }
            STORES.add(store);
        }
    }

    private static void start() {
        final SnapshotThread thread = new SnapshotThread();
        Threads.daemon(thread, NAME).start();
        running = thread;
    }

    private static long replaceIfStuck() {
        synchronized (STORES) {
            final StoreSnapshots store = running == null ? null : running.current;
            try {
                if (store != null && store.isStuck()) {
                    start();
                }
            } catch (final OutOfMemoryError noThread) {
                // The next run tries again.
            }
        }
        return WATCH_NS;
    }

    static void remove(final StoreSnapshots store) {
        SharedTask ended = null;
        synchronized (STORES) {
            STORES.remove(store);
            if (STORES.isEmpty()) {
                ended = watch;
                watch = null;
            }
        }
        if (ended != null) {
            ended.close();
        }
    }

    static List<StoreSnapshots> stores() {
        synchronized (STORES) {
            return List.copyOf(STORES);
        }
    }

    @Override
    public void run() {
        while (true) {
            try {
                runUntilNoStores();
                return;
            } catch (final OutOfMemoryError heapFull) {
                // Survive a full heap, because nothing would restart this thread.
                pause(IDLE_NS);
            }
        }
    }

    private void runUntilNoStores() {
        for (List<StoreSnapshots> stores = nextRound(); !stores.isEmpty(); stores = nextRound()) {
            boolean isBusy = false;
            for (final StoreSnapshots store : stores) {
                isBusy |= snapshotDirtiestStore(stores) | writeSlices(store);
            }
            if (!isBusy) {
                pause(IDLE_NS);
            }
        }
    }

    private List<StoreSnapshots> nextRound() {
        synchronized (STORES) {
            if (running == this && STORES.isEmpty()) {
                running = null;
            }
            return running == this ? List.copyOf(STORES) : List.of();
        }
    }

    private long doWork(final StoreSnapshots store, final StorePages.SnapshotMode need) {
        current = store;
        try {
            return store.doWork(need);
        } finally {
            current = null;
        }
    }

    /** If dirty pages fill half of the cache, writes a snapshot of the store with the most dirty pages among those that can take one now. */
    private boolean snapshotDirtiestStore(final List<StoreSnapshots> stores) {
        if (SharedCache.needsSnapshot()) {
            for (final StoreSnapshots store : SharedCache.dirtiestFirst(stores)) {
                if (doWork(store, StorePages.SnapshotMode.CURRENT) >= 0 && store.isWriting()) {
                    while (store.isWriting() && doWork(store, StorePages.SnapshotMode.DUE) >= 0) {
                        continue;
                    }
                    return true;
                }
            }
        }
        return false;
    }

    private boolean writeSlices(final StoreSnapshots store) {
        for (int i = 0; i < SLICES_PER_TURN; i++) {
            final long startNs = System.nanoTime();
            final long bytes = doWork(store, StorePages.SnapshotMode.DUE);
            if (bytes < 0) {
                return i > 0;
            }
            if (store.bytesPerSecond() > 0 && !SharedCache.needsSnapshot()) {
                nextSliceNs = Math.max(nextSliceNs, startNs - IDLE_NS) + (long)(1e9 * bytes / store.bytesPerSecond());
                pause(nextSliceNs - System.nanoTime());
            }
        }
        return true;
    }

    private static void pause(final long durationNs) {
        LockSupport.parkNanos(durationNs);
        // Clear the interrupt flag, which would close the next file channel used. This thread stops only when the last store closes.
        Thread.interrupted();
    }
}
