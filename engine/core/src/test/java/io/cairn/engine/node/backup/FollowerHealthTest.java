package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.BackupFollower;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.node.backup.source.BackupSession;
import io.cairn.engine.node.backup.write.CommittedLog;
import io.cairn.engine.node.backup.write.LogFollower;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A follower notices and repairs damage, ends at a fork, and is cheap while its source is idle. Its threads are stepped by hand. */
final class FollowerHealthTest {
    private final BackupRig rig = new BackupRig();
    private BackupFollower follower;

    @BeforeEach
    void launch() {
        rig.settings.put("snapshot.incremental", "false");
        rig.launch(DATA);
        rig.put(3);
    }

    @AfterEach
    void close() {
        CloseHelper.quietClose(follower);
        rig.close();
    }

    private void follow(final Source source) {
        final CommittedLog log = source == Source.DIRECTORY ? CommittedLog.ofDirectory(rig.io, DATA) :
            CommittedLog.ofCluster(least -> BackupSession.open(EngineInternals.source(rig.engine), least, rig::step));
        follower = EngineInternals.follow(rig.backup().retain(3), log, backup -> rig.take(backup, source), rig.engine.historyId(), 1 << 20);
        for (int i = 0; i < 3; i++) {
            rig.put(1);
            EngineInternals.pollLog(follower);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"MANIFEST", "pages.dat", ".log", "backup.info", ".catalog"})
    void shouldSayThatAFileIsGoneAndRepairTheBackup(final String name) {
        follow(Source.SESSION);
        rig.io.delete(rig.files(BACKUP, name).get(0));
        rig.timeMs += 5_000;
        rig.io.capacityBytes(BACKUP, 1);
        assertFalse(EngineInternals.maintain(follower));
        assertTrue(follower.status().problem().contains(name + " was deleted"), follower.status().toString());

        rig.io.capacityBytes(null, 0);
        assertTrue(EngineInternals.maintain(follower));
        assertEquals("", follower.status().problem());
        assertTrue(follower.status().warnings().get(0).contains(name + " was deleted"));
        assertEquals(List.of(), rig.backup().verify());
        assertTrue(rig.verified(rig.backup()::restore) >= rig.digests.lastKey());
    }

    @Test
    void shouldRepairATruncatedLogFileBeforeItCloses() {
        follow(Source.DIRECTORY);
        rig.io.damageSize(rig.files(BACKUP, ".log").get(1), 100);
        follower.close();
        assertTrue(follower.status().warnings().get(0).contains("was changed"));
        rig.digests.keySet().forEach(rig::assertRestores);
    }

