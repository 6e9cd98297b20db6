package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.BackupFollower;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.node.backup.retention.BackupPruner;
import io.cairn.engine.node.backup.source.BackupSession;
import io.cairn.engine.node.backup.write.CommittedLog;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.CloseHelper;
import org.agrona.collections.MutableInteger;
import org.agrona.collections.MutableLong;
import org.agrona.collections.MutableReference;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** One seed of {@link BackupModelTest}. Each day the store gets writes and one other event. The follower's two threads are stepped by hand. */
final class OperatorMonths implements AutoCloseable {
    private static final int DAYS = 60;
    private static final long SNAPSHOT_BYTES = 30_000;
    private static final long NOTICE_MS = 30_000;
    private static final Path CHECKPOINT = Path.of("/checkpoint");

    final List<String> trace = new ArrayList<>();

    private final Random random;
    private final Map<String, Long> counts;
    private final ModelledStore store;
    private ModelledBackup backup;
    private BackupFollower follower;
    /** True if the follower's source is one engine, with which it must be closed. */
    private boolean followsEngine;
    private CommittedLog followedLog;
    /** An image of the source's volume with the model and the number of members at that time, or null. */
    private SimulatedStorageIo image;
    private Map<Long, Map<Long, Integer>> imageTimeline;
    private int imageSize;
    private boolean isFull;
    private boolean wasFull;
    private boolean hasDeleted;

    OperatorMonths(final long seed, final Map<String, Long> counts) {
        this.counts = counts;
        random = new Random(new SplittableRandom(seed).nextLong());
        store = new ModelledStore(random);
    }

    private void count(final String what) {
        counts.merge(what, 1L, Long::sum);
    }

    private void note(final String event) {
        count(event);
        trace.add(event);
    }

    void run() {
        note((store.isCluster ? "clusters" : "single nodes") + (store.isSpread ? " with wal.dir" : " without wal.dir"));
        store.start();
        useNewDirectory();
        final List<Runnable> events = List.of(this::backUp, this::backUp, this::backUp, this::backUp, this::restartFollower, this::restartFollower,
            this::stopFollower, this::snapshot, this::snapshot, this::snapshot, this::checkpoint, this::restoreSlowly, this::rollBack,
            this::restoreSource, this::failOver, this::deleteFile, this::deleteFile, this::fillVolume, this::kill, this::prune,
            this::useWrongClock, this::refuseDeletion);
        for (int day = 0; day < DAYS; day++) {
            final ModelledBackup morning = backup;
            final List<Backup.Point> before = backup.open().points();
            store.sleep(TimeUnit.DAYS.toMillis(1));
            write();
            events.get(random.nextInt(events.size())).run();
            follow();
            backup.observe();
            if (backup == morning && !hasDeleted) {
                backup.checkRetention(before, wasFull);
            }
            assertEquals(store.rows(), ModelledStore.rowsOf(EngineAccess.view(store.member(store.leader()))), "the rows of the source");
        }
        backup.checkAllPoints();
    }

    private void write() {
        store.write();
        count("rounds of writes");
    }

    private void useNewDirectory() {
        if (backup != null) {
            backup.checkAllPoints();
            DirectoryTree.delete(store.disk, backup.dir);
        }
        backup = new ModelledBackup(store, Path.of("/backup-" + trace.size()), random, this::count);
        wasFull = false;
        hasDeleted = false;
    }

    /** Runs an action that may fail only for a full volume or a changed source. Returns true if it has succeeded. */
    private boolean attempt(final Runnable action) {
        try {
            action.run();
            return true;
        } catch (final EngineException | SnapshotException | StorageException failure) {
            trace.add("(" + failure.getMessage() + ")");
            if (isFull && BackupPruner.isVolumeFull(failure, backup.dir)) {
                count("failures on a full volume");
                return false;
            }
            final boolean hasLostIdentity = !new BackupCatalog(store.disk, backup.dir, ReadPace.NONE).hasHistory();
            final boolean isRefusal = (backup.mayRefuse || hasLostIdentity) && failure.getMessage().contains("another directory");
            if (!isRefusal && !(hasDeleted && failure.getMessage().contains("deleted or unmounted"))) {
                throw failure;
            }
            note("sources refused");
            useNewDirectory();
            return false;
        }
    }

    private Source anySource() {
        if (store.isCluster) {
            return random.nextBoolean() ? Source.SESSION : Source.ENGINE;
        }
        return random.nextInt(3) == 0 ? Source.ENGINE : Source.DIRECTORY;
    }

    private void take(final Backup target, final Source source, final int id) {
        if (source == Source.DIRECTORY) {
            withoutChangeToSource(() -> target.take(store.directory(id), store.snapshots(id)));
        } else {
            EngineAccess.takeBackup(target, store.member(id), source == Source.SESSION, store::step);
        }
    }

