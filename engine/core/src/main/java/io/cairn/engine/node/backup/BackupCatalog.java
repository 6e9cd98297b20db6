package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.History;
import io.cairn.snapshot.ReadPace;
import io.cairn.snapshot.SnapshotArchive;
import io.cairn.snapshot.SnapshotContext;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A read-only index of a backup directory. It determines which snapshot and log entries are needed to restore a requested state. Not thread-safe. */
public final class BackupCatalog {
    private final StorageIo io;
    private final Path dir;
    private final BackupInfo storedInfo;
    private final SnapshotArchive archive;
    private final NavigableMap<Long, SnapshotManifest> snapshots = new TreeMap<>();
    private final LogArchive log;

    /** Reads the snapshot manifests and the log file headers in a backup directory. */
    public BackupCatalog(final StorageIo io, final Path dir, final ReadPace pace) {
        this.io = io;
        this.dir = dir;
        BackupDirectory.checkHasNoStore(io, dir);
        storedInfo = BackupInfo.read(io, dir);
        archive = new SnapshotArchive(new SnapshotContext().dir(dir).storageIo(io).conclude());
        archive.list().forEach(manifest -> snapshots.put(manifest.index(), manifest));
        log = new LogArchive(io, dir, pace);
    }

    /** Returns true if the directory contains {@code backup.info}, which backups made by older releases lack. */
    public static boolean isBackup(final StorageIo io, final Path dir) {
        return io.exists(dir.resolve(BackupInfo.FILE_NAME));
    }

    /** Returns true if {@code backup.info} or a snapshot manifest identifies the history that the directory holds. */
    public boolean hasHistory() {
        return storedInfo != null || !snapshots.isEmpty();
    }

    LogArchive log() {
        return log;
    }

    /** Returns the backup's snapshots, keyed by their last log index. */
    NavigableMap<Long, SnapshotManifest> snapshots() {
        return snapshots;
    }

    /**
     * Returns the record of the last completed backup. Without a readable {@code backup.info} it is derived from the files, and is null if there are
     * no snapshots either.
     */
    BackupInfo info() {
        if (storedInfo != null || snapshots.isEmpty()) {
            return storedInfo;
        }
        final LogPoint end = end();
        final long historyId = History.of(snapshots.lastEntry().getValue());
        // The end of the earlier history is unknown, so everything up to the first snapshot of the current history is protected from retention.
        final long inheritedIndex = snapshots.values().stream().filter(manifest -> History.of(manifest) != historyId)
            .mapToLong(manifest -> snapshots.higherKey(manifest.index())).max().orElse(0);
        return new BackupInfo(historyId, inheritedIndex, end.index(), end.term(), 0, 0);
    }

    /** Returns log time minus wall-clock time, as of the last backup. */
    public long clockOffsetMs() {
        return hasHistory() ? info().clockOffsetMs() : 0;
    }

    /** Returns the last log entry that can be restored from this backup. */
    LogPoint end() {
        return log.lastContiguous(LogPoint.of(snapshot(null)), Long.MAX_VALUE);
    }

    private SnapshotManifest snapshot(final String name) {
        return name == null && !snapshots.isEmpty() ? snapshots.lastEntry().getValue() : new SnapshotCopy(io, dir, dir).find(name);
    }

    /** Returns the ranges of consecutive entries that a restore can stop at, oldest first. */
    public List<Span> spans() {
        final List<Span> spans = new ArrayList<>();
        for (final SnapshotManifest manifest : snapshots.values()) {
            final Long next = snapshots.higherKey(manifest.index());
            final LogPoint reached = log.lastContiguous(LogPoint.of(manifest), next == null ? Long.MAX_VALUE : next);
            final boolean isJoined = !spans.isEmpty() && spans.get(spans.size() - 1).lastIndex() + 1 >= manifest.index();
            final Span start = isJoined ? spans.remove(spans.size() - 1) : new Span(manifest.index(), manifest.timestampMs(), 0, 0);
            spans.add(new Span(start.firstIndex(), start.firstMs(), reached.index(), reached.timestampMs()));
        }
        return spans;
    }

    /** Reads all log files in full. Returns one message for each damaged file, and one more if the last backup is incomplete. */
    public List<String> verifyLog() {
        final List<String> findings = new ArrayList<>();
        log.verify(0).forEach(path -> findings.add(path + ": this log file is damaged"));
        final String problem = snapshots.isEmpty() ? null : incompleteReason();
        if (problem != null) {
            findings.add(dir + ": " + problem);
        }
        return findings;
    }

    /** Plans a restore of exactly the named snapshot, or of the newest state in the backup if {@code name} is null. */
    public Plan plan(final String name) {
        final SnapshotManifest snapshot = snapshot(name);
        if (name != null) {
            return plan(snapshot, LogPoint.of(snapshot));
        }
        final String problem = incompleteReason();
        if (problem != null) {
            throw new EngineException(dir + ": " + problem + "; to accept what is left, restore with --until " + end().index());
        }
        return plan(snapshot, end());
    }

