package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotCatalog;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.VerifiedSnapshots;
import io.cairn.snapshot.directory.LeftoverDirectories;
import io.cairn.snapshot.directory.SnapshotDirectory;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.wal.io.StorageIo;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The shared state of a store: the usable snapshots, the quarantined ones, and the base of the in-memory state. It also publishes how far the log may
 * be compacted. Owned by the Snapshotter; any thread may read the volatile fields.
 */
final class SnapshotInventory {
    final SnapshotCatalog catalog = new SnapshotCatalog();
    final SnapshotDirectory directory;
    final LeftoverDirectories leftovers;
    final List<String> damaged = new ArrayList<>();
    /** The entries of {@link #damaged} that an earlier run quarantined, oldest first. */
    final List<String> damagedAtOpen = new ArrayList<>();
    /** The names of held snapshots, once for each {@link SnapshotLease}. Retention does not delete them. */
    final List<String> held = new ArrayList<>();
    final SnapshotHolds holds = new SnapshotHolds();
    final VerifiedSnapshots verified = new VerifiedSnapshots();
    /** Received bases of a snapshot that has not arrived yet. Retention does not delete them, even if they are older than the newest snapshot. */
    final List<String> incomingBases = new ArrayList<>();
    /** Received snapshots that have not been restored yet. The sender still has them, so they can always be quarantined if damaged. */
    final List<String> unrestored = new ArrayList<>();
    long incomingIndex;
    /** A new snapshot is named with at least this time, so that it cannot take the name of one whose directory has vanished. */
    long createdMsMin;
    /** Damaged snapshots that have been removed from the catalog but not yet renamed on disk. */
    private final List<String> rejected = new ArrayList<>();
    private final long trailingEntries;
    private final SnapshotContext context;
    private SnapshotManifest stateBase;
    /** The log may have been compacted up to this index. */
    private long compactedIndex;
    private Consumer<SnapshotFinding> damageListener = finding -> { };
    private Consumer<String> errorListener = message -> { };
    private volatile long compactableIndex;
    private volatile long newestIndex;
    private volatile long newestBytes;
    private volatile boolean hasFallback;
    private volatile long totalBytes;
    private volatile long chainBytes;
    private volatile SnapshotManifest newest;
    private volatile List<SnapshotManifest> published = List.of();
    private volatile long errorCount;
    private volatile long damagedCount;
    private volatile long failedMergeCount;
    private volatile long failedRemovalCount;
    private volatile String lastError;
    /** The most recent background failure, which is replayed to a listener that registers later. */
    private String lastFailure;

    SnapshotInventory(final StorageIo io, final SnapshotContext context) {
        this.context = context;
        directory = new SnapshotDirectory(io, context.removal() == null ? io::delete : context.removal()::delete, context.dir());
        leftovers = new LeftoverDirectories(io, context.dir(), directory);
        trailingEntries = context.trailingEntries();
    }

    /** Returns the base for the next incremental snapshot: the snapshot that the in-memory state was last written to or restored from, or null. */
    SnapshotManifest stateBase() {
        return stateBase;
    }

    /** Records that the in-memory state is now based on this snapshot, or on none if it is null. */
    void setStateBase(final SnapshotManifest manifest) {
        stateBase = manifest;
        if (manifest != null) {
            unrestored.clear();
        }
    }

    /** Returns the first time from this one on that gives a name which neither this store nor a peer uses. */
    long unusedCreatedMs(final long index, final long term, final long fromMs) {
        long unused = directory.uniqueCreatedMs(index, term, fromMs);
        while (context.ownCreatedMs(unused) != unused) {
            unused = directory.uniqueCreatedMs(index, term, context.ownCreatedMs(unused));
        }
        return unused;
    }

    /** Adds a published snapshot to the catalog and updates the derived values. */
    void add(final SnapshotManifest manifest) {
        catalog.add(manifest);
        refresh();
    }

    /**
     * Adds a snapshot received from a peer, after which the in-memory state has no base for an incremental snapshot. A snapshot with an incomplete
     * chain ({@code isPart}) leaves that base unchanged.
     */
    void addReceived(final SnapshotManifest manifest, final boolean isPart) {
        if (isPart) {
            catalog.markReceivedPart(manifest.name());
        } else {
            stateBase = null;
        }
        unrestored.add(manifest.name());
        add(manifest);
    }

    void refresh() {
        newest = catalog.newest();
        newestIndex = newest == null ? 0 : newest.index();
        if (newestIndex > incomingIndex) {
            incomingBases.clear();
        }
        newestBytes = newest == null ? 0 : context.diskBytes(newest);
        compactableIndex = context.fallback() ? catalog.compactableIndex(trailingEntries) : Math.max(0, newestIndex - trailingEntries);
        compactedIndex = Math.max(compactedIndex, compactableIndex);
        measure();
    }

    private void measure() {
        hasFallback = context.fallback() && catalog.fallback() != null;
        chainBytes = newest == null ? 0 : catalog.chain(newest).stream().mapToLong(SnapshotManifest::storedBytes).sum();
        published = catalog.withParts();
        totalBytes = published.stream().mapToLong(context::diskBytes).sum();
        holds.onNewest(newest == null ? List.of() : catalog.chain(newest));
        verified.retain(published);
    }

