package io.cairn.snapshot;

import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.ManifestText.ManifestException;
import io.cairn.snapshot.directory.Leftovers;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.Findings;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.util.List;
import java.util.Optional;

/**
 * The snapshots of one node: opened, restored, written one at a time, cleaned, retained.
 *
 * <p>Owner: whoever opens it, then the Snapshotter; {@link #releasableIndex()}, {@link #newestIndex()} and the counts may be read by any thread.
 */
public final class SnapshotStore implements AutoCloseable {
    private final SnapshotContext context;
    private final SnapshotShelf shelf;
    private final SnapshotUpkeep upkeep;
    private final CatalogReader catalogReader;
    private final CachedArenas cached;
    private final SnapshotDamage damage;
    private final StoreWrites writes;
    private final StoreInstalls installs;
    private final StoreRestores restores;
    private ReadPace installPace = ReadPace.NONE;

    /**
     * Opens the directory: removes what a crash left behind, makes what is there durable, reads every manifest, resolves chains. Nothing is
     * restored.
     *
     * <p>What is not named after a snapshot belongs to somebody else and is left alone.
     *
     * <p>Crash while opening: only directories that are never read as snapshots were removed; opening again does the rest.
     *
     * @param context concluded.
     * @throws SnapshotException if a snapshot was written by a newer build.
     * @throws StorageException  if the directory or a manifest cannot be read, or the directory cannot be fsynced.
     */
    public SnapshotStore(final SnapshotContext context) {
        this.context = context;
        final StorageIo io = context.storageIo();
        shelf = new SnapshotShelf(io, context);
        upkeep = new SnapshotUpkeep(context, shelf);
        cached = new CachedArenas(context, shelf, upkeep);
        damage = new SnapshotDamage(context, shelf, upkeep);
        writes = new StoreWrites(context, shelf, upkeep, cached);
        installs = new StoreInstalls(context, shelf, upkeep);
        restores = new StoreRestores(context, shelf, upkeep, cached);
        catalogReader = new CatalogReader(context, shelf.catalog);
        io.createDirectories(context.dir());
        final List<String> names = io.list(context.dir());
        for (final String name : names) {
            if (Leftovers.isLeftover(name)) {
                shelf.onRemovalFailed(shelf.directory.removeOrphan(name));
                shelf.leftovers.suspect();
            } else if (SnapshotNames.isSnapshot(name, SnapshotNames.DAMAGED)) {
                shelf.damaged.add(name);
                shelf.damagedAtOpen.add(name);
            } else if (SnapshotNames.isSnapshot(name) && !names.contains(name + SnapshotNames.DELETING)) {
                catalogReader.read(name);
            }
        }
        // A crash between a rename and its force may have left a snapshot whose name is not durable yet: from here on it counts, so it must be.
        io.forceDirectory(context.dir());
        catalogReader.removeBroken();
        shelf.refresh();
    }

    /**
     * What is read where snapshots are received and restored beside a state in use is spread over time from now on.
     *
     * @param value told of every piece.
     */
    public void installPace(final ReadPace value) {
        installPace = value;
    }

    /**
     * Syncs new snapshots in slices short enough for a log on the same disk. The caller charges its calls of {@code doWork} to the budget.
     *
     * @param budget of that log.
     */
    public void ioBudget(final IoBudget budget) {
        context.budget(budget);
    }

    /**
     * Published snapshots whose manifest and chain are there.
     *
     * @return oldest first.
     */
    public List<SnapshotManifest> list() {
        return shelf.catalog.all();
    }

    /**
     * As {@link #list()}, with those that can no longer be restored themselves and only hold pages of newer ones.
     *
     * @return oldest first.
     */
    public List<SnapshotManifest> listWithParts() {
        return shelf.catalog.withParts();
    }

    /**
     * The newest of {@link #list()}.
     *
     * @return empty when there is none.
     */
    public Optional<SnapshotManifest> newest() {
        return Optional.ofNullable(shelf.catalog.newest());
    }

    /**
     * What opening found wrong: manifests that cannot be read, chains without their base. Taken over by the report of the first restore.
     *
     * @return the findings.
     */
    public List<SnapshotFinding> findings() {
        return List.copyOf(catalogReader.findings());
    }

