package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.replay.LogReplay;
import io.cairn.snapshot.ReadPace;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.time.Duration;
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
            .includeLog(includesLog).onWarning(warning -> counter.accept("pruning put off"));
    }

    /** Learns the rows of the entries that have reached any file since the last call. Those of earlier ones never change. */
    void observe() {
        final BackupCatalog catalog = new BackupCatalog(store.disk, dir, ReadPace.NONE);
        final Set<Long> held = new HashSet<>(catalog.snapshots().keySet());
        catalog.log().files().forEach(file -> LongStream.rangeClosed(file.previous().index() + 1, file.last().index()).forEach(held::add));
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
                assertTrue(store.timeMs - point.takenAt().toEpochMilli() >= retainFor.toMillis(), () -> point + " is gone too early");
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
        }
        final NavigableSet<Long> starts = new BackupCatalog(store.disk, dir, ReadPace.NONE).snapshots().navigableKeySet();
        for (final Backup.Range range : open().ranges()) {
            for (final long start : starts.subSet(range.firstIndex(), true, range.lastIndex(), true)) {
                checkEntries(start, Math.min(range.lastIndex(), Objects.requireNonNullElse(starts.higher(start), Long.MAX_VALUE) - 1));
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
