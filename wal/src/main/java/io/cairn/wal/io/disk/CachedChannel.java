package io.cairn.wal.io.disk;

import io.cairn.wal.io.system.JdkFields;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.UnsafeApi;

import java.io.FileDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Reaches a real file's cache through its descriptor, because the file may have been renamed, replaced or deleted. Thread-safe. */
record CachedChannel(FileChannel channel) implements FailedRead.CachedFile {
    /** Returns the number of the channel's descriptor, or -1 if it is closed or unknown, or the system is not Linux. */
    int descriptor() {
        final long descriptorOffset = JdkFields.offset(channel.getClass(), "fd", FileDescriptor.class);
        final long numberOffset = JdkFields.offset(FileDescriptor.class, "fd", int.class);
        final boolean isKnown = descriptorOffset != JdkFields.MISSING && numberOffset != JdkFields.MISSING;
        if (!isKnown || !OperatingSystem.CURRENT.hasLinuxInterfaces() || !channel.isOpen()) {
            return -1;
        }
        return UnsafeApi.getInt(UnsafeApi.getReference(channel, descriptorOffset), numberOffset);
    }

    @Override
    public int read(final ByteBuffer dst, final long position) throws IOException {
        return channel.read(dst, position);
    }

    @Override
    public void dropFolios(final long position, final int length) {
        PosixMemory.dropFolios(descriptor(), position, length);
    }

    @Override
    public int readUncached(final ByteBuffer dst, final long position) throws IOException {
        final int start = dst.position();
        try (FileChannel direct = openDirect()) {
            // If the channel has been closed meanwhile, its number may have stood for another file.
            if (!channel.isOpen()) {
                throw new ClosedChannelException();
            }
            if (direct != null) {
                return FailedRead.readBlocks(direct::read, dst, position);
            }
        } catch (final IOException failure) {
            // Any other error may concern only direct I/O, such as the alignment that larger blocks need.
            if (ReadRetry.isMediaError(failure)) {
                throw failure;
            }
        }
        return read(dst.position(start), position);
    }

    private FileChannel openDirect() throws IOException {
        final int descriptor = descriptor();
        try {
            return descriptor < 0 ? null : InterruptedChannels.makeUninterruptible(
                FileChannel.open(Path.of("/proc/self/fd/" + descriptor), StandardOpenOption.READ, DirectAccess.directOption()));
        } catch (final ReflectiveOperationException | UnsupportedOperationException noDirectIo) {
            return null;
        }
    }
}
