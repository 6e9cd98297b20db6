package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.node.backup.source.BackupSession;
import io.cairn.engine.node.backup.write.CommittedLog;
import io.cairn.engine.node.backup.write.LogFollower;
import io.cairn.fsm.command.RowDigest;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.DirectBuffer;
import org.agrona.collections.MutableInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** Drives the two halves of a following backup by hand, on a simulated disk. */
final class LogFollowerTest {
    private static final long SNAPSHOT_BYTES = 20_000;

    private final BackupRig rig = new BackupRig();
    private SnapshotCopy.Progress duringCopy = (name, copiedBytes, allBytes) -> { };
    private Source source;
    private CommittedLog log;
    private LogFollower follower;
    private int retain;

    @AfterEach
    void close() {
        log.close();
        rig.close();
    }

    private void start(final Source value) {
        source = value;
        if (log != null) {
            log.close();
        }
        log = switch (source) {
            case ENGINE -> CommittedLog.ofNode(EngineInternals.source(rig.engine), rig::step);
            case DIRECTORY -> CommittedLog.ofDirectory(rig.io, DATA);
            case SESSION -> CommittedLog.ofCluster(least -> BackupSession.open(EngineInternals.source(rig.engine), least, rig::step));
        };
        follower = new LogFollower(rig.io, BACKUP, log, () -> rig.timeMs, SNAPSHOT_BYTES);
        follower.resume(rig.engine.historyId());
        addSnapshot();
    }

    private void addSnapshot() {
        if (source == Source.DIRECTORY) {
            rig.snapshot();
        }
        rig.take(EngineInternals.following(rig.backup().retain(retain).progress(duringCopy), follower), source);
    }

    private void launch(final Source value) {
        rig.launch(DATA);
        rig.put(10);
        start(value);
    }

