package io.cairn.engine.table;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.typed.SpillSource;
import io.cairn.snapshot.sort.SpillSpace;
import io.cairn.wal.io.StorageException;

import java.nio.file.Path;

/**
 * Lets the sort of a build spill where the store's bulk loader would. If there is no such place it reports a full disk, and the sort then makes do
 * with its memory. Owned by the building thread.
 */
final class BuildSpillSpace implements SpillSpace {
    private final KeyValueStore store;
    /** Null until the sort spills. */
    private SpillSource space;

    BuildSpillSpace(final KeyValueStore store) {
        this.store = store;
    }

    @Override
    public Path directory() {
        try (BulkLoader loader = store.bulkLoader()) {
            if (!(loader instanceof SpillSource source)) {
                throw noSpace(null);
            }
            space = source;
            return space.spillDirectory();
        } catch (final EngineException | UnsupportedOperationException ex) {
            throw noSpace(ex);
        }
    }

    private static StorageException noSpace(final Throwable cause) {
        return new StorageException(StorageException.Kind.NO_SPACE, Path.of(""), "the store has no directory for a spill file", cause);
    }

    /** The application has not chosen the directory, and cannot choose another. */
    @Override
    public boolean isOptional() {
        return true;
    }

    @Override
    public void reserve(final Path file, final long bytes) {
        space.reserveSpill(file, bytes);
    }

    @Override
    public void release(final long bytes) {
        space.releaseSpill(bytes);
    }
}
