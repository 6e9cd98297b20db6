package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Reads the entries of a stopped log in order, without taking its lock, running recovery or changing any file. Each record's header, payload, chain
 * checksum, index and term are verified, and the record must continue the previous one, also across segments. Reading stops at the first invalid
 * record, and {@link #end()} gives the reason.
 *
 * <p>Missing entries are judged as in recovery. The durable index (floor) is the highest index that the metadata or a record shows to be fsynced. If
 * the log ends below it, data has been lost and the reader throws {@link WalException} of kind {@link WalException.Kind#CORRUPT}. An invalid record
 * above it is treated as the end of the log.
 *
 * <p>Not thread-safe. I/O errors are thrown as {@link io.cairn.wal.io.StorageException}.
 *
 * @hidden
 */
public final class LogReader implements AutoCloseable {
    private static final int METADATA_RECORD = 1;

    private final StorageIo storageIo;
    private final Path dir;
    private final long clusterId;
    /** The highest index known to be fsynced, from the metadata and the records read so far. It never decreases. */
    private long floor;
    private final boolean isClosedInOrder;
    private final long storedFirstIndex;
    private final long truncateFromIndex;
    /** The first index of the last segment that the metadata knows, and that segment's file. */
    private final long activeBase;
    private final Path activeSegment;
    private final List<Path> segments = new ArrayList<>();
    /** The first this many of {@link #segments} have their final names. The rest are spares that were already in use. */
    private int namedCount;
    /** The position in {@link #segments} of the segment to open after that of {@link #reader}, which is null if none is open. */
    private int nextSegment;
    private SegmentReader reader;
    /** The last intact entry read, or the one before the first. {@link #term} and {@link #chain} belong to it. */
    private long index;
    private long term;
    private int chain;
    /** Null until the end of the log is reached. Then empty for a regular end, or else a description of the problem. */
    private String end;

    /**
     * Opens the log in {@code dir} for reading. Call {@link #seek} next.
     *
     * @throws WalException if the directory is not a log, or has an unfinished reset that recovery must complete first.
     */
    public LogReader(final StorageIo storageIo, final Path dir) {
        this.storageIo = storageIo;
        this.dir = dir;
        clusterId = LogIdentity.read(storageIo, dir).clusterId();
        final UnsafeBuffer metadata = newestMetadata();
        if (metadata.getLong(LogMetadata.RESET_INDEX_OFFSET) != LogMetadata.NONE) {
            throw new WalException(
                WalException.Kind.USAGE,
                dir + ": a snapshot was being installed up to entry " + metadata.getLong(LogMetadata.RESET_INDEX_OFFSET) +
                    " when the member stopped, and the log before it is to go: start the member once, so that it finishes");
        }
        floor = metadata.getLong(LogMetadata.DURABLE_INDEX_OFFSET);
        isClosedInOrder = metadata.getInt(LogMetadata.OPEN_STATE_OFFSET) == LogMetadata.CLOSED;
        storedFirstIndex = metadata.getLong(LogMetadata.FIRST_INDEX_OFFSET);
        truncateFromIndex = metadata.getLong(LogMetadata.TRUNCATE_FROM_OFFSET);
        activeBase = metadata.getLong(LogMetadata.ACTIVE_BASE_OFFSET);
        activeSegment = dir.resolve(SegmentNames.active(activeBase, metadata.getLong(LogMetadata.ACTIVE_SEGMENT_ID_OFFSET)));
        findSegments(metadata.getLong(LogMetadata.GENERATION_OFFSET));
    }

    /** Lists the named segments, followed by any spares that a crash left with entries but without their final name. */
    private void findSegments(final long generation) {
        final TreeMap<Long, Path> begun = new TreeMap<>();
        for (final String name : storageIo.list(dir)) {
            if (SegmentNames.isActive(name)) {
                segments.add(dir.resolve(name));
            } else if (SegmentNames.isSpare(name) && !SegmentNames.isTemporary(name)) {
                try (SegmentReader spare = new SegmentReader(storageIo, dir.resolve(name))) {
                    if (spare.problem() == null && spare.baseIndex() != SegmentDescriptor.NOT_BEGUN && spare.generation() == generation) {
                        begun.put(spare.baseIndex(), spare.path());
                    }
                }
            }
        }
        namedCount = segments.size();
        segments.addAll(begun.values());
    }

    private UnsafeBuffer newestMetadata() {
        final UnsafeBuffer newest = new UnsafeBuffer(BufferUtil.allocateDirectAligned(StableFile.PAGE_LENGTH, 64));
        final UnsafeBuffer copy = new UnsafeBuffer(0, 0);
        final ChunkedFileReader bytes = new ChunkedFileReader(StableFile.PAGE_LENGTH);
        final Path path = dir.resolve(StableFile.FILE_NAME);
        long sequence = -1;
        try (StorageFile file = storageIo.open(path, OpenMode.READ)) {
            bytes.open(file, StableFile.FILE_LENGTH);
            for (int page = 0; page < StableFile.PAGES_PER_RECORD; page++) {
                copy.wrap(bytes.addressOf(StableFile.offset(METADATA_RECORD, page % 2, page / 2), StableFile.PAGE_LENGTH), StableFile.PAGE_LENGTH);
                if (StableFile.isValid(copy, METADATA_RECORD) &&
                    copy.getLong(StableFile.SEQUENCE_OFFSET) > sequence) {
                    sequence = copy.getLong(StableFile.SEQUENCE_OFFSET);
                    newest.putBytes(0, copy, 0, StableFile.PAGE_LENGTH);
                }
            }
        }
        if (sequence < 0) {
            throw new WalException(
                WalException.Kind.CORRUPT, path +
                    ": no copy of the log's metadata is intact; see cairn wal verify, and restore the file from a copy");
        }
        return newest;
    }

    /** Returns the cluster id with which the directory was formatted. */
    public long clusterId() {
        return clusterId;
    }

    /** Returns the durable index: the highest index known to be fsynced, from the metadata and the records read so far. It is 0 if none is. */
    public long floor() {
        return floor;
    }

    /** Returns true if the log was closed cleanly, in which case its durable index is its last index. */
    public boolean isClosedInOrder() {
        return isClosedInOrder;
    }

    /** Returns the lowest readable index. If the log is empty, that is one past the last index. */
    public long firstIndex() {
        return segments.isEmpty() ? storedFirstIndex : Math.max(storedFirstIndex, baseIndex(0));
    }

    private long baseIndex(final int segment) {
        final Path path = segments.get(segment);
        if (segment < namedCount) {
            return SegmentNames.baseIndex(path.getFileName().toString());
        }
        try (SegmentReader begun = new SegmentReader(storageIo, path)) {
            return begun.baseIndex();
        }
    }

    /**
     * Positions the reader just before an entry. Damage in earlier entries is ignored, except in the immediately preceding one. If the log ends
     * earlier, {@link #index()} returns its last index.
     *
     * @param fromIndex the index of the first entry that {@link #next()} should move to.
     * @throws WalException if the entry has been compacted, or if the preceding entry or the segment header is damaged.
     */
    public void seek(final long fromIndex) {
        closeReader();
        nextSegment = 0;
        for (int i = 0; i < segments.size() && baseIndex(i) <= fromIndex; i++) {
            nextSegment = i;
        }
        if (fromIndex < firstIndex()) {
            throw new WalException(WalException.Kind.USAGE, dir + ": entry " + fromIndex + " is no longer here, the log begins at " + firstIndex());
        }
        end = null;
        index = fromIndex - 1;
        if (nextSegment >= segments.size()) {
            return;
        }
        openSegment();
        if (reader.problem() != null) {
            throw damageException(fromIndex, reader.problem());
        }
        index = reader.baseIndex() - 1;
        term = reader.prevTerm();
        chain = reader.prevChain();
        skipTo(fromIndex);
    }

    /** Skips the entries before {@code fromIndex} and ignores damage in them. Only the last one must be intact, to verify its successor. */
    private void skipTo(final long fromIndex) {
        while (index < fromIndex - 1) {
            if (!reader.next()) {
                next();
                return;
            }
            if (reader.recordProblem() == null) {
                if (reader.index() >= fromIndex) {
                    throw new WalException(
                        WalException.Kind.CORRUPT, location(reader.offset()) + "the entry before " + fromIndex + " is damaged; see cairn wal verify");
                }
                acceptRecord();
            }
        }
    }

    /**
     * Moves to the next entry.
     *
     * @return false after the last intact entry; {@link #end()} gives the reason.
     * @throws WalException if an fsynced entry is missing or damaged.
     */
    public boolean next() {
        while (end == null) {
            if (index + 1 == truncateFromIndex) {
                end = "a truncation at entry " + truncateFromIndex + " was started";
            } else if (reader == null) {
                end = "";
            } else if (reader.next()) {
                return acceptIfIntact();
            } else {
                nextReader();
            }
        }
        if (index < floor && truncateFromIndex == LogMetadata.NONE) {
            throw damageException(index + 1, end.isEmpty() ? "the log ends before it" : end);
        }
        return false;
    }

    /**
     * Checks, at the end of a stopped log, that it did not end early because its last segment is missing.
     *
     * @throws WalException of kind {@link WalException.Kind#LOST} if it did.
     */
    public void checkLastSegment() {
        if (activeBase != LogMetadata.NONE && truncateFromIndex == LogMetadata.NONE && index < activeBase && !segments.contains(activeSegment)) {
            throw new WalException(WalException.Kind.LOST, activeSegment + ": the segment is missing", "restore the file from a copy");
        }
    }

    private boolean acceptIfIntact() {
        final String problem = reader.recordProblem();
        if (problem != null) {
            end = location(reader.offset()) + problem;
            scanForDurableIndex();
            return next();
        }
        acceptRecord();
        return true;
    }

    private void acceptRecord() {
        index = reader.index();
        term = UnsafeApi.getLong(recordAddress() + RecordDescriptor.TERM_OFFSET);
        chain = reader.expectedChain();
        floor = Math.max(floor, index - floorLag());
    }

    /** Scans the records after a damaged one. They are not returned, but their floorLag shows how far the log had been fsynced. */
    private void scanForDurableIndex() {
        while (reader != null) {
            while (reader.next()) {
                if (reader.recordProblem() == null) {
                    floor = Math.max(floor, reader.index() - floorLag());
                }
            }
            closeReader();
            if (nextSegment < segments.size()) {
                openSegment();
            }
        }
    }

    private int floorLag() {
        return UnsafeApi.getInt(recordAddress() + RecordDescriptor.DURABLE_LAG_OFFSET);
    }

    private void nextReader() {
        if (nextSegment == segments.size()) {
            end = "";
            return;
        }
        openSegment();
        final boolean continues = reader.problem() == null && reader.baseIndex() == index + 1 && reader.prevChain() == chain &&
            reader.prevTerm() == term;
        if (!continues && nextSegment > namedCount) {
            // A spare that does not continue the log is a crash leftover, not damage.
            end = "";
        } else if (!continues) {
            end = location(0) + (reader.problem() == null ? "the segment does not continue the one before" : reader.problem());
            scanForDurableIndex();
        }
    }

    private void openSegment() {
        closeReader();
        reader = new SegmentReader(storageIo, segments.get(nextSegment++));
    }

    private String location(final int offset) {
        return reader.path() + ": offset " + offset + ": ";
    }

    private WalException damageException(final long at, final String problem) {
        return new WalException(
            WalException.Kind.CORRUPT,
            dir + ": entry " + at + " was fsynced (the durable index is " + floor + ") but is damaged: " + problem + "; see cairn wal verify");
    }

    /**
     * Returns the reason why there is no next entry.
     *
     * @return null before the end is reached, an empty string at the regular end of the log, or else the problem and its location.
     */
    public String end() {
        return end;
    }

    /** Returns the current entry's index. After {@link #seek}, this is the index of the entry before the requested one. */
    public long index() {
        return index;
    }

    /** Returns the current entry's term. */
    public long term() {
        return term;
    }

    /** Returns the chain checksum over the log up to and including the current entry. It is equal on every replica. */
    public int chain() {
        return chain;
    }

    /** Returns the current entry's type, one of the constants in {@link RecordDescriptor}. */
    public int type() {
        return UnsafeApi.getShort(recordAddress() + RecordDescriptor.TYPE_OFFSET) & 0xFFFF;
    }

    /** Returns the current entry's flags, whose meaning depends on its type. */
    public int flags() {
        return UnsafeApi.getShort(recordAddress() + RecordDescriptor.FLAGS_OFFSET) & 0xFFFF;
    }

    /** Returns the current entry's timestamp (log time) in milliseconds since the epoch. */
    public long timestampMs() {
        return UnsafeApi.getLong(recordAddress() + RecordDescriptor.TIMESTAMP_OFFSET);
    }

    /** Returns the current entry's payload, starting at offset 0. The buffer is valid until the reader moves. */
    public DirectBuffer payload() {
        return reader.payload();
    }

    private long recordAddress() {
        return reader.recordAddress();
    }

    private void closeReader() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }

    @Override
    public void close() {
        closeReader();
    }
}
