package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.History;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A read-only view of a backup directory: what its {@link CatalogFile} promises, and which of those restore points its files can deliver. Listing,
 * restore, retention and the checks of health all ask it. It judges a file by its presence and its header; {@code BackupVerifier} reads every byte.
 * Not thread-safe.
 */
public final class BackupCatalog {
    private final StorageIo io;
    private final Path dir;
    private final BackupInfo storedInfo;
    private final SnapshotArchive archive;
    private final NavigableMap<Long, SnapshotManifest> snapshots = new TreeMap<>();
    private final LogArchive log;
    /** Null if the file is missing or damaged, or is all that is left of a deleted backup. */
    private final CatalogFile storedCatalog;
    private final boolean isCatalogDamaged;
    /** The results of {@link #promised} and {@link #spans()}, or null before their first call. */
    private CatalogFile promised;
    private List<Span> spans;

    /** Reads the snapshot manifests and the log file headers in a backup directory. */
    public BackupCatalog(final StorageIo io, final Path dir, final ReadPace pace) {
        this(io, dir, new LogArchive(io, dir, pace));
    }

    /** The promises are read before the files, because a writer records a file only once it is there. */
    public BackupCatalog(final StorageIo io, final Path dir, final LogArchive log) {
        this.io = io;
        this.dir = dir;
        this.log = log;
        BackupDirectory.checkHasNoStore(io, dir);
        storedInfo = BackupInfo.read(io, dir);
        final boolean hasCatalog = io.exists(dir.resolve(CatalogFile.FILE_NAME));
        final CatalogFile found = CatalogFile.read(io, dir);
        isCatalogDamaged = hasCatalog && found == null;
        archive = new SnapshotArchive(new SnapshotContext().dir(dir).storageIo(io).conclude());
        final Map<SnapshotManifest, Boolean> hasFiles = new IdentityHashMap<>();
        for (final SnapshotManifest top : archive.list()) {
            if (archive.chain(top.name()).stream().allMatch(element -> hasFiles.computeIfAbsent(element, this::hasAllFiles))) {
                snapshots.put(top.index(), top);
            }
        }
        log.load();
        storedCatalog = found == null || isLeftOver(found) ? null : found;
    }

    /** The manifest has been read, if need be from the parity. */
    private boolean hasAllFiles(final SnapshotManifest manifest) {
        return manifest.files().stream().allMatch(file -> io.exists(dir.resolve(manifest.name()).resolve(file.name())));
    }

    Stream<Path> filesOf(final SnapshotManifest manifest) {
        return Stream.concat(Stream.of(SnapshotManifest.FILE_NAME), manifest.files().stream().map(SnapshotFile::name))
            .map(dir.resolve(manifest.name())::resolve);
    }

    /** A hidden file survives {@code rm -r DIR/*}, after which the directory may hold another backup. */
    private boolean isLeftOver(final CatalogFile found) {
        if (storedInfo == null) {
            return log.files().isEmpty() && new SnapshotVerifier(io).names(dir).isEmpty();
        }
        return storedInfo.inheritedIndex() == 0 && found.points().stream().anyMatch(point -> point.historyId() != storedInfo.historyId());
    }

    /** Returns true if the directory contains {@code backup.info}, which backups made by older releases lack. */
    public static boolean isBackup(final StorageIo io, final Path dir) {
        return io.exists(dir.resolve(BackupInfo.FILE_NAME));
    }

    /** Returns true if {@code backup.info}, the catalogue or a snapshot manifest identifies the history that the directory holds. */
    public boolean hasHistory() {
        return info() != null;
    }

    public boolean hasStoredInfo() {
        return storedInfo != null;
    }

    public SnapshotArchive archive() {
        return archive;
    }

    /** Returns what the backup has promised, whether or not its files are still there. */
    public CatalogFile promised() {
        if (promised == null) {
            promised = DerivedCatalog.of(this, storedCatalog);
        }
        return promised;
    }

    /** Returns the part of earlier promises that the files can keep, together with the entries that have been added. */
    public CatalogFile deliverable(final CatalogFile earlier) {
        final List<BackupPoint> points = earlier.points().stream().filter(point -> covers(point.index()))
            .map(point -> point.withSnapshot(snapshots.floorEntry(point.index()).getValue().name())).toList();
        return new CatalogFile(floorIndex(), earlier.committedIndex(), earlier.hasSeenFork(), earlier.sourceId(), earlier.prunedMs(),
            points, spans());
    }

    /** Returns the backups that can be restored, oldest first. */
    public List<BackupPoint> points() {
        return deliverable(promised()).points();
    }

