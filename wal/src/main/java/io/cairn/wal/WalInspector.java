package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import net.openhft.chronicle.bytes.Bytes;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Inspects a log directory without locking or modifying it, to dump records or examine a damaged log. Not thread-safe. I/O errors are thrown as
 * {@link io.cairn.wal.io.StorageException}.
 *
 * @hidden
 */
public final class WalInspector {
    private final StorageIo storageIo;
    private final Path dir;

    /** Creates an inspector for the log in {@code dir}. */
    public WalInspector(final StorageIo storageIo, final Path dir) {
        this.storageIo = storageIo;
        this.dir = dir;
    }

    /** Receives the records of a segment from {@link WalInspector#forEachRecord}. */
    @FunctionalInterface
    public interface RecordVisitor {
        /**
         * Called for each record, valid or not, in file order.
         *
         * @param record the record as stored. Its payload is valid only during the call.
         * @return false to stop the iteration.
         */
        boolean onRecord(RecordSummary record);
    }

    /** Returns a summary of each segment file: the named segments in index order, then the spares. This reads every record once. */
    public List<SegmentSummary> segments() {
        final List<SegmentSummary> summaries = new ArrayList<>();
        for (final Path path : segmentPaths(storageIo, dir)) {
            try (SegmentReader reader = new SegmentReader(storageIo, path)) {
                summaries.add(reader.summary());
            }
        }
        return summaries;
    }

    /** Returns true if the directory holds at least one segment file with a valid header. */
    public boolean isLog() {
        for (final Path path : segmentPaths(storageIo, dir)) {
            try (SegmentReader reader = new SegmentReader(storageIo, path)) {
                if (reader.problem() == null) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Passes each record of a segment file to the visitor, including invalid records.
     *
     * @return false if the visitor stopped the iteration.
     */
    public boolean forEachRecord(final Path file, final RecordVisitor visitor) {
        try (SegmentReader reader = new SegmentReader(storageIo, file)) {
            while (reader.next()) {
                if (!visitor.onRecord(reader.record())) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Formats a byte range of a file as a hex dump with 16 bytes per line. The dump is shorter than {@code length} bytes if the file ends first. */
    public String hexDump(final Path file, final long offset, final int length) {
        final byte[] bytes = new byte[length];
        final int count;
        try (StorageFile opened = storageIo.open(file, OpenMode.READ)) {
            count = Math.max(0, opened.read(offset, new UnsafeBuffer(bytes), 0, length));
        }
        final Bytes<byte[]> dump = Bytes.wrapForRead(bytes);
        dump.readLimit(count);
        try {
            return dump.toHexString(0, count);
        } finally {
            dump.releaseLast();
        }
    }

    static List<Path> segmentPaths(final StorageIo storageIo, final Path dir) {
        final List<String> names = storageIo.list(dir);
        final Stream<String> spares = names.stream().filter(name -> SegmentNames.isSpare(name) && !SegmentNames.isTemporary(name));
        return Stream.concat(names.stream().filter(SegmentNames::isActive), spares).map(dir::resolve).toList();
    }
}
