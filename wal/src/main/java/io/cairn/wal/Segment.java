package io.cairn.wal;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.CloseHelper;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;

/**
 * One memory-mapped segment file. It passes through these states: prepared (an empty spare), begun (in use), activated (its final name and header are
 * durable), sealed (its footer is durable), and retired.
 *
 * <p>The allocator thread owns the segment until it is begun and after it is retired. In between, the Sequencer writes the records,
 * {@code publishedEnd}, {@code lastIndex} and {@code next}, and the Syncer writes {@code activated}, {@code sealed} and the path. Cursors on any
 * thread read the published records.
 */
final class Segment {
    private static final VarHandle PUBLISHED_END =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "publishedEnd", VarHandle.class, Segment.class, int.class);

    private final StorageFile file;
    private final MappedRegion region;
    private final SegmentEditor editor;
    private final long address;
    private final int length;
    private final int limit;
    private final long id;
    private final int crcState;
    /** The file's current path, or null once a truncation or reset has deleted it. */
    private Path path;
    /** The format version in the header. */
    private int version = SegmentDescriptor.VERSION_WITHOUT_END_MARKS;
    /** The index of the first entry, or {@link SegmentDescriptor#NOT_BEGUN} for a spare. Set once. */
    private long baseIndex = SegmentDescriptor.NOT_BEGUN;
    /**
     * With {@link #prevChain}, describes the entry before {@link #baseIndex}. Both are valid only if {@link #prevKnown}, which only a damaged header
     * clears.
     */
    private long prevTerm;
    private int prevChain;
    private boolean prevKnown = true;
    /** True from the opening of a segment with a damaged header until {@link #rebuildHeader}. */
    private boolean headerDamaged;
    /** True if {@link #index} was built while records were damaged, so that it may lack term starts and configuration entries. */
    private boolean indexIncomplete;
    private volatile LogIndex index;
    /** True once the file has its final name, which it gets only after all earlier entries are durable. Never cleared. */
    private boolean activated;
    /** True while the segment has a valid footer, which is written only after all its records are durable. Only a truncation clears it. */
    private volatile boolean sealed;
    /** True if the segment was loaded from its footer, so that recovery has not verified its records. */
    private boolean loadedFromFooter;
    /** True once this process has made sure that the file has all its blocks. Written by the thread that is about to store. Never cleared. */
    private boolean isAllocated;
    /** True if the blocks may be only allocated, although this log usually zeroes them. Allocator thread only. */
    private boolean isUnwritten;
    /** True once a prefetch has been requested. Cursors may race to set it, which only repeats the request. */
    private boolean isPrefetched;
    /** The sequence number of the last mark written, or 0 if there is none. Syncer only. */
    private long markSequence;
    /** Added to an offset in this segment, gives the bytes appended up to there since the log was opened. */
    private volatile long bytesBefore;
    /**
     * The first usable record, at {@link #firstRecordOffset}, if recovery skipped damage before it. Otherwise {@link SegmentDescriptor#NOT_BEGUN}.
     */
    private long firstRecordIndex = SegmentDescriptor.NOT_BEGUN;
    private int firstRecordOffset = SegmentDescriptor.RECORDS_OFFSET;
    /** The offset at which the published records end, if this segment has been appended to since the log was opened. */
    private int publishedEnd = SegmentDescriptor.RECORDS_OFFSET;

    /** The index of the last entry once the segment has ended, and {@code Long.MAX_VALUE} before that. The write to {@code next} publishes it. */
    private long lastIndex = Long.MAX_VALUE;
    /** The following segment, or null for the last one. */
    private volatile Segment next;
    /** True once the segment has left the log, after which no cursor enters it. Never cleared. */
    private volatile boolean retired;

    /** The pages that the disk could not read, or null if there are none. Accessing one through the mapping crashes the process. Copy-on-write. */
    private volatile BitSet unreadable;

    Segment(final StorageFile file, final MappedRegion region, final OpenVolumes volumes, final Path path, final long id) {
        this(file, region, volumes, region.buffer().capacity(), path, id);
    }

    /** @param region null for a segment that is only judged, which reads its file and changes nothing. */
    Segment(final StorageFile file, final MappedRegion region, final OpenVolumes volumes, final int length, final Path path, final long id) {
        this.file = file;
        this.region = region;
        this.path = path;
        this.id = id;
        this.length = length;
        editor = new SegmentEditor(file, region, volumes);
        address = region == null ? 0 : region.buffer().addressOffset();
        limit = length - SegmentDescriptor.footerLength(length);
        crcState = Crc32c.stateOf(id);
    }

    /** Writes the header of a spare, which has an id but no base index. Also creates the index, so that {@link #begin} does not allocate. */
    void putPreparedHeader(final long clusterId, final long createdMs, final boolean allowsEndMarks) {
        version = allowsEndMarks ? SegmentDescriptor.VERSION : SegmentDescriptor.VERSION_WITHOUT_END_MARKS;
        isAllocated = true;
        SegmentDescriptor.putHeader(editor.beginEdit(0, SegmentDescriptor.SECTOR_LENGTH), version, length, id, clusterId, createdMs);
        editor.endEdit();
        index = new LogIndex(length);
    }

    /** Must precede any store into a file of an earlier run. A copy may have holes, and on a full disk a store into one is a SIGBUS. */
    void allocate() {
        if (!isAllocated) {
            file.allocate(length);
            isAllocated = true;
        }
    }

    boolean isAllocated() {
        return isAllocated;
    }

    boolean isUnwritten() {
        return isUnwritten;
    }

    void unwritten(final boolean value) {
        isUnwritten = value;
    }

    /** Puts a spare into use by writing the header fields that link it to the end of the log. */
    void begin(final long base, final long term, final int chain, final long generation) {
        if (baseIndex != SegmentDescriptor.NOT_BEGUN) {
            throw new IllegalStateException(path + ": begun twice, at " + baseIndex + " and " + base);
        }
        final long header = editor.beginEdit(0, SegmentDescriptor.SECTOR_LENGTH);
        UnsafeApi.copyMemory(address, header, SegmentDescriptor.SECTOR_LENGTH);
        SegmentDescriptor.putBase(header, base, term, chain, generation);
        editor.endEdit();
        baseIndex = base;
        prevTerm = term;
        prevChain = chain;
        index.baseIndex(base);
    }

    /** Replaces the generation in the header and fsyncs it. This is one write, because a kill between two stores would leave a bad checksum. */
    void storeGeneration(final long generation) {
        final UnsafeBuffer header = new UnsafeBuffer(BufferUtil.allocateDirectAligned(SegmentDescriptor.SECTOR_LENGTH, Long.BYTES));
        file.read(0, header, 0, SegmentDescriptor.SECTOR_LENGTH);
        header.putLong(SegmentDescriptor.GENERATION_OFFSET, generation);
        SegmentDescriptor.putSectorCrc(header.addressOffset());
        file.write(0, header, 0, SegmentDescriptor.SECTOR_LENGTH);
        file.force();
    }

    /** Initialises this segment's fields from the valid header at the given address. */
    void loadHeader(final long header) {
        version = UnsafeApi.getInt(header + SegmentDescriptor.VERSION_OFFSET);
        baseIndex = UnsafeApi.getLong(header + SegmentDescriptor.BASE_INDEX_OFFSET);
        prevTerm = UnsafeApi.getLong(header + SegmentDescriptor.PREV_TERM_OFFSET);
        prevChain = UnsafeApi.getInt(header + SegmentDescriptor.PREV_CHAIN_OFFSET);
        index = newIndex();
    }

    /**
     * Initialises a segment whose header is damaged, with the base index from its file name. The header is rebuilt once the previous entry's term and
     * chain checksum are known.
     */
    void initWithoutHeader(final long base) {
        baseIndex = base;
        prevTerm = FaultyRange.UNKNOWN;
        prevKnown = false;
        headerDamaged = true;
        index = newIndex();
    }

    /** Sets the term and chain checksum of the entry that precedes the segment's base index. */
    void setPredecessor(final long term, final int chain) {
        prevTerm = term;
        prevChain = chain;
        prevKnown = true;
    }

    boolean allowsEndMarks() {
        return version > SegmentDescriptor.VERSION_WITHOUT_END_MARKS;
    }

    boolean isPrevKnown() {
        return prevKnown;
    }

    boolean isHeaderDamaged() {
        return headerDamaged;
    }

    /** Rewrites a damaged header and fsyncs it. A crash leaves either the damaged header or the new one. */
    void rebuildHeader(final long clusterId, final long generation, final long createdMs) {
        allocate();
        final long header = editor.beginEdit(0, SegmentDescriptor.PAGE_LENGTH);
        SegmentDescriptor.putHeader(header, version, length, id, clusterId, createdMs);
        SegmentDescriptor.putBase(header, baseIndex, prevTerm, prevChain, generation);
        UnsafeApi.setMemory(header + SegmentDescriptor.SECTOR_LENGTH, SegmentDescriptor.PAGE_LENGTH - SegmentDescriptor.SECTOR_LENGTH, (byte)0);
        editor.endEdit();
        region.force(0, SegmentDescriptor.PAGE_LENGTH);
        headerDamaged = false;
    }

    /** Returns true if records were damaged when the index was built, so that it may lack term starts and configuration entries. */
    boolean isIndexIncomplete() {
        return indexIncomplete;
    }

    void indexIncomplete(final boolean isIncomplete) {
        indexIncomplete = isIncomplete;
    }

    LogIndex newIndex() {
        final LogIndex fresh = new LogIndex(length);
        fresh.baseIndex(baseIndex);
        return fresh;
    }

    /** Replaces the segment's index with one that a scan has built. */
    void index(final LogIndex scanned) {
        index = scanned;
    }

    StorageFile file() {
        return file;
    }

    MappedRegion region() {
        return region;
    }

    SegmentEditor editor() {
        return editor;
    }

    long address() {
        return address;
    }

    int length() {
        return length;
    }

    /** Returns the size of the published records, or less if damage hides their end. Any thread may call this, without a pin. */
    int recordBytes() {
        return Math.max(publishedEnd(), index.recordsEnd()) - SegmentDescriptor.RECORDS_OFFSET;
    }

    /** Returns the offset of the footer, which is where the record area ends. */
    int limit() {
        return limit;
    }

    int footerLength() {
        return length - limit;
    }

    /** Returns true if the bytes at the given address, as read from disk, are a valid footer of this segment. */
    boolean isFooterValid(final long footer) {
        return SegmentDescriptor.isFooterValid(footer - limit, limit, length - limit, id);
    }

    /** Adds pages to the set that the disk could not read. */
    void unreadable(final BitSet pages) {
        if (!pages.isEmpty()) {
            final BitSet all = (BitSet)pages.clone();
            if (unreadable != null) {
                all.or(unreadable);
            }
            unreadable = all;
        }
    }

    boolean isAnyUnreadable() {
        return unreadable != null;
    }

    private boolean isUnreadable(final int offset) {
        final BitSet pages = unreadable;
        return pages != null && (pages.get(offset / SegmentDescriptor.PAGE_LENGTH) ||
            pages.get((offset + RecordDescriptor.HEADER_LENGTH - 1) / SegmentDescriptor.PAGE_LENGTH));
    }

    /**
     * Overwrites the unreadable pages of a range with zeros, so that they can be accessed through the mapping again. The disk remaps a bad sector
     * when all of it is written. This needs {@code pwrite}, because a store through the mapping would first read the page. No readable data is lost.
     *
     * @return the number of pages overwritten.
     */
    int replaceUnreadable(final StorageIo storageIo, final int from, final int until) {
        final BitSet pages = unreadable;
        final int end = (until + SegmentDescriptor.PAGE_LENGTH - 1) / SegmentDescriptor.PAGE_LENGTH;
        int page = pages == null || from >= until ? -1 : pages.nextSetBit(from / SegmentDescriptor.PAGE_LENGTH);
        if (page < 0 || page >= end) {
            return 0;
        }
        final BitSet left = (BitSet)pages.clone();
        int count = 0;
        final UnsafeBuffer zeros = new UnsafeBuffer(BufferUtil.allocateDirectAligned(SegmentDescriptor.PAGE_LENGTH, SegmentDescriptor.PAGE_LENGTH));
        try (StorageFile opened = storageIo.open(path, OpenMode.READ_WRITE)) {
            for (; page >= 0 && page < end; page = pages.nextSetBit(page + 1)) {
                opened.write((long)page * SegmentDescriptor.PAGE_LENGTH, zeros, 0, SegmentDescriptor.PAGE_LENGTH);
                left.clear(page);
                count++;
            }
        }
        unreadable = left.isEmpty() ? null : left;
        return count;
    }

    /** Overwrites the unreadable pages outside the given faulty ranges, which must be sorted. Such pages hold no entries. */
    int replaceUnreadable(final StorageIo storageIo, final List<FaultyRange> within) {
        int from = 0;
        int count = 0;
        for (final FaultyRange range : within) {
            count += replaceUnreadable(storageIo, from, range.offset() & -SegmentDescriptor.PAGE_LENGTH);
            from = range.endOffset() + SegmentDescriptor.PAGE_LENGTH - 1 & -SegmentDescriptor.PAGE_LENGTH;
        }
        return count + replaceUnreadable(storageIo, from, length);
    }

    /** Zeroes a range of the segment, including any unreadable pages in it. */
    void zero(final StorageIo storageIo, final int from, final int until) {
        replaceUnreadable(storageIo, from, until);
        allocate();
        editor.zero(from, until);
    }

    /** Returns false if the header or the marks have become unreadable since the spare was prepared, so that using it would crash the process. */
    boolean canBegin() {
        return region.tryLoad(0, SegmentDescriptor.RECORDS_OFFSET);
    }

    /** Marks all readable pages before {@code until} as dirty, so that the next fsync writes them again. */
    void markDirty(final int until) {
        allocate();
        final BitSet pages = unreadable;
        int from = 0;
        while (from < until) {
            final int next = pages == null ? -1 : pages.nextSetBit(from / SegmentDescriptor.PAGE_LENGTH);
            final int end = next < 0 ? until : Math.min(until, next * SegmentDescriptor.PAGE_LENGTH);
            if (end > from) {
                editor.markDirty(from, end);
            }
            from = end == until ? until : pages.nextClearBit(next) * SegmentDescriptor.PAGE_LENGTH;
        }
    }

    long id() {
        return id;
    }

    int crcState() {
        return crcState;
    }

    Path path() {
        return path;
    }

    void path(final Path newPath) {
        path = newPath;
    }

    long baseIndex() {
        return baseIndex;
    }

    long prevTerm() {
        return prevTerm;
    }

    int prevChain() {
        return prevChain;
    }

    /** Returns {@link #prevChain()} as an unsigned number, or {@link FaultyRange#UNKNOWN} if the header is damaged and the value is not known. */
    long prevChainIfKnown() {
        return prevKnown ? Integer.toUnsignedLong(prevChain) : FaultyRange.UNKNOWN;
    }

    LogIndex index() {
        return index;
    }

    boolean isActivated() {
        return activated;
    }

    void activated(final boolean isActivated) {
        activated = isActivated;
    }

    boolean isSealed() {
        return sealed;
    }

    void sealed(final boolean isSealed) {
        sealed = isSealed;
    }

    /** Returns true if the segment was loaded from disk, in which case cursors verify its record headers as they read them. */
    boolean isLoadedFromFooter() {
        return loadedFromFooter;
    }

    void setLoadedFromFooter(final boolean isCold) {
        loadedFromFooter = isCold;
    }

    /**
     * Asks the kernel, once per segment, to prefetch this segment and the next one if they were loaded from disk. Read-ahead is disabled for the
     * mapping, so each page would otherwise cost a separate disk read. The kernel caches the data as single pages, not as large folios.
     *
     * <p>The next segment is not pinned and may be unmapped concurrently. That is safe, because advice about an unmapped address has no effect.
     */
    void prefetchWithNext() {
        prefetchOnce();
        final Segment following = next;
        if (following != null && !following.retired) {
            following.prefetchOnce();
        }
    }

    private void prefetchOnce() {
        if (loadedFromFooter && !isPrefetched) {
            isPrefetched = true;
            region.advise(Advice.WILL_NEED);
        }
    }

    /** Sets the first usable record of the segment. The records before it are damaged, and a snapshot covers them. */
    void setFirstRecord(final long recordIndex, final int recordOffset) {
        firstRecordIndex = recordIndex;
        firstRecordOffset = recordOffset;
    }

    long firstRecordIndex() {
        return firstRecordIndex == SegmentDescriptor.NOT_BEGUN ? baseIndex : firstRecordIndex;
    }

    int firstRecordOffset() {
        return firstRecordOffset;
    }

    long nextMarkSequence() {
        return ++markSequence;
    }

    void markSequence(final long sequence) {
        markSequence = sequence;
    }

    int publishedEnd() {
        return (int)PUBLISHED_END.getAcquire(this);
    }

    void publishedEnd(final int end) {
        PUBLISHED_END.setRelease(this, end);
    }

    /** Returns the value that, added to an offset in this segment, gives the bytes appended up to there since the log was opened. */
    long bytesBefore() {
        return bytesBefore;
    }

    void bytesBefore(final long bytes) {
        bytesBefore = bytes;
    }

    long lastIndex() {
        return lastIndex;
    }

    void lastIndex(final long newLastIndex) {
        lastIndex = newLastIndex;
    }

    Segment next() {
        return next;
    }

    void next(final Segment segment) {
        next = segment;
    }

    boolean isRetired() {
        return retired;
    }

    void retire() {
        retired = true;
    }

    /**
     * Finds the record with the given index, starting from the sparse index.
     *
     * @param damaged the log's faulty ranges. The search cannot pass through a range, but may restart after it.
     * @return the record's offset, or -1 if the search runs into invalid bytes.
     */
    int offsetOf(final long wanted, final FaultyRanges damaged) {
        return offsetOf(wanted, damaged, null);
    }

    /**
     * Finds the record with the given index in a segment whose pages may have to be read from disk.
     *
     * @param bytes a reader of this segment's file, which checks that each page is readable before it is accessed; null if the pages are
     *     likely to be in memory.
     */
    int offsetOf(final long wanted, final FaultyRanges damaged, final ChunkedFileReader bytes) {
        final LogIndex current = index;
        final int indexed = bytes == null || tryLoadSparse(current, bytes) ? current.offsetBefore(wanted) : firstRecordOffset;
        int offset = indexed < SegmentDescriptor.RECORDS_OFFSET ? -1 : findRecordFrom(indexed, wanted, bytes);
        if (offset < 0 && damaged.mayContain(wanted)) {
            for (final FaultyRange range : damaged.all()) {
                if (offset < 0 && range.segment() == this && range.last() < wanted && range.isEndExact()) {
                    offset = findRecordFrom(range.endOffset(), wanted, bytes);
                }
            }
        }
        // Retry from the first record: the sparse index may have come from a footer that a concurrent truncation of later entries is zeroing.
        return offset < 0 && indexed != firstRecordOffset ? findRecordFrom(firstRecordOffset, wanted, bytes) : offset;
    }

    private boolean tryLoadSparse(final LogIndex current, final ChunkedFileReader bytes) {
        if (!current.isSparseLoaded()) {
            final long footer = bytes.addressOf(limit, length - limit);
            if (!bytes.isReadable(limit, length - limit)) {
                return false;
            }
            current.loadSparse(footer);
        }
        return true;
    }

    /**
     * Scans the records for the first index that has the same term as entry {@code wanted}. If there is damage in between, returns an index after the
     * damage.
     */
    long termStart(final long wanted, final FaultyRanges damaged) {
        long start = wanted;
        long before = FaultyRange.UNKNOWN;
        int offset = firstRecordOffset;
        int checkedOffset = 0;
        for (long at = firstRecordIndex(); at <= wanted; at++) {
            final FaultyRange range = damaged.find(at);
            if (range != null) {
                if (range.last() >= wanted || !range.isEndExact()) {
                    return wanted;
                }
                at = range.last();
                offset = range.endOffset();
                before = FaultyRange.UNKNOWN;
                continue;
            }
            // Check the length again: it may have been corrupted since the log was opened, and no reader has verified it since.
            final int recordLength = isHeaderReadable(offset, checkedOffset, null) ? UnsafeApi.getInt(address + offset) : 0;
            checkedOffset = offset;
            if (!RecordDescriptor.isLengthPossible(recordLength, limit - offset)) {
                return wanted;
            }
            final long term = UnsafeApi.getLong(address + offset + RecordDescriptor.TERM_OFFSET);
            if (term != before) {
                start = at;
                before = term;
            }
            offset += RecordDescriptor.alignedLength(recordLength - RecordDescriptor.HEADER_LENGTH);
        }
        return start;
    }

    /** @param checkedOffset the offset of the preceding header, which was readable, or 0. */
    private boolean isHeaderReadable(final int offset, final int checkedOffset, final ChunkedFileReader bytes) {
        if (offset > limit - RecordDescriptor.HEADER_LENGTH || isUnreadable(offset)) {
            return false;
        }
        if (bytes != null) {
            bytes.addressOf(offset, RecordDescriptor.HEADER_LENGTH);
            return bytes.isReadable(offset, RecordDescriptor.HEADER_LENGTH);
        }
        final int lastPage = (offset + RecordDescriptor.HEADER_LENGTH - 1) / SegmentDescriptor.PAGE_LENGTH;
        return lastPage == checkedOffset / SegmentDescriptor.PAGE_LENGTH || region.tryLoad(offset, RecordDescriptor.HEADER_LENGTH);
    }

    private int findRecordFrom(final int from, final long wanted, final ChunkedFileReader bytes) {
        int offset = from;
        int checkedOffset = 0;
        while (isHeaderReadable(offset, checkedOffset, bytes)) {
            checkedOffset = offset;
            // The copy that was just read is in the processor's cache, and its pages are mapped.
            final long header = bytes == null ? address + offset : bytes.addressOf(offset, RecordDescriptor.HEADER_LENGTH);
            final int recordLength = UnsafeApi.getInt(header);
            if (!RecordDescriptor.isLengthPossible(recordLength, limit - offset)) {
                return -1;
            }
            final long at = UnsafeApi.getLong(header + RecordDescriptor.INDEX_OFFSET);
            if (at == wanted) {
                return offset;
            }
            if (at > wanted) {
                return -1;
            }
            offset += recordLength + RecordDescriptor.ALIGNMENT - 1 & -RecordDescriptor.ALIGNMENT;
        }
        return -1;
    }

    /** Unmaps the segment and closes its file. No cursor may have it pinned. */
    void close() {
        CloseHelper.close(region);
        file.close();
    }
}
