package io.cairn.engine.node.backup.source;

import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.LogSource;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.LogReader;
import io.cairn.wal.WalException;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.List;

/**
 * Reads entries from the segment files of a node that may be running. It neither pins nor maps segments, so a slow backup cannot keep the node from
 * compacting its log or closing. A segment that is recycled during a read fails its checksums, and its entries are treated as compacted. Not
 * thread-safe.
 */
public final class SegmentLogSource implements LogSource, AutoCloseable {
    static final int BATCH_BYTES = 256 << 10;

    /** Reads are retried because a running node renames its newest segment once, which makes the file vanish for a reader that listed it earlier. */
    private static final int ATTEMPTS = 3;

    private final StorageIo io;
    private final Path dir;
    private final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer();
    /** Null before the first read and after a failure. While {@link #isSuspended}, it is closed and only keeps its position. */
    private LogReader reader;
    private boolean isSuspended;
    /** A closed reader at the regular end of the log, where {@link #tail} or {@link #appendedIndex} last found it, or null. */
    private LogReader endReader;
    private int length;

    SegmentLogSource(final StorageIo io, final Path dir) {
        this.io = io;
        this.dir = dir;
    }

    @Override
    public DirectBuffer read(final long fromIndex, final long toIndex) {
        return read(fromIndex, toIndex, BATCH_BYTES);
    }

    /** Like {@link #read(long, long)}, but the batch ends with the entry that reaches {@code batchBytes}. */
    DirectBuffer read(final long fromIndex, final long toIndex, final int batchBytes) {
        length = 0;
        for (int attempt = 1; length == 0 && attempt <= ATTEMPTS; attempt++) {
            try {
                fill(fromIndex, toIndex, batchBytes);
            } catch (final WalException unreadable) {
                // Return what was read so far. The caller reports the missing entries.
                discardReader();
            } catch (final StorageException ex) {
                discardReader();
                if (ex.kind() != StorageException.Kind.NOT_FOUND || attempt == ATTEMPTS) {
                    throw ex;
                }
            }
        }
        return new UnsafeBuffer(buffer.byteArray(), 0, length);
    }

    private void fill(final long fromIndex, final long toIndex, final int batchBytes) {
        final boolean isAtPosition = reader != null && reader.end() == null && reader.index() == fromIndex - 1;
        if (!isAtPosition || isSuspended && !reader.resume()) {
            discardReader();
            reader = new LogReader(io, dir);
            reader.seek(fromIndex);
        }
        isSuspended = false;
        while (length < batchBytes && reader.index() >= fromIndex - 1 && reader.index() < toIndex && reader.next()) {
            length = EntryCursor.encode(reader, buffer, length);
        }
    }

    /**
     * Scans to the end of the log, as a writable open would find it. The result includes every entry that was appended before this call.
     *
     * @param isSalvaging true to end before damage that a writable open would refuse, with a warning.
     * @throws UnreadableTailException if the entries after the snapshot cannot be read.
     */
    public Tail tail(final LogPoint snapshot, final ReadPace pace, final boolean isSalvaging) {
        endReader = null;
        LogPoint end = snapshot;
        long lastWriteIndex = snapshot.index();
        try (LogReader scan = new LogReader(io, dir).salvage(isSalvaging)) {
            scan.seek(snapshot.index() + 1);
            if (scan.end() == null && (scan.index() != snapshot.index() || scan.chain() != snapshot.chain())) {
                throw new UnreadableTailException(dir + ": the log does not continue the snapshot at entry " + snapshot.index());
            }
            long unpacedBytes = 0;
            while (scan.next()) {
                end = new LogPoint(scan.index(), scan.term(), scan.timestampMs(), scan.chain());
                if (scan.type() == RecordDescriptor.COMMAND || scan.type() == RecordDescriptor.CONFIGURATION) {
                    lastWriteIndex = scan.index();
                }
                unpacedBytes += RecordDescriptor.alignedLength(scan.payload().capacity());
                if (unpacedBytes >= BATCH_BYTES) {
                    pace.onRead(unpacedBytes);
                    unpacedBytes = 0;
                }
            }
            endReader = "".equals(scan.end()) && scan.warnings().isEmpty() ? scan : null;
            return new Tail(end, lastWriteIndex, !scan.mayLackEntries(), scan.warnings());
        } catch (final WalException | StorageException ex) {
            throw new UnreadableTailException(ex.getMessage());
        }
    }

    /** Returns the last index of a log that has only grown since {@link #tail}, reading just the new records, or −1 if it must be scanned again. */
    public long appendedIndex() {
        try (LogReader scan = endReader) {
            endReader = null;
            if (scan == null || !scan.skipAppended()) {
                return -1;
            }
            endReader = scan;
            return scan.index();
        } catch (final WalException | StorageException changed) {
            return -1;
        }
    }

    private void discardReader() {
        close();
        reader = null;
    }

    /** Closes the open segment and drops what is buffered. The source stays usable, and a read of the next entries does not scan the log again. */
    @Override
    public void close() {
        CloseHelper.close(reader);
        isSuspended = true;
    }

    /**
     * The last entry of a log, and the index of its last command or configuration entry, ignoring ticks and session entries.
     *
     * @param isComplete false if acknowledged entries may have followed; a warning then says so.
     * @param warnings those of a writable open, or of the salvage.
     */
    public record Tail(LogPoint end, long lastWriteIndex, boolean isComplete, List<String> warnings) {
    }
}
