package io.cairn.streams;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The one thread that writes the snapshots of all stores of this process, within their rate limit unless the cache is filling up. It runs
 * while there are stores.
 */
final class SnapshotThread implements Runnable {
    private static final long IDLE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** A store gives way to the next after so many slices. */
    private static final int SLICES_PER_TURN = 256;
    /** Guards itself and {@link #isRunning}. */
    private static final List<StoreSnapshots> STORES = new ArrayList<>();
    private static boolean isRunning;

    private long nextSliceNs = System.nanoTime();

    private SnapshotThread() {
    }

    static void add(final StoreSnapshots store) {
        synchronized (STORES) {
            if (!isRunning) {
                final Thread thread = new Thread(new SnapshotThread(), "cairn-streams-snapshots");
                thread.setDaemon(true);
                thread.start();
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
                serveWhileThereAreStores();
                return;
            } catch (final OutOfMemoryError heapFull) {
                // No other thread would take this one's place.
                pause(IDLE_NS);
            }
        }
    }

    private void serveWhileThereAreStores() {
        for (List<StoreSnapshots> stores = nextRound(); !stores.isEmpty(); stores = nextRound()) {
            boolean isBusy = false;
            for (final StoreSnapshots store : stores) {
                isBusy |= relieveCache(stores) | serve(store);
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

    /** Writes one snapshot of the store with the most changed pages that can be saved. */
    private static boolean relieveCache(final List<StoreSnapshots> stores) {
        if (SharedCache.needsSnapshot()) {
            for (final StoreSnapshots store : SharedCache.dirtiestFirst(stores)) {
                if (store.doWork(StorePages.Need.CURRENT) >= 0 && store.isWriting()) {
                    while (store.isWriting() && store.doWork(StorePages.Need.DUE) >= 0) {
                        continue;
                    }
                    return true;
                }
            }
        }
        return false;
    }

    private boolean serve(final StoreSnapshots store) {
        for (int i = 0; i < SLICES_PER_TURN; i++) {
            final long startNs = System.nanoTime();
            final long bytes = store.doWork(StorePages.Need.DUE);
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
        // An interrupt would close the next file that is written. The thread ends with the last store.
        Thread.interrupted();
    }
}
