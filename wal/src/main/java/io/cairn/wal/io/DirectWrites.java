package io.cairn.wal.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Writes to a file with {@code O_DIRECT}, through a second descriptor. An fsync of the first descriptor covers these writes. One thread. */
final class DirectWrites {
    private static final int ALIGNMENT = 4096;

    private final Path path;
    private FileChannel channel;
    private boolean isOff;

    DirectWrites(final Path path) {
        this.path = path;
    }

    /**
     * Writes a buffer from its position to its limit.
     *
     * @return false if the caller has to write all of it through the page cache, which also reports a full or failing disk.
     */
    boolean tryWrite(final long position, final ByteBuffer src) {
        if (isOff || !src.isDirect() || (position | src.remaining() | src.alignmentOffset(src.position(), ALIGNMENT)) % ALIGNMENT != 0) {
            return false;
        }
        try {
            if (channel == null) {
                channel = InterruptedChannels.keptOpen(FileChannel.open(path, StandardOpenOption.WRITE, directOption()));
            }
            final int length = src.remaining();
            return channel.write(src, position) == length;
        } catch (final IOException | ReflectiveOperationException | UnsupportedOperationException refused) {
            isOff = true;
            return false;
        }
    }

    /** By reflection, because a runtime may lack the module {@code jdk.unsupported}. */
    private static OpenOption directOption() throws ReflectiveOperationException {
        return (OpenOption)Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    }

    void close() throws IOException {
        if (channel != null) {
            channel.close();
        }
    }
}
