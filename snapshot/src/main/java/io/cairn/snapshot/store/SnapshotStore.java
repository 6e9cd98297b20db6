package io.cairn.snapshot.store;

import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.catalog.ManifestText.ManifestException;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotCatalogReader;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotParity;
import io.cairn.snapshot.catalog.VerifiedSnapshots;
import io.cairn.snapshot.directory.LeftoverDirectories;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.util.List;
import java.util.Optional;

/**
 * Manages the snapshot directory of one node: writes, receives, restores, compacts and deletes snapshots.
 *
 * <p>One thread uses the store at a time: first the thread that opens it, then the Snapshotter. Any thread may read {@link #releasableIndex()},
 * {@link #newestIndex()} and the counters.
 */
public final class SnapshotStore implements AutoCloseable {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotUpkeep maintenance;
    private final SnapshotCatalogReader catalogReader;
    private final CachedArenas cached;
    private final SnapshotDamage damage;
    private final StoreWrites writes;
    private final StoreInstalls installs;
    private final StoreRestores restores;
    private ReadPace installPace = ReadPace.NONE;

    /**
     * Opens the directory without restoring anything: deletes crash leftovers, fsyncs the directory, reads every manifest and resolves the chains.
     * Entries that are not named like snapshots are left alone.
     *
     * <p>A crash while opening is harmless, because only directories that are never read as snapshots are deleted.
     *
     * @param context a concluded context.
     * @throws SnapshotException if a snapshot was written by a newer build.
     * @throws StorageException if the directory or a manifest cannot be read, or the directory cannot be fsynced.
     */
    public SnapshotStore(final SnapshotContext context) {
        this.context = context;
        final StorageIo io = context.storageIo();
        inventory = new SnapshotInventory(io, context);
        maintenance = new SnapshotUpkeep(context, inventory);
        cached = new CachedArenas(context, inventory, maintenance);
        damage = new SnapshotDamage(context, inventory, maintenance, new MissingFiles(context, inventory, maintenance, cached));
        writes = new StoreWrites(context, inventory, maintenance, cached);
        installs = new StoreInstalls(context, inventory, maintenance);
        restores = new StoreRestores(context, inventory, maintenance, cached);
        catalogReader = new SnapshotCatalogReader(context, inventory.catalog);
        io.createDirectories(context.dir());
        final List<String> names = io.list(context.dir());
        for (final String name : names) {
            if (LeftoverDirectories.isLeftover(name)) {
                inventory.onRemovalFailed(inventory.directory.removeOrphan(name));
                inventory.leftovers.requestScan();
            } else if (SnapshotNames.isSnapshot(name, SnapshotNames.DAMAGED)) {
                inventory.damaged.add(name);
                inventory.damagedAtOpen.add(name);
            } else if (SnapshotNames.isSnapshot(name) && !names.contains(name + SnapshotNames.DELETING)) {
                catalogReader.read(name);
            }
        }
        // A crash between a rename and the directory fsync can leave a snapshot whose name is not durable. Make it durable before relying on it.
        io.forceDirectory(context.dir());
        catalogReader.removeBroken();
        maintenance.scrub.onPageFileReplaced = cached::onPageFileReplaced;
        maintenance.scrub.onOpened();
        maintenance.fallbackRetention.onOpened();
        inventory.refresh();
    }

    /** Throttles the reads that verify received snapshots and those of {@link #restore}. */
    public void installPace(final ReadPace value) {
        installPace = value;
    }

    /**
     * Makes new snapshots fsync in slices short enough not to stall a log on the same disk. The caller must charge the time spent in {@code doWork}
     * to the budget. The prefetch of page files charges it itself.
     */
    public void ioBudget(final IoBudget budget) {
        context.budget(budget);
    }

    /** Returns the published snapshots that have a readable manifest and a complete chain, oldest first. */
    public List<SnapshotManifest> list() {
        return inventory.catalog.all();
    }

    /** Like {@link #list()}, but includes snapshots that can no longer be restored and only hold pages for newer ones. */
    public List<SnapshotManifest> listWithParts() {
        return inventory.catalog.withParts();
    }

    /** Returns the newest snapshot in {@link #list()}, or empty if there is none. */
    public Optional<SnapshotManifest> newest() {
        return Optional.ofNullable(inventory.catalog.newest());
    }

    /**
     * Returns the problems found while opening: unreadable manifests and missing bases. The first {@link #restoreNewest} moves them into its report.
     */
    public List<SnapshotFinding> findings() {
        return List.copyOf(catalogReader.findings());
    }