    private void withoutChangeToSource(final Runnable action) {
        final Map<Path, Long> before = BackupRig.fingerprints(store.disk, file -> file.startsWith(ModelledStore.ROOT));
        action.run();
        assertEquals(before, BackupRig.fingerprints(store.disk, file -> file.startsWith(ModelledStore.ROOT)), "the files of the source");
    }

    private int anyMember() {
        store.leader();
        return random.nextInt(store.size());
    }

    private void backUp() {
        if (follower != null) {
            follow();
            return;
        }
        final Source source = anySource();
        note("backups of " + source);
        if (attempt(() -> take(backup.open(), source, anyMember()))) {
            checkCurrent();
            assertEquals(List.of(), new BackupCatalog(store.disk, backup.dir, ReadPace.NONE).problems());
        }
    }

    private void checkCurrent() {
        final long index = backup.checkRestore(backup.open()::restore);
        assertEquals(store.rows(), backup.expected.get(index), "the newest rows in the backup");
    }

    private void restartFollower() {
        stopFollower();
        final Source source = anySource();
        final int id = anyMember();
        note("followers of " + source);
        followsEngine = source == Source.ENGINE;
        followedLog = switch (source) {
            case ENGINE -> CommittedLog.ofNode(EngineInternals.source(store.member(id)), store::step);
            case DIRECTORY -> CommittedLog.ofDirectory(store.disk, store.directory(id));
            case SESSION ->
                CommittedLog.ofCluster(least -> BackupSession.open(EngineInternals.source(store.member(anyMember())), least, store::step));
        };
        final Backup target = backup.open().progress((name, copiedBytes, allBytes) -> {
            // The log thread runs while a snapshot is copied.
            if (follower != null && source != Source.DIRECTORY && !name.equals(LogArchive.DIRECTORY) && random.nextInt(4) == 0) {
                EngineInternals.pollLog(follower);
            }
        });
        attempt(() -> follower = EngineInternals.follow(target, followedLog, copy -> take(copy, source, followsEngine ? id : anyMember()),
            source == Source.DIRECTORY ? 0 : store.member(id).historyId(), SNAPSHOT_BYTES));
    }

    private void stopFollower() {
        final BackupFollower stopped = follower;
        follower = null;
        if (stopped != null && attempt(stopped::close)) {
            note("followers closed cleanly");
            checkCurrent();
        }
    }

    /** Gives the follower the time in which it must notice damage, and then holds it to its status. */
    private void follow() {
        if (follower == null) {
            return;
        }
        final long startMs = store.timeMs;
        for (int turn = 0; turn < 5; turn++) {
            store.sleep(NOTICE_MS / 5);
            while (EngineInternals.pollLog(follower)) {
                continue;
            }
            EngineInternals.maintain(follower);
        }
        final BackupFollower.Status status = follower.status();
        if (status.problem().isEmpty()) {
            assertTrue(status.lag().toMillis() <= store.timeMs - startMs, status::toString);
            count("healthy followers checked");
            checkCurrent();
        } else if (!isFull) {
            assertTrue(backup.mayRefuse || !status.isRunning(), status::toString);
            stopFollower();
        }
    }

    /** The store takes snapshots of its own, and compacts its log while no follower polls. */
    private void snapshot() {
        note("snapshots of the source");
        for (int round = random.nextInt(4) == 0 ? 6 : 1; round > 0; round--) {
            write();
            final StorageEngine member = store.member(anyMember());
            store.await((random.nextInt(4) == 0 ? member.compact() : member.takeSnapshot())::isDone);
        }
    }

    private void stopSource() {
        disconnect();
        backup.observe();
        store.stop();
    }

    private void disconnect() {
        if (followsEngine) {
            stopFollower();
        } else if (store.isCluster) {
            CloseHelper.close(followedLog);
        }
    }

    private void checkpoint() {
        note("checkpoints");
        final int id = anyMember();
        final Map<Long, Integer> rows = store.rows();
        if (store.isCluster || random.nextBoolean()) {
            EngineAccess.takeCheckpoint(store.member(id), CHECKPOINT, store::step);
        } else {
            new Checkpoint(CHECKPOINT).take(store.context(id));
        }
        write();
        misuseCopy(id, rows, true);
    }