    private boolean covers(final long index) {
        return spans().stream().anyMatch(span -> span.firstIndex() <= index && index <= span.lastIndex());
    }

    /** Returns true if the state at this entry is what was left of a damaged source. */
    public boolean isSalvaged(final long index) {
        return promised().points().stream().anyMatch(point -> point.index() == index && point.isSalvaged());
    }

    /** Returns the warning for a reader of a state that {@link #isSalvaged}. */
    public static String salvageWarning(final Path dir, final long index) {
        return dir + ": this backup was salvaged from a source with a damaged or missing log, so acknowledged writes after entry " + index +
            " may be missing";
    }

    /** Returns one line for each promise that the files cannot keep. */
    public List<String> problems() {
        final List<String> problems = new ArrayList<>();
        final String incomplete = snapshots.isEmpty() ? "there is no snapshot that can be restored" : incompleteReason();
        if (incomplete != null) {
            problems.add(dir + ": " + incomplete);
        }
        catalogDamage().ifPresent(problems::add);
        promised().missingFrom(spans()).forEach(lost -> problems.add(lossText(lost)));
        return problems;
    }

    public Optional<String> catalogDamage() {
        return Optional.of(dir.resolve(CatalogFile.FILE_NAME) + ": the catalogue is damaged, so it cannot show whether backups were lost")
            .filter(text -> isCatalogDamaged);
    }

    public String lossText(final LogGap lost) {
        return dir + ": entries " + lost.firstIndex() + " to " + lost.lastIndex() + " are no longer restore points, because files were deleted or " +
            "damaged";
    }

    public LogArchive log() {
        return log;
    }

    /** Returns the snapshots that have every file of their chain, keyed by their last log index. */
    public NavigableMap<Long, SnapshotManifest> snapshots() {
        return snapshots;
    }

    /**
     * Returns the record of the last completed backup. Without a readable {@code backup.info} it is derived from the other files, and is null if
     * they name no history either.
     */
    public BackupInfo info() {
        if (storedInfo != null) {
            return storedInfo;
        }
        final NavigableMap<Long, Long> histories = new TreeMap<>();
        archive.list().forEach(manifest -> histories.put(manifest.index(), History.of(manifest)));
        if (storedCatalog != null) {
            storedCatalog.points().forEach(point -> histories.put(point.index(), point.historyId()));
        }
        if (histories.isEmpty()) {
            return null;
        }
        final LogPoint end = snapshots.isEmpty() ? new LogPoint(histories.lastKey(), 0, 0, 0) : end();
        final long historyId = histories.lastEntry().getValue();
        // The end of the earlier history is unknown, so everything up to the first known entry of the current one is protected from retention.
        final long inheritedIndex =
            histories.keySet().stream().filter(index -> histories.get(index) != historyId).mapToLong(histories::higherKey).max().orElse(0);
        return new BackupInfo(historyId, inheritedIndex, end.index(), end.term(), 0, 0);
    }

    /** Returns log time minus wall-clock time, as of the last backup. */
    public long clockOffsetMs() {
        return hasHistory() ? info().clockOffsetMs() : 0;
    }

    /** Returns the last log entry that can be restored from this backup. */
    public LogPoint end() {
        return log.lastContiguous(LogPoint.of(snapshot(null)), Long.MAX_VALUE);
    }

    private SnapshotManifest snapshot(final String name) {
        if (storedInfo != null && storedInfo.index() > 0 && new SnapshotVerifier(io).names(dir).isEmpty()) {
            throw new SnapshotException(dir + ": its snapshots have been deleted; bring them back, or restore another backup");
        }
        return name == null && !snapshots.isEmpty() ? snapshots.lastEntry().getValue() : new SnapshotCopy(io, dir, dir).find(name);
    }

    /** Returns the ranges of consecutive entries that a restore can stop at, oldest first. */
    public List<Span> spans() {
        if (spans == null) {
            spans = spansFrom(floorIndex());
        }
        return spans;
    }

    /** Returns the index of the oldest snapshot of the present history that is offered. Older ones are only kept as bases or as the fallback. */
    public long floorIndex() {
        final Long index = storedCatalog == null ? null : snapshots.floorKey(storedCatalog.floorIndex());
        return index == null ? 0 : index;
    }

