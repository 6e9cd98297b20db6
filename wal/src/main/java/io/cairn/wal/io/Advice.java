package io.cairn.wal.io;

/** A hint to the kernel, as for {@code madvise}, about how a {@link MappedRegion} will be used. An implementation may ignore it. */
public enum Advice {
    /** Restores the kernel's default read-ahead behaviour. */
    NORMAL,

    /** Pages will be accessed in random order, so the kernel should not read ahead or use large folios. */
    RANDOM,

    /** Pages will be accessed sequentially, so the kernel should read ahead aggressively. */
    SEQUENTIAL,

    /** The pages will be accessed soon, so the kernel should start reading them. */
    WILL_NEED,

    /** Drops the pages from the process's page table. For a shared file mapping, the file keeps all stored data and later reads see it. */
    DONT_NEED,

    /** Asks the kernel to back the region with transparent huge pages. */
    HUGE_PAGE,

    /** Asks the kernel not to create any more huge pages in the region. */
    NO_HUGE_PAGE
}
