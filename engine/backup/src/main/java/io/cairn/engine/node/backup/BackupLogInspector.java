package io.cairn.engine.node.backup;

import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.RecordSummary;
import io.cairn.wal.SegmentSummary;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Presents the log files of a backup as {@code cairn wal dump} shows the segments of a node. Not thread-safe. */
public final class BackupLogInspector {
    private final StorageIo io;
    private final LogArchive archive;
    private final Map<Path, LogFile> files = new LinkedHashMap<>();

    public BackupLogInspector(final StorageIo io, final Path dir) {
        this.io = io;
        archive = new BackupCatalog(io, dir, ReadPace.NONE).log();
        archive.files().forEach(file -> files.put(file.path(), file));
    }

    /** Returns the files in the order of their entries, and then those with a damaged header. */
    public List<SegmentSummary> segments() {
        final List<SegmentSummary> segments = new ArrayList<>();
        for (final LogFile file : files.values()) {
            final long length = FileStamp.of(io, file.path()).length();
            final long sequence = Long.parseLong(file.path().getFileName().toString().split("-")[0]);
            segments.add(new SegmentSummary(file.path(), SegmentSummary.State.SEALED, sequence, file.previous().index() + 1, file.last().index(),
                file.last().index() - file.previous().index(), length, length, 0, file.last().timestampMs(), null));
        }
        archive.verify(Long.MAX_VALUE).forEach(path -> segments.add(
            new SegmentSummary(path, SegmentSummary.State.DAMAGED, -1, -1, -1, 0, 0, 0, -1, -1, "the header's checksum does not match")));
        return segments;
    }

    /** Visits the entries of one of the {@link #segments} until the visitor returns false. A running follower may have merged that file since. */
    public void forEachRecord(final Path path, final Predicate<RecordSummary> visitor) {
        final LogFile listed = files.get(path);
        try (LogFile.Reader reader = open(listed)) {
            final EntryCursor entry = reader.entry();
            while (entry.index() < listed.last().index()) {
                if (!reader.next()) {
                    visitor.test(new RecordSummary(
                        path, 0, 0, 0, entry.index() + 1, 0, 0, 0, 0, 0, 0, new UnsafeBuffer(new byte[0]), "the rest of the file is damaged"));
                    return;
                }
                if (entry.index() > listed.previous().index() && !visitor.test(summary(reader))) {
                    return;
                }
            }
        }
    }

    private LogFile.Reader open(final LogFile file) {
        try {
            return new LogFile.Reader(io, file, ReadPace.NONE);
        } catch (final StorageException merged) {
            return archive.openAfter(file.previous());
        }
    }

    private static RecordSummary summary(final LogFile.Reader reader) {
        final EntryCursor entry = reader.entry();
        final LogPoint point = entry.point();
        return new RecordSummary(reader.file().path(), (int)Math.min(Integer.MAX_VALUE, reader.entryPosition()), entry.type(), entry.flags(),
            point.index(), point.term(), point.timestampMs(), Crc32c.compute(entry.payload(), 0, entry.payloadLength()), point.chain(), 0,
            entry.payloadLength(), entry.payload(), null);
    }
}
