package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.storage.History;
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

/** What a backup directory holds, and which snapshot and entries make up a requested state. It only reads. One thread. */
public final class BackupCatalog {
    private final StorageIo io;
    private final Path dir;
    private final BackupInfo stored;
    private final SnapshotArchive archive;
    private final NavigableMap<Long, SnapshotManifest> snapshots = new TreeMap<>();
    private final LogArchive log;

    /** Reads the manifests and the headers of the log files. */
    public BackupCatalog(final StorageIo io, final Path dir, final ReadPace pace) {
        this.io = io;
        this.dir = dir;
        stored = BackupInfo.read(io, dir);
        archive = new SnapshotArchive(new SnapshotContext().dir(dir).storageIo(io).conclude());
        archive.list().forEach(manifest -> snapshots.put(manifest.index(), manifest));
        log = new LogArchive(io, dir, pace);
    }

    /** @return whether a backup of this release has written the directory. */
    public static boolean isBackup(final StorageIo io, final Path dir) {
        return io.exists(dir.resolve(BackupInfo.FILE_NAME));
    }

    /** @return whether {@code backup.info} or a manifest says which history the directory holds. */
    public boolean hasHistory() {
        return stored != null || !snapshots.isEmpty();
    }

    LogArchive log() {
        return log;
    }

    /** By index. */
    NavigableMap<Long, SnapshotManifest> snapshots() {
        return snapshots;
    }

    /** The last completed backup, derived from the files where {@code backup.info} does not say; null if there is nothing to go by. */
    BackupInfo info() {
        if (stored != null || snapshots.isEmpty()) {
            return stored;
        }
        final LogPoint end = end();
        final long historyId = History.of(snapshots.lastEntry().getValue());
        // Where the earlier history ended is unknown, so everything up to the first snapshot of this one is kept.
        final long inheritedIndex = snapshots.values().stream().filter(manifest -> History.of(manifest) != historyId)
            .mapToLong(manifest -> snapshots.higherKey(manifest.index())).max().orElse(0);
        return new BackupInfo(historyId, inheritedIndex, end.index(), end.term(), 0, 0);
    }

    /** The last entry that can be restored. */
    LogPoint end() {
        return log.reach(LogPoint.of(snapshot(null)), Long.MAX_VALUE);
    }

    private SnapshotManifest snapshot(final String name) {
        return name == null && !snapshots.isEmpty() ? snapshots.lastEntry().getValue() : new SnapshotCopy(io, dir, dir).find(name);
    }

    /** @return the runs of consecutive entries that can be restored, oldest first. */
    public List<Span> spans() {
        final List<Span> spans = new ArrayList<>();
        for (final SnapshotManifest manifest : snapshots.values()) {
            final Long next = snapshots.higherKey(manifest.index());
            final LogPoint reached = log.reach(LogPoint.of(manifest), next == null ? Long.MAX_VALUE : next);
            final boolean isJoined = !spans.isEmpty() && spans.get(spans.size() - 1).lastIndex() + 1 >= manifest.index();
            final Span start = isJoined ? spans.remove(spans.size() - 1) : new Span(manifest.index(), manifest.timestampMs(), 0, 0);
            spans.add(new Span(start.firstIndex(), start.firstMs(), reached.index(), reached.timestampMs()));
        }
        return spans;
    }

    /** @return one line for each damaged log file, and one if the last backup is incomplete. Reads every byte of the log. */
    public List<String> verifyLog() {
        final List<String> findings = new ArrayList<>();
        log.verify(0).forEach(path -> findings.add(path + ": this log file is damaged"));
        final String problem = snapshots.isEmpty() ? null : incompleteness();
        if (problem != null) {
            findings.add(dir + ": " + problem);
        }
        return findings;
    }

    /** @param name of a snapshot, to restore exactly its state; null for everything in the backup. */
    public Plan plan(final String name) {
        final SnapshotManifest snapshot = snapshot(name);
        if (name != null) {
            return plan(snapshot, LogPoint.of(snapshot));
        }
        final String problem = incompleteness();
        if (problem != null) {
            throw new EngineException(dir + ": " + problem + "; to accept what is left, restore with --until " + end().index());
        }
        return plan(snapshot, end());
    }

    /** Why the newest readable state may be older than the last backup; null if it is not. */
    private String incompleteness() {
        if (stored != null) {
            return stored.index() == 0 ? "no backup into this directory has finished" : !end().isBefore(stored.index(), stored.term()) ? null :
                "the last backup reached entry " + stored.index() + ", but the files after entry " + end().index() + " are missing or damaged";
        }
        if (isBackup(io, dir) || io.exists(dir.resolve(LogArchive.DIRECTORY))) {
            return BackupInfo.FILE_NAME + " is missing or damaged, so the backup may be incomplete";
        }
        return archive.findings().stream().filter(finding -> finding.snapshot().compareTo(snapshot(null).name()) > 0).findFirst()
            .map(finding -> "the newest snapshot cannot be read (" + finding + ")").orElse(null);
    }

    /** @param name of the snapshot to start from; null for the nearest. */
    public Plan planUntil(final String name, final long index) {
        final SnapshotManifest named = snapshot(name);
        final Long nearest = snapshots.floorKey(index);
        final SnapshotManifest snapshot = name != null || nearest == null ? named : snapshots.get(nearest);
        final LogPoint reached = log.reach(LogPoint.of(snapshot), index);
        if (reached.index() == index) {
            return plan(snapshot, reached);
        }
        if (name != null) {
            throw new EngineException(dir + ": the log in this backup does not lead from snapshot " + name + " to entry " + index +
                "; name another snapshot, or none");
        }
        throw notCovered("entry " + index, span -> span.lastIndex() < index);
    }

    /** @return the last entry logged at or before a time. */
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
            throw notCovered(time.toString(), span -> span.lastMs() < timeMs);
        }
        return byLogTime;
    }

    private static String describe(final long index) {
        return index < 0 ? "outside the backup" : "entry " + index;
    }

    /** −1 unless the backup shows that no later entry was logged before that time. */
    private long indexAtLogTime(final long timeMs) {
        for (final SnapshotManifest manifest : snapshots.descendingMap().values()) {
            if (manifest.timestampMs() <= timeMs) {
                final Long next = snapshots.higherKey(manifest.index());
                final LogPoint found = log.reachTime(LogPoint.of(manifest), next == null ? Long.MAX_VALUE : next - 1, timeMs);
                final boolean isNextKnown = snapshots.containsKey(found.index() + 1) || !log.following(found, found.index() + 1).isEmpty();
                final boolean wasIdle = next == null && found.index() >= info().index() && timeMs <= info().currentAtMs() + info().clockOffsetMs();
                return isNextKnown || wasIdle || found.timestampMs() == timeMs ? found.index() : -1;
            }
        }
        return -1;
    }

    private EngineException notCovered(final String what, final Predicate<Span> isEarlier) {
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

    /** Consecutive entries, both ends included, with their log times. */
    public record Span(long firstIndex, long firstMs, long lastIndex, long lastMs) {
    }

    /** A state to restore: a snapshot, and the last entry to append after it with its log time. */
    public record Plan(SnapshotManifest snapshot, long index, long timestampMs) {
    }
}
