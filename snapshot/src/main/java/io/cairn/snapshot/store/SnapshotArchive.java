package io.cairn.snapshot.store;

import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.salvage.StoredTrees;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.HeldFiles;
import io.cairn.snapshot.catalog.Repairs;
import io.cairn.snapshot.catalog.SnapshotCatalog;
import io.cairn.snapshot.catalog.SnapshotCatalogReader;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.directory.HeldSpace;
import io.cairn.snapshot.format.Findings;

import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;

/**
 * Read-only access to a snapshot directory that another process may own. Unlike a {@link SnapshotStore}, it never deletes crash leftovers or renames
 * damaged snapshots; it only reports them. Not thread-safe.
 */
public final class SnapshotArchive {
    private final SnapshotContext context;
    private final SnapshotCatalog catalog;
    private final SnapshotChoice choice;
    /** Null until a snapshot has been restored into a {@link PageCache}. */
    private volatile HeldFiles heldFiles;
    private volatile boolean hasReleasedFiles;

    /**
     * Reads every manifest.
     *
     * @param context a concluded context. Only its directory, storage I/O, read threads, preload size and structure check are used.
     * @throws SnapshotException if a snapshot was written by a newer build.
     */
    public SnapshotArchive(final SnapshotContext context) {
        this.context = context;
        final SnapshotInventory inventory = new SnapshotInventory(context.storageIo(), context);
        catalog = inventory.catalog;
        final SnapshotCatalogReader reader = new SnapshotCatalogReader(context, catalog);
        reader.readAll();
        choice = new SnapshotChoice(context, inventory, reader);
    }

    /** Returns the published snapshots that have a complete chain in which no damage has been found, oldest first. */
    public List<SnapshotManifest> list() {
        return catalog.all();
    }

    /**
     * Returns the snapshots and parts that neither the newest snapshot nor any of {@code kept} needs, each before its base.
     *
     * @param keepsFallback true to also keep a snapshot that shares no file with the newest.
     */
    public List<SnapshotManifest> unneeded(final Collection<SnapshotManifest> kept, final boolean keepsFallback) {
        return catalog.deletable(1, keepsFallback, kept.stream().flatMap(top -> catalog.chain(top).stream()).map(SnapshotManifest::name).toList());
    }

    /** Returns the files that reads have repaired from parity so far. They stay damaged on disk. Thread-safe. */
    public List<SnapshotFinding> repairs() {
        return context.repairs.pending().stream().map(Repairs::describe).toList();
    }

    /** Returns true if a further file has been repaired since the last call. Thread-safe, and cheap enough for every read. */
    public boolean takeNewRepairs() {
        boolean isAny = false;
        while (context.repairs.takeUnreported() != null) {
            isAny = true;
        }
        return isAny;
    }

    /** Returns the damage found so far, in manifests and by {@link #restore}. */
    public List<SnapshotFinding> findings() {
        return List.copyOf(choice.findings);
    }

    /**
     * Returns the chain of the named snapshot, or of the newest one if {@code name} is null, newest snapshot first.
     *
     * @throws SnapshotException if there is no such snapshot that can be restored.
     */
    public List<SnapshotManifest> chain(final String name) {
        final SnapshotManifest top = name == null ? catalog.newest() : catalog.get(name);
        if (top == null) {
            throw new SnapshotException(context.dir() + ": " +
                (name == null ? "there is no snapshot yet, take one first" : "there is no snapshot " + name) +
                (choice.findings.isEmpty() ? "" : " that can be read: " + choice.findings.get(0)));
        }
        if (catalog.chain(top) == null) {
            throw new SnapshotException(context.dir() + ": " + name + " is only a part of newer snapshots: name one of those");
        }
        return catalog.chain(top);
    }

    /** Restores the newest or the oldest of the eligible snapshots that proves intact, or returns null if none does. */
    public LoadedSnapshot restore(final Predicate<SnapshotManifest> isEligible, final boolean prefersOldest, final ArenaFactory factory) {
        final LoadedSnapshot loaded =
            choice.restore(() -> list().stream().filter(isEligible).reduce((older, newer) -> prefersOldest ? older : newer).orElse(null), factory);
        if (loaded != null && loaded.tables().arena().memory() instanceof CachedPages pages) {
            heldFiles = new HeldFiles(context.storageIo(), context.dir(), pages.locations());
        }
        return loaded;
    }

    /** Returns true if the arena that was restored last has files open. Thread-safe. */
    public boolean holdsFiles() {
        return heldFiles != null && !heldFiles.isEmpty();
    }

    /**
     * Closes that arena's files of deleted snapshots if the directory's owner needs their space, after which their pages read as damaged. One other
     * thread may call this at any time.
     */
    public void releaseFilesIfNeeded() {
        final HeldFiles held = heldFiles;
        final HeldSpace space = held == null ? null : held.measure();
        if (space != null && space.isNeededByNode()) {
            hasReleasedFiles = true;
            held.release(space.deleted());
        }
    }

    /** Returns true if {@link #releaseFilesIfNeeded} has closed any. Thread-safe. */
    public boolean hasReleasedFiles() {
        return hasReleasedFiles;
    }

    /** Rejects the snapshot in which reads of a restored arena have found a damaged page since the last call. Returns false if they have not. */
    public boolean rejectDamaged(final PageArena arena) {
        final Findings found = CachedArenas.takeDamage(arena);
        if (found != null) {
            choice.reject(SnapshotFinding.of(found).subList(0, 1));
        }
        return found != null;
    }

    /** Returns the newest snapshot whose chain is intact or repairable in every byte, or null. */
    public SnapshotManifest newestVerified() {
        final SnapshotVerifier verifier = new SnapshotVerifier(context.storageIo());
        for (SnapshotManifest top = catalog.newest(); top != null; top = catalog.newest()) {
            final List<SnapshotFinding> found = catalog.chain(top).stream()
                .flatMap(element -> verifier.findDamage(context.dir(), new Findings(element.name(), context.repairs)).stream().limit(1)).toList();
            if (found.isEmpty()) {
                return top;
            }
            choice.reject(found);
        }
        return null;
    }

    /** Returns every snapshot that has a manifest, however damaged it is otherwise, newest first. */
    public List<SnapshotManifest> listWithDamaged() {
        return new DamagedChains(context).newestFirst();
    }

    /** Opens what is left of a snapshot from {@link #listWithDamaged}. The caller must close the result. */
    public StoredTrees openDamaged(final SnapshotManifest top) {
        return new DamagedChains(context).open(top);
    }
}
