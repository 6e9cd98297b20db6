package io.cairn.wal;

import io.cairn.wal.LogPieces.Piece;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Copies a range of an open log into an empty directory, as a cleanly closed log that ends exactly at a given entry. The source is not delayed, and
 * need not have fsynced the entries. They must be committed, so that it never truncates them.
 *
 * <p>The copy consists of sealed segments, called pieces, which successive copies share by hard links. Entries that no earlier copy had are written
 * into a new piece that is no longer than they need. If they fill at least half of a single node's sealed segment, that segment is linked instead.
 *
 * <p>Crash argument.
 * <ol>
 * <li>A piece is complete before it gets a second name, and nobody writes to a sealed file that has one: a log deletes it instead of recycling it,
 * and {@linkplain SegmentDirectory#unshare copies it} before any repair. Where the number of names is unknown, nothing is linked.</li>
 * <li>The metadata names the last segment and the last index as durable, and each segment must continue the one before. So a copy that has lost a
 * file or a record is refused. The caller marks the directory as unfinished until {@link #write} has returned.</li>
 * <li>A new piece has a random id, and an open deletes the pieces of earlier runs. So if the source loses unsynced entries and appends others at
 * their indexes, those get other names.</li>
 * </ol>
 *
 * <p>Not thread-safe. Several copies of one log may be started at once, and run in turn.
 *
 * @hidden
 */
public final class LogCopy {
    /** The ids that a copy gives to its own segments start up to this far after those of its source, so that the two choose different names. */
    private static final long ID_GAP_MAX = 1L << 28;

    private final WriteAheadLog log;
    private final LogPieces pieces;
    private final StorageIo io;
    private final Path dir;
    /** The files of the copy so far. */
    private final List<Piece> files = new ArrayList<>();
    /** The last entry that the copy has so far, or the one before its first. */
    private Result end = new Result(0, 0, 0, 0, 0);
    private boolean mayLink = true;
    private boolean isLinking = true;
    private boolean isSyncing = true;
    private boolean isVerifying = true;
    private byte[] configuration;
    private LongConsumer onBytes = bytes -> { };
    private PieceWriter writer;
    private long linkedBytes;

    /** The last entry that was copied, and the length of the files that the copy shares with its source's log. */
    public record Result(long index, long term, int chain, long timestampMs, long linkedBytes) {
    }

    /** @param dir an existing, empty directory of {@code io}. The caller makes its name durable, and empties it after a failure. */
    public LogCopy(final WriteAheadLog log, final StorageIo io, final Path dir) {
        this.log = log;
        this.io = io;
        this.dir = dir;
        pieces = log.pieces();
    }

    /** Sets the last entry that is not needed, because a snapshot has it. The copy may still begin earlier. By default all entries are needed. */
    public LogCopy after(final long index, final long term, final int chain, final long timestampMs) {
        end = new Result(index, term, chain, timestampMs, 0);
        return this;
    }

    /** Sets whether files may be shared. Releases that recycle shared segments then refuse the copy. Pass false if one may open the source. */
    public LogCopy link(final boolean value) {
        mayLink = value;
        return this;
    }

    /** Sets whether the segments are fsynced. Pass false if the target's {@link StorageIo} skips fsyncs, so that no later copy relies on them. */
    public LogCopy sync(final boolean value) {
        isSyncing = value;
        return this;
    }

    /** Sets whether a linked segment is verified, unless a recent copy has done so. Entries that are written into a piece always are. */
    public LogCopy verify(final boolean value) {
        isVerifying = value;
        return this;
    }

    /** Adds a configuration entry at the end, in a new term in which the copy has voted for member 0. */
    public LogCopy endWithConfiguration(final byte[] payload) {
        configuration = payload;
        return this;
    }

    /** Sets who is told of each chunk that was read. It may pause the copy, or end it by throwing. */
    public LogCopy onBytes(final LongConsumer listener) {
        onBytes = listener;
        return this;
    }

    /**
     * Writes the copy.
     *
     * @throws WalException of kind {@code CORRUPT} if an entry is damaged, or {@code USAGE} if the log is closed or does not have the entries.
     * @throws StorageException if a file cannot be read or written.
     */
    public Result write(final long lastIndex) {
        return pieces.run(() -> {
            writer = pieces.writer(log.clusterId());
            try {
                final List<Segment> segments = pin(lastIndex);
                pieces.prune(end.index());
                isLinking = mayLink && areLinksCounted();
                for (final Segment segment : segments) {
                    add(segment, Math.min(lastIndex, segment.lastIndex()));
                }
                if (end.index() != lastIndex) {
                    throw missing(lastIndex);
                }
                finish();
                return new Result(end.index(), end.term(), end.chain(), end.timestampMs(), linkedBytes);
            } finally {
                writer.source.freeBuffer();
            }
        });
    }

    /** Returns true if the target can link the source's files, and the source would see that. It tries this on a file that nobody has open. */
    private boolean areLinksCounted() {
        final Path probe = dir.resolve(LogIdentity.TEMPORARY_NAME);
        if (!tryLink(pieces.dir.resolve(LogIdentity.FILE_NAME), probe)) {
            return false;
        }
        final boolean isCounted = pieces.io.hasOtherLinks(probe);
        io.delete(probe);
        return isCounted;
    }

    private List<Segment> pin(final long lastIndex) {
        final long first = end.index() + 1;
        final List<Segment> segments = new ArrayList<>();
        for (Segment at = first > lastIndex ? null : log.segmentOf(first); at != null && at.baseIndex() <= lastIndex; at = at.next()) {
            segments.add(at);
        }
        if (lastIndex > log.lastIndex() && first <= lastIndex || !pieces.tryPin(segments)) {
            throw missing(lastIndex);
        }
        return segments;
    }

    private WalException missing(final long lastIndex) {
        return new WalException(WalException.Kind.USAGE, pieces.dir + ": entries " + (end.index() + 1) + " to " + lastIndex +
            " cannot be copied: the log holds " + log.firstIndex() + " to " + log.lastIndex());
    }

    /** Adds the entries of a segment from {@link #end} up to {@code last}. */
    private void add(final Segment segment, final long last) {
        if (last <= end.index()) {
            return;
        }
        writer.source.open(segment.file(), segment.length());
        final int from = offsetOf(segment, end.index() + 1);
        if (UnsafeApi.getInt(header(from) + RecordDescriptor.PREV_CHAIN_OFFSET) != end.chain()) {
            throw damage(segment, from, end.index() + 1, "it does not continue the entry before");
        }
        final int lastOffset = offsetOf(segment, last);
        final long header = header(lastOffset);
        if (!RecordDescriptor.isHeaderValid(header, segment.crcState())) {
            throw damage(segment, lastOffset, last, "the header's checksum does not match");
        }
        final int until = lastOffset + RecordDescriptor.alignedLength(UnsafeApi.getInt(header) - RecordDescriptor.HEADER_LENGTH);
        final Result newEnd = new Result(last, UnsafeApi.getLong(header + RecordDescriptor.TERM_OFFSET),
            RecordDescriptor.chainAt(header, segment.crcState()), UnsafeApi.getLong(header + RecordDescriptor.TIMESTAMP_OFFSET), 0);
        final List<Piece> known = pieces.of(segment, end.index() + 1, last);
        if (!tryAddWhole(segment, known, last, until)) {
            final long next = nextIndex(known);
            if (next <= last) {
                final long prevTerm = known.isEmpty() ? end.term() : known.get(known.size() - 1).lastTerm;
                known.add(new Piece(next, last, prevTerm, newEnd.term(), newId(), PieceWriter.lengthFor(until - offsetOf(segment, next))));
            }
            known.forEach(piece -> addPiece(segment, piece));
        }
        end = newEnd;
    }

    /** Returns the first needed index that none of the pieces has. */
    private long nextIndex(final List<Piece> known) {
        return 1 + (known.isEmpty() ? end.index() : known.get(known.size() - 1).lastIndex);
    }

    /** Links the segment if an earlier copy did, or if at least half of it is new. A member's is never linked, because it is repaired in place. */
    private boolean tryAddWhole(final Segment segment, final List<Piece> known, final long last, final int until) {
        if (!known.isEmpty() && known.get(0).id == segment.id()) {
            if (!tryLinkWhole(segment, known.get(0))) {
                known.clear();
            }
            return !known.isEmpty();
        }
        if (log.isMember() || !segment.isSealed() || segment.lastIndex() != last || nextIndex(known) > last ||
            2L * (until - offsetOf(segment, nextIndex(known))) < segment.length()) {
            return false;
        }
        final Piece whole = new Piece(segment.baseIndex(), last, segment.prevTerm(), FaultyRange.UNKNOWN, segment.id(), segment.length());
        if (!tryLinkWhole(segment, whole)) {
            return false;
        }
        pieces.forget(known);
        return known.add(whole);
    }

    private long header(final int offset) {
        return writer.source.addressOf(offset, RecordDescriptor.HEADER_LENGTH);
    }

    private int offsetOf(final Segment segment, final long index) {
        final int offset = segment.offsetOf(index, log.faultyRanges(), writer.source.readAhead(2 * SegmentDescriptor.stride(segment.length())));
        if (offset < 0) {
            throw damage(segment, SegmentDescriptor.RECORDS_OFFSET, index, "the record cannot be found");
        }
        return offset;
    }

    private long newId() {
        return 1 + io.randomId() % LogPositions.INDEX_MAX;
    }

    /** Returns false if the segment cannot be linked or is damaged, perhaps only where the copy does not need it. */
    private boolean tryLinkWhole(final Segment segment, final Piece whole) {
        final Path file = dir.resolve(whole.name());
        if (segment.firstRecordIndex() != segment.baseIndex() || !tryLink(segment.path(), file)) {
            return false;
        }
        if (isVerifying && !isIntact(segment, whole, file)) {
            io.delete(file);
            return false;
        }
        linkedBytes += whole.length;
        files.add(whole);
        return true;
    }

    private boolean isIntact(final Segment segment, final Piece whole, final Path file) {
        // Only the highest damaged entry is known.
        final boolean mayHaveDamage = log.repairs().lastDamagedIndex() >= whole.baseIndex;
        if (!mayHaveDamage && pieces.isChecked(whole, file)) {
            return true;
        }
        final LogPieces.Check before = pieces.checkOf(file);
        final boolean isIntact = new SegmentDirectory(io, dir, log.clusterId()).isSealed(whole.name()) &&
            read(segment, whole, SegmentDescriptor.RECORDS_OFFSET, false).problem() == null;
        whole.check = isIntact ? before : null;
        return isIntact;
    }

    private boolean tryLink(final Path existing, final Path link) {
        pieces.checkOpen();
        if (!isLinking || existing == null) {
            return false;
        }
        try {
            io.link(existing, link);
            return true;
        } catch (final StorageException notLinked) {
            // If the cause also prevents a copy, that reports it.
            return false;
        }
    }

    private void addPiece(final Segment segment, final Piece piece) {
        final Path path = dir.resolve(piece.name());
        files.add(piece);
        // After a failed fsync a second one proves nothing, so a piece without one is written again.
        if ((piece.isDurable || !isSyncing) && tryLink(pieces.linkOf(piece), path)) {
            linkedBytes += piece.length;
            return;
        }
        try (StorageFile file = io.open(path, OpenMode.CREATE_NEW)) {
            writer.source.open(segment.file(), segment.length());
            final int from = offsetOf(segment, piece.baseIndex);
            final long header = header(from);
            writer.begin(file, piece, UnsafeApi.getInt(header + RecordDescriptor.PREV_CHAIN_OFFSET),
                UnsafeApi.getLong(header + RecordDescriptor.TIMESTAMP_OFFSET));
            final RecordIterator records = read(segment, piece, from, true);
            if (records.problem() != null) {
                throw damage(segment, records.offset(), records.faultyRange(segment).first(), records.problem());
            }
            complete(file);
        }
        if (isLinking) {
            piece.isDurable = isSyncing;
            pieces.keep(piece, path);
        }
    }

    /** Verifies the entries of a piece in its segment. The iterator that is returned has no problem if all are intact. */
    private RecordIterator read(final Segment segment, final Piece piece, final int from, final boolean isCopying) {
        final RecordIterator records = new RecordIterator(writer.source.readAhead(Math.min(piece.length, PieceWriter.CHUNK_LENGTH)));
        records.begin(segment.crcState(), segment.limit(), from, piece.baseIndex, FaultyRange.UNKNOWN, FaultyRange.UNKNOWN, piece.lastIndex);
        int reported = from;
        while (records.next() && records.problem() == null) {
            if (isCopying) {
                writer.append(records.address(), (int)records.chain());
            }
            if (records.end() - reported >= PieceWriter.CHUNK_LENGTH || records.index() == piece.lastIndex) {
                pieces.checkOpen();
                onBytes.accept(records.end() - reported);
                reported = records.end();
            }
        }
        return records;
    }

    private WalException damage(final Segment segment, final int offset, final long index, final String why) {
        log.repairs().onDamagedRead(index);
        // A later copy may need only the entries after the damage.
        pieces.forget(pieces.of(segment, Long.MAX_VALUE, Long.MAX_VALUE));
        return new WalException(
            WalException.Kind.CORRUPT, new WalFinding(segment.path(), offset, index, why).toString(), "take a snapshot, which replaces the entry");
    }

    private void complete(final StorageFile file) {
        writer.finish();
        if (isSyncing) {
            file.force();
        }
    }

    private void finish() {
        if (configuration != null || files.isEmpty()) {
            addOwnSegment();
        }
        final Piece last = files.get(files.size() - 1);
        final long idLimit = Math.min(LogPositions.INDEX_MAX / 2, log.metadata().segmentIdLimit() + io.randomId() % ID_GAP_MAX);
        StableFile.format(io, dir, configuration == null ? StableStore.newRecord() : StableStore.recordOf(end.term() + 1, 0),
            LogMetadata.closedRecord(files.get(0).baseIndex, last.lastIndex, last.baseIndex, last.id, idLimit));
        new LogIdentity(log.clusterId(), System.currentTimeMillis(), io.randomId(), mayLink).publish(io, dir);
    }

    /** Adds a segment that is not shared. It holds the configuration, or else only tells where the log continues. */
    private void addOwnSegment() {
        final int recordBytes = configuration == null ? 0 : RecordDescriptor.alignedLength(configuration.length);
        final Piece piece = new Piece(
            end.index() + 1, end.index() + Integer.signum(recordBytes), end.term(), FaultyRange.UNKNOWN, newId(), PieceWriter.lengthFor(recordBytes));
        try (StorageFile file = io.open(dir.resolve(piece.name()), OpenMode.CREATE_NEW)) {
            writer.begin(file, piece, end.chain(), end.timestampMs());
            if (configuration != null) {
                final UnsafeBuffer record = new UnsafeBuffer(BufferUtil.allocateDirectAligned(recordBytes, Long.BYTES));
                record.putInt(RecordDescriptor.LENGTH_OFFSET, RecordDescriptor.HEADER_LENGTH + configuration.length);
                record.putShort(RecordDescriptor.TYPE_OFFSET, (short)RecordDescriptor.CONFIGURATION);
                record.putLong(RecordDescriptor.INDEX_OFFSET, piece.lastIndex);
                record.putLong(RecordDescriptor.TERM_OFFSET, end.term() + 1);
                record.putLong(RecordDescriptor.TIMESTAMP_OFFSET, end.timestampMs());
                record.putBytes(RecordDescriptor.HEADER_LENGTH, configuration);
                record.putInt(RecordDescriptor.PAYLOAD_CRC_OFFSET, Crc32c.compute(record, RecordDescriptor.HEADER_LENGTH, configuration.length));
                record.putInt(RecordDescriptor.PREV_CHAIN_OFFSET, end.chain());
                writer.append(record.addressOffset(), RecordDescriptor.chain(end.chain(), record.addressOffset()));
                Reference.reachabilityFence(record);
            }
            complete(file);
        }
        files.add(piece);
    }
}
