package io.cairn.snapshot.directory;

import io.cairn.snapshot.format.PageFile;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Page files of removed snapshots, kept under a heavy load for the next snapshots to overwrite. That saves allocating and discarding their blocks.
 * They do not raise the peak disk use: whatever a new file needs beyond its spare is freed by deleting other spares.
 *
 * <p>Crash: a file comes here only after the removal of its snapshot is durable, and leaves for a {@code .tmp} directory. The next open removes
 * both kinds of directory, so neither rename needs an fsync. A file is overwritten only if it has no other name and nobody has it open.
 *
 * <p>Owner: the Snapshotter.
 */
public final class SparePageFiles {
    /** No snapshot has index 0, and every release removes such a directory at open. */
    public static final String DIRECTORY = SnapshotNames.of(0, 0, 0) + SnapshotNames.DELETING;

    private static final long KEEP_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long ROOM_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** Spares are kept only while the disk has this much free, and their own size again. */
    private static final long ROOM_BYTES_MIN = 1L << 30;
    /** A longer truncation would delay the fsyncs of the log. */
    private static final long EXCESS_BYTES_MAX = 32L << 20;

    private final StorageIo io;
    private final Consumer<Path> deletion;
    private final Consumer<String> errors;
    private final Path dir;
    /** Shortest first. */
    private final List<Spare> spares = new ArrayList<>();
    private boolean isKeeping;
    private boolean hasDirectory;
    private long busyNs;
    private long checkedNs;
    private long nextNumber;
    private long spareBytes;
    /** How much more the page files take than when the last spare was added. */
    private long grownBytes;

    private record Spare(Path path, long lengthBytes) {
    }

    /** Spares that are not needed go by {@code deletion}, or at once where room is short. */
    public SparePageFiles(final StorageIo io, final Consumer<Path> deletion, final Path snapshots, final Consumer<String> errors) {
        this.io = io;
        this.deletion = deletion;
        this.errors = errors;
        dir = snapshots.resolve(DIRECTORY);
    }

    /** While there are no spares: removes the directory, with what a crash or a failure has left in it. */
    public void deleteLeftovers() {
        delete(dir, path -> DirectoryTree.delete(io, deletion, path));
    }

    /** @param isBusy whether a snapshot is being written in a hurry. Files are kept from then on, until none has been for a while. */
    public void tick(final long nowNs, final boolean isBusy) {
        if (isBusy) {
            isKeeping = true;
            busyNs = nowNs;
        } else if (isKeeping && nowNs - busyNs >= KEEP_NS) {
            release();
        }
        if (!spares.isEmpty() && Math.abs(nowNs - checkedNs) >= ROOM_CHECK_NS) {
            checkedNs = nowNs;
            makeRoom(0);
        }
    }

    /** Keeps or deletes a file of a snapshot whose removal is durable. That of a damaged snapshot may lie on bad blocks. */
    public void retire(final Path file) {
        final boolean isCandidate = isKeeping && file.endsWith(PageFile.FILE_NAME) &&
            SnapshotNames.isSnapshot(file.getParent().getFileName().toString(), SnapshotNames.DELETING);
        if (!isCandidate || !tryKeep(file)) {
            deletion.accept(file);
        }
    }

    private boolean tryKeep(final Path file) {
        try {
            final Spare spare = new Spare(dir.resolve(Long.toString(nextNumber++)), io.reusableBytes(file));
            if (spare.lengthBytes == 0 || !hasRoom(spare.lengthBytes)) {
                return false;
            }
            hasDirectory = true;
            io.createDirectories(dir);
            io.rename(file, spare.path);
            spares.add(spare);
            spares.sort(Comparator.comparingLong(Spare::lengthBytes));
            spareBytes += spare.lengthBytes;
            grownBytes = 0;
            return true;
        } catch (final StorageException deletedInstead) {
            return false;
        }
    }

    /** Moves the spare that fits best to the path of a new file, if there is one. The caller must overwrite or truncate all of it. */
    public void provide(final Path file, final long lengthBytes) {
        final Spare best = spares.stream()
            .filter(spare -> spare.lengthBytes - lengthBytes <= Math.min(lengthBytes, EXCESS_BYTES_MAX))
            .sorted(Comparator.comparingLong(spare -> Math.abs(spare.lengthBytes - lengthBytes)))
            .filter(spare -> io.isUnshared(spare.path))
            .findFirst().orElse(null);
        if (best != null) {
            io.rename(best.path, file);
            forget(best);
        }
        grownBytes += lengthBytes;
        while (grownBytes > 0 && !spares.isEmpty()) {
            deleteShortest(deletion);
        }
    }

    /** Deletes all spares at once, unless the disk has ample room beside so many new bytes. */
    public void makeRoom(final long neededBytes) {
        if (!spares.isEmpty() && !hasRoom(neededBytes)) {
            deleteAll(io::delete);
        }
    }

    /** Deletes all spares, and keeps no more until the store is busy again. */
    public void release() {
        isKeeping = false;
        deleteAll(deletion);
    }

    private boolean hasRoom(final long neededBytes) {
        try {
            return io.usableSpaceBytes(dir.getParent()) >= ROOM_BYTES_MIN + spareBytes + neededBytes;
        } catch (final StorageException unknown) {
            return false;
        }
    }

    private void deleteAll(final Consumer<Path> how) {
        while (!spares.isEmpty()) {
            deleteShortest(how);
        }
        if (hasDirectory) {
            hasDirectory = false;
            deleteLeftovers();
        }
    }

    private void deleteShortest(final Consumer<Path> how) {
        final Spare shortest = spares.get(0);
        forget(shortest);
        delete(shortest.path, how);
    }

    private void forget(final Spare spare) {
        spares.remove(spare);
        spareBytes -= spare.lengthBytes;
        grownBytes -= spare.lengthBytes;
    }

    private void delete(final Path path, final Consumer<Path> how) {
        try {
            how.accept(path);
        } catch (final StorageException ex) {
            if (ex.kind() != StorageException.Kind.NOT_FOUND) {
                errors.accept("a spare page file could not be deleted, and stays until the next start: " + ex.getMessage());
            }
        }
    }
}