    /** Tries a copy with the directories of its stopped source, and then opens it properly and deletes from it. */
    private void misuseCopy(final int id, final Map<Long, Integer> rows, final boolean opensAlone) {
        stopSource();
        withoutChangeToSource(() -> {
            Map.of("wal.dir", store.wal(id), "snapshot.dir", store.snapshots(id)).forEach((setting, place) -> {
                assertRefused("another store", () -> StorageEngine.launch(store.context(store.disk, CHECKPOINT).set(setting, place.toString())));
                count("copies refused a directory of the source");
            });
            assertEquals(rows, ModelledStore.rowsIn(store.disk, CHECKPOINT));
            if (opensAlone) {
                try (StorageEngine copy = StorageEngine.launch(store.context(store.disk, CHECKPOINT)); KeyValueStore copied = copy.keyValueStore()) {
                    assertEquals(rows.size(), copied.count());
                    copied.deleteRange(new byte[1], new byte[] {1});
                    final CompletableFuture<?> compacted = copy.compact();
                    store.await(() -> copy.doWork() >= 0 && compacted.isDone());
                }
            }
            DirectoryTree.delete(store.disk, CHECKPOINT);
        });
        store.start();
    }

    /** Returns a listed entry, or −1. */
    private long anyRestorePoint() {
        backup.observe();
        final List<Backup.Range> ranges = backup.open().ranges();
        if (ranges.isEmpty()) {
            return -1;
        }
        final Backup.Range range = ranges.get(random.nextInt(ranges.size()));
        return random.nextBoolean() ? range.lastIndex() : random.nextLong(range.firstIndex(), range.lastIndex() + 1);
    }

    /** Backups go on, and would prune what the restore reads. */
    private void restoreSlowly() {
        final long index = anyRestorePoint();
        if (index < 0 || backup.mayRefuse || hasDeleted) {
            return;
        }
        note("slow restores");
        final Map<Long, Integer> rows = backup.expected.get(index);
        final MutableInteger rounds = new MutableInteger(4);
        backup.open().progress((name, copiedBytes, allBytes) -> {
            while (rounds.getAndDecrement() > 0) {
                write();
                backUp();
            }
        }).restoreUntil(store.context(store.disk, CHECKPOINT), null, index);
        count("successful restores");
        misuseCopy(anyMember(), rows, !store.isCluster);
    }

    /** Takes an image of the source's volume, or goes back to the last one. */
    private void rollBack() {
        if (image == null) {
            image = store.disk.afterProcessCrash();
            imageTimeline = Map.copyOf(store.timeline);
            imageSize = store.size();
            return;
        }
        note("rollbacks of the source");
        stopSource();
        DirectoryTree.delete(store.disk, ModelledStore.ROOT);
        BackupRig.copyTree(image, ModelledStore.ROOT, store.disk, ModelledStore.ROOT);
        image.close();
        image = null;
        store.resize(imageSize);
        startChangedSource(imageTimeline);
    }

    private void startChangedSource(final Map<Long, Map<Long, Integer>> timeline) {
        store.timeline.clear();
        store.timeline.putAll(timeline);
        backup.mayRefuse = true;
        store.start();
        for (int rounds = random.nextInt(20); rounds > 0; rounds--) {
            write();
        }
    }

    private void restoreSource() {
        disconnect();
        final long index = anyRestorePoint();
        if (index < 0 || (store.size() > 1 && random.nextInt(3) > 0)) {
            return;
        }
        note("sources restored");
        stopSource();
        DirectoryTree.delete(store.disk, ModelledStore.ROOT);
        backup.open().restoreUntil(store.context(0), null, index);
        count("successful restores");
        if (store.isCluster) {
            ClusterRecovery.examine(store.context(0), 0).accept(store.disk.randomId());
            store.resize(1);
        }
        final Map<Long, Map<Long, Integer>> timeline = new HashMap<>(store.timeline.headMap(index));
        timeline.putAll(backup.expected.headMap(index, true));
        final long reachedIndex = follower == null ? 0 : follower.status().index();
        startChangedSource(timeline);
        if (follower != null) {
            EngineInternals.pollLog(follower);
            assertEquals(reachedIndex, follower.status().index(), "a follower has gone on into another history");
        }
    }

    private void failOver() {
        note(store.size() > 1 ? "failovers" : "restarts of the source");
        if (store.size() > 1) {
            disconnect();
            store.failOver();
        } else {
            stopSource();
            store.start();
        }
    }

    private void deleteFile() {
        final List<Path> files = store.disk.files().stream().filter(file -> file.startsWith(backup.dir)).sorted().toList();
        if (files.isEmpty()) {
            return;
        }
        final Path file = files.get(random.nextInt(files.size()));
        final boolean isWholeDirectory = !file.getParent().equals(backup.dir) && random.nextInt(3) == 0;
        note("deleted files");
        trace.add("(" + (isWholeDirectory ? file.getParent() : file) + ")");
        if (isWholeDirectory) {
            DirectoryTree.delete(store.disk, file.getParent());
        } else {
            store.disk.delete(file);
        }
        hasDeleted = true;
        if (backup.open().verify().isEmpty()) {
            backup.checkRestore(backup.open()::restore);
        }
        if (random.nextBoolean()) {
            backup.checkAllPoints();
        }
    }

