/**
 * The page cache, which keeps pages of the snapshot files in memory. Internal. The design is described in {@code docs/decisions/page-cache.md}.
 *
 * <p>The thread that needs a page reads it:
 * <pre>
 *   MissThrottle       a read on an application's thread first waits while the cache is short of frames
 *   PageArena          address(id), inside a guard that keeps frames from being reused
 *   CachedPages        the page table says that the page is on disk
 *   FrameBudget        after each step of frames, moves capacity and memory between the stores of the process
 *   FramePool          takes a free frame; evicts clean pages (2Q), whose frames are reused after a grace period
 *   PageLocations      finds the snapshot file and offset; pread into the frame
 *   PageDecoder        verifies the checksum, decompresses, compares the page id
 *   CachedPages        installs the frame by compare-and-set
 * </pre>
 */
package io.cairn.snapshot.cache;
