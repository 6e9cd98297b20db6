package io.cairn.snapshot;

import io.cairn.snapshot.directory.Leftovers;
import io.cairn.snapshot.directory.SnapshotDirectory;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.wal.io.StorageIo;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * The snapshots that count, those that were set aside, and which of them the state in memory descends from. What follows for the log is published to
 * other threads here.
 *
 * <p>Owner: the Snapshotter; the volatile values may be read by any thread.
 */
final class SnapshotShelf {
    final SnapshotCatalog catalog = new SnapshotCatalog();
    final SnapshotDirectory directory;
    final Leftovers leftovers;
    final List<String> damaged = new ArrayList<>();
    /** Those of {@link #damaged} that an earlier run has set aside, oldest first. */
    final List<String> damagedAtOpen = new ArrayList<>();
    /** Names of snapshots that somebody reads, once for each reader: retention leaves them alone. */
    final List<String> leased = new ArrayList<>();
    /** Received elements of a chain whose top has not arrived. Retention leaves them alone, even if they are older than the newest snapshot. */
    final List<String> arriving = new ArrayList<>();
    long arrivingIndex;
    /** Damaged snapshots that have left the catalog and still have their names. */
    private final List<String> rejected = new ArrayList<>();
    /** Received snapshots that no state descends from yet. The sender has them, so they are nobody's last chain. */
    private final List<String> received = new ArrayList<>();
    private final long trailingEntries;
    private final SnapshotContext context;
    private SnapshotManifest lineage;
    /** The log may have been compacted up to this index. */
    private long releasedIndex;
    private Consumer<SnapshotFinding> damageListener = finding -> { };
    private Consumer<String> errorListener = message -> { };
    private volatile long releasableIndex;
    private volatile long newestIndex;
    private volatile long newestBytes;
    private volatile boolean hasFallback;
    private volatile long allBytes;
    private volatile long chainBytes;
    private volatile SnapshotManifest newest;
    private volatile long errorCount;
    private volatile long damagedCount;
    private volatile long failedMergeCount;
    private volatile long failedRemovalCount;
    private volatile String lastError;
    /** For a listener that is set after the error. */
    private String lastFailure;

    SnapshotShelf(final StorageIo io, final SnapshotContext context) {
        this.context = context;
        directory = new SnapshotDirectory(io, context.removal() == null ? io::delete : context.removal()::delete, context.dir());
        leftovers = new Leftovers(io, context.dir(), directory);
        trailingEntries = context.trailingEntries();
    }

    /** What the next increment may be built on: the snapshot that the state in memory was written to or restored from last; null if there is none. */
    SnapshotManifest lineage() {
        return lineage;
    }

    /** The state in memory descends from this one now. */
    void descend(final SnapshotManifest manifest) {
        lineage = manifest;
        if (manifest != null) {
            received.clear();
        }
    }

    /** Counts a published snapshot in. */
    void add(final SnapshotManifest manifest) {
        catalog.add(manifest);
        refresh();
    }

    /** The state in memory does not descend from a received snapshot. A part changes nothing until the one that needs it is here. */
    void addReceived(final SnapshotManifest manifest, final boolean isPart) {
        if (isPart) {
            catalog.markReceivedPart(manifest.name());
        } else {
            lineage = null;
        }
        received.add(manifest.name());
        add(manifest);
    }

    void refresh() {
        newest = catalog.newest();
        newestIndex = newest == null ? 0 : newest.index();
        if (newestIndex > arrivingIndex) {
            arriving.clear();
        }
        newestBytes = newest == null ? 0 : newest.storedBytes();
        releasableIndex = context.fallback() ? catalog.releasableIndex(trailingEntries) : Math.max(0, newestIndex - trailingEntries);
        releasedIndex = Math.max(releasedIndex, releasableIndex);
        measure();
    }

    private void measure() {
        hasFallback = context.fallback() && catalog.fallback() != null;
        chainBytes = newest == null ? 0 : catalog.chain(newest).stream().mapToLong(SnapshotManifest::storedBytes).sum();
        allBytes = catalog.withParts().stream().mapToLong(SnapshotManifest::storedBytes).sum();
    }

    /** Its directory is gone; nothing was built on it. */
    void removed(final String name) {
        catalog.remove(name);
        newest = catalog.newest();
        measure();
    }

