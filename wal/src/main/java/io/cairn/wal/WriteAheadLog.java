package io.cairn.wal;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A segmented, memory-mapped write-ahead log that durably stores entries by index and term. It is independent of Raft roles, keys and the network.
 * Most programs should use {@link LogStore}, which is thread-safe and needs no set-up.
 *
 * <p>Threads: the log starts none of its own. One thread, the Sequencer, appends and publishes. One thread, the Syncer, fsyncs, truncates, compacts
 * and writes the {@link StableStore}. These calls also prepare and free segments, unless a third thread runs the {@link #allocator()}. Any thread
 * may query positions and read through a {@link LogCursor}. The Sequencer must not append during a truncation or reset. One thread may do it all.
 *
 * <p>Errors: {@link #append} reports backpressure and oversized payloads with negative status codes. All other failures throw {@link WalException}. A
 * failed fsync is never retried, because the kernel marks the pages clean; the log must be reopened. Misuse throws {@link WalException.Kind#USAGE}
 * and changes nothing. After {@link #close()}, only positions and sizes can be queried.
 *
 * <p>Sources: Alagappan et al., Protocol-Aware Recovery for Consensus-Based Storage (FAST'18); Rebello et al., Can Applications Recover from fsync
 * Failures? (ATC'20); Pillai et al., All File Systems Are Not Created Equal (OSDI'14). The format and the crash arguments are in docs/formats/wal.md.
 */
public final class WriteAheadLog implements AutoCloseable {
    /** Result of {@link #append}: the next segment is not prepared yet. Try again, after the {@link #allocator()} has worked if you run it. */
    public static final long NOT_READY = -1;

    /** Result of {@link #append}: the disk is too full for another segment. Appends fail until there is space again, but reads continue. */
    public static final long NO_SPACE = -2;

    /** Result of {@link #append}: the payload is longer than {@link WalContext#recordBytesMax()}. */
    public static final long TOO_LARGE = -3;

    /**
     * Result of {@link #append} beyond {@link WalContext#usualRecordBytes}: the disk has no room for this record. Shorter ones may fit.
     *
     * @hidden
     */
    public static final long NO_SPACE_FOR_RECORD = -4;

    /**
     * Result of {@link #append} beyond {@link WalContext#usualRecordBytes}: the last segment is too short and still empty. Append a short record, or
     * let the allocator work and reset the log. Then try again.
     *
     * @hidden
     */
    public static final long SEGMENT_EMPTY = -5;

    private final WalContext context;
    private final StorageIo storageIo;
    private final Path dir;
    private final DirectoryLock lock;
    private final AutoCloseable volume;
    private final long clusterId;
    /** Constant once the log is open, and then never 0. */
    private long incarnation;
    private final RecoveryReport report = new RecoveryReport();
    private final LogPositions positions = new LogPositions();
    private final CursorRegistry cursors = new CursorRegistry();
    private final LogHealth health = new LogHealth();
    private final FaultyRanges faultyRanges = new FaultyRanges();
    private final StableFile stableFile;
    private final StableStore stableStore;
    private final LogMetadata metadata;
    private final SegmentAllocator allocator;
    private final InlinePreparation inline;
    private final LogAppender appender;
    private final LogSyncer syncer;
    private final LogTruncation truncation;
    private final LogRepair repair;
    /** The oldest segment, from which {@link Segment#next()} links all others. Not null once the log is open. Only the Syncer changes it. */
    private volatile Segment firstSegment;
    /**
     * The lowest readable index, written before {@link #firstSegment}. It is above that segment's base index if recovery skipped damage that a
     * snapshot covers.
     */
    private volatile long firstIndex;
    private boolean closed;

    /**
     * Opens and recovers a log, or formats an empty directory.
     *
     * @param context the settings, on which {@link WalContext#conclude()} has been called.
     * @throws WalException if the directory is locked, is not this cluster's log, has a newer format, is damaged or lacks a required file. A refused
     *     open removes no entries that are still needed.
     */
    public WriteAheadLog(final WalContext context) {
        this.context = WalContext.requireConcluded(context);
        storageIo = context.storageIo();
        dir = context.dir();
        final long startNs = System.nanoTime();
        lock = LogFormat.lock(storageIo, dir);
        boolean isOpen = false;
        try {
            volume = context.volumes().enter(storageIo, dir);
            final LogIdentity identity = LogFormat.readOrFormat(context, report);
            clusterId = identity.clusterId();
            stableFile = StableFile.open(storageIo, dir, health);
            stableStore = new StableStore(stableFile);
            metadata = new LogMetadata(stableFile);
            incarnation = identity.incarnation();
            allocator = new SegmentAllocator(context, clusterId, metadata, cursors, health);
            inline = new InlinePreparation(context, allocator);
            appender = new LogAppender(context, allocator, inline, positions, health);
            syncer = new LogSyncer(context, metadata, positions, health, faultyRanges);
            truncation = new LogTruncation(context, metadata, allocator, appender, syncer, positions, health, faultyRanges);
            repair = new LogRepair(context, this::segmentOf, metadata, allocator, syncer, positions, health, faultyRanges);
            recover(identity);
            syncer.usesEndMarks(context.usesEndMarks());
            allocator.attach(appender, this::sizeBytes, new SegmentDirectory(storageIo, dir, clusterId).nonSegmentBytes());
            report.durationNs(System.nanoTime() - startNs);
            isOpen = true;
        } catch (final StorageException failure) {
            final boolean isFull = failure.kind() == StorageException.Kind.NO_SPACE;
            final String remedy = context.isStore() ? ": free some space" : " for writing: free some space, or open it read-only";
            throw new WalException(
                isFull ? WalException.Kind.NO_SPACE : WalException.Kind.IO,
                failure.getMessage() + "; the log cannot be opened" + (isFull ? remedy : ""),
                failure);
        } finally {
            if (!isOpen) {
                // A failure to close is deliberately not thrown, because it would hide the exception that made the open fail.
                CloseHelper.quietClose(this::closeFiles);
            }
        }
    }

    private void recover(final LogIdentity identity) {
        final SegmentDirectory directory = new SegmentDirectory(context, clusterId);
        final String bootId = storageIo.bootId();
        report.recordShutdown(!metadata.isClean(), !bootId.equals(metadata.bootId()), metadata.acknowledgedBeforeSync());
        // After a clean close every stored record was durable, but for that of the close, which states only what is. Then recordOpen fsyncs them.
        if (!metadata.isClean()) {
            stableFile.force();
        }
        directory.unshare(isMember() || metadata.truncateFromIndex() != LogMetadata.NONE);
        LogFormat.makePrivate(storageIo, dir);
        // A killed process may have left renames and deletes that are not durable yet. Fsync them, because recovery treats file names as evidence.
        if (!report.isFormatted()) {
            storageIo.forceDirectory(dir);
        }
        final RecoveredLog recovered = new RecoveredLog(metadata, directory);
        new WalRecovery(context, metadata, allocator, directory, report, faultyRanges, recovered).run(storageIo.list(dir));
        final long generation = metadata.generation();
        final long last = recovered.end.index();
        firstIndex = recovered.firstIndex;
        positions.appended(LogPositions.position(generation, last));
        Segment tail = recovered.tail();
        firstSegment = recovered.first();
        int end = recovered.end.offset();
        if (tail == null) {
            positions.durable(LogPositions.position(generation, last));
            tail = truncation.createFirstSegment(last + 1, recovered.end.term(), (int)recovered.end.chain());
            firstSegment = tail;
            end = SegmentDescriptor.RECORDS_OFFSET;
        }
        if (!tail.isSealed()) {
            tail.allocate();
        }
        syncRecovered(recovered, tail, end, generation);
        positions.durable(LogPositions.position(generation, last));
        if (tail.isSealed()) {
            tail.lastIndex(last);
        }
        appender.positionAt(tail, tail.isSealed() ? tail.limit() : end, last + 1, recovered.end.term(), (int)recovered.end.chain(), generation);
        if (metadata.resetIndex() != LogMetadata.NONE) {
            metadata.endReset(tail);
        }
        if (metadata.truncateFromIndex() != LogMetadata.NONE) {
            syncer.endTruncation(tail);
        }
        report.recordRange(firstIndex, last, recovered.evidence.durableIndex(), metadata.isEndLost());
        renewIncarnationIfNeeded(identity);
        metadata.recordOpen(last, bootId, context.acknowledgesUnforced(), context.usesEndMarks());
        for (final Segment segment : recovered.repairableSegments) {
            repair.resealIfIntact(segment);
        }
        if (faultyRanges.count() == 0) {
            metadata.clearUndecided(0, Long.MAX_VALUE);
        }
    }

    /**
     * Chooses a new incarnation if acknowledged entries may be lost, or if there is none yet. This must precede marking the log as in use, so that
     * after a crash in between, the next open still finds the old boot id and renews the incarnation again.
     */
    private void renewIncarnationIfNeeded(final LogIdentity identity) {
        if (report.mayHaveForgotten() || identity.incarnation() == 0) {
            incarnation = identity.renew(storageIo, dir).incarnation();
        }
    }

    /**
     * Rewrites and fsyncs the recovered entries above the durable index before they count as durable, because after a failed fsync the page cache
     * holds clean pages that never reached the disk. Sealed segments are skipped, even if an earlier segment has lost its footer, because their
     * records were fsynced before their footers were written.
     */
    private void syncRecovered(final RecoveredLog recovered, final Segment tail, final int end, final long generation) {
        final long last = recovered.end.index();
        final Segment unsealed = recovered.firstUnsealed();
        final boolean isOnlyDurableTailUnsealed = unsealed == tail && tail.isActivated() && last <= recovered.evidence.durableIndex();
        if (unsealed == null || isOnlyDurableTailUnsealed) {
            syncer.positionAt(tail, end, last, recovered.end.term(), (int)recovered.end.chain(), generation);
            return;
        }
        for (Segment segment = unsealed; segment != null; segment = segment.next()) {
            if (!segment.isSealed()) {
                segment.markDirty(segment == tail ? end : segment.length());
            }
        }
        syncer.positionAt(
            unsealed, unsealed.firstRecordOffset(), unsealed.firstRecordIndex() - 1, unsealed.prevTerm(), unsealed.prevChain(), generation);
        syncer.sync(tail.isSealed());
        // The Syncer must reach the tail even across segments without entries, because a compaction may free any segment before a named one.
        syncer.sealEnded();
        if (tail.isSealed()) {
            syncer.positionAt(tail, end, last, recovered.end.term(), (int)recovered.end.chain(), generation);
        }
        syncer.activate(tail);
    }

    LogMetadata metadata() {
        return metadata;
    }

    LogPieces pieces() {
        return allocator.pieces;
    }

    LogHealth health() {
        return health;
    }

    /** Returns true if the directory holds a formatted log, which is the case if its identity file exists. */
    public static boolean isFormatted(final StorageIo storageIo, final Path dir) {
        return storageIo.exists(dir.resolve(LogIdentity.FILE_NAME));
    }

    /**
     * Reads the cluster id of a log without opening the log. The id is never 0.
     *
     * @throws WalException if the identity file is damaged, is not a Cairn identity, or has a newer format version.
     */
    public static long clusterIdOf(final StorageIo storageIo, final Path dir) {
        return LogIdentity.read(storageIo, dir).clusterId();
    }

    /** Returns the report of what recovery found and did when the log was opened. */
    public RecoveryReport recovery() {
        return report;
    }

    /** Returns the id of the cluster that the directory belongs to. It is never 0. */
    public long clusterId() {
        return clusterId;
    }

    /**
     * Returns the directory's incarnation: a random id, never 0, that is chosen at formatting and replaced whenever acknowledged entries may have
     * been lost. A member's votes and acknowledgements count for one incarnation only.
     */
    public long incarnation() {
        return incarnation;
    }

    /**
     * Appends an entry, which becomes visible to readers at the next {@link #publish()}. Sequencer only.
     *
     * @param type the entry's type, from 1 to 32,767. The log gives a meaning to two. Types 2 and 3 may use the last sixteenth of a segment, at most
     *     64 KiB, when the disk is full. {@link #configurationAtOrBelow} finds type 3, and the 65th such entry in a segment begins a new one.
     * @param flags the caller's own. The low 16 bits are stored.
     * @param index the entry's index, which must be the last index plus one.
     * @param term the entry's term, which must not be lower than the last term. The 65th term in a segment begins a new one.
     * @param timestampMs the entry's log time in milliseconds.
     * @param payloadCrc the CRC32C of the payload, computed when it entered the system. It is verified, because a wrong one looks like damage.
     * @param payload an on-heap or off-heap buffer that holds the payload's {@code length} bytes at {@code offset}.
     * @return the index if the entry was appended, or else {@link #NOT_READY}, {@link #NO_SPACE} or {@link #TOO_LARGE}.
     * @throws WalException of kind {@link WalException.Kind#USAGE} if an argument is not as described, or of kind
     *     {@link WalException.Kind#IO} if a write or fsync has failed, now or earlier. The log must then be reopened.
     */
    public long append(
        final int type,
        final int flags,
        final long index,
        final long term,
        final long timestampMs,
        final int payloadCrc,
        final DirectBuffer payload,
        final int offset,
        final int length) {
        return appender.append(type, flags, index, term, timestampMs, payloadCrc, payload, offset, length);
    }

    /**
     * Makes all appended entries visible to readers, with one release store for the entire batch. Sequencer only.
     *
     * @throws WalException of kind {@link WalException.Kind#IO} if a write or fsync has failed, now or earlier. No further entries become visible.
     */
    public void publish() {
        appender.publish();
    }

    /** Returns the position of the last published entry; see {@link #index(long)} and {@link #generation(long)}. Any thread may call this. */
    public long appendedPosition() {
        return positions.appended();
    }

    /** Returns the position of the last fsynced entry; see {@link #index(long)} and {@link #generation(long)}. Any thread may call this. */
    public long durablePosition() {
        return positions.durable();
    }

    /** Extracts the entry index from a position. */
    public static long index(final long position) {
        return LogPositions.index(position);
    }

    /**
     * Extracts the truncation generation, 0 to 32,767, from a position. A position from an older generation may refer to entries that have since been
     * replaced, so it proves nothing about the current ones.
     */
    public static int generation(final long position) {
        return (int)LogPositions.generation(position);
    }

    /** Returns the lowest readable index, which is {@code lastIndex() + 1} if the log is empty. Any thread may call this. */
    public long firstIndex() {
        return firstIndex;
    }

    /** Returns the last published index, which is {@code firstIndex() - 1} if the log is empty. Any thread may call this. */
    public long lastIndex() {
        return LogPositions.index(positions.appended());
    }

    /** Returns the term of the last appended entry, published or not, or 0 if there has never been an entry. Sequencer only. */
    public long lastTerm() {
        return appender.lastTerm();
    }

    /** Returns the chain checksum of the last appended entry. Logs with the same entries have the same checksum. Sequencer only. */
    public int lastChain() {
        return appender.chain();
    }

    /**
     * Returns the term of an entry. The term of the entry just before the first segment is also known. Any thread may call this.
     *
     * @return the term, or -1 if the entry is not in the log, or is damaged and its term cannot be determined.
     */
    public long termAt(final long index) {
        if (index > lastIndex()) {
            return -1;
        }
        final Segment head = firstSegment;
        if (index == head.baseIndex() - 1) {
            return head.prevTerm();
        }
        final FaultyRange range = faultyRanges.find(index);
        if (range != null) {
            return range.term();
        }
        final Segment segment = segmentOf(index);
        return segment == null ? -1 : termIn(segment, index);
    }

    private long termIn(final Segment segment, final long index) {
        if (!segment.isIndexIncomplete()) {
            return segment.index().termAt(index);
        }
        // The index may lack term starts because records were damaged when it was built. This record is intact now, so read its term directly.
        health.checkOpen(dir);
        final int offset = segment.offsetOf(index, faultyRanges);
        return offset < 0 ? -1 : UnsafeApi.getLong(segment.address() + offset + RecordDescriptor.TERM_OFFSET);
    }

    /**
     * Returns the first index that has the same term as the given entry, whose term must be known. The search goes back no further than the entry
     * just before the first segment. Any thread may call this.
     */
    public long termStart(final long index) {
        final long term = termAt(index);
        long start = index;
        Segment segment = segmentOf(index);
        while (segment != null) {
            if (segment.isIndexIncomplete()) {
                health.checkOpen(dir);
                return segment.termStart(start, faultyRanges);
            }
            start = segment.index().termStart(start);
            if (start > segment.baseIndex() || segment.prevTerm() != term) {
                return start;
            }
            start = segment.baseIndex() - 1;
            segment = segmentOf(start);
        }
        return start;
    }

    /** Returns the index of the last configuration entry at or below {@code index}, or -1 if the log has none. Any thread may call this. */
    public long configurationAtOrBelow(final long index) {
        long recovered = faultyRanges.configurationAtOrBelow(Math.min(index, lastIndex()));
        for (Segment segment = firstSegment; segment != null && segment.baseIndex() <= index; segment = segment.next()) {
            recovered = Math.max(recovered, segment.index().configurationAtOrBelow(Math.min(index, lastIndex())));
        }
        return recovered < firstIndex ? -1 : recovered;
    }

    /** Returns the segment that holds an index, or null if that entry has been compacted. Any thread may call this. */
    Segment segmentOf(final long index) {
        Segment segment = firstSegment;
        if (index < segment.baseIndex() || index < firstIndex) {
            return null;
        }
        for (Segment next = segment.next(); next != null && next.baseIndex() <= index; next = segment.next()) {
            segment = next;
        }
        return segment;
    }

    /**
     * Fsyncs all published entries that are not yet durable, as one group commit. Syncer only.
     *
     * @return the number of entries that became durable.
     * @throws WalException of kind {@link WalException.Kind#IO} if a write or fsync fails. The log must then be reopened.
     */
    public int force() {
        return syncer.sync(false);
    }

    /**
     * Fsyncs and seals full segments, which every durability level needs. With {@link WalContext#throttlePreparation} it also fsyncs the last segment
     * whenever a mebibyte has been appended. Syncer only.
     *
     * @return the number of entries that became durable.
     */
    public int forceFull() {
        return syncer.sync(true);
    }

    /**
     * Ends the last segment early if the allocator wants to reclaim its space. The threading rules of {@link #append} apply.
     *
     * @return true if the segment was ended, in which case the Syncer must call {@link #sealShortened}.
     */
    public boolean rollIfOversized() {
        health.checkOpen(dir);
        return appender.rollEarly();
    }

    /**
     * Seals the segment that {@link #rollIfOversized} has ended, if any, and then compacts the log below the given index again. Syncer only.
     *
     * @return 1 if a segment was sealed, or else 0.
     */
    public int sealShortened(final long releasedBelowIndex) {
        health.checkOpen(dir);
        if (!appender.hasRolledEarly()) {
            return 0;
        }
        syncer.sealEnded();
        releasePrefix(releasedBelowIndex);
        appender.onSealed();
        allocator.alarm().wakeWaiter();
        return 1;
    }

    /**
     * Returns the lowest index that any cursor will read next, counting only cursors that have a segment pinned, or {@code Long.MAX_VALUE} if none
     * has. Any thread may call this.
     */
    public long firstUnreadIndex() {
        return cursors.firstUnreadIndex();
    }

    /**
     * Durably removes the entries from an index on. Once this returns, they never reappear, even after a crash. Syncer only. The Sequencer must not
     * append during the call, and no cursor may be positioned at or above the index.
     *
     * @param fromIndex the first index to remove. Passing {@code lastIndex() + 1} removes nothing.
     */
    public void truncateSuffix(final long fromIndex) {
        truncateSuffix(fromIndex, 0);
    }

    /** @param neededFromIndex damage below this index does not prevent the truncation. */
    void truncateSuffix(final long fromIndex, final long neededFromIndex) {
        health.checkOpen(dir);
        final long last = lastIndex();
        if (fromIndex == last + 1) {
            return;
        }
        if (fromIndex < firstIndex || fromIndex > last + 1) {
            throw new WalException(
                WalException.Kind.USAGE,
                dir + ": the suffix from index " + fromIndex + " cannot be removed: the log holds " + firstIndex + " to " + last);
        }
        if (cursors.isAnyAtOrAbove(fromIndex)) {
            throw new WalException(
                WalException.Kind.USAGE,
                dir + ": the suffix from index " + fromIndex + " cannot be removed while a cursor is positioned in it; release the cursor first");
        }
        try {
            truncation.truncateSuffix(firstSegment, fromIndex, neededFromIndex);
        } finally {
            cursors.onEntriesRemoved();
        }
        inline.freeRetired();
    }

    /**
     * Compacts the log by removing entire segments whose entries are all durable and below an index. They are recycled or deleted. Syncer only.
     *
     * @param belowIndex the lowest index that must be kept.
     */
    public void releasePrefix(final long belowIndex) {
        while (compactPrefix(belowIndex, false) && inline.isOn()) {
            // One pass removes only as many segments as may wait for the allocator.
        }
    }

    /**
     * Compacts the log to free space on a full disk. Unlike {@link #releasePrefix}, this removes at most one segment and ignores
     * {@link WalContext#trailingBytes()}. Syncer only.
     *
     * @param belowIndex the lowest index that must be kept.
     */
    public void relievePrefix(final long belowIndex) {
        compactPrefix(belowIndex, true);
    }

    private boolean compactPrefix(final long belowIndex, final boolean isRelief) {
        syncer.checkUsable();
        allocator.pieces.releaseBelow(belowIndex);
        final Segment before = firstSegment;
        final Segment after = truncation.compactPrefix(before, belowIndex, isRelief);
        if (after != before) {
            firstIndex = after.baseIndex();
            firstSegment = after;
            faultyRanges.removeBelow(firstIndex);
            truncation.retireBefore(before, after);
        }
        inline.freeRetired();
        return after != before;
    }

    /**
     * Discards the entire log after a snapshot has been installed. The arguments are the index, term and chain checksum of the snapshot's last entry,
     * and the next entry is {@code index + 1}. Syncer only. The Sequencer must not append during the call.
     *
     * @param index any index from 0 to 2<sup>48</sup> - 2, which is also the highest index of an entry.
     */
    public void reset(final long index, final long term, final int chain) {
        final Segment fresh = truncation.reset(firstSegment, index, term, chain);
        firstIndex = index + 1;
        firstSegment = fresh;
        faultyRanges.removeFrom(0);
        positions.onReset();
        allocator.pieces.releaseBelow(index + 1);
        cursors.onEntriesRemoved();
        inline.freeRetired();
    }

    /** Returns true if the log belongs to a cluster member, which can repair damaged entries from its peers. */
    boolean isMember() {
        return !context.singleMember();
    }

    FaultyRanges faultyRanges() {
        return faultyRanges;
    }

    /** Returns the component that lists and repairs the damaged entries of a cluster member's log. */
    public LogRepair repairs() {
        return repair;
    }

    /** Returns the Agrona {@code Agent} that prepares and recycles segments. The caller must then run it; see {@link WalContext#prepareInline}. */
    public SegmentAllocator allocator() {
        inline.onAllocatorTaken();
        return allocator;
    }

    /** Returns the budget of disk time that background I/O shares, so that it does not delay this log's fsyncs. Any thread may call this. */
    public IoBudget ioBudget() {
        return allocator.budget();
    }

    /** Returns the alarm with which a Syncer that fsyncs at intervals can park until entries are published. */
    public AppendAlarm syncerAlarm() {
        return appender.syncerAlarm();
    }

    /** Creates a cursor positioned before the first entry. The caller must close it. Any thread may call this. */
    public LogCursor newCursor() {
        health.checkOpen(dir);
        final LogCursor cursor = new LogCursor(this, cursors, positions, new ReadAhead(context, inline, allocator.alarm()));
        cursors.add(cursor);
        return cursor;
    }

    /** Returns the store for Raft's hard state, the term and vote. */
    public StableStore stableStore() {
        return stableStore;
    }

    /** Returns the total size in bytes of the segments in use, excluding spares. Any thread may call this. */
    public long sizeBytes() {
        long bytes = 0;
        for (Segment segment = firstSegment; segment != null; segment = segment.next()) {
            bytes += segment.length();
        }
        return bytes;
    }

    /** Returns the total size in bytes of all the log's files, including spares and segments in preparation. Any thread may call this. */
    public long diskBytes() {
        return allocator.diskBytes();
    }

    /** Estimates the bytes of the records after the given index, to within one segment. Any thread may call this. */
    public long recordBytesAfter(final long index) {
        return SegmentSums.recordBytesAfter(firstSegment, index, index(appendedPosition()));
    }

    /** Returns the total size in bytes of the segments that lie entirely before the given index. Any thread may call this. */
    public long sizeBytesBefore(final long index) {
        return SegmentSums.before(firstSegment, index, Segment::length);
    }

    /**
     * Returns the part of {@link #sizeBytesBefore} that is in nearly empty segments, which were rolled because their footers had no room for another
     * term. Any thread may call this.
     */
    public long nearlyEmptyBytesBefore(final long index) {
        return SegmentSums.before(firstSegment, index, segment -> segment.index().isFilledByTerms() ? segment.length() : 0);
    }

    /** Returns the size of a log that is compacted completely: the active segment and the prepared ones, each as short as possible. */
    public long diskBytesMin() {
        return (1L + context.segmentsAhead()) * context.segmentBytesMin();
    }

    /**
     * Computes how far the log can be compacted while keeping at least {@code bytes} bytes of segments before the one that holds {@code index}. Any
     * thread may call this.
     *
     * @return the base index of the first segment to keep, or 0 if all segments are needed.
     */
    public long firstIndexKeeping(final long index, final long bytes) {
        return SegmentSums.firstIndexKeeping(firstSegment, index, bytes, Segment::length);
    }

    /** Like {@link #firstIndexKeeping}, but keeps at least this many bytes of the newest records. The unused space of segments does not count. */
    public long firstIndexKeepingRecords(final long bytes) {
        return SegmentSums.firstIndexKeeping(firstSegment, SegmentSums.WHOLE_LOG, bytes, Segment::recordBytes);
    }

    /** Like {@link #firstIndexKeeping}, but keeps this many {@linkplain #nearlyEmptyBytesBefore nearly empty} segments, and all later ones. */
    public long firstIndexKeepingNearlyEmpty(final long index, final int count) {
        return SegmentSums.firstIndexKeeping(firstSegment, index, count, segment -> segment.index().isFilledByTerms() ? 1 : 0);
    }

    /**
     * Publishes and fsyncs all appended entries, records a clean close with the last index as the durable index, and unlocks the directory. After a
     * failed write or fsync it only releases resources. No other thread may still be using the log, and its cursors are closed too.
     */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        CloseHelper.closeAll(this::closeCleanly, cursors::closeAll, appender::close, this::closeFiles, health::onClosed);
    }

    /** Closes whatever the constructor has opened. It continues after a failure, so that no lock or mapping leaks. */
    private void closeFiles() {
        final List<AutoCloseable> opened = new ArrayList<>();
        opened.add(allocator == null ? null : allocator::close);
        for (Segment segment = firstSegment; segment != null; segment = segment.next()) {
            opened.add(segment::close);
        }
        opened.add(stableFile);
        opened.add(volume);
        opened.add(lock);
        CloseHelper.closeAll(opened);
    }

    private void closeCleanly() {
        if (!health.isFailed()) {
            appender.publish();
            syncer.sync(false);
            sealShortened(0);
            syncer.syncUnused();
            health.check(lastIndex() <= index(positions.durable()), "a clean close would record entries as durable before their fsync");
            metadata.recordCleanClose(lastIndex());
        }
    }
}
