package io.cairn.snapshot.parity;

import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Supplier;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Reads a snapshot file as it was written: each block is compared with its checksum in the parity, and rebuilt if it differs, is unreadable or is
 * cut off. What the parity cannot repair is read as it is stored, errors included. So the reader must still verify the snapshot's own checksums.
 * Never writes. Not thread-safe.
 */
public final class RepairingFile implements StorageFile {
    private final StorageFile stored;
    private final Origin origin;
    private final Use use;
    private boolean isParityOpened;
    private ParityFile parity;
    /** Null if the file has no parity. */
    private ParityFile.Entry entry;
    /** The group that was read last, and the checksums of its blocks, which are null if they are damaged. */
    private int group = -1;
    private UnsafeBuffer checksums;
    /** The position of the intact block in {@link #block}, or -1. */
    private long blockPosition = -1;
    private UnsafeBuffer block;
    /** True once a repair has lacked a second block, despite retries. Those take a second, which a long bad run must not cost for each block. */
    private boolean isBeyondRepair;

    /**
     * A file of a snapshot.
     *
     * @param dir the snapshot's own directory.
     * @param onRepair is told of each rebuilt block, on the reading thread.
     */
    public record Origin(StorageIo io, Path dir, String snapshot, String name, Consumer<Repair> onRepair) {
        /** Opens the file for a reader that passes its bytes on unchecked. If the parity cannot be read, that reader does without it. */
        public RepairingFile openForCopy() {
            return new RepairingFile(io.open(dir.resolve(name), OpenMode.READ), this, Use.COPY);
        }

        /** Wraps the file after a check has failed. An error of the parity that may be transient is thrown, so that it is not taken for a loss. */
        public RepairingFile afterFailure(final StorageFile stored) {
            return new RepairingFile(stored, this, Use.RETRY);
        }

        /** Wraps a damaged file for a reader that has no checksums. A block that the parity does not vouch for is an error. */
        public RepairingFile exactly(final StorageFile stored) {
            return new RepairingFile(stored, this, Use.EXACT);
        }
    }

    private enum Use {
        COPY, RETRY, EXACT
    }

    private RepairingFile(final StorageFile stored, final Origin origin, final Use use) {
        this.stored = stored;
        this.origin = origin;
        this.use = use;
    }

    /** Returns the file without repairs. */
    public StorageFile stored() {
        return stored;
    }

    public boolean hasParity() {
        if (!isParityOpened) {
            parity = fromParity(() -> ParityFile.open(origin.io, origin.dir, origin.snapshot));
            entry = parity == null ? null : parity.entry(origin.name);
            block = entry == null ? null : new UnsafeBuffer(new byte[parity.layout().blockLength()]);
            isParityOpened = true;
        }
        return entry != null;
    }

    private <T> T fromParity(final Supplier<T> read) {
        try {
            return read.get();
        } catch (final StorageException failure) {
            if (use != Use.COPY) {
                throw failure;
            }
            return null;
        }
    }

    /** Returns the length that was written, unless more is cut off than the parity repairs. */
    @Override
    public long size() {
        final long size = stored.size();
        if (!hasParity() || size == entry.lengthBytes()) {
            return size;
        }
        for (long position = blockStart(size); position < entry.lengthBytes(); position += block.capacity()) {
            if (!load(position)) {
                return size;
            }
        }
        origin.onRepair.accept(new Repair(origin.snapshot, origin.name, Math.min(size, entry.lengthBytes())));
        return entry.lengthBytes();
    }

    @Override
    public int read(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        if (!hasParity()) {
            refuseIfExact(position);
            return stored.read(position, dst, offset, length);
        }
        final long end = Math.min(position + length, entry.lengthBytes());
        final long readEnd = position + tryRead(position, dst, offset, (int)Math.max(0, end - position));
        long next = position;
        while (next < end) {
            final long start = blockStart(next);
            final int count = (int)(Math.min(end, start + block.capacity()) - next);
            final int at = offset + (int)(next - position);
            final boolean isRead = next + count <= readEnd;
            final boolean isVerified = isRead && count == lengthOf(start) && matches(start, dst, at);
            if (!isVerified && load(start)) {
                dst.putBytes(at, block, (int)(next - start), count);
            } else if (!isVerified) {
                refuseIfExact(start);
                if (!isRead && Blocks.read(stored, next, dst, at, count) < count) {
                    break;
                }
            }
            next += count;
        }
        return next == position && length > 0 ? -1 : (int)(next - position);
    }