    @Tag("full")
    @ParameterizedTest
    @EnumSource(Source.class)
    void shouldRestoreToEveryFollowedEntryFromFewFiles(final Source value) {
        launch(value);
        final List<Long> indexes = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            indexes.add(rig.put(1, 100));
            assertFalse(follower.poll());
            assertEquals(indexes.get(i), follower.progress().index());
            assertTrue(rig.timeMs - follower.progress().currentAtMs() < 10);
        }
        assertTrue(rig.files(BACKUP, ".log").size() < 12, rig.files(BACKUP, ".log").toString());
        assertEquals(indexes.get(39), rig.verified(rig.backup()::restore));
        rig.assertRestores(indexes.get(3));
        assertEquals(1, rig.backup().ranges().size());
    }

    /** Logs short entries that check many rows, and adds the snapshot that they make due. */
    private void checkRowsUntilASnapshot() {
        final RowDigest digests = new RowDigest();
        final RowDigest.Range rows = new RowDigest.Range();
        rows.add(digests, new byte[1], 0, 1, 0, (int)(300 * SNAPSHOT_BYTES), Long.MAX_VALUE);
        for (int i = 0; i < 2; i++) {
            assertFalse(follower.isSnapshotDue());
            try (AsyncKeyValue client = rig.engine.newClient()) {
                client.write(new WriteBatch().ifRange(0, new byte[0], new byte[0], digests, rows).delete(new byte[1]));
                rig.put(1);
            }
            follower.poll();
        }
        assertTrue(follower.isSnapshotDue());
        addSnapshot();
        assertFalse(follower.isSnapshotDue());
    }

    @Test
    void shouldAddABackupWhenShortEntriesHaveCheckedManyRows() {
        launch(Source.ENGINE);
        checkRowsUntilASnapshot();
        assertEquals(2, new BackupCatalog(rig.io, BACKUP, ReadPace.NONE).promised().points().size());
    }

    @Test
    void shouldNotPushOutOlderBackupsWithTheSnapshotsForCheckedRows() {
        retain = 2;
        rig.settings.put("snapshot.incremental", "false");
        launch(Source.ENGINE);
        final long oldIndex = rig.put(1);
        for (int i = 0; i < 5; i++) {
            checkRowsUntilASnapshot();
        }

        rig.assertRestores(oldIndex);
        final BackupCatalog catalog = new BackupCatalog(rig.io, BACKUP, ReadPace.NONE);
        assertEquals(rig.engine.appliedIndex(), catalog.snapshots().lastKey());
        assertEquals(3, catalog.snapshots().size(), "that of the backup, the newest, and its fallback");
    }

    @Test
    void shouldResumeBeforeItsFirstSnapshotButOnlyInTheSameHistory() {
        launch(Source.ENGINE);
        final long index = rig.put(2);
        for (final long historyId : new long[] {rig.engine.historyId() + 1, rig.engine.historyId()}) {
            follower = new LogFollower(rig.io, BACKUP, log, () -> rig.timeMs, SNAPSHOT_BYTES);
            follower.resume(historyId);
            follower.poll();
            assertEquals(historyId == rig.engine.historyId(), rig.verified(rig.backup()::restore) == index);
        }
    }

    @Tag("full")
    @Test
    void shouldCatchUpWithTheWritesBeforeTheCallAlthoughTheSourceStaysAhead() {
        launch(Source.ENGINE);
        final CommittedLog node = log;
        final MutableInteger polls = new MutableInteger();
        log = new CommittedLog() {
            @Override
            public long confirm(final LogPoint position) {
                assertTrue(polls.incrementAndGet() < 10, "it never ends");
                rig.put(20, 4_000);
                return node.confirm(position);
            }

            @Override
            public DirectBuffer read(final long fromIndex, final long toIndex) {
                return node.read(fromIndex, fromIndex);
            }

            @Override
            public void close() {
                node.close();
            }
        };
        follower = new LogFollower(rig.io, BACKUP, log, () -> rig.timeMs, SNAPSHOT_BYTES);
        follower.resume(rig.engine.historyId());
        final long acknowledged = rig.put(1);
        follower.catchUp(() -> fail("the log suffices"));
        assertTrue(follower.progress().index() >= acknowledged && follower.progress().index() < rig.digests.lastKey());
    }

    @Test
    void shouldNotClaimToBeCurrentIfTheEndOfAKilledNodesLogIsDamaged() {
        launch(Source.DIRECTORY);
        final long intact = rig.put(2);
        final Path segment = rig.files(DATA.resolve("wal"), ".wal").get(0);
        final int start = usedLength(rig.io.bytesOf(segment));
        rig.put(1, 4_000);
        try (SimulatedStorageIo killed = rig.io.afterProcessCrash(); CommittedLog files = CommittedLog.ofDirectory(killed, DATA)) {
            for (int offset = start + 1_000; offset < start + 1_100; offset++) {
                killed.damage(segment, offset, (byte)1);
            }
            follower = new LogFollower(killed, BACKUP, files, () -> rig.timeMs, SNAPSHOT_BYTES);
            follower.resume(rig.engine.historyId());
            // It falls back to a backup of the directory, which refuses the damage.
            final Backup other = EngineInternals.newBackup(killed, BACKUP.resolveSibling("other"));
            assertThrows(EngineException.class, () -> follower.catchUp(() -> other.take(DATA)));
            assertTrue(follower.progress().index() <= intact);
            assertEquals(0, follower.progress().currentAtMs());
        }
    }

    private static int usedLength(final byte[] bytes) {
        int length = bytes.length;
        while (length > 0 && bytes[length - 1] == 0) {
            length--;
        }
        return length;
    }

    @Test
    void shouldLetAReaderFindFilesThatWereMergedSinceItListedThem() {
        launch(Source.ENGINE);
        rig.put(1);
        follower.poll();
        final long listed = rig.put(1);
        follower.poll();
        final List<Path> before = rig.files(BACKUP, ".log");
        final Backup reader = rig.backup().progress((name, copiedBytes, allBytes) -> {
            while (rig.io.exists(before.get(before.size() - 1))) {
                rig.put(1);
                follower.poll();
            }
        });
        assertEquals(listed, rig.verified(reader::restore));
        assertEquals(List.of(), new BackupCatalog(rig.io, BACKUP, ReadPace.NONE).verifyLog());
    }

    @Tag("full")
    @ParameterizedTest
    @EnumSource(Source.class)
    void shouldRecordAGapAndGoOnFromANewSnapshotWhileItIsStillBeingCopied(final Source value) {
        rig.settings.put("log.trailing.entries", "0");
        rig.settings.put("log.trailing.bytes", "0");
        rig.settings.put("snapshot.incremental", "false");
        launch(value);
        final long before = rig.put(2);
        follower.poll();
        overwriteUntilCompacted(before + 1);
        for (int i = 0; i < 3; i++) {
            follower.poll();
        }
        assertTrue(follower.isSnapshotDue());
        assertEquals(before, follower.progress().index());

        duringCopy = (name, copiedBytes, allBytes) -> {
            if (!name.equals(LogArchive.DIRECTORY) && copiedBytes == allBytes) {
                rig.put(3);
                follower.poll();
                assertEquals(before, follower.progress().index());
                assertEquals(before, rig.verified(rig.backup()::restore));
            }
        };
        addSnapshot();
        final List<Backup.Range> ranges = rig.backup().ranges();
        assertEquals(List.of(new LogGap(before + 1, ranges.get(1).firstIndex() - 1)), follower.progress().gaps());
        assertEquals(rig.digests.lastKey(), follower.progress().index());
        assertEquals(rig.digests.lastKey(), rig.verified(rig.backup()::restore));
        assertRefused("in a gap", () -> rig.assertRestores(before + 1));
    }

    private void overwriteUntilCompacted(final long index) {
        while (rig.engine.firstIndex() <= index + 1) {
            rig.put(20, 4_000);
            rig.snapshot();
        }
    }

    @Test
    void shouldEndIfTheSourceIsRestoredOrTheBackupIsDeleted() {
        launch(Source.SESSION);
        final long index = rig.put(1);
        rig.put(2);
        follower.poll();
        rig.backup().restoreUntil(rig.context(rig.io, Path.of("/restored")), null, index);
        log.close();
        rig.launch(Path.of("/restored"));
        rig.put(5);
        final long reached = follower.progress().index();
        assertRefused("start a backup into another directory", follower::poll);
        assertEquals(reached, follower.progress().index());
        assertRefused("start a backup into another directory", this::addSnapshot);
        rig.launch(DATA);
        DirectoryTree.delete(rig.io, BACKUP);
        assertRefused("was deleted", follower::poll);
    }

    @Tag("full")
    @Test
    void shouldRestoreAtLeastWhatItReportedAfterACrashAtAnyOperation() {
        retain = 2;
        rig.settings.put("snapshot.incremental", "false");
        launch(Source.SESSION);
        for (int i = 0; i < 6; i++) {
            rig.put(1);
            follower.poll();
        }
        addSnapshot();
        final List<SimulatedStorageIo> images = new ArrayList<>();
        final List<Long> reported = new ArrayList<>();
        rig.io.observer((number, operation, path) -> {
            if (path != null && path.startsWith(BACKUP)) {
                images.add(rig.io.afterPowerLoss(images.size()));
                reported.add(follower.progress().index());
            }
        });
        for (int i = 0; i < 9; i++) {
            rig.put(1);
            follower.poll();
        }
        addSnapshot();
        assertTrue(images.size() > 100, images.size() + " crashes");
        for (int i = 0; i < images.size(); i++) {
            try (SimulatedStorageIo image = images.set(i, null)) {
                assertTrue(rig.verified(EngineInternals.newBackup(image, BACKUP)::restore) >= reported.get(i), "crash " + i);
            }
        }
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldKeepOneRangeAndFewSnapshotsThroughRestartsOfBothSides(final long seed) {
        final Random random = new Random(seed);
        retain = 2;
        rig.settings.put("snapshot.incremental", "false");
        launch(Source.values()[(int)seed % 3]);
        for (int step = 0; step < 60; step++) {
            rig.put(random.nextInt(4), 1 + random.nextInt(2_000));
            if (random.nextInt(12) == 0) {
                log.close();
                rig.launch(DATA);
                if (source == Source.ENGINE) {
                    start(source);
                }
            } else if (random.nextInt(12) == 0) {
                start(source);
            }
            follower.catchUp(this::addSnapshot);
            if (follower.isSnapshotDue()) {
                addSnapshot();
            }
            assertTrue(follower.progress().index() >= rig.digests.lastKey(), "step " + step);
        }
        final List<Backup.Range> ranges = rig.backup().ranges();
        assertEquals(1, ranges.size(), ranges.toString());
        assertTrue(rig.files(BACKUP, "MANIFEST").size() <= 3 && ranges.get(0).firstIndex() > 20, ranges.toString());
        assertEquals(List.of(), follower.progress().gaps());
        rig.assertRestores(ranges.get(0).firstIndex() + 1);
        assertTrue(rig.verified(rig.backup()::restore) >= rig.digests.lastKey());
    }
}
