package io.cairn.streams;

import io.cairn.threads.Threads;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The single background thread that writes the snapshots of all stores in this process. It obeys their rate limit unless dirty pages fill half of the
 * cache. It exits when the last store closes.
 */
final class SnapshotThread implements Runnable {
    private static final long IDLE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** After writing this many slices for one store, the thread moves on to the next store. */
    private static final int SLICES_PER_TURN = 256;
    /** The open stores. This list's monitor guards the list and {@link #isRunning}. */
    private static final List<StoreSnapshots> STORES = new ArrayList<>();
    private static boolean isRunning;

    private long nextSliceNs = System.nanoTime();

    private SnapshotThread() {
    }

    static void add(final StoreSnapshots store) {
        synchronized (STORES) {
            if (!isRunning) {
                Threads.daemon(new SnapshotThread(), "cairn-streams-snapshots").start();
                isRunning = true;
            }
            STORES.add(store);
        }
    }

    static void remove(final StoreSnapshots store) {
        synchronized (STORES) {
            STORES.remove(store);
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

    private static List<StoreSnapshots> nextRound() {
        synchronized (STORES) {
            final List<StoreSnapshots> stores = List.copyOf(STORES);
            isRunning = !stores.isEmpty();
            return stores;
        }
    }

    /** If dirty pages fill half of the cache, writes a snapshot of the store with the most dirty pages among those that can take one now. */
    private static boolean snapshotDirtiestStore(final List<StoreSnapshots> stores) {
        if (SharedCache.needsSnapshot()) {
            for (final StoreSnapshots store : SharedCache.dirtiestFirst(stores)) {
                if (store.doWork(StorePages.SnapshotMode.CURRENT) >= 0 && store.isWriting()) {
                    while (store.isWriting() && store.doWork(StorePages.SnapshotMode.DUE) >= 0) {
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
            final long bytes = store.doWork(StorePages.SnapshotMode.DUE);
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
