package io.cairn.bench.baseline;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Baseline for log throughput: writes one file sequentially in 1 MiB blocks, with an fsync after each segment's worth of data. */
public final class DiskBaseline {
    private static final int BLOCK_BYTES = 1 << 20;

    private DiskBaseline() {
    }

    /**
     * Writes and deletes a temporary file, and returns the rate in bytes per second, including the time spent in fsync.
     *
     * @param lengthBytes how much to write, rounded up to a multiple of 1 MiB and at least 1 MiB.
     * @param stretchBytes the number of bytes between fsyncs.
     * @throws IOException if the directory is not writable.
     */
    public static double sequentialWriteBytesPerSecond(final Path directory, final long lengthBytes, final long stretchBytes) throws IOException {
        final Path path = Files.createTempFile(directory, "disk-floor-", ".bin");
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            final ByteBuffer piece = ByteBuffer.allocateDirect(BLOCK_BYTES);
            for (int i = 0; i < BLOCK_BYTES; i += Long.BYTES) {
                piece.putLong(i, i * 0x9E3779B97F4A7C15L);
            }
            final long startNs = System.nanoTime();
            long written = 0;
            long forced = 0;
            while (written < Math.max(1, lengthBytes)) {
                piece.clear();
                while (piece.hasRemaining()) {
                    channel.write(piece, written + piece.position());
                }
                written += BLOCK_BYTES;
                if (written - forced >= stretchBytes) {
                    channel.force(false);
                    forced = written;
                }
            }
            channel.force(false);
            return written * 1e9 / (System.nanoTime() - startNs);
        } finally {
            Files.deleteIfExists(path);
        }
    }
}
