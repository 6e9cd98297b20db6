package io.cairn.snapshot.store;

import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.RemovedFiles;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.format.Findings;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Tracks the arenas that read their pages from one store's files. Updates their page locations after a snapshot or compaction, and runs the
 * background work of their caches. Runs on the store's thread.
 */
final class CachedArenas {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final ScratchSpace scratch;
    private final SnapshotScrub scrub;
    private final List<Attached> arenas = new ArrayList<>();
    private long seenChanges = -1;
    private boolean isWarming = true;

    private static final class Attached {
        private final CachedPages pages;
        private final RemovedFiles removedFiles;
        /** The snapshot that holds all clean live pages of the arena, and the names in its chain. Null and empty if some pages are in other files. */
        private SnapshotManifest top;
        private List<String> chain = List.of();

        Attached(final CachedPages pages, final ScratchSpace scratch) {
            this.pages = pages;
            removedFiles = new RemovedFiles(pages, scratch);
        }
    }

    CachedArenas(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotUpkeep maintenance) {
        this.context = context;
        this.inventory = inventory;
        scratch = new ScratchSpace(context, inventory, maintenance);
        scrub = maintenance.scrub;
    }

    void onRestored(final LoadedSnapshot loaded) {
        detachFromSameEpoch(loaded.manifest());
        final Attached arena = find(loaded.tables().arena());
        if (arena != null) {
            arena.top = loaded.manifest();
            arena.chain = names(inventory.catalog.chain(loaded.manifest()));
        }
    }

    /** Registers the arena when a snapshot begins, because from then on it may hold a file open, even if the snapshot fails. */
    void onBegun(final PageArena written) {
        find(written);
    }

    /**
     * Marks the published pages clean; the snapshot's root must still be pinned. If the page index cannot be read back, the pages stay dirty and the
     * next snapshot is a full one.
     */
    void onPublished(final PageArena written, final SnapshotManifest manifest) {
        detachFromSameEpoch(manifest);
        final Attached arena = find(written);
        final List<SnapshotManifest> manifests = arena == null ? null : inventory.catalog.chain(manifest);
        if (manifests == null) {
            return;
        }
        final List<String> names = names(manifests);
        final boolean isTopEnough = arena.chain.containsAll(names.subList(1, names.size()));
        arena.top = null;
        arena.chain = List.of();
        attach(arena, manifests, isTopEnough, arena.pages::onPublished);
    }

    /**
     * Stops arenas from mistaking an unrelated snapshot for a compacted copy of their own. Copies are recognized by log index and epoch, but a state
     * rebuilt from the log can reach the same index and epoch with different pages. An old arena that read views keep alive therefore continues to
     * read the files it has open.
     */
    private void detachFromSameEpoch(final SnapshotManifest manifest) {
        for (final Attached arena : arenas) {
            if (hasSameIndexAndEpoch(arena.top, manifest) && !arena.top.name().equals(manifest.name())) {
                arena.top = null;
                arena.chain = List.of();
            }
        }
    }

    private static boolean hasSameIndexAndEpoch(final SnapshotManifest one, final SnapshotManifest other) {
        return one != null && other != null && one.index() == other.index() && one.pages().epoch() == other.pages().epoch();
    }

    private void onUnreadable(final SnapshotManifest manifest, final String reason) {
        inventory.reportError("the page cache cannot use the snapshot " + manifest.name() + ", so the next one is a full one: " + reason);
        inventory.setStateBase(null);
    }

    /** Returns the damage that reads of the arena have found since the last call, or null. */
    static Findings takeDamage(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.locations().takeDamage() : null;
    }

    /** Redirects pages to the files that a compaction has written, so that the old files can be freed. */
    void followRewrites() {
        if (seenChanges != inventory.catalog.changeCount()) {
            seenChanges = inventory.catalog.changeCount();
            arenas.forEach(this::followRewrite);
        }
    }

    /** Frees the disk space of deleted files that the arenas still hold open; see {@link RemovedFiles#doWork}. */
    int freeDeletedFiles(final long nowNs) {
        int work = 0;
        for (int i = 0; i < arenas.size(); i++) {
            work += arenas.get(i).removedFiles.doWork(nowNs);
        }
        return work;
    }

