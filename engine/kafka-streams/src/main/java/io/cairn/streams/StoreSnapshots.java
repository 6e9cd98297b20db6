package io.cairn.streams;

import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.RestoreReport;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Writes and loads the snapshots of one store. The {@link SnapshotThread} writes them slice by slice. A thread that must wait for a snapshot writes
 * it itself, without a rate limit.
 *
 * <p>The files have their own lock, which must be taken before the lock of the {@link StorePages}.
 */
final class StoreSnapshots {
    /** The format version of the tables, described in docs/formats/kafka-streams.md. */
    static final int TABLES_VERSION = 2;

    private static final Logger LOG = LoggerFactory.getLogger(StoreSnapshots.class);
    /** Keeps snapshot chains short, because each snapshot in a chain holds a file open and a process may have hundreds of stores. */
    private static final int CHAIN_MAX = 16;
    /** Kept low so that cleaning proceeds in small steps, because a stream thread may have to wait for a snapshot. */
    private static final long SMALL_STATE_BYTES = 1 << 20;
    private static final int SLICE_BYTES = 128 << 10;
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);
    /** After one step has taken this long, the other stores no longer wait for this one. */
    private static final long STUCK_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long STUCK_POLL_MS = 50;
    private static final long NO_STEP = Long.MIN_VALUE;

    private final ReentrantLock lock = new ReentrantLock(true);
    private final SnapshotStore store;
    private final StorePages pages;
    private final long bytesPerSecond;
    /** The writer of the snapshot in progress; null if there is none. */
    private volatile SnapshotWriter writer;
    /** When the holder of the lock began its current step, or {@link #NO_STEP}. */
    private volatile long stepStartNs = NO_STEP;
    private StorePages.Version versionInProgress;
    /** The highest index of a snapshot so far. It does not fall when snapshots are set aside as damaged, so a later state has a later name. */
    private long lastIndex;
    /** The earliest time for a new snapshot after a failure. Cleanup has a separate retry time, because it frees space that the retry may need. */
    private long retryNs = System.nanoTime();
    private long maintenanceRetryNs = retryNs;
    private boolean isClosed;

    private StoreSnapshots(final SnapshotStore store, final StorePages pages, final long bytesPerSecond) {
        this.store = store;
        this.pages = pages;
        this.bytesPerSecond = bytesPerSecond;
        lastIndex = store.newestIndex();
    }

    /** Loads the newest intact snapshot, or starts empty. A store without a changelog keeps a fallback snapshot in case the newest is damaged. */
    static StoreSnapshots open(final String name, final StoreDirectory directory, final StreamsSettings settings, final boolean hasChangelog) {
        final SnapshotStore store = new SnapshotStore(new SnapshotContext()
            .dir(directory.snapshots())
            .storageIo(directory.io())
            .anyCluster(true)
            .machineName("kafka-streams")
            .machineVersion(TABLES_VERSION)
            .sliceBytes(SLICE_BYTES)
            .chainMax(CHAIN_MAX)
            .smallStateBytes(SMALL_STATE_BYTES)
            .fallback(!hasChangelog)
            .rateBytesPerSecond(0)
            .conclude());
        Tables tables = null;
        try {
            if (!hasChangelog && store.list().isEmpty() && store.findings().isEmpty()) {
                store.damage().takeBack(manifest -> true)
                    .forEach(taken -> LOG.warn("Store {}: the snapshot {} is intact and was taken back", name, taken));
            }
            final RestoreReport report = store.restoreNewest((pageSize, pageCount) -> SharedCache.newArena(settings.memoryBytes()));
            if (!hasChangelog && report.loaded().isEmpty()) {
                checkNothingLost(directory, report);
            }
            report.findings().forEach(finding -> LOG.warn("Store {}: {}; an earlier snapshot or the changelog makes up for it", name, finding));
            store.damage().reportTo(
                finding -> LOG.warn("Store {}: a snapshot is damaged: {}", name, finding), message -> LOG.warn("Store {}: {}", name, message));
            store.damage().reportRepairsTo(
                finding -> LOG.warn("Store {}: {}; check the disk", name, finding), text -> LOG.info("Store {}: {}", name, text));
            tables = report.loaded().map(LoadedSnapshot::tables).orElseGet(() -> new Tables(SharedCache.newArena(settings.memoryBytes())));
            final StorePages pages = new StorePages(name, settings, tables, report.loaded().isEmpty());
            if (!hasChangelog && pages.offsets().isEmpty()) {
                report.loaded().ifPresent(loaded -> checkNoLaterState(directory, loaded.manifest().name()));
            }
            final StoreSnapshots snapshots = new StoreSnapshots(store, pages, settings.snapshotBytesPerSecond());
            SnapshotThread.add(snapshots);
            return snapshots;
        } catch (final RuntimeException ex) {
            store.close();
            if (tables != null) {
                store.setAsideDamaged(tables.arena());
                tables.arena().close();
            }
            throw ex;
        }
    }

    /** Throws if damaged snapshots exist, because a store without a changelog would otherwise start empty and lose its only copy. */
    private static void checkNothingLost(final StoreDirectory directory, final RestoreReport report) {
        final Stream<String> setAside = directory.io().list(directory.snapshots()).stream().filter(entry -> entry.endsWith(".damaged"));
        Stream.concat(report.findings().stream().map(SnapshotFinding::toString), setAside).findFirst().ifPresent(damage -> {
            throw new IllegalStateException("its snapshots are damaged (" + damage +
                "), and it has no changelog to restore from: bring back a copy, or delete " + directory.snapshots() + " to start empty");
        });
    }

    /** Throws if a later state was set aside as damaged. A store that has no topic to replay would otherwise lose the writes in between. */
    private static void checkNoLaterState(final StoreDirectory directory, final String loaded) {
        final List<Path> later = directory.io().list(directory.snapshots()).stream()
            .filter(entry -> entry.endsWith(".damaged") && entry.compareTo(loaded) > 0).map(directory.snapshots()::resolve).toList();
        if (!later.isEmpty()) {
            throw new IllegalStateException("its newest snapshot is damaged, and it has no changelog to restore from: bring back a copy, or delete " +
                later + " to go back to the earlier snapshot");
        }
    }

    StorePages pages() {
        return pages;
    }

    /** Returns the rate limit of background snapshots; 0 means no limit. */
    long bytesPerSecond() {
        return bytesPerSecond;
    }

    /**
     * Writes one slice of a snapshot, or does one step of deleting old snapshots.
     *
     * @param need the condition under which a new snapshot is started.
     * @return the number of bytes written, or -1 if no work was done.
     */
    long doWork(final StorePages.SnapshotMode need) {
        if (!lock.tryLock()) {
            return -1;
        }
        stepStartNs = System.nanoTime();
        boolean isMaintaining = false;
        try {
            if (isClosed || System.nanoTime() - maintenanceRetryNs < 0) {
                return -1;
            }
            final long before = store.upkeep().writtenBytes();
            isMaintaining = writer == null && (System.nanoTime() - retryNs < 0 || !begin(need));
            if (!isMaintaining) {
                step();
            } else if (!runMaintenance()) {
                return -1;
            }
            return store.upkeep().writtenBytes() - before;
        } catch (final RuntimeException ex) {
            retryNs = System.nanoTime() + RETRY_NS;
            maintenanceRetryNs = isMaintaining || writer != null ? retryNs : maintenanceRetryNs;
            LOG.warn("Snapshots of store {} are interrupted: after a crash more of its changelog is replayed", pages.name(), ex);
            return -1;
        } catch (final Error fatal) {
            // Fail only this store, whose next call will throw. The snapshot thread continues with the other stores.
            retryNs = System.nanoTime() + RETRY_NS;
            maintenanceRetryNs = retryNs;
            LOG.error("Snapshots of store {} have failed", pages.name(), pages.fail(fatal));
            return -1;
        } finally {
            stepStartNs = NO_STEP;
            lock.unlock();
        }
    }

    private boolean runMaintenance() {
        final List<SnapshotFinding> damage = store.setAsideDamaged(pages.arena());
        if (!damage.isEmpty()) {
            throw pages.fail(new IllegalStateException(damage.get(0).toString()));
        }
        return store.doWork(System.nanoTime()) > 0 | pages.reclaimPages();
    }

    /** Returns true while a snapshot is in progress. Any thread may call this. */
    boolean isWriting() {
        return writer != null;
    }

    /** Returns true if the disk has not answered for a while. Any thread may call this. */
    boolean isStuck() {
        final long startNs = stepStartNs;
        return startNs != NO_STEP && System.nanoTime() - startNs > STUCK_NS;
    }

    private boolean begin(final StorePages.SnapshotMode need) {
        versionInProgress = pages.versionToSnapshot(need);
        if (versionInProgress == null) {
            return false;
        }
        final long nowMs = System.currentTimeMillis();
        try {
            store.removeExpendable();
            writer = store.begin(
                new SnapshotRequest(++lastIndex, 1, nowMs).createdMs(nowMs).pages(versionInProgress.tables(), versionInProgress.pin()));
        } catch (final RuntimeException ex) {
            versionInProgress.pin().release();
            pages.onSnapshotFailed(versionInProgress);
            throw ex;
        }
        return true;
    }

    private void step() {
        final SnapshotWriter current = writer;
        store.doWork(System.nanoTime());
        current.doWork(System.nanoTime());
        if (current.isDone()) {
            writer = null;
            store.releaseBuffers();
            if (current.state() != SnapshotWriter.State.PUBLISHED) {
                pages.onSnapshotFailed(versionInProgress);
                throw current.failure();
            }
            SharedCache.setFailing(pages, false);
        }
    }

    /** Blocks until the requested state is in a snapshot. The caller must not hold the lock of the {@link StorePages}. */
    void save(final StorePages.SnapshotMode need) {
        saveIf(() -> true, need);
    }

    /** Finishes any snapshot in progress, then snapshots the current state if the cache is still full for the writer. */
    void saveIfFull(final StorePages writing) {
        saveIf(() -> SharedCache.isFull(writing), StorePages.SnapshotMode.CURRENT);
    }

    /** Like {@link #saveIfFull}, for the writer of another store. It must not touch this store's disk, so it waits for a shared thread. */
    void saveForOther(final StorePages writing) {
        final CountDownLatch done = new CountDownLatch(1);
        SharedTask.runOnce(SnapshotThread.NAME, () -> {
            try {
                saveIfFull(writing);
            } catch (final ProcessorStateException ex) {
                // This store's own writer gets the failure when it needs room.
            } finally {
                done.countDown();
            }
        }, fatal -> LOG.error("Snapshots of store {} have failed", pages.name(), pages.fail(fatal)));
        boolean wasInterrupted = false;
        while (done.getCount() > 0 && !isStuck()) {
            try {
                done.await(STUCK_POLL_MS, TimeUnit.MILLISECONDS);
            } catch (final InterruptedException ex) {
                wasInterrupted = true;
            }
        }
        Threads.keepInterrupt(wasInterrupted);
    }

    private void saveIf(final BooleanSupplier isNeeded, final StorePages.SnapshotMode need) {
        // Clear the interrupt flag for now, because it would close the file channel being written.
        final boolean isInterrupted = Thread.interrupted();
        lock.lock();
        stepStartNs = System.nanoTime();
        try {
            if (!isClosed) {
                runDespiteDamage(() -> {
                    finish();
                    if (isNeeded.getAsBoolean() && begin(need)) {
                        finish();
                    }
                });
            }
        } catch (final RuntimeException ex) {
            throw new ProcessorStateException("Store " + pages.name() + " cannot write a snapshot: " + ex.getMessage(), ex);
        } finally {
            stepStartNs = NO_STEP;
            lock.unlock();
            Threads.keepInterrupt(isInterrupted);
        }
    }

    /**
     * Runs the work, and retries once if it found damage. If cleaning reads a damaged file, the snapshot fails and the file is quarantined. The retry
     * then writes those pages from memory.
     */
    private void runDespiteDamage(final Runnable work) {
        final long damagedBefore = store.damage().damagedCount();
        try {
            work.run();
        } catch (final SnapshotException ex) {
            if (store.damage().damagedCount() == damagedBefore) {
                throw ex;
            }
            work.run();
        }
    }

    private void finish() {
        while (writer != null) {
            step();
            stepStartNs = System.nanoTime();
        }
    }

    /** Closes the files and frees the pages without taking another snapshot. */
    void close() {
        pages.close();
        SnapshotThread.remove(this);
        lock.lock();
        try {
            if (!isClosed) {
                isClosed = true;
                writer = null;
                store.close();
                // Quarantine files with damaged pages, so that the next start does not read them again.
                store.setAsideDamaged(pages.arena());
            }
        } finally {
            lock.unlock();
            pages.free();
        }
    }
}