    /**
     * Bytes that restoring a snapshot reads at most: what is stored of it and of its chain. The measure for the policy's ratio.
     *
     * @param manifest of {@link #list()}.
     * @return bytes.
     */
    public long chainBytes(final SnapshotManifest manifest) {
        long sum = 0;
        final List<SnapshotManifest> chain = shelf.catalog.chain(manifest);
        for (final SnapshotManifest element : chain == null ? List.of(manifest) : chain) {
            sum += element.storedBytes();
        }
        return sum;
    }

    /**
     * Restores the newest snapshot that is intact. Damaged ones are skipped, and set aside as {@code <name>.damaged} if an older one was restored.
     * A {@link StorageException} means an error that may pass, and nothing was changed.
     *
     * @param factory makes blank arenas.
     * @return what was loaded and what was skipped.
     * @throws SnapshotException if a snapshot belongs to another cluster or machine, or to a newer version of the machine, or does not fit the
     * arena.
     */
    public RestoreReport restoreNewest(final ArenaFactory factory) {
        return restores.restoreNewest(factory, catalogReader);
    }

    /**
     * Checks every byte of a snapshot. A damaged one is set aside with all that is built on it, and the next snapshot is a full one if the state's
     * own was among them. The last chain is no longer used, but keeps its names until a new snapshot replaces it.
     *
     * @param manifest of {@link #list()}.
     * @return what is wrong, with file and offset; empty if it is whole.
     * @throws StorageException if it cannot be read now, for a reason that may pass.
     */
    public List<SnapshotFinding> verify(final SnapshotManifest manifest) {
        return damage.verify(manifest);
    }

    /**
     * Reads every byte of a snapshot and of what it is built on, as {@link #verify} does.
     *
     * @param manifest of {@link #list()}.
     * @return true if all of it is whole, so that it can be restored without any other.
     */
    public boolean isWhole(final SnapshotManifest manifest) {
        return damage.isWhole(manifest);
    }

    /**
     * Begins to write a snapshot. One at a time; it cancels the step of a compaction that is in progress, and takes one itself.
     *
     * @param request what to persist; its pin and machine snapshot are taken over, also when this throws.
     * @return driven by {@link SnapshotWriter#doWork} until {@link SnapshotWriter#isDone()}.
     * @throws SnapshotException if it cannot begin: one is being written, or the index is not newer than the newest.
     */
    public SnapshotWriter begin(final SnapshotRequest request) {
        if (writes.writer() == null) {
            upkeep.setAsideDamaged();
        }
        return writes.begin(request, upkeep.mayReadChain() ? shelf.lineage() : null, true);
    }

    /**
     * As {@link #begin(SnapshotRequest)}, of a state that was {@link #restore}d beside the one in use and changed since. When it is published, no
     * increment is built on it before {@link #onStateReplaced} says that this state is the one in use.
     *
     * @param request  what to persist.
     * @param restored what that state was restored from.
     * @return to be driven.
     * @throws SnapshotException if it cannot begin.
     */
    public SnapshotWriter beginBeside(final SnapshotRequest request, final SnapshotManifest restored) {
        return writes.begin(request, shelf.catalog.get(restored.name()), false);
    }

    /** Frees the buffers for writing until the next snapshot begins, for a process with many stores. Does nothing while one is written. */
    public void releaseBuffers() {
        writes.releaseBuffers();
    }

    /**
     * Begins to receive a snapshot from another member, one at a time; what it is built on must be here already. It becomes the newest when it is
     * complete; the state in memory is not touched: restore it, and only then take the next snapshot.
     *
     * @param manifestText the bytes of the sender's manifest.
     * @return takes the chunks.
     * @throws SnapshotException if the manifest is damaged, is of another cluster or machine, or is not newer than the newest; or the disk failed.
     */
    public SnapshotInstaller install(final byte[] manifestText) {
        final SnapshotManifest manifest = parse(manifestText);
        return install(manifest, manifest.index(), true);
    }

    /**
     * As {@link #install(byte[])}, for a snapshot that another one is built on: it may be older than the newest, if what it is a part of is not.
     *
     * @param manifest of the sender.
     * @param topIndex last index included in what the chain ends with.
     * @return takes the chunks.
     */
    public SnapshotInstaller install(final SnapshotManifest manifest, final long topIndex) {
        return install(manifest, topIndex, manifest.index() == topIndex);
    }

