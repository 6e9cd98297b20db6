package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The log files of a backup, named {@code SEQUENCE-FIRST-LAST.log}. A file continues a snapshot or another file only if the chain checksums match. If
 * two files continue the same entry, the newer one wins. Their entries differ only if the older was read from a member's directory and never
 * committed; see {@code Continuity}.
 *
 * <p>Crash safety: each file is written under a temporary name, fsynced, read back, and then renamed. A merged file is durable before the
 * files that it replaces are deleted, so a reader that finds a file gone lists the directory again. Not thread-safe.
 */
public final class LogArchive {
    public static final String DIRECTORY = "log";

    private static final String TEMPORARY_NAME = "next.tmp";
    private static final String DAMAGED = ".damaged";
    private static final Pattern NAME = Pattern.compile("(\\d{10})-(0\\d{18})-(0\\d{18})\\.log(\\.damaged)?");
    private static final long FSYNC_BYTES = IoBudget.SLICE_BYTES_MIN;
    private static final int BATCH_BYTES = 256 << 10;
    private static final int ATTEMPTS = 10;

    private final StorageIo io;
    private final Path dir;
    private final ReadPace pace;
    /** The usable log files, by the index of their last entry. */
    private final NavigableMap<Long, List<LogFile>> files = new TreeMap<>();
    private final List<Path> damaged = new ArrayList<>();
    /** The entries inside files that have been looked up. Each lookup reads the file up to there, and those of snapshots recur. */
    private final Map<LogFile, Map<Long, LogPoint>> innerPoints = new HashMap<>();
    /** The most entries that one of the {@link #files} has had. */
    private long entryCountMax;
    private long sequence;
    private long writtenBytes;

    /** Call {@link #load} next. */
    LogArchive(final StorageIo io, final Path backup, final ReadPace pace) {
        this.io = io;
        this.dir = backup.resolve(DIRECTORY);
        this.pace = pace;
    }

    /** Reads the header of each log file, without modifying the directory. */
    public void load() {
        for (int attempt = 1; ; attempt++) {
            files.clear();
            damaged.clear();
            try {
                final List<String> names = io.list(dir);
                names.forEach(this::load);
                // A listing that overlaps a merge can miss both the new file and the old ones. The next listing then has the new one.
                final Set<String> listed = new HashSet<>(names);
                io.list(dir).stream().filter(name -> !listed.contains(name)).forEach(this::load);
                innerPoints.keySet().retainAll(new HashSet<>(files()));
                return;
            } catch (final StorageException ex) {
                rethrowUnlessMerged(ex, attempt);
            }
        }
    }

    private static void rethrowUnlessMerged(final StorageException failure, final int attempt) {
        if (failure.kind() != StorageException.Kind.NOT_FOUND || attempt == ATTEMPTS) {
            throw failure;
        }
    }

    private void load(final String name) {
        final Matcher parts = NAME.matcher(name);
        if (parts.matches()) {
            sequence = Math.max(sequence, Long.parseLong(parts.group(1)));
            final LogFile file = name.endsWith(DAMAGED) ? null : LogFile.open(io, dir.resolve(name));
            if (file != null) {
                add(file);
            } else if (!name.endsWith(DAMAGED)) {
                damaged.add(dir.resolve(name));
            }
        }
    }

    private void add(final LogFile file) {
        files.computeIfAbsent(file.last().index(), index -> new ArrayList<>(1)).add(file);
        entryCountMax = Math.max(entryCountMax, file.last().index() - file.previous().index());
    }

    /** Returns the usable files, in the order of their last entries. */
    public List<LogFile> files() {
        return files.values().stream().flatMap(List::stream).toList();
    }

    /** Returns the size of the files that have entries after {@code index}. */
    public long bytesAfter(final long index) {
        return files().stream().filter(file -> file.last().index() > index).mapToLong(file -> FileStamp.of(io, file.path()).length()).sum();
    }

    /** Returns the entry with this index in the newest file that has it intact, or null. */
    public LogPoint pointAt(final long index) {
        return read(() -> files().stream().filter(file -> file.previous().index() <= index && index <= file.last().index())
            .sorted(Comparator.comparing(LogFile::path).reversed()).map(file -> pointIn(file, index)).filter(Objects::nonNull).findFirst()
            .orElse(null));
    }

    /** Returns the file's entry at an index or its last one, whichever comes first, or null if the file is damaged before it. */
    private LogPoint pointIn(final LogFile file, final long index) {
        if (index == file.previous().index()) {
            return file.previous();
        }
        return index >= file.last().index() ? file.last() :
            innerPoints.computeIfAbsent(file, unknown -> new HashMap<>()).computeIfAbsent(index, to -> file.scan(io, to, pace, entry -> true));
    }

