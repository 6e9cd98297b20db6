package io.cairn.snapshot.store;

import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.FrozenRoot;
import io.cairn.fsm.page.LivePages;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotManifest.PageImage;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.chain.ChainElement;
import io.cairn.snapshot.chain.ChainReader;
import io.cairn.snapshot.chain.PageCheck;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.format.Finding;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.MachineCheck;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.io.StorageException;
import org.agrona.UnsafeApi;

import java.nio.file.Path;
import java.util.List;

/**
 * Restores a snapshot chain into an empty arena. Metadata and state machine files are verified first, and pages are verified as they are read. An
 * arena of a {@link PageCache} receives only the page locations, unless it is preloaded. Used by the restoring thread only.
 *
 * @param pace is told of each read. A throttled reader uses only the calling thread.
 */
record SnapshotReader(SnapshotContext context, ReadPace pace) {
    /** Rejects a snapshot of another cluster, another state machine, or a newer version of the state machine. */
    static void checkOwner(final SnapshotContext context, final SnapshotManifest manifest) {
        final String where = "the snapshot " + manifest.name() + " in " + context.dir();
        if (!context.anyCluster() && manifest.clusterId() != context.clusterId()) {
            throw new SnapshotException(where + " belongs to cluster " + manifest.clusterId() + ", this node to cluster " + context.clusterId() +
                ": give this node its own directory");
        }
        if (!manifest.machineName().equals(context.machineName())) {
            throw new SnapshotException(where + " was made by the state machine " + manifest.machineName() + ", this node runs " +
                context.machineName() + ": run the machine that made it, or use another directory");
        }
        if (manifest.machineVersion() > context.machineVersion()) {
            throw new SnapshotException(where + " was made by version " + manifest.machineVersion() +
                " of the state machine, this node runs version " + context.machineVersion() + ": run the newer version");
        }
    }

    /** Opens the files of a chain, given newest snapshot first. */
    static SnapshotChain open(final SnapshotContext context, final List<SnapshotManifest> manifests) {
        return SnapshotChain.open(context.chainSource(), manifests.stream().map(SnapshotManifest::layout).toList());
    }

    /**
     * Restores the snapshot {@code top} into an arena created by {@code factory}.
     *
     * @param chain the opened chain of {@code top}, which collects any damage found.
     * @return the state, or null if the chain is damaged, in which case the arena has been closed.
     */
    LoadedSnapshot restore(final SnapshotManifest top, final ArenaFactory factory, final SnapshotChain chain) {
        if (!chain.isValid()) {
            return null;
        }
        final Findings findings = chain.findings().get(0);
        final Path dir = context.dir().resolve(top.name());
        long bytesRead = MachineCheck.checkAll(context.storageIo(), dir, top.layout(), findings);
        if (!chain.isValid()) {
            return null;
        }
        final PageImage image = top.pages();
        final PageArena arena = factory.newArena(image.pageSize(), image.pageCount());
        Tables tables = null;
        try {
            if (arena.pageSize() != image.pageSize()) {
                throw new SnapshotException("the snapshot " + top.name() + " has pages of " + image.pageSize() + " bytes, the arena is made for " +
                    arena.pageSize() + ": set the page size to the snapshot's");
            }
            reserve(arena, top);
            bytesRead += arena.memory() instanceof CachedPages cached ? attach(cached, image, chain) : readAll(arena, chain);
            if (chain.isValid()) {
                final FrozenRoot root = new FrozenRoot(image.epoch(), image.catalogRoot(), image.pageCount(), image.livePages());
                tables = context.verifyStructure() ? Tables.restore(arena, root) : Tables.restore(arena, root, live(chain.live()));
            }
        } catch (final DamagedPageException e) {
            confirmDamage(CachedArenas.takeDamage(arena), chain);
        } catch (final PageStateException e) {
            findings.add(PageFile.FILE_NAME, 0, -1, "every page is intact, but together they make no state: " + e.getMessage());
        } finally {
            if (tables == null) {
                arena.close();
            }
        }
        final SnapshotSource source = MachineFiles.source(context.storageIo(), dir, top.layout(),
            file -> context.repairs.isPending(top.name(), file) ? context.origin(top.name(), file) : null);
        return tables == null ? null : new LoadedSnapshot(top, tables, source, bytesRead);
    }

    private long readAll(final PageArena arena, final SnapshotChain chain) {
        return read(chain, arena.pageSize(), (pageId, address) -> UnsafeApi.copyMemory(address, arena.address(pageId), arena.pageSize()));
    }

    private long attach(final CachedPages cached, final PageImage image, final SnapshotChain chain) {
        cached.onRestored(chain);
        final long liveBytes = (long)image.livePages() * image.pageSize();
        final long roomBytes = cached.pool().availableBytes();
        if (liveBytes <= Math.min(context.preloadBytes(), roomBytes)) {
            return read(chain, image.pageSize(), cached::preload);
        }
        if (context.preloadBytes() != Long.MAX_VALUE) {
            cached.filePrefetch().request(liveBytes, context::budget);
            return 0;
        }
        for (int pages = cached.warm(); pages > 0; pages = cached.warm()) {
            pace.onRead((long)pages * image.pageSize());
        }
        return roomBytes;
    }

    private long read(final SnapshotChain chain, final int pageSize, final ChainReader.Target target) {
        final ChainReader reader = new ChainReader(pageSize, target, pace == ReadPace.NONE ? context.readThreads() : 1, pace::onRead);
        reader.read(chain);
        return reader.bytesRead();
    }

    /** Rereads the page, because the page cache cannot distinguish a transient read error from damage. */
    private void confirmDamage(final Findings suspected, final SnapshotChain chain) {
        final Finding first = suspected.list().get(0);
        for (final ChainElement element : chain.elements()) {
            if (element.findings().snapshot().equals(suspected.snapshot())) {
                PageCheck.checkPage(element, first.page());
            }
        }
        if (chain.isValid()) {
            throw new StorageException(StorageException.Kind.IO, context.dir().resolve(suspected.snapshot()),
                "page " + first.page() + " is intact, but a read of it has failed: " + first.message());
        }
    }

    private static LivePages live(final PageBitmap pages) {
        final LivePages live = new LivePages(pages.pageCount());
        for (int word = 0; word < PageBitmap.wordCount(pages.pageCount()); word++) {
            live.addWord(word, pages.word(word));
        }
        return live;
    }

    /**
     * Reserves the snapshot's page ids. An arena that is too small is a configuration error, so the restore aborts instead of trying an older
     * snapshot.
     */
    private static void reserve(final PageArena arena, final SnapshotManifest top) {
        try {
            arena.beginRestore(top.pages().pageCount());
        } catch (final PageStateException e) {
            throw new SnapshotException("the snapshot " + top.name() + " does not fit: " + e.getMessage(), e);
        }
    }
}