    /** Immediately closes the deleted files that no page needs, instead of waiting for the periodic check. */
    void closeRemoved() {
        arenas.forEach(arena -> arena.removedFiles.closeUnneeded());
    }

    /** Lets the arenas read the repaired copy that has replaced a snapshot's page file. Arenas of an earlier snapshot of that name keep theirs. */
    void onPageFileReplaced(final String snapshot) {
        arenas.stream().filter(arena -> arena.chain.contains(snapshot)).forEach(arena -> arena.pages.locations().reopen(snapshot));
    }

    /** Returns a snapshot's page file if an arena has it open, or else null. */
    StorageFile pageFileOf(final String snapshot) {
        return arenas.stream().filter(arena -> arena.chain.contains(snapshot)).map(arena -> arena.pages.locations().pageFileOf(snapshot))
            .filter(Objects::nonNull).findAny().orElse(null);
    }

    void setWarming(final boolean value) {
        isWarming = value;
    }

    /**
     * @param isWriting true if a snapshot has work to do now. Cache warming then pauses, because it would take most of the thread's and the disk's
     *     time.
     */
    int doWork(final long nowNs, final boolean isWriting) {
        followRewrites();
        int work = freeDeletedFiles(nowNs);
        for (int i = arenas.size() - 1; i >= 0; i--) {
            final Attached arena = arenas.get(i);
            if (arena.pages.isClosed()) {
                arenas.remove(i);
                continue;
            }
            work += (isWarming && !isWriting ? warm(arena) : 0) + arena.pages.pool().doWork(nowNs);
        }
        return work;
    }

    private static int warm(final Attached arena) {
        try {
            return arena.pages.warm();
        } catch (final DamagedPageException recorded) {
            // The damage is recorded. The state's owner sees it in SnapshotStore.setAsideDamaged, or when it first uses the page.
            return 1;
        }
    }

    private void followRewrite(final Attached arena) {
        final SnapshotManifest lineage = inventory.stateBase();
        if (!hasSameIndexAndEpoch(arena.top, lineage)) {
            return;
        }
        final List<SnapshotManifest> manifests = inventory.catalog.chain(lineage);
        if (manifests == null || names(manifests).equals(arena.chain)) {
            return;
        }
        attach(arena, manifests, arena.chain.containsAll(names(manifests).subList(1, manifests.size())), arena.pages::onCompacted);
    }

    /** Lets the arena read its pages from the chain, or reports that the chain is unreadable. */
    private void attach(
        final Attached arena, final List<SnapshotManifest> manifests, final boolean isTopEnough, final Consumer<SnapshotChain> relocation) {
        try (SnapshotChain chain = open(manifests, isTopEnough)) {
            if (chain.isValid()) {
                relocation.accept(chain);
                arena.top = manifests.get(0);
                arena.chain = names(manifests);
            } else {
                SnapshotFinding.of(chain).forEach(finding -> scrub.suspect(finding.snapshot()));
                onUnreadable(manifests.get(0), SnapshotFinding.of(chain).get(0).toString());
            }
        } catch (final StorageException ex) {
            onUnreadable(manifests.get(0), ex.getMessage());
        }
    }

    private SnapshotChain open(final List<SnapshotManifest> chain, final boolean isTopEnough) {
        return isTopEnough ? SnapshotChain.openTop(context.chainSource(), chain.get(0).layout()) : SnapshotReader.open(context, chain);
    }

    private Attached find(final PageArena arena) {
        if (!(arena.memory() instanceof CachedPages pages)) {
            return null;
        }
        for (final Attached attached : arenas) {
            if (attached.pages == pages) {
                return attached;
            }
        }
        arenas.add(new Attached(pages, scratch));
        return arenas.get(arenas.size() - 1);
    }

    private static List<String> names(final List<SnapshotManifest> manifests) {
        return manifests.stream().map(SnapshotManifest::name).toList();
    }
}