    /** Runs a read, and repeats it on a new list of files if a running backup has merged one of them. */
    private <T> T read(final Supplier<T> action) {
        for (int attempt = 1; ; attempt++) {
            try {
                return action.get();
            } catch (final StorageException ex) {
                rethrowUnlessMerged(ex, attempt);
                load();
            }
        }
    }

    /** Verifies every file that has entries after {@code afterIndex}, and stops using the damaged ones. Returns all files known to be damaged. */
    public List<Path> verify(final long afterIndex) {
        final Map<LogFile, Boolean> results = new HashMap<>();
        return read(() -> {
            for (final LogFile file : files.tailMap(afterIndex, false).values().stream().flatMap(List::stream).toList()) {
                if (!results.computeIfAbsent(file, this::isIntact)) {
                    files.get(file.last().index()).remove(file);
                    damaged.add(file.path());
                }
            }
            return List.copyOf(damaged);
        });
    }

    private boolean isIntact(final LogFile file) {
        return file.last().equals(file.scan(io, Long.MAX_VALUE, pace, entry -> true));
    }

    public void quarantine(final Path path) {
        io.rename(path, path.resolveSibling(path.getFileName() + DAMAGED));
        io.forceDirectory(dir);
        damaged.remove(path);
    }

    /** Returns the sequence of files that continues the log after {@code from}, until it reaches {@code toIndex} or a gap. */
    public List<LogFile> filesAfter(final LogPoint from, final long toIndex) {
        return read(() -> {
            final List<LogFile> found = new ArrayList<>();
            for (LogPoint at = from; at.index() < toIndex; ) {
                final LogFile file = fileAfter(at);
                if (file == null) {
                    break;
                }
                found.add(file);
                at = file.last();
            }
            return found;
        });
    }

    /** Returns the newest file that has the entry after {@code point}, or null. */
    private LogFile fileAfter(final LogPoint point) {
        return files.subMap(point.index(), false, point.index() + entryCountMax, true).values().stream().flatMap(List::stream)
            .filter(file -> file.previous().index() <= point.index()).sorted(Comparator.comparing(LogFile::path).reversed())
            .filter(file -> continues(file, point)).findFirst().orElse(null);
    }

    /** Returns the entry before the run of consecutive entries that leads to {@code index}, judging by the files' headers alone. */
    public long startOfRun(final long index) {
        long start = index;
        for (final List<LogFile> same : files.descendingMap().values()) {
            for (final LogFile file : same) {
                start = file.last().index() >= start ? Math.min(start, file.previous().index()) : start;
            }
        }
        return start;
    }

    /** Opens the file that has the entry after {@code point}. */
    LogFile.Reader openAfter(final LogPoint point) {
        return read(() -> {
            final LogFile file = fileAfter(point);
            if (file == null) {
                throw new EngineException(dir.getParent() + ": the backup changed while it was read; run this again");
            }
            return new LogFile.Reader(io, file, pace);
        });
    }

    private boolean continues(final LogFile file, final LogPoint point) {
        final LogPoint own = pointIn(file, point.index());
        return own != null && own.chain() == point.chain();
    }

    /** Returns the last entry up to {@code toIndex} that can be reached from {@code from} without a gap. Throws if it meets damage. */
    public LogPoint lastContiguous(final LogPoint from, final long toIndex) {
        return reach(from, toIndex, file -> {
            throw damageError(file);
        });
    }

    /** Like {@link #lastContiguous}, but ends before a file in which it meets damage. */
    public LogPoint reach(final LogPoint from, final long toIndex) {
        return reach(from, toIndex, file -> file.previous().index() > from.index() ? file.previous() : from);
    }

    private LogPoint reach(final LogPoint from, final long toIndex, final Function<LogFile, LogPoint> onDamage) {
        return read(() -> {
            final List<LogFile> found = filesAfter(from, toIndex);
            if (found.isEmpty()) {
                return from;
            }
            final LogFile last = found.get(found.size() - 1);
            return Objects.requireNonNullElseGet(pointIn(last, toIndex), () -> onDamage.apply(last));
        });
    }

    /** Returns the last entry up to {@code toIndex} and at or before {@code timestampMs} that can be reached from {@code from} without a gap. */
    LogPoint lastContiguousUntil(final LogPoint from, final long toIndex, final long timestampMs) {
        return read(() -> filesAfter(from, toIndex).stream().filter(file -> file.last().timestampMs() > timestampMs).findFirst()
            .map(file -> scan(file, toIndex, entry -> entry.timestampMs() <= timestampMs)).orElseGet(() -> lastContiguous(from, toIndex)));
    }

    /** Scans a file like {@link LogFile#scan}, but throws if the file is damaged. */
    private LogPoint scan(final LogFile file, final long toIndex, final Predicate<EntryCursor> visitor) {
        final LogPoint end = file.scan(io, toIndex, pace, visitor);
        if (end == null) {
            throw damageError(file);
        }
        return end;
    }

