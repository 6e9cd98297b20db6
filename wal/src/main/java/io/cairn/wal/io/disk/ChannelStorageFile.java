package io.cairn.wal.io.disk;

import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A {@link StorageFile} backed by a {@link FileChannel}. Direct buffers are read and written in place. Raw memory that has no {@code ByteBuffer} is
 * copied through a scratch buffer.
 */
final class ChannelStorageFile implements StorageFile {
    private static final int SCRATCH_LENGTH = 256 * 1024;
    /**
     * Heap arrays are transferred in chunks of this length, because the JDK copies each through an equally long direct buffer that the thread
     * retains.
     */
    private static final int HEAP_CHUNK_LENGTH = 64 << 10;
    private static final int PAGE_LENGTH = 4096;
    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(128 << 10).asReadOnlyBuffer();

    private final ReadAhead readAhead;
    private final DirectAccess direct;
    private final Path path;
    private final FileChannel channel;
    private final boolean writable;
    /** The writable regions that must be flushed before an fsync. Empty on systems where an fsync covers mapped stores. */
    private final List<ChannelMappedRegion> unsyncedRegions = new CopyOnWriteArrayList<>();
    private volatile boolean isMapped;
    private ByteBuffer lastSource;
    private ByteBuffer lastView;
    private ByteBuffer scratch;