    private void fillVolume() {
        note("full volumes");
        final ModelledBackup filled = backup;
        final boolean wasWhole = backup.open().verify().isEmpty();
        final long usedBytes = store.disk.files().stream().filter(file -> file.startsWith(backup.dir)).mapToLong(store.disk::sizeOf).sum();
        // A snapshot is copied only if a mebibyte stays free.
        store.disk.capacityBytes(backup.dir, usedBytes + random.nextInt(30_000) + (random.nextBoolean() ? 1 << 20 : 0));
        isFull = true;
        wasFull = true;
        for (int round = 0; round < 3; round++) {
            write();
            backUp();
        }
        store.disk.capacityBytes(null, 0);
        isFull = false;
        if (wasWhole && backup == filled) {
            backup.checkRestore(backup.open()::restore);
        }
    }

    /** Kills all processes, or cuts the power, at a random write of a backup or a follower. */
    private void kill() {
        final ModelledBackup killed = backup;
        final boolean wasWhole = backup.open().verify().isEmpty();
        final MutableReference<SimulatedStorageIo> left = new MutableReference<>();
        final MutableInteger operations = new MutableInteger();
        final MutableLong reportedIndex = new MutableLong();
        store.disk.observer((number, operation, path) -> {
            if (path != null && path.startsWith(killed.dir) && random.nextInt(operations.incrementAndGet()) == 0) {
                CloseHelper.close(left.get());
                left.set(random.nextBoolean() || hasDeleted ? store.disk.afterProcessCrash() : store.disk.afterPowerLoss(random.nextLong()));
                reportedIndex.set(follower == null ? 0 : follower.status().index());
            }
        });
        final Map<Long, Map<Long, Integer>> expected = Map.copyOf(backup.expected);
        backUp();
        store.disk.observer(OperationObserver.NONE);
        if (left.get() == null || backup != killed) {
            CloseHelper.close(left.get());
            return;
        }
        note("kills");
        CloseHelper.quietClose(follower);
        follower = null;
        store.stop();
        store.disk.close();
        store.disk = left.get().seedIds(random.nextLong());
        DirectoryTree.delete(store.disk, CHECKPOINT);
        backup.expected.putAll(expected);
        store.start();
        if (wasWhole) {
            assertEquals(List.of(), backup.open().verify());
            assertTrue(backup.checkRestore(backup.open()::restore) >= reportedIndex.get());
        }
    }

    private void useWrongClock() {
        stopFollower();
        trace.add("a wrong clock");
        backup.withWrongClock(random.nextBoolean() ? 1 : -1, job -> {
            if (job.verify().isEmpty() && random.nextBoolean()) {
                job.prune();
            }
            if (attempt(() -> take(job, anySource(), anyMember()))) {
                checkCurrent();
            }
        });
    }

    /** For some backups, the files of the oldest snapshot or the oldest log file cannot be deleted. All else must go in spite of that. */
    private void refuseDeletion() {
        final String suffix = random.nextBoolean() ? ".log" : "MANIFEST";
        final Path file = store.disk.files().stream().filter(each -> each.startsWith(backup.dir) && each.toString().endsWith(suffix)).sorted()
            .findFirst().orElse(null);
        if (file == null || backup.mayRefuse || !backup.open().verify().isEmpty()) {
            return;
        }
        note("undeletable files");
        final String stuck = (suffix.equals(".log") ? file : file.getParent()).toString();
        store.disk.observer((number, operation, path) -> {
            if (operation == SimulatedOperation.DELETE && path.toString().startsWith(stuck)) {
                count("failed deletions");
                throw new StorageException(StorageException.Kind.IO, path, "permission denied");
            }
        });
        for (int round = 0; round < 3; round++) {
            write();
            backUp();
            stopFollower();
        }
        store.disk.observer(OperationObserver.NONE);
        final List<Path> left = new ArrayList<>(store.disk.files());
        backup.open().prune();
        left.removeAll(store.disk.files());
        assertEquals(List.of(), left.stream().filter(each -> !each.toString().startsWith(stuck)).toList(), "what retention had left");
        assertEquals(List.of(), backup.open().verify());
    }

    private void prune() {
        if (follower == null && backup.open().verify().isEmpty()) {
            note("prunings without a source");
            backup.open().prune();
            assertEquals(List.of(), backup.open().verify());
        }
        backup.checkAllPoints();
    }

    @Override
    public void close() {
        CloseHelper.quietCloseAll(follower, store::stop, image, store.disk);
    }
}