    private void refuseIfExact(final long position) {
        if (use == Use.EXACT) {
            throw new StorageException(StorageException.Kind.DAMAGED, path(), "it is damaged, and its parity does not cover offset " + position);
        }
    }

    private int tryRead(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        try {
            return Blocks.read(stored, position, dst, offset, length);
        } catch (final StorageException unreadable) {
            return 0;
        }
    }

    /** Reads or rebuilds the block at a position into {@link #block}, and returns false if neither gives its checksum. */
    private boolean load(final long start) {
        if (blockPosition != start && hasChecksum(start)) {
            blockPosition = -1;
            final boolean isIntact = tryRead(start, block, 0, lengthOf(start)) == lengthOf(start) && matches(start, block, 0);
            if (isIntact || rebuild(start)) {
                blockPosition = start;
            }
        }
        return blockPosition == start;
    }

    private boolean rebuild(final long start) {
        final ParityLayout layout = parity.layout();
        final int length = lengthOf(start);
        final int column = (int)(start % layout.rowLength());
        final long groupStart = start - start % layout.groupLength();
        final long groupEnd = Math.min(entry.lengthBytes(), groupStart + layout.groupLength());
        final UnsafeBuffer sum = parity.xor(group, column, length);
        if (sum == null) {
            return false;
        }
        for (long other = groupStart + column; other < groupEnd; other += layout.rowLength()) {
            if (other != start) {
                final UnsafeBuffer bytes = readForRepair(other, Math.min(length, lengthOf(other)));
                if (bytes == null) {
                    return false;
                }
                Blocks.xor(sum, 0, bytes, 0, bytes.capacity());
            }
        }
        if (!matches(start, sum, 0)) {
            return false;
        }
        block.putBytes(0, sum, 0, length);
        origin.onRepair.accept(new Repair(origin.snapshot, origin.name, start));
        return true;
    }

    /** Returns null if the range is unreadable or cut off. */
    private UnsafeBuffer readForRepair(final long position, final int length) {
        if (isBeyondRepair) {
            final UnsafeBuffer bytes = new UnsafeBuffer(new byte[length]);
            return tryRead(position, bytes, 0, length) == length ? bytes : null;
        }
        final UnsafeBuffer bytes = Blocks.readOrNull(stored, position, length);
        isBeyondRepair = bytes == null;
        return bytes;
    }

    private boolean matches(final long start, final DirectBuffer bytes, final int offset) {
        final int slot = (int)(start % parity.layout().groupLength()) / block.capacity() * Integer.BYTES;
        return hasChecksum(start) && checksums.getInt(slot, LITTLE_ENDIAN) == Blocks.checksum(0, bytes, offset, lengthOf(start));
    }

    /** Makes the group of a block the current one, and returns false if its checksums are damaged. */
    private boolean hasChecksum(final long start) {
        final int wanted = entry.firstGroup() + (int)(start / parity.layout().groupLength());
        if (group != wanted) {
            checksums = fromParity(() -> parity.blockChecksums(wanted));
            group = wanted;
        }
        return checksums != null;
    }

    private long blockStart(final long position) {
        return position - position % block.capacity();
    }

    private int lengthOf(final long start) {
        return (int)Math.min(block.capacity(), entry.lengthBytes() - start);
    }

    @Override
    public Path path() {
        return stored.path();
    }

    @Override
    public void truncate(final long sizeBytes) {
        throw readOnly();
    }

    @Override
    public void write(final long position, final DirectBuffer src, final int offset, final int length) {
        throw readOnly();
    }

    @Override
    public void force() {
        throw readOnly();
    }

    @Override
    public void allocate(final long lengthBytes) {
        throw readOnly();
    }

    @Override
    public MappedRegion map(final long position, final int lengthBytes, final boolean writable) {
        throw readOnly();
    }

    private UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException(path() + " is published, and can only be read");
    }

    /** Closes the parity, and leaves the stored file open. */
    public void closeParity() {
        CloseHelper.close(parity);
    }

    @Override
    public void close() {
        closeParity();
        stored.close();
    }
}