    ChannelStorageFile(final Path path, final FileChannel channel, final boolean writable) {
        this.path = path;
        this.channel = InterruptedChannels.makeUninterruptible(channel);
        this.writable = writable;
        readAhead = new ReadAhead(channel);
        direct = new DirectAccess(path, writable);
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public long size() {
        try {
            return channel.size();
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the length cannot be read", failure);
        }
    }

    @Override
    public void truncate(final long sizeBytes) {
        try {
            final long size = channel.size();
            if (sizeBytes < size) {
                channel.truncate(sizeBytes);
            } else if (sizeBytes > size) {
                channel.write(ByteBuffer.allocate(1), sizeBytes - 1);
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the file cannot be truncated to " + sizeBytes + " bytes", failure);
        }
    }

    @Override
    public int read(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        dst.boundsCheck(offset, length);
        int done = 0;
        try {
            while (done < length) {
                final int count = readSome(position + done, dst, offset + done, length - done);
                if (count < 0) {
                    break;
                }
                done += count;
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, length + " bytes cannot be read at " + position, failure);
        }
        return done == 0 && length > 0 ? -1 : done;
    }

    @Override
    public int read(final long position, final ByteBuffer dst) {
        final int length = dst.remaining();
        int done = 0;
        try {
            int count = 0;
            while (count >= 0 && done < length) {
                count = readSome(dst, position + done);
                done += Math.max(0, count);
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, length + " bytes cannot be read at " + position, failure);
        }
        return done == 0 && length > 0 ? -1 : done;
    }

    @Override
    public boolean tryReadUncached(final long position, final ByteBuffer dst) {
        return channel.isOpen() && direct.tryRead(position, dst.duplicate());
    }

    @Override
    public void prefetch(final long position, final int length) {
        readAhead.request(position, length);
    }

    private int readSome(final ByteBuffer dst, final long position) throws IOException {
        try {
            return channel.read(dst, position);
        } catch (final IOException failure) {
            if (!ReadRetry.isMediaError(failure)) {
                throw failure;
            }
            return FailedRead.repeat(new CachedChannel(channel), isMapped, dst, position);
        }
    }

    private int readSome(final long position, final MutableDirectBuffer dst, final int offset, final int length) throws IOException {
        final ByteBuffer view = view(dst, offset, length);
        if (view != null) {
            return readSome(view, position);
        }
        final ByteBuffer staged = scratch();
        staged.clear().limit(Math.min(length, staged.capacity()));
        final int count = readSome(staged, position);
        if (count > 0) {
            dst.putBytes(offset, staged, 0, count);
        }
        return count;
    }

    @Override
    public void write(final long position, final DirectBuffer src, final int offset, final int length) {
        src.boundsCheck(offset, length);
        int done = 0;
        try {
            while (done < length) {
                final ByteBuffer view = view(src, offset + done, length - done);
                if (view != null) {
                    done += channel.write(view, position + done);
                } else {
                    final ByteBuffer staged = scratch();
                    final int count = Math.min(length - done, staged.capacity());
                    staged.clear();
                    src.getBytes(offset + done, staged, 0, count);
                    staged.position(0).limit(count);
                    done += channel.write(staged, position + done);
                }
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, length + " bytes cannot be written at " + position, failure, length);
        }
    }

    @Override
    public void write(final long position, final ByteBuffer src) {
        final int length = src.remaining();
        int done = 0;
        try {
            while (done < length) {
                done += channel.write(src, position + done);
            }
        } catch (final IOException failure) {
            throw FileRefusal.of(path, length + " bytes cannot be written at " + position, failure, length);
        }
    }

    @Override
    public boolean cacheZeros(final long position, final int length) {
        for (int done = 0; done < length; done += ZEROS.capacity()) {
            write(position + done, ZEROS.duplicate().limit(Math.min(length - done, ZEROS.capacity())));
        }
        return true;
    }

    @Override
    public void writeUncached(final long position, final DirectBuffer src, final int offset, final int length) {
        src.boundsCheck(offset, length);
        final ByteBuffer view = writable && channel.isOpen() && src.byteArray() == null ? view(src, offset, length) : null;
        if (view == null || !direct.tryWrite(position, view)) {
            write(position, src, offset, length);
        }
    }

    /** Returns a {@code ByteBuffer} view of a range, or null for raw memory. The last view is cached, so reusing a buffer allocates nothing. */
    private ByteBuffer view(final DirectBuffer buffer, final int offset, final int length) {
        final ByteBuffer source = buffer.byteBuffer();
        if (source == null) {
            final byte[] array = buffer.byteArray();
            return array == null ? null : ByteBuffer.wrap(array, buffer.wrapAdjustment() + offset, Math.min(length, HEAP_CHUNK_LENGTH));
        }
        if (source != lastSource) {
            lastSource = source;
            lastView = source.duplicate();
        }
        final int start = buffer.wrapAdjustment() + offset;
        lastView.limit(start + length).position(start);
        return lastView;
    }

    private ByteBuffer scratch() {
        if (scratch == null) {
            scratch = NativeMemory.allocate(SCRATCH_LENGTH);
        }
        return scratch;
    }

    @Override
    public void force() {
        unsyncedRegions.forEach(ChannelMappedRegion::flush);
        try {
            channel.force(false);
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the file cannot be fsynced", failure);
        }
    }

    @Override
    public void allocate(final long lengthBytes) {
        if (tryAllocate(lengthBytes)) {
            return;
        }
        final long usable = FileRefusal.usableBytes(path);
        if (usable < lengthBytes - size()) {
            // Fail now. Writing zeros would fail too, after taking the remaining space from other writers.
            throw new StorageException(
                StorageException.Kind.NO_SPACE, path, lengthBytes + " bytes cannot be allocated: the disk has room for " + usable);
        }
        if (OperatingSystem.CURRENT.hasLinuxInterfaces()) {
            BlockRewrite.rewrite(this, Math.min(size(), lengthBytes));
        }
        if (size() >= lengthBytes) {
            return;
        }
        // Fallocate is unavailable or failed, so extend the file with zeros. That either succeeds or reports the real error. Existing bytes are kept.
        // Linux gets single pages, because larger writes would leave large folios, which a small fsync writes back whole.
        final int pieceLength = OperatingSystem.CURRENT.hasLinuxInterfaces() ? PAGE_LENGTH : ZEROS.capacity();
        long position = size();
        while (position < lengthBytes) {
            final int count = (int)Math.min(pieceLength, lengthBytes - position);
            write(position, ZEROS.duplicate().limit(count));
            position += count;
        }
        if (PosixMemory.isAvailable()) {
            Fallbacks.report(
                "fallocate", "fallocate was refused for " + path + ", so space is reserved by writing zeros, which is slower; prefer ext4 or XFS");
        }
    }

    private boolean tryAllocate(final long lengthBytes) {
        try (DirectoryOwner.Pinned file = DirectoryOwner.pinFile(path)) {
            return PosixMemory.allocate(file.path(), lengthBytes);
        } catch (final IOException refused) {
            return false;
        }
    }

    /** Uses the channel's own descriptor, because the file may have been unlinked. */
    @Override
    public boolean tryDeallocate(final long position, final long lengthBytes) {
        final int descriptor = new CachedChannel(channel).descriptor();
        return PosixMemory.isAvailable() && descriptor >= 0 && PosixMemory.POSIX.punchHole(descriptor, position, lengthBytes) == 0;
    }

    @Override
    public MappedRegion map(final long position, final int lengthBytes, final boolean writableRegion) {
        if (writableRegion && !writable) {
            throw new StorageException(StorageException.Kind.UNSUPPORTED, path, "the file was opened for reading only");
        }
        if (position < 0 || lengthBytes <= 0 || position % PAGE_LENGTH != 0 || position + lengthBytes > size()) {
            throw new StorageException(
                StorageException.Kind.IO,
                path,
                "cannot map [" + position + ", " + (position + lengthBytes) + "): the file has " + size() + " bytes");
        }
        final ChannelMappedRegion region = new ChannelMappedRegion(path, channel, position, lengthBytes, writableRegion);
        if (writableRegion && !OperatingSystem.CURRENT.syncsMappingAndFileTogether()) {
            unsyncedRegions.add(region);
        }
        isMapped = true;
        return region;
    }

    @Override
    public void close() {
        try (channel) {
            direct.close();
        } catch (final IOException failure) {
            throw FileRefusal.of(path, "the file cannot be closed", failure);
        } finally {
            readAhead.close();
            NativeMemory.release(scratch);
        }
    }
}