    /** Returns the names that a lease or a hold protects, and the given ones. */
    List<String> heldAnd(final List<String> others) {
        return Stream.of(held, holds.names(), others).flatMap(List::stream).toList();
    }

    /** Returns a counter that increases whenever retention may have something new to delete. */
    long changeCount() {
        return catalog.changeCount() + holds.outdatedEndCount();
    }

    /** Drops a snapshot from the catalog after its directory was deleted. No other snapshot may depend on it. */
    void onRemoved(final String name) {
        catalog.remove(name);
        newest = catalog.newest();
        measure();
    }

    /** Removes damaged snapshots and their dependants from the catalog, without changing the disk. */
    void reject(final List<String> names, final List<String> skipped, final List<SnapshotFinding> found) {
        for (final String name : names) {
            reject(name, skipped);
        }
        List<SnapshotManifest> broken = catalog.withBrokenChain();
        while (!broken.isEmpty()) {
            for (final SnapshotManifest dependant : broken) {
                found.add(new SnapshotFinding(dependant.name(), "", 0, -1, "it is built on a damaged snapshot: base " +
                    dependant.base().orElseThrow().name()));
                reject(dependant.name(), skipped);
            }
            broken = catalog.withBrokenChain();
        }
        if (stateBase != null && (catalog.get(stateBase.name()) == null || catalog.chain(stateBase) == null)) {
            stateBase = null;
        }
        refresh();
    }

    private void reject(final String name, final List<String> skipped) {
        catalog.remove(name);
        skipped.add(name);
        rejected.add(name);
        damagedCount++;
    }

    /**
     * Returns a rejected snapshot to the catalog, after its bases.
     *
     * @param isQuarantined true if its directory was renamed.
     */
    void reinstate(final SnapshotManifest manifest, final boolean isQuarantined) {
        final String name = manifest.name();
        if (isQuarantined) {
            if (catalog.chain(manifest) == null) {
                // Mark the snapshot as a base only, so that its incomplete chain does not look like damage if we crash before its dependant is
                // reinstated.
                directory.markPart(name + SnapshotNames.DAMAGED);
                catalog.markReceivedPart(name);
            }
            directory.unquarantine(name);
        }
        damaged.remove(name + SnapshotNames.DAMAGED);
        rejected.removeIf(name::equals);
        add(manifest);
    }

    boolean isKnownDamaged(final String name) {
        return rejected.contains(name) || damaged.contains(name + SnapshotNames.DAMAGED);
    }

    /**
     * Quarantines the rejected snapshots by renaming them, unless the node may have no other way to restore its state. Renaming is safe if the log
     * still holds all entries after the newest remaining snapshot, or if all rejected snapshots came from a peer, which can send them again.
     */
    void quarantineUnlessLast() {
        if (newest != null && newestIndex >= compactedIndex || unrestored.containsAll(rejected)) {
            quarantineRejected(-1);
        }
    }

    /**
     * Quarantines the rejected snapshots above an index. It renames the newest first, so that neither a crash nor an error leaves a snapshot without
     * its base. After an error, the next call continues.
     */
    void quarantineRejected(final long afterIndex) {
        for (final String name : rejected.stream().sorted(Comparator.reverseOrder()).toList()) {
            if (SnapshotNames.index(name) > afterIndex) {
                final String error = directory.mayContain(name) ? directory.quarantine(name) : null;
                if (error != null) {
                    reportError("the snapshot " + name + " is damaged, and " + error);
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

    /** Rejects and quarantines snapshots found damaged while the node is running. The caller must notify the damage listener. */
    void rejectAndQuarantine(final List<String> names, final List<SnapshotFinding> found) {
        reject(names, new ArrayList<>(), found);
        quarantineUnlessLast();
        countError("a snapshot is damaged: " + found.get(0));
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

    /** @param message the error, or null if the compaction step found damage, which is reported separately. */
    void onMergeFailed(final String message) {
        failedMergeCount++;
        reportError(message);
    }

    /** @param message the error, or null if the deletion succeeded. */
    void onRemovalFailed(final String message) {
        if (message != null) {
            failedRemovalCount++;
            reportError(message);
        }
    }

    void reportError(final String message) {
        if (message != null) {
            countError(message);
            lastFailure = message;
            errorListener.accept(message);
        }
    }

    private void countError(final String message) {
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

    long compactableIndex() {
        return Math.min(compactableIndex, holds.indexMin());
    }

    long newestIndex() {
        return newestIndex;
    }

    long newestBytes() {
        return newestBytes;
    }

    /** Returns all snapshots in the catalog, parts included. */
    List<SnapshotManifest> published() {
        return published;
    }

    /** Returns the newest restorable snapshot, or null. */
    SnapshotManifest newest() {
        return newest;
    }

    /** Returns the disk space used by the newest snapshot and its bases, without their parity. */
    long chainBytes() {
        return chainBytes;
    }

    boolean hasFallback() {
        return hasFallback;
    }

    long totalBytes() {
        return totalBytes;
    }

    long errorCount() {
        return errorCount;
    }

    String lastError() {
        return lastError;
    }
}