    /**
     * As {@link #install(SnapshotManifest, long)}. After a compaction several elements of a chain have the same index, so that does not identify
     * the top.
     *
     * @param manifest of the sender.
     * @param topIndex last index included in what the chain ends with.
     * @param isTop    true for the last element, whose chain must be complete.
     * @return takes the chunks.
     */
    public SnapshotInstaller install(final SnapshotManifest manifest, final long topIndex, final boolean isTop) {
        return installs.begin(manifest, topIndex, isTop, installPace);
    }

    /**
     * Reads a manifest that was received.
     *
     * @param manifestText its bytes.
     * @return the manifest.
     * @throws SnapshotException if it is damaged.
     */
    public static SnapshotManifest parse(final byte[] manifestText) {
        try {
            return ManifestText.parse(manifestText);
        } catch (final ManifestException e) {
            throw new SnapshotException("the manifest that was received is damaged at offset " + e.offset() + ": " + e.getMessage(), e);
        }
    }

    /**
     * Is a snapshot that somebody offers here already, byte for byte?
     *
     * @param manifest of the offer.
     * @return true if there is nothing to be received.
     */
    public boolean contains(final SnapshotManifest manifest) {
        final SnapshotManifest mine = shelf.catalog.get(manifest.name());
        return mine != null && ManifestText.checksum(mine) == ManifestText.checksum(manifest);
    }

    /**
     * Restores one snapshot into an arena of its own, beside the state in memory. A damaged one is set aside.
     *
     * @param manifest of {@link #list()}.
     * @param factory  makes the blank arena.
     * @return the state.
     * @throws SnapshotException if it is damaged, or does not fit the arena.
     */
    public LoadedSnapshot restore(final SnapshotManifest manifest, final ArenaFactory factory) {
        return restores.restore(manifest, factory, installPace);
    }

    /**
     * The state in memory is the one of this snapshot now: the next increment may be built on it.
     *
     * @param manifest of {@link #list()}.
     */
    public void onStateReplaced(final SnapshotManifest manifest) {
        shelf.descend(shelf.catalog.get(manifest.name()));
    }

    /** The state in memory descends from no snapshot now: the next one is a full one. */
    public void onStateBlank() {
        shelf.descend(null);
    }

    /**
     * Keeps a snapshot and what it is built on from retention while somebody reads the files.
     *
     * @param manifest of {@link #list()}.
     * @return the chain; to be closed.
     * @throws SnapshotException if the chain is not whole.
     */
    public SnapshotLease lease(final SnapshotManifest manifest) {
        final List<SnapshotManifest> chain = shelf.catalog.chain(manifest);
        if (chain == null) {
            throw new SnapshotException("a base of the snapshot " + manifest.name() + " is missing");
        }
        return new SnapshotLease(context.dir(), chain, shelf.leased, upkeep::retry);
    }

    /**
     * Whether {@link #doWork} reads restored pages into the cache, as it does by default.
     *
     * @param value counts until it is set again.
     */
    public void warming(final boolean value) {
        cached.warming(value);
    }

    /**
     * One slice of background work other than writing a snapshot: deleting what retention gave up, and compacting. Both wait while a
     * snapshot is being written. Failures are counted and kept in {@link #lastError()}; none is thrown.
     *
     * @param nowNs monotonic time, for the rate limit.
     * @return 0 when there is nothing to do now.
     */
    public int doWork(final long nowNs) {
        final SnapshotWriter writer = writes.writer();
        final int cacheWork = cached.doWork(nowNs, writer != null && !writer.waitsForRate(nowNs));
        if (writer == null && installs.installer() == null && !upkeep.isRewriting()) {
            shelf.leftovers.doWork(nowNs);
        }
        return writer == null ? cacheWork + upkeep.doWork(nowNs) : 0;
    }

    /**
     * The part of {@link #doWork} that changes no snapshot: frees the space of removed files that views keep open.
     *
     * @param nowNs monotonic time.
     * @return 0 when there is nothing to do now.
     */
    public int releaseRemovedFiles(final long nowNs) {
        return cached.releaseRemoved(nowNs);
    }

    /**
     * Takes note of a damaged page that a read has met, and sets its snapshot aside with all that is built on it. The arena still lacks the page:
     * restore the newest snapshot that is left. If the read met a passing error, nothing is set aside.
     *
     * @param arena of a {@link PageCache}, restored from or written to this store.
     * @return the damage; empty if none was met since the last call.
     */
    public List<SnapshotFinding> setAsideDamaged(final PageArena arena) {
        return damage.setAsideConfirmed(takeDamage(arena));
    }