    static EngineException damageError(final LogFile file) {
        return new EngineException(file.path() + ": this log file is damaged; restore until entry " + file.previous().index() +
            " or earlier, or from a later snapshot");
    }

    /** Replaces consecutive files with one that has the same entries, and returns it. */
    public LogFile merge(final List<LogFile> parts) {
        final LogPoint from = parts.get(0).previous();
        final long toIndex = parts.get(parts.size() - 1).last().index();
        final ExpandableArrayBuffer batch = new ExpandableArrayBuffer();
        final LogFile merged;
        try (ArchiveCursor entries = new ArchiveCursor(this, from, toIndex)) {
            final LogSource source = (first, last) -> {
                int length = 0;
                while (length < BATCH_BYTES && entries.next()) {
                    length = entries.entry().copyTo(batch, length);
                }
                return new UnsafeBuffer(batch.byteArray(), 0, length);
            };
            merged = copy(source, from, toIndex, (name, copiedBytes, allBytes) -> { });
        }
        sync();
        for (final LogFile part : parts) {
            io.delete(part.path());
            files.computeIfPresent(part.last().index(), (index, same) -> same.remove(part) && same.isEmpty() ? null : same);
        }
        return merged;
    }

    /**
     * Copies the entries after {@code from} into a new file, up to {@code toIndex} or as far as the source has them.
     *
     * @return the new file, or null if the source has no entry that continues {@code from}.
     */
    public LogFile copy(final LogSource source, final LogPoint from, final long toIndex, final SnapshotCopy.Progress progress) {
        final EntryCursor cursor = new EntryCursor(from);
        DirectBuffer batch = source.read(from.index() + 1, toIndex);
        int length = cursor.wrap(batch).skipValid();
        if (length == 0) {
            return null;
        }
        final Path temporary = dir.resolve(TEMPORARY_NAME);
        io.createDirectories(dir);
        if (io.exists(temporary)) {
            io.delete(temporary);
        }
        long position = LogFile.HEADER_LENGTH;
        try (StorageFile file = io.open(temporary, OpenMode.CREATE_NEW)) {
            for (long synced = 0; length > 0; length = cursor.wrap(batch).skipValid()) {
                position = LogFile.write(file, position, batch, length);
                if (position - synced >= FSYNC_BYTES) {
                    file.force();
                    synced = position;
                }
                pace.onRead(length);
                reportProgress(progress, position, cursor.index() - from.index(), toIndex - from.index());
                batch = (cursor.index() < toIndex ? source : LogSource.NONE).read(cursor.index() + 1, toIndex);
            }
            file.write(0, new LogFile(temporary, from, cursor.point()).header(), 0, LogFile.HEADER_LENGTH);
            file.force();
        } catch (final RuntimeException ex) {
            // It would keep a full volume full.
            CloseHelper.quietClose(() -> io.delete(temporary));
            if (ex instanceof StorageException failure && failure.kind() == StorageException.Kind.NO_SPACE) {
                throw new StorageException(failure.kind(), dir, "the volume is full; keep fewer backups, or give it more space", ex);
            }
            throw ex;
        }
        writtenBytes += position;
        return publish(temporary);
    }

    /** Reports progress, extrapolating the total size from the entries copied so far. */
    public static void reportProgress(final SnapshotCopy.Progress progress, final long bytes, final long entries, final long allEntries) {
        progress.onCopied(DIRECTORY, bytes, Math.round((double)bytes * allEntries / entries));
    }

    private LogFile publish(final Path temporary) {
        final LogFile written = LogFile.open(io, temporary);
        if (written == null || !isIntact(written)) {
            throw new EngineException(temporary + ": the file does not read back as it was written; check the disk");
        }
        final Path path = dir.resolve(
            String.format(Locale.ROOT, "%010d-%019d-%019d.log", ++sequence, written.previous().index() + 1, written.last().index()));
        io.rename(temporary, path);
        final LogFile published = new LogFile(path, written.previous(), written.last());
        add(published);
        return published;
    }

    /** Fsyncs the log directory, which also makes the renames of an earlier, killed run durable. */
    public void sync() {
        if (io.exists(dir)) {
            io.forceDirectory(dir);
        }
    }

    /** Returns the files, damaged ones too, whose entries all lie after {@code afterIndex} and at or before {@code toIndex}. */
    public List<Path> filesWithin(final long afterIndex, final long toIndex) {
        return io.list(dir).stream().map(NAME::matcher).filter(Matcher::matches)
            .filter(parts -> Long.parseLong(parts.group(2)) > afterIndex && Long.parseLong(parts.group(3)) <= toIndex)
            .map(parts -> dir.resolve(parts.group())).toList();
    }

    public long writtenBytes() {
        return writtenBytes;
    }
}