    /** Returns the reason that the newest restorable state may be older than the last backup, or null if the backup is complete. */
    private String incompleteReason() {
        if (storedInfo != null) {
            return storedInfo.index() == 0 ? "no backup into this directory has finished" : !end().isBefore(
                storedInfo.index(), storedInfo.term()) ? null :
                "the last backup reached entry " + storedInfo.index() + ", but the files after entry " + end().index() + " are missing or damaged";
        }
        if (isBackup(io, dir) || io.exists(dir.resolve(LogArchive.DIRECTORY))) {
            return BackupInfo.FILE_NAME + " is missing or damaged, so the backup may be incomplete";
        }
        return archive.findings().stream().filter(finding -> finding.snapshot().compareTo(snapshot(null).name()) > 0).findFirst()
            .map(finding -> "the newest snapshot cannot be read (" + finding + ")").orElse(null);
    }

    /**
     * Plans a restore up to the entry at {@code index}.
     *
     * @param name the snapshot to start from, or null for the newest one at or before that entry.
     */
    public Plan planUntil(final String name, final long index) {
        final SnapshotManifest named = snapshot(name);
        final Long nearest = snapshots.floorKey(index);
        final SnapshotManifest snapshot = name != null || nearest == null ? named : snapshots.get(nearest);
        final LogPoint reached = log.lastContiguous(LogPoint.of(snapshot), index);
        if (reached.index() == index) {
            return plan(snapshot, reached);
        }
        if (name != null) {
            throw new EngineException(dir + ": the log in this backup does not lead from snapshot " + name + " to entry " + index +
                "; name another snapshot, or none");
        }
        throw notCoveredError("entry " + index, span -> span.lastIndex() < index);
    }

    /** Returns the index of the last entry logged at or before the given time. */
    public long indexAt(final Instant time) {
        snapshot(null);
        final long offsetMs = info().clockOffsetMs();
        final long timeMs = time.toEpochMilli();
        final long byLogTime = indexAtLogTime(timeMs);
        final long byWallClock = offsetMs == 0 ? byLogTime : indexAtLogTime(timeMs + offsetMs);
        if (byLogTime != byWallClock) {
            throw new EngineException(dir + ": log time differed from the wall clock by " + offsetMs + " ms, so " + time + " is " +
                describe(byLogTime) + " by log time and " + describe(byWallClock) + " by the wall clock; restore until an index instead");
        }
        if (byLogTime < 0) {
            throw notCoveredError(time.toString(), span -> span.lastMs() < timeMs);
        }
        return byLogTime;
    }

    private static String describe(final long index) {
        return index < 0 ? "outside the backup" : "entry " + index;
    }

    /** Returns the last entry at or before a log time, or −1 if the backup cannot rule out that a later entry was also logged by then. */
    private long indexAtLogTime(final long timeMs) {
        for (final SnapshotManifest manifest : snapshots.descendingMap().values()) {
            if (manifest.timestampMs() <= timeMs) {
                final Long next = snapshots.higherKey(manifest.index());
                final LogPoint found = log.lastContiguousUntil(LogPoint.of(manifest), next == null ? Long.MAX_VALUE : next - 1, timeMs);
                final boolean isNextKnown = snapshots.containsKey(found.index() + 1) || !log.filesAfter(found, found.index() + 1).isEmpty();
                final boolean wasIdle = next == null && found.index() >= info().index() && timeMs <= info().currentAtMs() + info().clockOffsetMs();
                return isNextKnown || wasIdle || found.timestampMs() == timeMs ? found.index() : -1;
            }
        }
        return -1;
    }

    private EngineException notCoveredError(final String what, final Predicate<Span> isEarlier) {
        final List<Span> spans = spans();
        final int earlier = (int)spans.stream().filter(isEarlier).count();
        final List<String> nearest = new ArrayList<>();
        if (earlier > 0) {
            nearest.add(spans.get(earlier - 1).lastIndex() + " (" + Instant.ofEpochMilli(spans.get(earlier - 1).lastMs()) + ")");
        }
        if (earlier < spans.size()) {
            nearest.add(spans.get(earlier).firstIndex() + " (" + Instant.ofEpochMilli(spans.get(earlier).firstMs()) + ")");
        }
        final String where = earlier == 0 ? "before the start" : earlier == spans.size() ? "after the end" : "in a gap in the log";
        return new EngineException(
            dir + ": " + what + " is " + where + " of this backup; the nearest entry that can be restored is " + String.join(" or ", nearest));
    }

    private static Plan plan(final SnapshotManifest snapshot, final LogPoint last) {
        return new Plan(snapshot, last.index(), last.timestampMs());
    }

    /** An inclusive range of consecutive entries, with the timestamps of the first and the last. */
    public record Span(long firstIndex, long firstMs, long lastIndex, long lastMs) {
    }

    /** Describes a restore: the snapshot to start from, and the index and timestamp of the last entry to append after it. */
    public record Plan(SnapshotManifest snapshot, long index, long timestampMs) {
    }
}