    /**
     * The first half of {@link #setAsideDamaged}, for a caller that first checks whether it can do without the snapshot.
     *
     * @param arena of a {@link PageCache}.
     * @return the damage; empty if none was met since the last call.
     */
    public List<SnapshotFinding> takeDamage(final PageArena arena) {
        final Findings found = CachedArenas.takeDamage(arena);
        return found == null ? List.of() : SnapshotFinding.of(found).subList(0, 1);
    }

    /**
     * Sets a damaged snapshot aside with all that is built on it, even the last chain. Does nothing if it is gone already.
     *
     * @param finding names the snapshot.
     */
    public void setAside(final SnapshotFinding finding) {
        damage.setAside(finding);
    }

    /**
     * What would be left to restore.
     *
     * @param name of a snapshot.
     * @return the last included index of the newest snapshot that does not need that one; 0 if there is none.
     */
    public long newestIndexWithout(final String name) {
        return shelf.catalog.newestIndexWithout(name);
    }

    /**
     * Removes all that retention has given up. Call it before a snapshot that may follow the last one before
     * {@link #doWork} has had its turn.
     */
    public void removeExpendable() {
        cached.followRewrites();
        if (writes.writer() == null) {
            upkeep.catchUp();
        }
        cached.closeRemoved();
    }

    /** @return the controls of what cleans, compacts and removes the snapshots, for the Snapshotter. */
    public SnapshotUpkeep upkeep() {
        return upkeep;
    }

    /** @return the controls of what reports damage and failures, and takes intact snapshots back. */
    public SnapshotDamage damage() {
        return damage;
    }

    /**
     * Log entries below this may be released: it is the index of the newest snapshot that shares no file with the newest of all, minus the trailing
     * entries, so that falling back to it never meets a gap. Without a fallback it follows the newest snapshot. Any thread.
     *
     * @return an index; 0 while there is no such snapshot.
     */
    public long releasableIndex() {
        return shelf.releasableIndex();
    }

    /**
     * Last included index of the newest snapshot. Any thread.
     *
     * @return 0 when there is none.
     */
    public long newestIndex() {
        return shelf.newestIndex();
    }

    /**
     * Bytes of the newest snapshot itself, without what it is built on. Any thread.
     *
     * @return 0 when there is none.
     */
    public long newestBytes() {
        return shelf.newestBytes();
    }

    /**
     * The size of the state in the newest snapshot. Any thread.
     *
     * @return bytes of its live pages; 0 when there is none.
     */
    public long liveBytes() {
        final SnapshotManifest newest = shelf.newest();
        return newest == null ? 0 : newest.liveBytes();
    }

    /**
     * The size of the state in the newest snapshot, after compression. Any thread.
     *
     * @return 0 when there is none.
     */
    public long liveStoredBytes() {
        final SnapshotManifest newest = shelf.newest();
        return newest == null ? 0 : newest.liveStoredBytes();
    }

    /**
     * Whether the system's page cache is too small for the state. Any thread.
     *
     * @return true if the live pages exceed {@link SnapshotContext#memory the memory}.
     */
    public boolean exceedsMemory() {
        return liveBytes() > context.memoryBytes();
    }

    /**
     * Bytes of all snapshots. Any thread.
     *
     * @return a sum.
     */
    public long allBytes() {
        return shelf.allBytes();
    }

    /**
     * Snapshots that retention removed since the store was opened. Any thread.
     *
     * @return a count.
     */
    public long removedCount() {
        return upkeep.removedCount();
    }

    /**
     * Steps of compactions since the store was opened. Any thread.
     *
     * @return a count.
     */
    public long mergedCount() {
        return upkeep.mergedCount();
    }

    /**
     * Failed compactions and deletions, and damage noticed, since the store was opened; the last message is in {@link #lastError()}. Any thread.
     *
     * @return a count.
     */
    public long errorCount() {
        return shelf.errorCount();
    }

    /**
     * What went wrong last in the background. Any thread.
     *
     * @return null when nothing did.
     */
    public String lastError() {
        return shelf.lastError();
    }

    /** Cancels what is in progress and frees the buffers. */
    @Override
    public void close() {
        if (writes.writer() != null) {
            writes.writer().cancel();
        }
        if (installs.installer() != null) {
            installs.installer().cancel();
        }
        upkeep.cancelRewrite();
        writes.releaseBuffers();
    }
}
