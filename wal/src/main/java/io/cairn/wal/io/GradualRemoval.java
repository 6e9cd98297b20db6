package io.cairn.wal.io;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Deletes large files so that forces of the log on the same device do not wait for it. Where a file system discards what it frees, deleting a
 * gibibyte holds up every force for some hundred milliseconds. Here the name goes at once, and the blocks go a mebibyte at a time.
 *
 * <p>Nobody sees a file shrink: one that has another name is left alone, and one that somebody has open waits until it is closed. Where room is
 * short, all blocks go at once.
 *
 * <p>Crash: as for a plain delete. The file has no name any more, and the system frees what is left of it.
 *
 * <p>One thread at a time, which may block on the device.
 */
public final class GradualRemoval implements AutoCloseable {
    private static final long PIECE_BYTES = 1 << 20;
    private static final long HURRIED_PIECE_BYTES = 16 << 20;
    private static final long PIECE_NS = 3_000_000L;
    private static final long LOOK_NS = 100_000_000L;
    private static final int FILES_MAX = 128;
    /** Blocks are held back only while the disk has this much free, and {@link #ROOM_FACTOR} times what is held back. */
    private static final long ROOM_BYTES_MIN = 1L << 30;
    private static final int ROOM_FACTOR = 4;
    /** Those on a device of this machine. An overlay would copy a file of its image in order to open it for writing. */
    private static final Set<String> FILE_SYSTEMS = Set.of("ext3", "ext4", "xfs", "btrfs", "f2fs");

    private final StorageIo io;
    /** Null where the files are not real ones. */
    private final File dir;
    private final Deque<NamelessFile> files = new ArrayDeque<>();
    private long heldBytes;
    private long workedNs;
    private long pauseNs;
    private boolean isHurried;

    /**
     * Nothing is held yet.
     *
     * @param io  that deletes. With another one than the real file system, files are simply deleted.
     * @param dir that the files are in or below.
     */
    public GradualRemoval(final StorageIo io, final Path dir) {
        this.io = io;
        this.dir = io instanceof MappedStorageIo ? dir.toFile() : null;
    }

    /**
     * As {@link StorageIo#delete}.
     *
     * @param path of a file or an empty directory.
     */
    public void delete(final Path path) {
        final NamelessFile file = dir != null && files.size() < FILES_MAX ? hold(path) : null;
        if (file != null) {
            // Where the name stays, the file is let go as one that has a name.
            files.add(file);
            heldBytes += file.lengthBytes();
        }
        io.delete(path);
    }

    private NamelessFile hold(final Path path) {
        try {
            final long lengthBytes = Files.size(path);
            final boolean isWorthIt = lengthBytes > 2 * PIECE_BYTES && hasRoom(heldBytes + lengthBytes) &&
                FILE_SYSTEMS.contains(Files.getFileStore(path).type());
            return isWorthIt ? NamelessFile.hold(path, lengthBytes) : null;
        } catch (final IOException unknown) {
            return null;
        }
    }

    private boolean hasRoom(final long bytes) {
        return dir.getUsableSpace() >= ROOM_BYTES_MIN + ROOM_FACTOR * bytes;
    }

    /**
     * Frees the next piece, if it is time for it.
     *
     * @param nowNs monotonic time.
     * @return amount of work done.
     */
    public int doWork(final long nowNs) {
        if (files.isEmpty() || pauseNs > 0 && nowNs - workedNs < pauseNs) {
            return 0;
        }
        if (!hasRoom(heldBytes)) {
            close();
            return 1;
        }
        final long pieceBytes = isHurried ? HURRIED_PIECE_BYTES : PIECE_BYTES;
        isHurried = false;
        workedNs = nowNs;
        pauseNs = LOOK_NS;
        // A file that somebody reads does not hold up the others.
        for (int i = files.size(); i > 0; i--) {
            final NamelessFile file = files.poll();
            final NamelessFile.Sharing sharing = file.sharing();
            if (sharing != NamelessFile.Sharing.READERS) {
                pauseNs = PIECE_NS;
                free(file, sharing, pieceBytes);
                return 1;
            }
            files.addLast(file);
        }
        return 0;
    }

    private void free(final NamelessFile file, final NamelessFile.Sharing sharing, final long pieceBytes) {
        heldBytes -= file.lengthBytes();
        if (sharing == NamelessFile.Sharing.NOBODY && file.cut(pieceBytes)) {
            heldBytes += file.lengthBytes();
            files.addFirst(file);
        } else {
            file.close();
        }
    }

    /**
     * As {@link #doWork(long)}, beside a log.
     *
     * @param nowNs  monotonic time.
     * @param budget that the piece is charged to.
     * @return amount of work done.
     */
    public int doWork(final long nowNs, final IoBudget budget) {
        if (files.isEmpty()) {
            return 0;
        }
        final long startNs = System.nanoTime();
        final int work = doWork(nowNs);
        if (work > 0) {
            final long endNs = System.nanoTime();
            pauseNs = Math.max(pauseNs, endNs - startNs + budget.charge(startNs, endNs));
        }
        return work;
    }

    /** Skips the pause before the next piece and makes it larger, for a caller that fills the disk faster than it would be freed otherwise. */
    public void hurry() {
        isHurried = !files.isEmpty();
        if (pauseNs != LOOK_NS) {
            pauseNs = 0;
        }
    }

    /** Frees all that nobody reads, piece by piece, before it returns. An interrupt ends the pauses, and is kept. */
    public void finish() {
        int passedOver = 0;
        while (passedOver < files.size() && !Thread.currentThread().isInterrupted()) {
            pauseNs = 0;
            passedOver = doWork(0) == 0 ? passedOver + 1 : 0;
            LockSupport.parkNanos(PIECE_NS);
        }
        close();
    }

    /**
     * What is deleted and not free yet.
     *
     * @return bytes.
     */
    public long heldBytes() {
        return heldBytes;
    }

    /** Whether the next piece is due soon: something is held, and it is not waiting for a reader. */
    public boolean isFreeing() {
        return !files.isEmpty() && pauseNs != LOOK_NS;
    }

    /** Frees all at once. It can be used again. */
    @Override
    public void close() {
        while (!files.isEmpty()) {
            files.poll().close();
        }
        heldBytes = 0;
    }
}
