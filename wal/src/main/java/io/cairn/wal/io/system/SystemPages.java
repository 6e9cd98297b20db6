package io.cairn.wal.io.system;

import org.agrona.UnsafeApi;

/**
 * Aligns addresses to the kernel's page size, which is 4 KiB on x86-64 and 4, 16 or 64 KiB on aarch64. {@code madvise} and {@code mmap} reject an
 * unaligned address and round lengths up. This size is unrelated to the 4,096-byte pages of the file formats.
 *
 * @param sizeBytes the page size, a power of two.
 */
public record SystemPages(int sizeBytes) {
    /** The page size of the running kernel. */
    public static final SystemPages CURRENT = new SystemPages(UnsafeApi.pageSize());

    /** Rounds an address down to a page boundary. */
    public long alignDown(final long address) {
        return address & -sizeBytes;
    }

    /** Rounds an address up to a page boundary. */
    public long alignUp(final long address) {
        return alignDown(address + sizeBytes - 1);
    }

    /** Returns the total length of the pages that lie entirely inside a range. They start at {@link #alignUp} of the address. */
    public long innerLength(final long address, final long length) {
        return Math.max(0, alignDown(address + length) - alignUp(address));
    }

    /** Returns the total length of the pages that overlap a range. They start at {@link #alignDown} of the address. */
    public long outerLength(final long address, final long length) {
        return alignUp(address + length) - alignDown(address);
    }

    /** Returns the size of a transparent huge page, which is the memory that one page of eight-byte page table entries maps. */
    public long hugeSizeBytes() {
        return (long)sizeBytes * (sizeBytes / Long.BYTES);
    }
}
