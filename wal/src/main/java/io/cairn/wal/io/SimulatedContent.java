package io.cairn.wal.io;

import org.agrona.concurrent.UnsafeBuffer;

import java.util.BitSet;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/**
 * The contents of one simulated file, held twice: as the page cache shows them and as the disk holds them. Dirty sectors are found by comparing the
 * two, so stores through a mapping need no bookkeeping. Sector writes are atomic, and a seed determines which dirty sectors survive a power loss.
 *
 * <p>{@code size} is the length that the process sees, and {@code durableSize} the length on disk. {@code minSize} is the shortest length since the
 * last fsync. It ensures that bytes which were truncated before the file grew again reappear only together with the old length.
 *
 * <p>A failed fsync leaves its pages readable but clean. They are recorded in {@code lostPages} with their contents, and a later fsync writes such a
 * page only if it has been modified or written again.
 *
 * <p>A page with an unreadable sector is filled with {@link #POISON}. An access through a mapping, which would crash a real process, reads that
 * pattern, and a store can be detected because it changes the pattern. Only writing the entire page makes it readable again.
 */
final class SimulatedContent {
    static final int SECTOR = 512;
    static final int PAGE = 4096;
    private static final byte POISON = (byte)0xA5;

    private final MemoryPool pool;
    private UnsafeBuffer cache;
    private UnsafeBuffer disk;
    private UnsafeBuffer lostImage;
    private final BitSet lostPages = new BitSet();
    private final BitSet unreadable = new BitSet();
    private final BitSet unreadableOnDisk = new BitSet();
    private long size;
    private long durableSize;
    private long minSize;
    private long allocatedBytes;
    private int mappedRegionCount;
    /** The number of directory entries that the process can see for this file. Its {@link SimulatedTree} keeps it current. */
    private int nameCount;

    SimulatedContent(final MemoryPool pool) {
        this(pool, pool.acquire(PAGE), pool.acquire(PAGE));
    }

    private SimulatedContent(final MemoryPool pool, final UnsafeBuffer cache, final UnsafeBuffer disk) {
        this.pool = pool;
        this.cache = cache;
        this.disk = disk;
    }

    UnsafeBuffer cache() {
        return cache;
    }

    long size() {
        return size;
    }

    long allocatedBytes() {
        return allocatedBytes;
    }

    int nameCount() {
        return nameCount;
    }

    void addNames(final int change) {
        nameCount += change;
    }

    boolean isMapped() {
        return mappedRegionCount > 0;
    }

    /** Returns the address of the page cache, which stays valid while a region is open. */
    long openRegion() {
        if (cache.byteArray() != null) {
            final UnsafeBuffer offHeap = pool.acquireOffHeap(cache.capacity());
            offHeap.putBytes(0, cache, 0, cache.capacity());
            cache = offHeap;
        }
        mappedRegionCount++;
        return cache.addressOffset();
    }

    void regionClosed() {
        mappedRegionCount--;
    }

    /** Detaches the mappings of a crashed process, so that a late store through one of them cannot reach the file. */
    void detachRegions() {
        if (mappedRegionCount > 0) {
            cache = growBuffer(cache, cache.capacity());
            mappedRegionCount = 0;
        }
    }

    long fingerprint() {
        final CRC32C crc = new CRC32C();
        crc.update(cache.byteBuffer().slice(0, (int)size));
        return size << Integer.SIZE | crc.getValue();
    }

    void resize(final long sizeBytes) {
        if (sizeBytes > cache.capacity()) {
            if (mappedRegionCount > 0) {
                throw new IllegalStateException("the simulator cannot grow a file while it is mapped");
            }
            cache = growBuffer(cache, sizeBytes);
            disk = growBuffer(disk, sizeBytes);
            if (lostImage != null) {
                lostImage = growBuffer(lostImage, sizeBytes);
            }
        }
        if (sizeBytes < size) {
            cache.setMemory((int)sizeBytes, (int)(size - sizeBytes), (byte)0);
            minSize = Math.min(minSize, sizeBytes);
            allocatedBytes = Math.min(allocatedBytes, alignUpToPage(sizeBytes));
            unreadable.clear((int)(alignUpToPage(sizeBytes) / PAGE), Integer.MAX_VALUE);
        }
        size = sizeBytes;
    }

    void makeUnreadable(final int offset, final int length) {
        for (int page = offset / PAGE; page * PAGE < Math.min(offset + length, size); page++) {
            cache.setMemory(page * PAGE, PAGE, POISON);
            disk.setMemory(page * PAGE, PAGE, POISON);
            unreadable.set(page);
            unreadableOnDisk.set(page);
        }
    }