    /**
     * Returns the disk space used by a snapshot and its bases, which is the most that a restore reads. The ratio trigger compares the log with this
     * size.
     */
    public long chainBytes(final SnapshotManifest manifest) {
        long sum = 0;
        final List<SnapshotManifest> chain = inventory.catalog.chain(manifest);
        for (final SnapshotManifest element : chain == null ? List.of(manifest) : chain) {
            sum += diskBytes(element);
        }
        return sum;
    }

    /** Returns the disk space of a snapshot's own files and their parity. */
    public long diskBytes(final SnapshotManifest manifest) {
        return context.diskBytes(manifest);
    }

    /**
     * Restores the newest intact snapshot. Damaged snapshots are skipped, and renamed to {@code <name>.damaged} if an older one could be restored.
     *
     * @throws SnapshotException if a snapshot belongs to another cluster or state machine, has a newer state machine version, or does not fit the
     *     arena.
     * @throws StorageException if a read fails with an error that may be transient. Nothing has been changed in that case.
     */
    public RestoreReport restoreNewest(final ArenaFactory factory) {
        return restores.restoreNewest(factory, catalogReader);
    }

    /**
     * Verifies every byte of a snapshot. A damaged snapshot is quarantined with its dependants, and if the in-memory state was based on one of them,
     * the next snapshot is a full one. The node's last chain is taken out of use, but keeps its names until a new snapshot replaces it.
     *
     * @return the damage beyond the parity, with file and offset. Files with less are replaced by {@link #doWork}.
     * @throws StorageException if a read fails with an error that may be transient.
     */
    public List<SnapshotFinding> verify(final SnapshotManifest manifest) {
        return damage.verify(manifest);
    }

    /** Runs {@link #verify} on a snapshot and its bases, and returns true if the whole chain is intact. */
    public boolean isIntact(final SnapshotManifest manifest) {
        return damage.isIntact(manifest);
    }

    /**
     * Starts writing a snapshot. A running compaction step is cancelled, and the snapshot performs such a step itself.
     *
     * @param request the state to write. The store takes ownership of its pin and machine snapshot, even if this method throws.
     * @return a writer; call {@link SnapshotWriter#doWork} until {@link SnapshotWriter#isDone()}.
     * @throws SnapshotException if another snapshot is being written, or the index is not above that of the newest snapshot.
     */
    public SnapshotWriter begin(final SnapshotRequest request) {
        if (writes.writer() == null) {
            maintenance.quarantineDamaged();
        }
        return writes.begin(request, maintenance.mayReadChain() ? inventory.stateBase() : null, true);
    }

    /**
     * Like {@link #begin(SnapshotRequest)}, for a second state that was loaded with {@link #restore} and then modified. The result is not used as a
     * base for incremental snapshots until {@link #onStateReplaced} makes that state the live one.
     *
     * @param restored the snapshot from which the second state was loaded.
     * @throws SnapshotException if the snapshot cannot be started.
     */
    public SnapshotWriter beginBeside(final SnapshotRequest request, final SnapshotManifest restored) {
        return writes.begin(request, inventory.catalog.get(restored.name()), false);
    }

    /**
     * Frees the write buffers until the next snapshot starts, which saves memory in a process with many stores. Does nothing while a snapshot is
     * being written.
     */
    public void releaseBuffers() {
        writes.releaseBuffers();
    }

    /**
     * Starts receiving a snapshot from another member. Its bases must already be in this store, and only one snapshot is received at a time. The
     * completed snapshot becomes the newest but does not change the in-memory state, so restore it before writing the next snapshot.
     *
     * @param manifestText the sender's encoded manifest.
     * @throws SnapshotException if the manifest is damaged, belongs to another cluster or state machine, or is not newer than the newest snapshot, or
     *     if an I/O operation fails.
     */
    public SnapshotInstaller install(final byte[] manifestText) {
        final SnapshotManifest manifest = parse(manifestText);
        return install(manifest, manifest.index(), true);
    }

    /**
     * Like {@link #install(byte[])}, for any snapshot of an incoming chain. It may be older than the newest local snapshot, as long as the chain's
     * last snapshot is not.
     *
     * @param topIndex the last included index of the chain's last snapshot.
     */
    public SnapshotInstaller install(final SnapshotManifest manifest, final long topIndex) {
        return install(manifest, topIndex, manifest.index() == topIndex);
    }

    /**
     * Like {@link #install(SnapshotManifest, long)}, but states explicitly whether this is the chain's last snapshot. After a compaction, several
     * snapshots of a chain can have the same index.
     *
     * @param isTop true for the last snapshot, whose bases must all be present.
     */
    public SnapshotInstaller install(final SnapshotManifest manifest, final long topIndex, final boolean isTop) {
        return installs.begin(manifest, topIndex, isTop, installPace);
    }

