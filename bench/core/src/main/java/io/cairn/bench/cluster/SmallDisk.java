package io.cairn.bench.cluster;

import io.cairn.bench.process.Programs;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.disk.FileRefusal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A small tmpfs for a member's data, used to inject disk-full faults. Requires permission to mount. Not thread-safe. */
public record SmallDisk(Path directory) implements AutoCloseable {
    private static final int BLOCK = 1 << 16;
    private static final String FILLER = "filler";

    /**
     * Mounts an empty tmpfs of the given size.
     *
     * @param directory the mount point, which is created if missing.
     * @throws IOException if mounting fails, for example for lack of permission.
     */
    public static SmallDisk mount(final Path directory, final long bytes) throws IOException {
        Files.createDirectories(directory);
        Programs.require("mount", "-t", "tmpfs", "-o", "size=" + bytes + ",mode=0700", "tmpfs", directory.toString());
        return new SmallDisk(directory);
    }

    /** Grows a filler file until at most {@code leaveBytes} are free. */
    public void fill(final long leaveBytes) {
        final ByteBuffer block = ByteBuffer.allocate(BLOCK);
        try (FileChannel channel = FileChannel.open(directory.resolve(FILLER), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            long position = channel.size();
            while (Files.getFileStore(directory).getUsableSpace() > leaveBytes) {
                block.clear().limit((int) Math.min(BLOCK, Math.max(1, Files.getFileStore(directory).getUsableSpace() - leaveBytes)));
                position += channel.write(block, position);
            }
        } catch (final IOException ex) {
            if (FileRefusal.of(directory, "it cannot be filled", ex).kind() != StorageException.Kind.NO_SPACE) {
                throw new UncheckedIOException(ex);
            }
            // The member used the remaining space first. The disk is full, as intended.
        }
    }

    /** Deletes the filler file. */
    public void free() {
        try {
            Files.deleteIfExists(directory.resolve(FILLER));
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Unmounts the file system, which discards its contents. */
    @Override
    public void close() {
        try {
            Programs.require("umount", directory.toString());
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
