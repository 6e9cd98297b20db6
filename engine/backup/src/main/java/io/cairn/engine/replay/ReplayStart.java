package io.cairn.engine.replay;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.CacheSize;
import io.cairn.engine.storage.PageRoom;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.engine.storage.TemporaryDirectory;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;
import java.util.UUID;
import java.util.function.Predicate;

/** Selects and loads the snapshot that a replay starts from. Not thread-safe. */
final class ReplayStart {
    private final SnapshotArchive archive;
    private final Path walDirectory;
    private final long firstIndex;
    private final CacheSize cacheSize;
    private PageCache cache;

    /** @param walDirectory used only in error messages. */
    ReplayStart(final SnapshotArchive archive, final Path walDirectory, final long firstIndex, final CacheSize cacheSize) {
        this.archive = archive;
        this.walDirectory = walDirectory;
        this.firstIndex = firstIndex;
        this.cacheSize = cacheSize;
    }

    PageArena newArena(final int pageSize) {
        final PageCache created = cacheSize.applyTo(new PageCache(cacheSize.bytesMax(), pageSize));
        created.spillTo(
            new PageRoom(new MappedStorageIo(), ReplayStart::spillFile, System::nanoTime, SimulationHooks.NONE, () -> created).throwIfExhausted());
        cache = created;
        return cache.newArena(Integer.MAX_VALUE - 8);
    }

    /** A replay changes nothing in the directory that it reads. */
    private static Path spillFile() {
        return TemporaryDirectory.onDisk().map(directory -> directory.resolve(".cairn-spill-" + UUID.randomUUID())).orElseThrow(() ->
            new StorageException(StorageException.Kind.NO_SPACE, Path.of(System.getProperty("java.io.tmpdir")), "not writable, or not on a disk"));
    }

    /** Returns the cache of the arena that was created last. */
    PageCache cache() {
        return cache;
    }

    /**
     * Returns the starting snapshot, or null to start from an empty state.
     *
     * @param from the starting point, as in {@link LogReplayContext#from}.
     * @param to the index of the last entry to apply.
     */
    LoadedSnapshot load(final long from, final long to) {
        final boolean isFromNothing = from == LogReplayContext.FROM_NOTHING || from == LogReplayContext.FROM_EARLIEST && firstIndex == 1;
        if (!isFromNothing) {
            final long indexMax = Math.min(to, from > 0 ? from : Long.MAX_VALUE);
            // The snapshot at index 0 of a backup only stands for the empty state.
            final long indexMin = Math.max(1, firstIndex - 1);
            final Predicate<SnapshotManifest> isContinued = manifest -> manifest.index() >= indexMin && manifest.index() <= indexMax;
            final boolean hasCandidate = archive.list().stream().anyMatch(isContinued);
            final LoadedSnapshot loaded =
                archive.restore(isContinued, from == LogReplayContext.FROM_EARLIEST, (pageSize, pageCount) -> newArena(pageSize));
            if (loaded != null) {
                return loaded;
            }
            if (from > 0 && !hasCandidate && !archive.list().isEmpty() && firstIndex > 1) {
                throw new EngineException("no snapshot at or below entry " + from + " that the log continues, which begins at " + firstIndex +
                    "; see cairn snapshot list");
            }
        }
        if (firstIndex > 1) {
            throw new EngineException(
                walDirectory + ": the log begins at entry " + firstIndex + ", earlier entries are only in snapshots: " +
                    (isFromNothing ? "start from one of them" : archive.findings().isEmpty() ? "bring them back, or name their snapshot.dir" :
                        archive.findings().get(0) + "; bring back that snapshot's directory, or restore a backup"));
        }
        return null;
    }
}