    /**
     * Parses a manifest received from a peer.
     *
     * @throws SnapshotException if the manifest is damaged.
     */
    public static SnapshotManifest parse(final byte[] manifestText) {
        try {
            return ManifestText.parse(manifestText);
        } catch (final ManifestException e) {
            throw new SnapshotException("the manifest that was received is damaged at offset " + e.offset() + ": " + e.getMessage(), e);
        }
    }

    /** Returns true if this store already has a snapshot with the same name and manifest checksum, so that it need not be received. */
    public boolean contains(final SnapshotManifest manifest) {
        final SnapshotManifest mine = inventory.catalog.get(manifest.name());
        return mine != null && ManifestText.checksum(mine) == ManifestText.checksum(manifest);
    }

    /**
     * Restores a snapshot from {@link #list()} into a new arena, leaving the live state untouched. A damaged snapshot is quarantined.
     *
     * @throws SnapshotException if the snapshot is damaged or does not fit the arena.
     */
    public LoadedSnapshot restore(final SnapshotManifest manifest, final ArenaFactory factory) {
        return restores.restore(manifest, factory, installPace);
    }

    /** Records that the live state is now the one restored from this snapshot, which becomes the base of the next incremental snapshot. */
    public void onStateReplaced(final SnapshotManifest manifest) {
        inventory.setStateBase(inventory.catalog.get(manifest.name()));
    }

    /** Records that the live state is not based on any snapshot, so the next snapshot is a full one. */
    public void onStateBlank() {
        inventory.setStateBase(null);
    }

    /**
     * Protects a snapshot and its bases from retention until the returned hold is closed.
     *
     * @throws SnapshotException if a base is missing.
     */
    public SnapshotLease lease(final SnapshotManifest manifest) {
        final List<SnapshotManifest> chain = inventory.catalog.chain(manifest);
        if (chain == null) {
            throw new SnapshotException("a base of the snapshot " + manifest.name() + " is missing");
        }
        return new SnapshotLease(context, chain, inventory.held, maintenance::allowRetries);
    }

    /**
     * Returns the holds that other threads take. Thread-safe.
     *
     * @hidden
     */
    public SnapshotHolds holds() {
        return inventory.holds;
    }

    /**
     * Returns the snapshots that checkpoints have verified. Thread-safe.
     *
     * @hidden
     */
    public VerifiedSnapshots verified() {
        return inventory.verified;
    }

    /** Sets whether {@link #doWork} loads restored pages into the cache in the background. The default is true. */
    public void warming(final boolean value) {
        cached.setWarming(value);
    }

    /**
     * Performs one slice of background work: cache maintenance, deleting expired snapshots, and compaction. Deletion and compaction pause while a
     * snapshot is being written. Failures are not thrown, but counted and kept in {@link #lastError()}.
     *
     * @param nowNs the monotonic time, for the rate limit.
     * @return 0 if there is nothing to do now.
     */
    public int doWork(final long nowNs) {
        final SnapshotWriter writer = writes.writer();
        final int cacheWork = cached.doWork(nowNs, writer != null && !writer.waitsForRate(nowNs));
        if (writer == null && installs.installer() == null && !maintenance.isRewriting() && !maintenance.scrub.isRepairing()) {
            inventory.leftovers.doWork(nowNs);
        }
        return writer == null ? cacheWork + maintenance.doWork(nowNs) : 0;
    }

    /**
     * Frees the disk space of deleted files that read views keep open. This is the part of {@link #doWork} that changes no snapshot.
     *
     * @return 0 if there is nothing to do now.
     */
    public int releaseRemovedFiles(final long nowNs) {
        return cached.freeDeletedFiles(nowNs);
    }

    /**
     * Quarantines the snapshot, and its dependants, in which a read of the arena has found a damaged page. The arena still lacks that page, so
     * restore the newest remaining snapshot. Nothing is quarantined if the read error was transient.
     *
     * @param arena an arena of a {@link PageCache} that was restored from or written to this store.
     * @return the damage found since the last call, or an empty list.
     */
    public List<SnapshotFinding> setAsideDamaged(final PageArena arena) {
        return damage.quarantineConfirmed(takeDamage(arena));
    }

    /**
     * Returns the damage that reads of a {@link PageCache} arena have found since the last call, or an empty list. Unlike {@link #setAsideDamaged} it
     * quarantines nothing, so the caller can first check whether it can recover without the snapshot.
     */
    public List<SnapshotFinding> takeDamage(final PageArena arena) {
        final Findings found = CachedArenas.takeDamage(arena);
        return found == null ? List.of() : SnapshotFinding.of(found).subList(0, 1);
    }