    public List<Span> spansFrom(final long floorIndex) {
        final List<Span> found = new ArrayList<>();
        final BackupInfo info = info();
        for (final SnapshotManifest manifest : snapshots.values()) {
            final boolean isBelowFloor = manifest.index() < floorIndex;
            if (isBelowFloor && History.of(manifest) == info.historyId()) {
                continue;
            }
            final long next = Objects.requireNonNullElse(snapshots.higherKey(manifest.index()), Long.MAX_VALUE);
            final LogPoint reached = log.reach(LogPoint.of(manifest), isBelowFloor ? Math.min(next, info.inheritedIndex()) : next);
            final boolean isJoined = !found.isEmpty() && found.get(found.size() - 1).lastIndex() + 1 >= manifest.index();
            final Span start = isJoined ? found.remove(found.size() - 1) : new Span(manifest.index(), manifest.timestampMs(), 0, 0);
            found.add(new Span(start.firstIndex(), start.firstMs(), reached.index(), reached.timestampMs()));
        }
        return found;
    }

    /** Reads all log files in full. Returns one message for each damaged file, and then the {@link #problems}. */
    public List<String> verifyLog() {
        final List<String> findings = new ArrayList<>();
        log.verify(0).forEach(path -> findings.add(path + ": this log file is damaged"));
        spans = null;
        findings.addAll(problems());
        return findings;
    }

    /** Plans a restore of exactly the named backup or snapshot, or of the newest state in the backup if {@code name} is null. */
    public Plan plan(final String name) {
        if (name != null) {
            return planNamed(BackupName.parse(name));
        }
        final SnapshotManifest snapshot = snapshot(null);
        final String problem = incompleteReason();
        if (problem != null) {
            throw new EngineException(dir + ": " + problem + "; to accept what is left, restore with --until " + end().index());
        }
        return plan(snapshot, end());
    }

    private Plan planNamed(final BackupName name) {
        final boolean isWholeSnapshot = archive.list().stream().anyMatch(top -> top.name().equals(name.toString())) &&
            archive.chain(name.snapshot()).stream().allMatch(this::hasAllFiles);
        // A backup outlives the snapshot in its name if the log leads to it from another.
        if (!isWholeSnapshot && points().stream().anyMatch(point -> point.index() == name.index())) {
            return planUntil(null, name.index());
        }
        if (name.hasLog()) {
            return planUntil(name.snapshot(), name.index());
        }
        final SnapshotManifest snapshot = snapshot(name.snapshot());
        if (snapshot.index() == 0) {
            throw new EngineException(omittedLog(name.snapshot()).orElse(dir + ": " + name + " is empty; name one of 'cairn backup --list'"));
        }
        return plan(snapshot, LogPoint.of(snapshot));
    }

    /** Describes what a restore leaves out if the name is not that of a backup, but of the snapshot that one starts from. */
    public Optional<String> omittedLog(final String name) {
        return points().stream().filter(point -> point.snapshot().equals(name)).findFirst().filter(point -> !point.name().equals(name))
            .map(point -> dir + ": " + name + " is only a snapshot, without the writes after it; to get them, restore " + point.name() +
                " or another of 'cairn backup --list'");
    }

    /** Returns the reason that the newest restorable state may be older than the last backup, or null if the backup is complete. */
    public String incompleteReason() {
        if (storedInfo != null) {
            return storedInfo.index() == 0 ? "no backup into this directory has finished" : !end().isBefore(
                storedInfo.index(), storedInfo.term()) ? null :
                "the last backup reached entry " + storedInfo.index() + ", but the files after entry " + end().index() + " are missing or damaged";
        }
        if (isBackup(io, dir) || storedCatalog != null || io.exists(dir.resolve(LogArchive.DIRECTORY))) {
            return BackupInfo.FILE_NAME + " is missing or damaged, so the backup may be incomplete";
        }
        if (archive.list().stream().anyMatch(manifest -> manifest.index() > snapshot(null).index())) {
            return "files of the newest snapshot are missing";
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
        final SnapshotManifest named = snapshot(name == null ? null : BackupName.parse(name).snapshot());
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

    /** Returns the last entry of the backup that is listed with exactly this time, or else the last entry logged at or before it. */
    public long indexAt(final Instant time) {
        snapshot(null);
        final long offsetMs = info().clockOffsetMs();
        final long timeMs = time.toEpochMilli();
        final List<Long> listed =
            promised().points().stream().filter(point -> point.takenMs() == timeMs || point.timestampMs() == timeMs).map(BackupPoint::index).toList();
        if (listed.size() > 1) {
            throw new EngineException(dir + ": " + time + " is the time of the backups at entries " + listed + "; restore until an index instead");
        }
        if (listed.size() == 1) {
            return listed.get(0);
        }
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
        if (spans().isEmpty()) {
            return new EngineException(dir + ": files of every snapshot are missing; bring them back, or restore another backup");
        }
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