    @Test
    void shouldNotCountRestartsAsBackupsNorKeepTheirSnapshots() {
        for (int day = 0; day < 3; day++) {
            rig.put(1);
            rig.take(rig.backup(), Source.ENGINE);
        }
        final List<Backup.Point> points = rig.backup().points();
        for (int restart = 0; restart < 6; restart++) {
            follow(Source.SESSION);
            follower.close();
        }
        assertEquals(points, rig.backup().points());
        assertEquals(5, rig.files(BACKUP, "MANIFEST").size(), "three backups, the newest snapshot and its fallback");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 3, 4, 30})
    void shouldEndWhenTheSourceIsRolledBack(final int laterWrites) {
        BackupRig.copyTree(rig.io, DATA, rig.io, Path.of("/older"));
        rig.launch(DATA);
        follow(Source.DIRECTORY);
        final Predicate<Path> isData = file -> file.startsWith(BACKUP) && !file.endsWith(CatalogFile.FILE_NAME);
        final Map<Path, Long> before = BackupRig.fingerprints(rig.io, isData);
        rig.settings.put("log.trailing.entries", "0");
        rig.stop();
        DirectoryTree.delete(rig.io, DATA);
        rig.io.rename(Path.of("/older"), DATA);
        rig.launch(DATA);
        rig.put(laterWrites);
        for (int turn = 0; turn < 3; turn++) {
            EngineInternals.pollLog(follower);
            EngineInternals.maintain(follower);
        }
        assertFalse(follower.status().isRunning());
        assertRefused("name another directory", follower::close);
        assertRefused("name another directory", () -> follow(Source.SESSION));
        while (rig.engine.firstIndex() <= follower.status().index() + 1) {
            rig.put(10, 6_000);
            rig.snapshot();
        }
        assertRefused("name another directory", () -> rig.take(rig.backup().retain(2), Source.ENGINE));
        assertEquals(before, BackupRig.fingerprints(rig.io, isData));
    }

    @Test
    void shouldAcceptItsSourceAgainAfterItHasRefusedAnOldCopy() {
        BackupRig.copyTree(rig.io, DATA, rig.io, Path.of("/older"));
        rig.put(2);
        rig.take(rig.backup(), Source.ENGINE);
        assertRefused("the source's log is older", () -> rig.backup().take(Path.of("/older")));
        assertTrue(CatalogFile.read(rig.io, BACKUP).hasSeenFork());
        rig.put(2);
        rig.take(rig.backup(), Source.ENGINE);
        assertFalse(CatalogFile.read(rig.io, BACKUP).hasSeenFork());
    }

    @Test
    void shouldStillRefuseARolledBackSourceAfterPruning() {
        final Path older = Path.of("/older");
        BackupRig.copyTree(rig.io, DATA, rig.io, older);
        long lastIndex = 0;
        for (int i = 0; i < 3; i++) {
            lastIndex = rig.put(2);
            rig.take(rig.backup(), Source.ENGINE);
        }
        assertRefused("the source's log is older", () -> rig.backup().take(older));
        assertEquals(1, rig.backup().retain(2).prune().size());

        // Once the copy has compacted its log, no entry is left that could show the fork.
        rig.settings.put("log.trailing.entries", "0");
        rig.launch(older);
        while (rig.engine.firstIndex() <= lastIndex + 1) {
            rig.put(10, 6_000);
            rig.snapshot();
        }
        assertRefused("has refused a source with another history", () -> rig.take(rig.backup(), Source.ENGINE));
    }

    @Test
    void shouldNotBackUpACopyWithTheSnapshotsOfItsOriginal() {
        final Path copy = Path.of("/copy");
        rig.snapshot();
        BackupRig.copyTree(rig.io, DATA, rig.io, copy);
        rig.put(2);
        rig.snapshot();
        assertRefused("belongs to another store", () -> rig.backup().take(copy, DATA.resolve(NodeStorage.SNAPSHOT_DIRECTORY)));
        assertEquals(List.of(), rig.files(BACKUP, "MANIFEST"));
    }

    @Test
    void shouldLetOldEntriesExpireHoweverLittleIsWritten() {
        follower = EngineInternals.follow(rig.backup().retainFor(Duration.ofDays(2)),
            CommittedLog.ofNode(EngineInternals.source(rig.engine), rig::step), backup -> rig.take(backup, Source.ENGINE), 0, 1 << 20);
        final List<Long> indexes = new ArrayList<>();
        for (int day = 0; day < 5; day++) {
            rig.timeMs += TimeUnit.DAYS.toMillis(1);
            indexes.add(rig.put(1));
            EngineInternals.maintain(follower);
        }
        assertEquals(indexes.get(2), rig.backup().ranges().get(0).firstIndex());
    }

    @Test
    void shouldReportADamagedCatalogueAndPutItBack() {
        follow(Source.SESSION);
        final List<Backup.Point> points = rig.backup().points();
        rig.io.damageSize(BACKUP.resolve(CatalogFile.FILE_NAME), 20);
        assertTrue(rig.backup().verify().get(0).contains("the catalogue is damaged"));
        follower.close();
        assertEquals(List.of(), rig.backup().verify());
        assertEquals(points, rig.backup().points());
    }

    @Test
    void shouldKeepOtherWritersOutAfterItsLockFileWasDeleted(@TempDir final Path dir) throws IOException {
        final Backup backup = new Backup(dir);
        try (BackupFollower real = EngineInternals.follow(backup, CommittedLog.ofNode(EngineInternals.source(rig.engine), rig::step),
            copy -> rig.take(copy, Source.ENGINE), 0, 1 << 20)) {
            Files.delete(dir.resolve("lock"));
            Files.delete(dir.resolve(".readers/lock"));
            EngineInternals.maintain(real);
            assertRefused("in use", backup::prune);
            assertTrue(Files.exists(dir.resolve(".readers/lock")));
        }
    }

    @Test
    void shouldEndAtOnceWhenTheSourceIsRestoredFromItsLastEntry() {
        follow(Source.DIRECTORY);
        rig.stop();
        DirectoryTree.delete(rig.io, DATA);
        final long index = rig.backup().restore(rig.context(rig.io, DATA)).index();
        rig.launch(DATA);
        rig.put(1);
        EngineInternals.pollLog(follower);
        assertRefused("the source now has history", follower::close);
        assertEquals(index, rig.backup().ranges().get(0).lastIndex());
    }

    @Test
    void shouldFollowADirectoryThroughEverySegment() {
        follow(Source.DIRECTORY);
        for (int i = 0; i < 40; i++) {
            final long index = rig.put(1, 5_000);
            EngineInternals.pollLog(follower);
            assertEquals(index, follower.status().index());
        }
    }

    @Test
    void shouldReadOnlyWhatIsNewInADirectory(@TempDir final Path dir) throws IOException {
        final StorageIo files = new MappedStorageIo();
        try (Cairn store = Cairn.open(dir.resolve("data")); CommittedLog log = CommittedLog.ofDirectory(files, dir.resolve("data"))) {
            store.put(new byte[1], new byte[300_000]);
            final LogFollower polled = new LogFollower(files, dir.resolve("backup"), log, System::currentTimeMillis, 1 << 20);
            EngineInternals.following(new Backup(dir.resolve("backup")), polled).take(dir.resolve("data"));
            final List<Long> readBytes = new ArrayList<>();
            for (int poll = 0; poll < 9; poll++) {
                final long index = store.put(new byte[2], new byte[10]);
                final long before = bytesReadByThisThread();
                polled.poll();
                readBytes.add(bytesReadByThisThread() - before);
                assertTrue(polled.progress().index() >= index);
            }
            // The first poll scans the log, and so does one that meets a new segment.
            assertTrue(readBytes.stream().sorted().toList().get(4) < 128 << 10, readBytes.toString());
        }
    }

    private static long bytesReadByThisThread() throws IOException {
        final Path counters = Path.of("/proc/thread-self/io");
        Assumptions.assumeTrue(Files.isReadable(counters), "the kernel does not count the bytes that a thread reads");
        return Long.parseLong(Files.readAllLines(counters).get(0).replace("rchar: ", ""));
    }
}
