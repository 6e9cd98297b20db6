package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.sim.StoredSnapshots.Element;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks after each step of a member that it has not broken the invariant of its volume: the free space covers the next snapshot and the cleaning of
 * its chain. Files that can go without writing anything count towards the cleaning: older snapshots, and deleted files that a view holds open. If
 * the invariant is false for another reason, checking resumes once it holds again. Single-threaded.
 */
final class SpaceInvariant {
    private final int id;
    private final Path dir;
    private final boolean mustKeepFallback;
    private boolean wasSatisfied = true;

    /** The newest chain and what cleaning it takes, as of {@link #measuredKey}. */
    private String measuredKey;
    private Set<Path> chainDirs = Set.of();
    private long cleaningBytes;

    SpaceInvariant(final int id, final Path dir, final boolean mustKeepFallback) {
        this.id = id;
        this.dir = dir;
        this.mustKeepFallback = mustKeepFallback;
    }

    /** Records that the member has lost control of its space: another program took some, or its files were damaged. */
    void suspend() {
        wasSatisfied = false;
        measuredKey = null;
    }

    void check(final StorageEngine engine, final SimulatedStorageIo disk) {
        if (EngineAccess.isReceivingSnapshot(engine)) {
            // The leader's snapshot takes its room beside the member's own.
            suspend();
            return;
        }
        final SnapshotStore store = EngineAccess.snapshots(engine);
        measureChain(store, disk);
        final long freeBytes = disk.usableSpaceBytes(dir);
        final long snapshotBytes = EngineAccess.unwrittenSnapshotBytes(engine);
        final long stepBytes = mustKeepFallback ? 0 : DiskUse.withParity(Math.max(0, cleaningBytes - store.upkeep().copyingBytes()));
        final boolean isSatisfied = freeBytes >= snapshotBytes + stepBytes ||
            freeBytes >= snapshotBytes && freeBytes + reclaimableBytes(disk) >= snapshotBytes + stepBytes;
        if (wasSatisfied && !isSatisfied) {
            throw new AssertionError("member " + id + " has used its reserve: " + freeBytes + " bytes are free and " + reclaimableBytes(disk) +
                " expendable, the next snapshot needs " + snapshotBytes + " and cleaning " + stepBytes);
        }
        // Entries that are not applied yet may have been logged while the invariant was false.
        wasSatisfied = isSatisfied && (wasSatisfied || engine.appliedIndex() == engine.appendedIndex());
    }

    private void measureChain(final SnapshotStore store, final SimulatedStorageIo disk) {
        final String key = store.newest().map(newest -> newest.name()).orElse("");
        if (!key.equals(measuredKey)) {
            measuredKey = key;
            final StoredSnapshots snapshots = new StoredSnapshots(disk, dir);
            final List<Element> chain = snapshots.newestChain();
            chainDirs = chain.stream().map(Element::dir).collect(Collectors.toSet());
            cleaningBytes = snapshots.cleaningBytes(chain);
        }
    }

    private long reclaimableBytes(final SimulatedStorageIo disk) {
        final long openBytes = disk.countsOpenFiles(false).usableSpaceBytes(dir) - disk.countsOpenFiles(true).usableSpaceBytes(dir);
        return openBytes + disk.files().stream().filter(this::isOutsideChain).mapToLong(disk::sizeOf).sum();
    }

    private boolean isOutsideChain(final Path file) {
        final Path own = file.getParent();
        return dir.equals(own.getParent()) && !chainDirs.contains(own) && !own.toString().endsWith(SnapshotNames.TMP);
    }
}
