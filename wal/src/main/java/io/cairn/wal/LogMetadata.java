package io.cairn.wal;

import io.cairn.wal.io.StorageIo;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * The log's persistent state outside its segments: the durable index (floor), the first index, the intents of truncations and resets in progress, the
 * active segment, and the boot id. It is record 1 of the stable file. Every update rewrites the entire record, and all but
 * {@link #noteDurableIndex} fsync it.
 *
 * <pre>
 *   24 generation | 32 firstIndex | 40 floor | 48 cutIndex (-1: none) | 56 resetIndex (-1: none) | 64 resetTerm | 72 resetChain i32
 *   76 use i32 (0: in use, 1: closed cleanly, 2: in use, acknowledges before fsync, 3: in use, writes end marks)
 *   80 activeBase (-1: none yet)
 *   88 activeSegmentId | 96 segmentIdLimit | 104 bootId length i32 | 108 bootId, up to 64 bytes
 *   172 endLost i32 | 176 undecided {first i64 (0: none), last i64} x 4 | 240 unverified i32
 * </pre>
 *
 * <p>Thread-safe: fields are changed and stored under the monitor. Only the Syncer changes fields other than {@code segmentIdLimit}.
 */
final class LogMetadata {
    static final long NONE = -1;

    private static final int RECORD = 1;
    private static final int GENERATION_OFFSET = StableFile.FIELDS_OFFSET;
    private static final int FIRST_INDEX_OFFSET = 32;
    private static final int DURABLE_INDEX_OFFSET = 40;
    private static final int TRUNCATE_FROM_OFFSET = 48;
    private static final int RESET_INDEX_OFFSET = 56;
    private static final int RESET_TERM_OFFSET = 64;
    private static final int RESET_CHAIN_OFFSET = 72;
    private static final int OPEN_STATE_OFFSET = 76;
    private static final int IN_USE = 0;
    private static final int CLOSED = 1;
    private static final int IN_USE_UNSYNCED = 2;
    private static final int IN_USE_WITH_END_MARKS = 3;
    private static final int ACTIVE_BASE_OFFSET = 80;
    private static final int ACTIVE_SEGMENT_ID_OFFSET = 88;
    private static final int SEGMENT_ID_LIMIT_OFFSET = 96;
    private static final int BOOT_ID_OFFSET = 104;
    private static final int BOOT_ID_LENGTH_MAX = 64;
    private static final int END_LOST_OFFSET = 172;
    private static final int UNDECIDED_OFFSET = 176;
    private static final int UNDECIDED_MAX = 4;
    private static final int UNVERIFIED_OFFSET = UNDECIDED_OFFSET + 16 * UNDECIDED_MAX;
    /** The number of bytes in use in each copy of the record. The remaining bytes before the CRC are zero. */
    static final int USED_LENGTH = UNVERIFIED_OFFSET + Integer.BYTES;
    private static final int SEGMENT_ID_BLOCK = 4096;

    private final StableFile file;
    /** The fields as they were last stored, except while a method is updating them or after a store has failed. */
    private final UnsafeBuffer record = new UnsafeBuffer(BufferUtil.allocateDirectAligned(StableFile.COPY_LENGTH, 64));
    /** No file has had this id or a higher one. Never above the stored {@code segmentIdLimit}. */
    private long nextSegmentId;
    /** True once this run has raised the stored {@code segmentIdLimit}. */
    private boolean hasReservedIds;
    /** True once {@link #raiseSerial} has been called. */
    private boolean raisesSerialAtClose;
    /** The {@code segmentIdLimit} that the clean close has made durable, or 0 before that. */
    private long serialAtClose;

    LogMetadata(final StableFile file) {
        this.file = file;
        file.load(RECORD, record);
        check(record, file);
        nextSegmentId = record.getLong(SEGMENT_ID_LIMIT_OFFSET);
    }

    /** Creates metadata that is stored nowhere, and claims nothing about the end of the log. It cannot be updated. */
    LogMetadata(final long firstIndex, final long generation) {
        file = null;
        record.putBytes(0, newRecord(firstIndex), 0, USED_LENGTH);
        record.putLong(GENERATION_OFFSET, generation);
        record.putInt(OPEN_STATE_OFFSET, IN_USE);
    }

    /** Reads the metadata of a log that is not opened, and refuses the stable file if a writer would. The result cannot be updated. */
    static LogMetadata read(final StorageIo storageIo, final Path dir) {
        try (StableFile file = StableFile.open(storageIo, dir, null)) {
            new StableStore(file);
            return new LogMetadata(file);
        }
    }

    /** Rejects invalid fields even if the checksum matches. */
    private static void check(final UnsafeBuffer record, final StableFile file) {
        boolean isPossible = isIndex(record.getLong(FIRST_INDEX_OFFSET), 1) &&
            isIndex(record.getLong(DURABLE_INDEX_OFFSET), 0) &&
            isIndex(record.getLong(TRUNCATE_FROM_OFFSET), NONE) &&
            isIndex(record.getLong(RESET_INDEX_OFFSET), NONE) &&
            isIndex(record.getLong(ACTIVE_BASE_OFFSET), NONE) &&
            isIndex(record.getLong(ACTIVE_SEGMENT_ID_OFFSET), 0) &&
            isIndex(record.getLong(SEGMENT_ID_LIMIT_OFFSET), 1) &&
            isIndex(record.getLong(GENERATION_OFFSET), 0);
        for (int i = 0; i < UNDECIDED_MAX; i++) {
            isPossible &= isIndex(record.getLong(undecidedOffset(i)), 0) && isIndex(record.getLong(undecidedOffset(i) + 8), 0);
        }
        if (!isPossible) {
            throw new WalException(
                WalException.Kind.CORRUPT,
                file.path() + ": record " + RECORD + " has a good checksum and an index or id that no log has",
                "restore the file from a copy");
        }
    }

    private static boolean isIndex(final long index, final long min) {
        return index >= min && index <= LogPositions.INDEX_MASK;
    }

    static UnsafeBuffer newRecord(final long firstIndex) {
        final UnsafeBuffer record = new UnsafeBuffer(BufferUtil.allocateDirectAligned(StableFile.COPY_LENGTH, 64));
        record.putLong(FIRST_INDEX_OFFSET, firstIndex);
        record.putLong(DURABLE_INDEX_OFFSET, firstIndex - 1);
        record.putLong(TRUNCATE_FROM_OFFSET, NONE);
        record.putLong(RESET_INDEX_OFFSET, NONE);
        record.putInt(OPEN_STATE_OFFSET, CLOSED);
        record.putLong(ACTIVE_BASE_OFFSET, NONE);
        record.putLong(SEGMENT_ID_LIMIT_OFFSET, 1);
        return record;
    }

    /** Returns the metadata of a cleanly closed log whose last segment has the given base index and id. */
    static UnsafeBuffer closedRecord(final long firstIndex, final long lastIndex, final long lastBase, final long lastId, final long segmentIdLimit) {
        final UnsafeBuffer record = newRecord(firstIndex);
        record.putLong(DURABLE_INDEX_OFFSET, lastIndex);
        record.putLong(ACTIVE_BASE_OFFSET, lastBase);
        record.putLong(ACTIVE_SEGMENT_ID_OFFSET, lastId);
        record.putLong(SEGMENT_ID_LIMIT_OFFSET, segmentIdLimit);
        return record;
    }

    /** Returns true if the log has not been opened since it was formatted. */
    static boolean isUnused(final UnsafeBuffer record) {
        return record.getLong(ACTIVE_BASE_OFFSET) == NONE && record.getInt(OPEN_STATE_OFFSET) == CLOSED && record.getLong(GENERATION_OFFSET) == 0;
    }

    synchronized long generation() {
        return record.getLong(GENERATION_OFFSET);
    }

    synchronized long firstIndex() {
        return record.getLong(FIRST_INDEX_OFFSET);
    }

    synchronized long durableIndex() {
        return record.getLong(DURABLE_INDEX_OFFSET);
    }

    synchronized long truncateFromIndex() {
        return record.getLong(TRUNCATE_FROM_OFFSET);
    }

    synchronized long resetIndex() {
        return record.getLong(RESET_INDEX_OFFSET);
    }

    synchronized long resetTerm() {
        return record.getLong(RESET_TERM_OFFSET);
    }

    synchronized int resetChain() {
        return record.getInt(RESET_CHAIN_OFFSET);
    }

    synchronized boolean isClean() {
        return record.getInt(OPEN_STATE_OFFSET) == CLOSED;
    }

    /** Returns true if the log is marked as in use with a durability level that acknowledges entries before their fsync. */
    synchronized boolean acknowledgedBeforeSync() {
        return record.getInt(OPEN_STATE_OFFSET) == IN_USE_UNSYNCED;
    }

    /**
     * Returns true if the log is marked as in use by a writer of end marks.
     *
     * @param isStore true for the log of a {@link LogStore}. One that syncs its appends has always written end marks, also before it recorded that.
     */
    synchronized boolean wroteEndMarks(final boolean isStore) {
        final int use = record.getInt(OPEN_STATE_OFFSET);
        return use == IN_USE_WITH_END_MARKS || isStore && use == IN_USE;
    }

    synchronized long activeBase() {
        return record.getLong(ACTIVE_BASE_OFFSET);
    }

    synchronized long activeSegmentId() {
        return record.getLong(ACTIVE_SEGMENT_ID_OFFSET);
    }

    /** Returns the stored boot id. If the stored length is invalid, returns "?", which never matches the current boot id. */
    synchronized String bootId() {
        final int length = record.getInt(BOOT_ID_OFFSET);
        return length < 0 || length > BOOT_ID_LENGTH_MAX ? "?" : record.getStringWithoutLengthUtf8(BOOT_ID_OFFSET + 4, length);
    }

    /** Durably marks the log as in use, replacing the record of a clean close. The same write reserves this run's first segment ids. */
    synchronized void recordOpen(final long durable, final String bootId, final boolean acknowledgesUnforced, final boolean usesEndMarks) {
        if (acknowledgedBeforeSync()) {
            record.putInt(UNVERIFIED_OFFSET, 1);
        }
        record.putLong(DURABLE_INDEX_OFFSET, durable);
        record.putInt(OPEN_STATE_OFFSET, acknowledgesUnforced ? IN_USE_UNSYNCED : usesEndMarks ? IN_USE_WITH_END_MARKS : IN_USE);
        record.setMemory(BOOT_ID_OFFSET, 4 + BOOT_ID_LENGTH_MAX, (byte)0);
        record.putStringUtf8(BOOT_ID_OFFSET, truncateBootId(bootId));
        if (hasReservedIds) {
            file.store(RECORD, record);
        } else {
            reserveSegmentIds();
        }
    }

    synchronized void recordCleanClose(final long durable) {
        record.putLong(DURABLE_INDEX_OFFSET, durable);
        record.putInt(OPEN_STATE_OFFSET, CLOSED);
        if (raisesSerialAtClose) {
            record.putLong(SEGMENT_ID_LIMIT_OFFSET, segmentIdLimit() + SEGMENT_ID_BLOCK);
        }
        file.store(RECORD, record);
        serialAtClose = segmentIdLimit();
    }

    synchronized void recordActiveSegment(final long durable, final long base, final long segmentId) {
        record.putLong(ACTIVE_BASE_OFFSET, base);
        record.putLong(ACTIVE_SEGMENT_ID_OFFSET, segmentId);
        raiseDurableIndex(durable);
    }

    synchronized void raiseDurableIndex(final long durable) {
        record.putLong(DURABLE_INDEX_OFFSET, Math.max(durable, durableIndex()));
        file.store(RECORD, record);
    }

    /** Raises the durable index without an fsync. The entries up to it must be durable, so it is true whether or not it reaches the disk. */
    synchronized void noteDurableIndex(final long durable) {
        if (durable > durableIndex()) {
            record.putLong(DURABLE_INDEX_OFFSET, durable);
            file.note(RECORD, record);
        }
    }

    /** Records the last segment as the active one, unless it is unnamed. */
    private void putActiveSegment(final Segment tail) {
        if (tail.isActivated()) {
            record.putLong(ACTIVE_BASE_OFFSET, tail.baseIndex());
            record.putLong(ACTIVE_SEGMENT_ID_OFFSET, tail.id());
        }
    }

    /** Like {@link #recordFirstIndex}, for a log that will have no named segment left. */
    synchronized void recordUnnamedFirst(final long firstIndex) {
        record.putLong(ACTIVE_BASE_OFFSET, NONE);
        recordFirstIndex(firstIndex);
    }

    synchronized void recordFirstIndex(final long firstIndex) {
        record.putLong(FIRST_INDEX_OFFSET, firstIndex);
        file.store(RECORD, record);
    }

    /** Returns true if acknowledged entries may be missing after the end of the log. */
    synchronized boolean isEndLost() {
        return record.getInt(END_LOST_OFFSET) != 0;
    }

    synchronized void recordEndLost(final boolean isLost) {
        if (isLost != isEndLost()) {
            record.putInt(END_LOST_OFFSET, isLost ? 1 : 0);
            file.store(RECORD, record);
        }
    }

    /**
     * Returns true if the log stopped uncleanly while it acknowledged entries before their fsync, and has not been verified since. The flag is set by
     * the same write that overwrites the evidence of that stop, so a later clean close does not lose it.
     */
    synchronized boolean isUnverified() {
        return record.getInt(UNVERIFIED_OFFSET) != 0;
    }

    synchronized void recordVerified() {
        if (isUnverified()) {
            record.putInt(UNVERIFIED_OFFSET, 0);
            file.store(RECORD, record);
        }
    }

    /**
     * Returns true if the damage at {@code index} was undecided when it was found. The floorLag of entries appended since then is no evidence that
     * the damaged entry was durable.
     */
    synchronized boolean isUndecided(final long index) {
        for (int i = 0; i < UNDECIDED_MAX; i++) {
            final long first = record.getLong(undecidedOffset(i));
            if (first != 0 && index >= first && index <= record.getLong(undecidedOffset(i) + 8)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Durably records a range as undecided. If all four slots are taken, the range counts as corrupt from now on, which is the safe choice because
     * corrupt entries are never dropped.
     */
    synchronized void recordUndecided(final long first, final long last) {
        for (int i = 0; i < UNDECIDED_MAX; i++) {
            if (record.getLong(undecidedOffset(i)) == 0) {
                record.putLong(undecidedOffset(i), first);
                record.putLong(undecidedOffset(i) + 8, last);
                file.store(RECORD, record);
                return;
            }
        }
    }

    /** Durably clears the undecided ranges that start within [from, to], once no damage is left in them. */
    synchronized void clearUndecided(final long from, final long to) {
        if (removeUndecided(from, to)) {
            file.store(RECORD, record);
        }
    }

    private boolean removeUndecided(final long from, final long to) {
        boolean isAny = false;
        for (int i = 0; i < UNDECIDED_MAX; i++) {
            final long first = record.getLong(undecidedOffset(i));
            if (first != 0 && first >= from && first <= to) {
                record.putLong(undecidedOffset(i), 0);
                record.putLong(undecidedOffset(i) + 8, 0);
                isAny = true;
            }
        }
        return isAny;
    }

    private static int undecidedOffset(final int position) {
        return UNDECIDED_OFFSET + 16 * position;
    }

    /**
     * Durably records the intent to truncate from {@code truncateFromIndex}. This starts a new generation, which invalidates all older marks, and
     * sets the durable index to {@code truncateFromIndex - 1}. The caller must have fsynced the entries below {@code truncateFromIndex}.
     */
    synchronized void beginTruncation(final long truncateFrom) {
        record.putLong(GENERATION_OFFSET, generation() + 1);
        record.putLong(TRUNCATE_FROM_OFFSET, truncateFrom);
        record.putLong(DURABLE_INDEX_OFFSET, truncateFrom - 1);
        removeUndecided(truncateFrom, Long.MAX_VALUE);
        file.store(RECORD, record);
    }

    synchronized void endTruncation(final Segment tail) {
        record.putLong(TRUNCATE_FROM_OFFSET, NONE);
        putActiveSegment(tail);
        file.store(RECORD, record);
    }

    /** Durably records the intent to discard the entire log after a snapshot has been installed. */
    synchronized void beginReset(final long index, final long term, final int chain) {
        record.putLong(GENERATION_OFFSET, generation() + 1);
        record.putLong(RESET_INDEX_OFFSET, index);
        record.putLong(RESET_TERM_OFFSET, term);
        record.putInt(RESET_CHAIN_OFFSET, chain);
        record.putLong(DURABLE_INDEX_OFFSET, index);
        record.putLong(FIRST_INDEX_OFFSET, index + 1);
        record.putLong(TRUNCATE_FROM_OFFSET, NONE);
        record.putLong(ACTIVE_BASE_OFFSET, NONE);
        removeUndecided(0, Long.MAX_VALUE);
        file.store(RECORD, record);
    }

    synchronized void endReset(final Segment tail) {
        record.putLong(RESET_INDEX_OFFSET, NONE);
        putActiveSegment(tail);
        file.store(RECORD, record);
    }

    /** Returns a segment id that this directory has never used. Ids are reserved durably, in blocks, before they are used. */
    synchronized long takeSegmentId() {
        if (nextSegmentId >= record.getLong(SEGMENT_ID_LIMIT_OFFSET)) {
            reserveSegmentIds();
        }
        return nextSegmentId++;
    }

    /** Returns the limit of segment ids, which the open has durably raised. A clean close will raise it again. */
    synchronized long raiseSerial() {
        raisesSerialAtClose = true;
        return segmentIdLimit();
    }

    synchronized long serialAtClose() {
        return serialAtClose;
    }

    /** Durably reserves another block of segment ids. */
    private void reserveSegmentIds() {
        record.putLong(SEGMENT_ID_LIMIT_OFFSET, segmentIdLimit() + SEGMENT_ID_BLOCK);
        file.store(RECORD, record);
        hasReservedIds = true;
    }

    synchronized long segmentIdLimit() {
        return record.getLong(SEGMENT_ID_LIMIT_OFFSET);
    }

    /** Makes the most recently taken id available again. No file may ever have carried it. */
    synchronized void returnSegmentId(final long id) {
        if (id == nextSegmentId - 1) {
            nextSegmentId = id;
        }
    }

    private static String truncateBootId(final String bootId) {
        final byte[] bytes = bootId.getBytes(StandardCharsets.UTF_8);
        return bytes.length <= BOOT_ID_LENGTH_MAX ? bootId : bootId.substring(0, BOOT_ID_LENGTH_MAX / 4);
    }
}