    /** Takes damaged snapshots, and those built on them, out of the catalog. The disk does not change. */
    void reject(final List<String> names, final List<String> skipped, final List<SnapshotFinding> found) {
        for (final String name : names) {
            reject(name, skipped);
        }
        List<SnapshotManifest> broken = catalog.broken();
        while (!broken.isEmpty()) {
            for (final SnapshotManifest dependant : broken) {
                found.add(new SnapshotFinding(dependant.name(), "", 0, -1, "it is built on a damaged snapshot: base " +
                    dependant.base().orElseThrow().name()));
                reject(dependant.name(), skipped);
            }
            broken = catalog.broken();
        }
        if (lineage != null && (catalog.get(lineage.name()) == null || catalog.chain(lineage) == null)) {
            lineage = null;
        }
        refresh();
    }

    private void reject(final String name, final List<String> skipped) {
        catalog.remove(name);
        skipped.add(name);
        rejected.add(name);
        damagedCount++;
    }

    boolean isKnownDamaged(final String name) {
        return rejected.contains(name) || damaged.contains(name + SnapshotNames.DAMAGED);
    }

    /** Sets the rejected snapshots aside, unless no other is left that the log is sure to continue: the last chain keeps its names. */
    void renameUnlessLast() {
        if (newest != null && newestIndex >= releasedIndex || received.containsAll(rejected)) {
            renameRejected(-1);
        }
    }

    /**
     * Sets aside the rejected snapshots after an index, newest first, so that neither a crash nor an error leaves one without its base. After an
     * error the next call does the rest.
     */
    void renameRejected(final long afterIndex) {
        for (final String name : rejected.stream().sorted(Comparator.reverseOrder()).toList()) {
            if (SnapshotNames.index(name) > afterIndex) {
                final String error = directory.mayContain(name) ? directory.setAside(name) : null;
                if (error != null) {
                    error("the snapshot " + name + " is damaged, and " + error);
                    return;
                }
                rejected.remove(name);
                damaged.remove(name + SnapshotNames.DAMAGED);
                damagedAtOpen.remove(name + SnapshotNames.DAMAGED);
                if (directory.mayContain(name + SnapshotNames.DAMAGED)) {
                    damaged.add(name + SnapshotNames.DAMAGED);
                }
            }
        }
    }

    /** Damage that was noticed while the node runs. The caller reports it. */
    void drop(final List<String> names, final List<SnapshotFinding> found) {
        reject(names, new ArrayList<>(), found);
        renameUnlessLast();
        count("a snapshot is damaged: " + found.get(0));
    }

    void reportTo(final Consumer<SnapshotFinding> onDamage, final Consumer<String> onError) {
        damageListener = onDamage;
        errorListener = onError;
        if (lastFailure != null) {
            onError.accept(lastFailure);
        }
    }

    void report(final SnapshotFinding finding) {
        damageListener.accept(finding);
    }

    /** @param message null if the step of a compaction has found damage, which is reported as such. */
    void onMergeFailed(final String message) {
        failedMergeCount++;
        error(message);
    }

    /** @param message null if nothing has failed. */
    void onRemovalFailed(final String message) {
        if (message != null) {
            failedRemovalCount++;
            error(message);
        }
    }

    void error(final String message) {
        if (message != null) {
            count(message);
            lastFailure = message;
            errorListener.accept(message);
        }
    }

    private void count(final String message) {
        lastError = message;
        errorCount++;
    }

    long damagedCount() {
        return damagedCount;
    }

    long failedMergeCount() {
        return failedMergeCount;
    }

    long failedRemovalCount() {
        return failedRemovalCount;
    }

    long releasableIndex() {
        return releasableIndex;
    }

    long newestIndex() {
        return newestIndex;
    }

    long newestBytes() {
        return newestBytes;
    }

    /** Null where there is none. */
    SnapshotManifest newest() {
        return newest;
    }

    /** Of the newest snapshot and what it needs. */
    long chainBytes() {
        return chainBytes;
    }

    boolean hasFallback() {
        return hasFallback;
    }

    long allBytes() {
        return allBytes;
    }

    long errorCount() {
        return errorCount;
    }

    String lastError() {
        return lastError;
    }
}