    boolean isUnreadable(final long position, final int length) {
        final int page = unreadable.nextSetBit((int)(position / PAGE));
        return page >= 0 && (long)page * PAGE < position + length;
    }

    /** Returns true if an unreadable page has been modified through a mapping. */
    boolean isUnreadableTouched() {
        boolean isTouched = false;
        for (int page = unreadable.nextSetBit(0); page >= 0; page = unreadable.nextSetBit(page + 1)) {
            for (int at = page * PAGE; at < (page + 1) * PAGE; at++) {
                isTouched |= cache.getByte(at) != POISON;
            }
        }
        return isTouched;
    }

    /**
     * Marks the pages that a write fully covers as readable again. Returns false if the write covers an unreadable page only in part, which fails
     * because the kernel would have to read that page first.
     */
    boolean tryOverwriteUnreadable(final long position, final int length) {
        final long from = alignUpToPage(position) / PAGE;
        final long until = (position + length) / PAGE;
        final boolean startsInUnreadablePage = position % PAGE != 0 && unreadable.get((int)(position / PAGE));
        final boolean endsInUnreadablePage = (position + length) % PAGE != 0 && unreadable.get((int)until);
        final boolean isPartUnreadable = startsInUnreadablePage || endsInUnreadablePage;
        if (!isPartUnreadable && from < until) {
            unreadable.clear((int)from, (int)until);
        }
        return !isPartUnreadable;
    }

    void allocate(final long lengthBytes) {
        if (lengthBytes > size) {
            resize(lengthBytes);
        }
        allocatedBytes = Math.max(allocatedBytes, alignUpToPage(lengthBytes));
    }

    void onWritten(final long position, final int length) {
        allocatedBytes = Math.max(allocatedBytes, alignUpToPage(position + length));
        if (!lostPages.isEmpty() && length > 0) {
            lostPages.clear((int)(position / PAGE), (int)((position + length - 1) / PAGE) + 1);
        }
    }

    /** Simulates an fsync of a byte range: its pages and the file's length become durable. */
    void sync(final long from, final long to) {
        if (minSize < durableSize) {
            disk.setMemory((int)minSize, (int)(durableSize - minSize), (byte)0);
        }
        durableSize = size;
        minSize = size;
        final int end = (int)Math.min(disk.capacity(), alignUpToPage(to));
        for (int offset = (int)(from / PAGE * PAGE); offset < end; offset += PAGE) {
            if (isWritable(offset)) {
                disk.putBytes(offset, cache, offset, PAGE);
            }
        }
        if (!unreadableOnDisk.isEmpty()) {
            final BitSet kept = (BitSet)unreadableOnDisk.clone();
            kept.clear((int)(from / PAGE), Math.max((int)(from / PAGE), end / PAGE));
            kept.or(unreadable);
            unreadableOnDisk.and(kept);
        }
    }

    /** Simulates a failed fsync: a random subset of the sectors reaches the disk, and all pages of the range are marked clean. */
    void onSyncFailed(final long from, final long to, final SplittableRandom random) {
        writeBack(random, 2, from, to);
        if (lostImage == null) {
            lostImage = pool.acquire(cache.capacity());
        }
        final int end = (int)Math.min(cache.capacity(), alignUpToPage(to));
        for (int offset = (int)(from / PAGE * PAGE); offset < end; offset += PAGE) {
            if (differsFromDisk(offset, PAGE)) {
                lostPages.set(offset / PAGE);
                lostImage.putBytes(offset, cache, offset, PAGE);
            }
        }
    }

    /** Simulates background write-back: each dirty sector in the range reaches the disk with probability 1 / {@code oneOf}. */
    void writeBack(final SplittableRandom random, final int oneOf, final long from, final long to) {
        final int end = (int)Math.min(Math.min(minSize, to), disk.capacity());
        for (int offset = (int)(from / SECTOR * SECTOR); offset + SECTOR <= end; offset += SECTOR) {
            if (differsFromDisk(offset, SECTOR) && isWritable(offset) && random.nextInt(oneOf) == 0) {
                disk.putBytes(offset, cache, offset, SECTOR);
            }
        }
    }

    /** Copies both the page cache and the disk image, which is the state that a new process sees after this one crashes. */
    SimulatedContent copy() {
        final SimulatedContent copy = new SimulatedContent(pool, copyOf(cache, cache.capacity()), copyOf(disk, disk.capacity()));
        copy.size = size;
        copy.durableSize = durableSize;
        copy.minSize = minSize;
        copy.allocatedBytes = allocatedBytes;
        copy.unreadable.or(unreadable);
        copy.unreadableOnDisk.or(unreadableOnDisk);
        if (lostImage != null) {
            copy.lostImage = copyOf(lostImage, lostImage.capacity());
            copy.lostPages.or(lostPages);
        }
        return copy;
    }

