package io.cairn.wal.io.disk;

import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;

/**
 * Reads and writes a file with {@code O_DIRECT} through a second descriptor. An fsync of the first descriptor covers these writes. Not thread-safe.
 */
final class DirectAccess {
    private static final int ALIGNMENT = 4096;

    private final Path path;
    private final boolean isWritable;
    private FileChannel channel;
    private boolean isDisabled = !OperatingSystem.CURRENT.hasLinuxInterfaces();

    DirectAccess(final Path path, final boolean isWritable) {
        this.path = path;
        this.isWritable = isWritable;
    }

    /**
     * Tries to fill a buffer from its position to its limit with direct I/O.
     *
     * @return false if the caller must read the entire range through the page cache instead. That read reports a short file or a disk error.
     */
    boolean tryRead(final long position, final ByteBuffer dst) {
        return tryTransfer(position, dst, false);
    }

    /**
     * Tries to write a buffer from its position to its limit with direct I/O.
     *
     * @return false if the caller must write the entire range through the page cache instead. That write reports a full disk or a disk error.
     */
    boolean tryWrite(final long position, final ByteBuffer src) {
        return tryTransfer(position, src, true);
    }

    private boolean tryTransfer(final long position, final ByteBuffer buffer, final boolean isWrite) {
        final int length = buffer.remaining();
        if (isDisabled || !buffer.isDirect() || (position | length | buffer.alignmentOffset(buffer.position(), ALIGNMENT)) % ALIGNMENT != 0) {
            return false;
        }
        try {
            if (channel == null) {
                channel = InterruptedChannels.makeUninterruptible(isWritable ?
                    DirectoryOwner.open(path, Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, directOption())) :
                    FileChannel.open(path, StandardOpenOption.READ, directOption()));
            }
            return (isWrite ? channel.write(buffer, position) : channel.read(buffer, position)) == length;
        } catch (final IOException | ReflectiveOperationException | UnsupportedOperationException refused) {
            isDisabled = true;
            return false;
        }
    }

    /** Looks up the {@code DIRECT} open option by reflection, because the runtime may lack the module {@code jdk.unsupported}. */
    static OpenOption directOption() throws ReflectiveOperationException {
        return (OpenOption)Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    }

    void close() throws IOException {
        if (channel != null) {
            channel.close();
        }
    }
}
