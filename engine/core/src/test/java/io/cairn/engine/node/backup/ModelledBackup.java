package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.replay.LogReplay;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import static io.cairn.engine.node.backup.BackupRig.DATA;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** One backup directory of a {@link ModelledStore}, with the rows that each of its restore points had when it was first listed. */
final class ModelledBackup {
    final Path dir;
    final NavigableMap<Long, Map<Long, Integer>> expected = new TreeMap<>();
    /** True once the source has lost entries or changed its history, so that this directory may refuse it. */
    boolean mayRefuse;

    /** The true time of each backup that was taken with a wrong clock, by its listed time. */
    private final Map<Instant, Long> trueTimesMs = new HashMap<>();
    /** The name that each backup had when it was first listed. */
    private final Map<Long, String> firstNames = new HashMap<>();
    private final ModelledStore store;
    private final Consumer<String> counter;
    private final int retain;
    private final Duration retainFor;
    private final boolean includesLog;

    ModelledBackup(final ModelledStore store, final Path dir, final Random random, final Consumer<String> counter) {
        this.store = store;
        this.dir = dir;
        this.counter = counter;
        retain = random.nextInt(3) == 0 ? 0 : 2 + random.nextInt(3);
        retainFor = Duration.ofDays(random.nextInt(3) == 0 ? 7 : 0);
        includesLog = random.nextBoolean();
    }

    Backup open() {
        return EngineAccess.backup(store.disk, dir, () -> store.timeMs, store.disk::randomId).retain(retain).retainFor(retainFor)
            .includeLog(includesLog).onWarning(warning -> counter.accept("warnings"));
    }

    /** Runs one job with a clock that is off by a month, and by more than two intervals. Does nothing while an earlier one's time is recorded. */
    void withWrongClock(final int sign, final Consumer<Backup> job) {
        final List<Instant> times = open().points().stream().map(Backup.Point::takenAt).toList();
        final boolean wasPrunedAhead = new BackupCatalog(store.disk, dir, ReadPace.NONE).promised().prunedMs() > store.timeMs;
        if (!wasPrunedAhead && times.stream().noneMatch(trueTimesMs::containsKey)) {
            final long errorMs = sign * IntStream.range(1, times.size()).mapToLong(i -> Duration.between(times.get(i - 1), times.get(i)).toMillis())
                .reduce(Duration.ofDays(30).toMillis(), (mostMs, intervalMs) -> Math.max(mostMs, 2 * intervalMs + 1));
            counter.accept("runs with a wrong clock");
            job.accept(EngineInternals.clock(open(), () -> store.timeMs + errorMs));
            trueTimesMs.put(Instant.ofEpochMilli(store.timeMs + errorMs), store.timeMs);
        }
    }

    /** Learns the rows of the entries that have reached any file since the last call. Those of earlier ones never change. */
    void observe() {
        final BackupCatalog catalog = new BackupCatalog(store.disk, dir, ReadPace.NONE);
        final Set<Long> held = new HashSet<>(catalog.snapshots().keySet());
        catalog.log().files().forEach(file -> LongStream.rangeClosed(file.previous().index() + 1, file.last().index()).forEach(held::add));
        catalog.points().forEach(point -> firstNames.putIfAbsent(point.index(), point.name()));
        expected.keySet().retainAll(held);
        held.forEach(index -> expected.putIfAbsent(index, store.timeline.floorEntry(index).getValue()));
    }

    /** Checks that of the earlier backups, those that the retention keeps are still listed. */
    void checkRetention(final List<Backup.Point> before, final boolean mayHaveBeenFull) {
        final List<Backup.Point> after = open().points();
        for (final Backup.Point point : before) {
            if (after.stream().noneMatch(kept -> kept.index() == point.index())) {
                final List<Backup.Point> newer = after.stream().filter(kept -> kept.index() > point.index()).toList();
                assertTrue(retain > 0 || !retainFor.isZero(), () -> point + " is gone without a retention");
                assertTrue(newer.size() >= Math.max(2, retain) - (mayHaveBeenFull ? 1 : 0), () -> point + " is gone; left are " + after);
                final long takenMs = trueTimesMs.getOrDefault(point.takenAt(), point.takenAt().toEpochMilli());
                assertTrue(store.timeMs - takenMs >= retainFor.toMillis(), () -> point + " is gone too early");
                counter.accept("backups pruned");
            }
        }
    }

    /** Restores onto another disk, compares the rows with the model, and returns the last index. */
    long checkRestore(final Function<EngineContext, Backup.Restored> restore) {
        observe();
        final Map<Long, Map<Long, Integer>> atStart = new HashMap<>(expected);
        try (SimulatedStorageIo other = new SimulatedStorageIo(1)) {
            final long index = restore.apply(store.context(other, DATA)).index();
            assertEquals(atStart.get(index), ModelledStore.rowsIn(other, DATA), "the rows restored at entry " + index);
            counter.accept("successful restores");
            return index;
        }
    }

    /** Restores every listed backup, and reads every listed entry in place. */
    void checkAllPoints() {
        observe();
        for (final Backup.Point point : open().points()) {
            assertEquals(point.index(), checkRestore(context -> open().restoreUntil(context, null, point.index())));
            checkPrinted(point);
        }
        final NavigableSet<Long> starts = new BackupCatalog(store.disk, dir, ReadPace.NONE).snapshots().navigableKeySet();
        for (final Backup.Range range : open().ranges()) {
            for (final long start : starts.subSet(range.firstIndex(), true, range.lastIndex(), true)) {
                checkEntries(start, Math.min(range.lastIndex(), Objects.requireNonNullElse(starts.higher(start), Long.MAX_VALUE) - 1));
            }
        }
    }

    /** Restores by the name, and resolves the times, that the commands print. */
    private void checkPrinted(final Backup.Point point) {
        try (SimulatedStorageIo other = new SimulatedStorageIo(1)) {
            open().restore(store.context(other, DATA), firstNames.get(point.index()));
            assertEquals(expected.get(point.index()), ModelledStore.rowsIn(other, DATA), point::toString);
            counter.accept("restores by name");
        }
        final BackupCatalog catalog = new BackupCatalog(store.disk, dir, ReadPace.NONE);
        assertEquals(point.index(), catalog.plan(point.name()).index());
        for (final Instant time : List.of(point.time(), point.takenAt())) {
            final long timeMs = time.toEpochMilli();
            if (catalog.promised().points().stream().filter(any -> any.takenMs() == timeMs || any.timestampMs() == timeMs).count() > 1) {
                BackupRig.assertRefused("restore until an index", () -> catalog.indexAt(time));
                counter.accept("times shared by two backups");
            } else {
                assertEquals(point.index(), catalog.indexAt(time), point::toString);
                counter.accept("listed times resolved");
            }
        }
    }

    private void checkEntries(final long firstIndex, final long lastIndex) {
        try (LogReplay replay = LogReplay.open(ModelledStore.replayContext(store.disk, dir).from(firstIndex).to(lastIndex))) {
            for (long index = firstIndex; index <= lastIndex; index++) {
                while (replay.index() < index) {
                    assertTrue(replay.next());
                }
                assertEquals(expected.get(index), ModelledStore.rowsOf(replay.readView(0)), "the rows at entry " + index);
                counter.accept("entries compared");
            }
        }
    }
}