    /** Returns a random one of the states that a power loss could leave this file in. */
    SimulatedContent afterPowerLoss(final SplittableRandom random, final SectorSurvival survival) {
        final long kept = sizeAfterPowerLoss(random);
        final boolean truncationKept = kept != durableSize || minSize >= durableSize;
        final SimulatedContent after = new SimulatedContent(pool);
        after.resize(kept);
        after.durableSize = kept;
        after.minSize = kept;
        after.allocatedBytes = alignUpToPage(kept);
        final long stable = Math.min(minSize, kept);
        after.disk.putBytes(0, disk, 0, (int)(truncationKept ? stable : kept));
        final long end = truncationKept ? kept : stable;
        for (int offset = 0; offset < end; offset += SECTOR) {
            final int length = (int)Math.min(SECTOR, end - offset);
            if (!rangesEqual(cache, after.disk, offset, length) && isWritable(offset) && survival.survives()) {
                after.disk.putBytes(offset, cache, offset, length);
            }
        }
        after.cache.putBytes(0, after.disk, 0, (int)kept);
        for (int page = unreadableOnDisk.nextSetBit(0); page >= 0 && page * PAGE < kept; page = unreadableOnDisk.nextSetBit(page + 1)) {
            // A bad page that was rewritten but not fsynced is readable only if all its sectors reached the disk.
            if (unreadable.get(page) || !rangesEqual(after.cache, cache, page * PAGE, PAGE)) {
                after.makeUnreadable(page * PAGE, PAGE);
            }
        }
        return after;
    }

    private long sizeAfterPowerLoss(final SplittableRandom random) {
        if (size == durableSize && minSize >= size) {
            return size;
        }
        final long low = Math.min(minSize, size);
        return switch (random.nextInt(4)) {
            case 0 -> durableSize;
            case 1 -> low;
            case 2 -> size;
            default -> Math.max(low, (low + random.nextLong(size - low + 1)) / SECTOR * SECTOR);
        };
    }

    /** Counts the dirty sectors, each of which a power loss may keep or lose. */
    int dirtySectors() {
        int count = 0;
        for (int offset = 0; offset < size; offset += SECTOR) {
            count += differsFromDisk(offset, SECTOR) ? 1 : 0;
        }
        return count;
    }

    void putDurable(final int offset, final byte value) {
        cache.putByte(offset, value);
        disk.putByte(offset, value);
    }

    /** Reverts a random subset of the 4-byte words that differ from {@code old}, to simulate a process that died in the middle of its stores. */
    void tearStores(final SimulatedContent old, final SplittableRandom draw, final int mode) {
        final int end = (int)Math.min(size, old.size);
        for (int offset = 0; offset + Integer.BYTES <= end; offset += Integer.BYTES) {
            if (cache.getInt(offset) != old.cache.getInt(offset)) {
                final boolean taken = mode == 0 ? draw.nextInt(8) == 0 : mode == 1 ? draw.nextInt(8) != 0 : draw.nextBoolean();
                if (taken) {
                    cache.putInt(offset, old.cache.getInt(offset));
                }
            }
        }
    }

    void freeMemory() {
        pool.release(cache);
        pool.release(disk);
        if (lostImage != null) {
            pool.release(lostImage);
            lostImage = null;
        }
    }

    private boolean isWritable(final int offset) {
        final int page = offset / PAGE;
        if (!lostPages.get(page)) {
            return true;
        }
        if (rangesEqual(cache, lostImage, page * PAGE, PAGE)) {
            return false;
        }
        lostPages.clear(page);
        return true;
    }

    private boolean differsFromDisk(final int offset, final int length) {
        return !rangesEqual(cache, disk, offset, length);
    }

    private static boolean rangesEqual(final UnsafeBuffer a, final UnsafeBuffer b, final int offset, final int length) {
        return a.byteBuffer().slice(offset, length).equals(b.byteBuffer().slice(offset, length));
    }

    private UnsafeBuffer copyOf(final UnsafeBuffer source, final long lengthBytes) {
        final UnsafeBuffer copy = pool.acquire(lengthBytes);
        copy.putBytes(0, source, 0, source.capacity());
        return copy;
    }

    private UnsafeBuffer growBuffer(final UnsafeBuffer old, final long lengthBytes) {
        final UnsafeBuffer larger = copyOf(old, lengthBytes);
        pool.release(old);
        return larger;
    }

    static long alignUpToPage(final long bytes) {
        return (bytes + PAGE - 1) / PAGE * PAGE;
    }
}
