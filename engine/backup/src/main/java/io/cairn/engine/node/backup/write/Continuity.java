package io.cairn.engine.node.backup.write;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupInfo;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.CatalogFile;
import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogFile;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.LogSource;
import io.cairn.engine.node.backup.SourceId;
import io.cairn.engine.storage.History;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether a source may add to a backup. It must have the backup's history id and its entries. The id alone proves nothing, because a volume
 * that is rolled back keeps it and then uses the same indices for other entries.
 *
 * <p>A chain checksum covers all earlier entries, so one comparison at the newest entry that both sides have proves the rest. If the source has
 * compacted that entry, it has no log that could replace the backup's, and only its snapshots are left to compare. Not thread-safe.
 */
final class Continuity {
    /** How the source's log relates to an entry of the backup. */
    enum Match {
        SAME, DIFFERENT, UNKNOWN
    }

    private final StorageIo io;
    private final Path dir;
    private final BackupCatalog backup;
    private final LogSource log;
    private final List<SnapshotManifest> incoming;

    /** @param incoming the source's newest snapshot and its bases, oldest first. */
    Continuity(final BackupOptions options, final BackupCatalog backup, final LogSource log, final List<SnapshotManifest> incoming) {
        io = options.io();
        dir = options.directory();
        this.backup = backup;
        this.log = log;
        this.incoming = incoming;
    }

    static Match match(final LogSource log, final LogPoint point) {
        if (point.index() > 0) {
            final DirectBuffer same = log.read(point.index(), point.index());
            if (same.capacity() > 0) {
                return same.getInt(RecordDescriptor.CHAIN_OFFSET) == point.chain() ? Match.SAME : Match.DIFFERENT;
            }
        }
        final DirectBuffer next = log.read(point.index() + 1, point.index() + 1);
        if (next.capacity() == 0) {
            return Match.UNKNOWN;
        }
        return new EntryCursor(point).wrap(next).next() ? Match.SAME : Match.DIFFERENT;
    }

    static LogFollower.EndedException forkError(final Path dir, final long index) {
        return new LogFollower.EndedException(dir + " holds backups of another history: the source's log differs at entry " + index +
            " (it was rolled back or replaced), and the backup may have the only copy of those writes; keep it, and name another directory");
    }

    /** Returns true if nothing was ever restorable from the directory, so that any source may start over in it. */
    boolean isUnused() {
        final BackupInfo info = backup.info();
        return backup.snapshots().isEmpty() && (info == null ? backup.log().files().isEmpty() : info.index() == 0);
    }

    /** Refuses another history, unless it was restored from the backup's last entry. Returns the record to continue from. */
    BackupInfo checkHistory(final long historyId, final long clockOffsetMs) {
        final BackupInfo info = backup.info();
        final boolean isSameHistory = info != null && info.historyId() == historyId;
        if (info == null || isUnused()) {
            // An interrupted first run of the same history may have left only old chain files that the source has since cleaned away.
            if (!isSameHistory) {
                checkUnreadable();
            }
            return new BackupInfo(historyId, 0, 0, 0, 0, clockOffsetMs);
        }
        if (isSameHistory) {
            return info;
        }
        final LogPoint end = backup.snapshots().isEmpty() ? null : backup.end();
        final boolean hasLastEntry = end != null && end.index() >= Math.max(info.index(), lastCommitted().index());
        if (!hasLastEntry || !sourceHas(end)) {
            throw new LogFollower.EndedException(dir + " holds backups of history " + History.name(info.historyId()) +
                ", and the source has history " + History.name(historyId) + " (another cluster or node, or a restored one); name another directory");
        }
        return new BackupInfo(historyId, end.index(), end.index(), end.term(), info.currentAtMs(), info.clockOffsetMs());
    }

    private boolean sourceHas(final LogPoint point) {
        return incoming.stream().map(LogPoint::of).anyMatch(point::equals) || match(log, point) == Match.SAME;
    }

    /** Refuses a directory whose snapshots are all unrestorable, unless one has the name of a snapshot of the source. */
    private void checkUnreadable() {
        final List<String> names = new SnapshotVerifier(io).names(dir);
        if (!names.isEmpty() && incoming.stream().map(SnapshotManifest::name).noneMatch(names::contains)) {
            throw new EngineException(dir + ": its snapshots are damaged or incomplete, and may belong to another history; name another directory");
        }
    }

    /** Returns the newest committed entry in any file of the backup, whether or not a restore reaches it. */
    LogPoint lastCommitted() {
        final long committedIndex = backup.promised().committedIndex();
        final Stream<LogPoint> ofLog = committedIndex == CatalogFile.ALL_COMMITTED ? backup.log().files().stream().map(LogFile::last) :
            Stream.ofNullable(backup.log().pointAt(committedIndex));
        return Stream.concat(ofLog, backup.archive().list().stream().map(LogPoint::of))
            .reduce(LogPoint.ORIGIN, (newest, point) -> point.isBefore(newest.index(), newest.term()) ? newest : point);
    }

    /** Refuses a source, which is known to reach {@code sourceEnd}, if it has other entries than the backup. */
    void checkEntries(final LogPoint sourceEnd) {
        final LogPoint held = lastCommitted();
        final Match match = sourceEnd.index() > held.index() ? match(log, held) : Match.UNKNOWN;
        if (match == Match.DIFFERENT) {
            throw forkError(dir, held.index());
        }
        if (match == Match.UNKNOWN) {
            Stream.concat(incoming.stream().map(LogPoint::of), Stream.of(sourceEnd)).filter(point -> contradicts(point, held)).findFirst()
                .ifPresent(point -> {
                    throw forkError(dir, Math.min(point.index(), held.index()));
                });
        }
    }

    /** Refuses a source that may be one that was refused before. Returns true if later sources must still be checked in this way. */
    boolean checkEarlierFork(final long sourceId) {
        if (!backup.promised().hasSeenFork() || sourceHas(lastCommitted())) {
            return false;
        }
        if (sourceId == SourceId.UNKNOWN || sourceId != backup.promised().sourceId()) {
            throw new LogFollower.EndedException(dir + " has refused a source with another history before, and this one cannot show that it has " +
                "entry " + lastCommitted().index() + "; the backup may have the only copy of some writes: keep it, and name another directory");
        }
        return true;
    }

    /** In one history, neither terms nor log times fall, and an index and a term name one entry. */
    private boolean contradicts(final LogPoint ofSource, final LogPoint held) {
        if (ofSource.index() > held.index()) {
            return ofSource.term() < held.term();
        }
        if (ofSource.index() == held.index()) {
            return !ofSource.isSameEntry(held);
        }
        final LogPoint own = backup.log().pointAt(ofSource.index());
        final boolean isOtherEntry = own != null && own.term() == ofSource.term() && !own.isSameEntry(ofSource);
        return isOtherEntry || ofSource.term() > held.term() || ofSource.timestampMs() > held.timestampMs();
    }
}
