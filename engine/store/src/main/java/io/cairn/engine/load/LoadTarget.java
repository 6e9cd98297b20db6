package io.cairn.engine.load;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.space.DiskHolders;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.TemporaryDirectory;
import io.cairn.fsm.Limits;
import io.cairn.snapshot.sort.ExternalSort;
import io.cairn.snapshot.sort.SpillSpace;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.platform.Volumes;

import java.nio.file.Path;

/**
 * What a loader knows about its store beyond the store's interface.
 *
 * @param rowBytesMax no key and value that are longer together can be written.
 * @param directory the engine's snapshot directory; null if there is none in this machine's file system.
 * @param disk the account of that directory's volume; null if there is no such directory.
 * @param io the engine's access to that directory; null likewise.
 */
public record LoadTarget(int valueBytesMax, long rowBytesMax, Path directory, DiskHolders disk, StorageIo io) {
    /** A cluster, whose own limits a client does not know. */
    public static final LoadTarget REMOTE = new LoadTarget(Limits.CLUSTER_VALUE_BYTES_CAP, Long.MAX_VALUE, null, null, null);

    /** Describes an engine that has just started, and deletes what a crash has left of a spill file. */
    public static LoadTarget open(final NodeSettings settings, final NodeStorage storage, final DiskHolders disk) {
        final int valueBytesMax = settings.valueBytesMax();
        final long rowBytesMax = settings.commitBytesMax();
        if (!storage.storageIo().isSystem()) {
            return new LoadTarget(valueBytesMax, rowBytesMax, null, null, null);
        }
        ExternalSort.removeLeftovers(storage.storageIo(), storage.snapshotDirectory());
        return new LoadTarget(valueBytesMax, rowBytesMax, storage.snapshotDirectory(), disk, storage.storageIo());
    }

    /** @param chosen the directory that the user has chosen, or null. */
    SpillSpace spillSpace(final Path chosen) {
        return new SpillSpace() {
            /** Whether the spill file shares the store's volume; null until its first write. */
            private Boolean isCounted;

            @Override
            public Path directory() {
                if (chosen != null || directory == null) {
                    return chosen != null ? chosen : temporaryDirectory();
                }
                // This fails while the volume is detached.
                io.createDirectories(directory);
                return directory;
            }

            @Override
            public void reserve(final Path file, final long bytes) {
                if (isCounted == null) {
                    isCounted = disk != null && (chosen == null || !Volumes.differ(chosen, directory));
                }
                if (isCounted) {
                    disk.reserveSpill(file, bytes);
                }
            }

            @Override
            public void release(final long bytes) {
                if (Boolean.TRUE.equals(isCounted)) {
                    disk.releaseSpill(bytes);
                }
            }
        };
    }

    private static Path temporaryDirectory() {
        return TemporaryDirectory.onDisk()
            .orElseThrow(() -> new EngineException("neither java.io.tmpdir nor /var/tmp is a writable directory on a disk; choose a spill directory"
                + " with BulkLoader.Options.withSpillDirectory, or --spill-dir"));
    }
}