    /**
     * Quarantines the snapshot named by a finding, and its dependants, even if they form the last chain. Does nothing if the snapshot is already
     * gone.
     */
    public void setAside(final SnapshotFinding finding) {
        damage.quarantine(finding);
    }

    /** Returns the last included index of the newest snapshot that does not depend on the named one, or 0 if there is none. */
    public long newestIndexWithout(final String name) {
        return inventory.catalog.newestIndexWithout(name);
    }

    /**
     * Deletes all snapshots that retention no longer keeps. Call it before starting a snapshot, because back-to-back snapshots leave {@link #doWork}
     * no time to delete.
     */
    public void removeExpendable() {
        maintenance.scrub.takeRepairs();
        cached.followRewrites();
        if (writes.writer() == null) {
            maintenance.removeAllDeletable();
        }
        cached.closeRemoved();
    }

    /** Returns the controls for cleaning, compaction and retention. Use them only on the store's thread. */
    public SnapshotUpkeep upkeep() {
        return maintenance;
    }

    /** Returns true while a snapshot is being received, or a part of its chain has arrived. */
    public boolean isInstalling() {
        return installs.installer() != null || inventory.incomingIndex > inventory.newestIndex() && !inventory.incomingBases.isEmpty();
    }

    /** Returns the full size of the snapshot that is being received, or 0. */
    public long incomingBytes() {
        final SnapshotManifest manifest = installs.installer() == null ? null : installs.installer().manifest();
        return manifest == null ? 0 : manifest.lengthBytes() + SnapshotParity.bytes(context.storageIo(), manifest);
    }

    /** Returns the controls for reporting damage and failures, and for reinstating quarantined snapshots. */
    public SnapshotDamage damage() {
        return damage;
    }

    /**
     * Returns the index below which the log may be compacted, or 0 if all of it is needed. This is the fallback snapshot's index minus the trailing
     * entries, so recovery from the fallback never finds a gap. If the fallback is disabled, the newest snapshot's index is used. It stays
     * lower while a checkpoint needs the log. Thread-safe.
     */
    public long releasableIndex() {
        return inventory.compactableIndex();
    }

    /** Returns the last included index of the newest snapshot, or 0 if there is none. Thread-safe. */
    public long newestIndex() {
        return inventory.newestIndex();
    }

    /** Returns the disk space used by the newest snapshot without its bases, or 0 if there is none. Thread-safe. */
    public long newestBytes() {
        return inventory.newestBytes();
    }

    /** Returns the uncompressed size of the live pages in the newest snapshot, or 0 if there is none. Thread-safe. */
    public long liveBytes() {
        final SnapshotManifest newest = inventory.newest();
        return newest == null ? 0 : newest.liveBytes();
    }

    /** Returns the compressed size of the live pages in the newest snapshot, or 0 if there is none. Thread-safe. */
    public long liveStoredBytes() {
        final SnapshotManifest newest = inventory.newest();
        return newest == null ? 0 : newest.liveStoredBytes();
    }

    /**
     * Returns true if the live pages exceed the {@linkplain SnapshotContext#memory available memory}, so the OS page cache cannot hold them.
     * Thread-safe.
     */
    public boolean exceedsMemory() {
        return context.allStatesBytes(liveBytes()) > context.memoryBytes();
    }

    /** Returns the disk space used by all snapshots. Thread-safe. */
    public long allBytes() {
        return inventory.totalBytes();
    }

    /** Returns how many snapshots retention has deleted since the store was opened. Thread-safe. */
    public long removedCount() {
        return maintenance.removedCount;
    }

    /** Returns how many compaction steps have completed since the store was opened. Thread-safe. */
    public long mergedCount() {
        return maintenance.rewriteCount;
    }

    /** Returns the number of background failures and damage reports since the store was opened; see also {@link #lastError()}. Thread-safe. */
    public long errorCount() {
        return inventory.errorCount();
    }

    /** Returns the message of the most recent background failure or damage report, or null. Thread-safe. */
    public String lastError() {
        return inventory.lastError();
    }

    /** Cancels any write, installation or compaction step in progress, and frees the buffers. */
    @Override
    public void close() {
        if (writes.writer() != null) {
            writes.writer().cancel();
        }
        if (installs.installer() != null) {
            installs.installer().cancel();
        }
        maintenance.cancelRewrite();
        maintenance.scrub.interrupt();
        writes.releaseBuffers();
    }
}
