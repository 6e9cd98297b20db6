package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedOperation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A backup that succeeds can be restored, whatever its directory held before. */
final class BackupIntegrityTest {
    private static final Path OTHER = Path.of("/other");

    private final BackupRig rig = new BackupRig();

    @AfterEach
    void close() {
        rig.close();
    }

    /** A full snapshot, an incremental one, and two entries after it. */
    private long backUpChainAndTail() {
        rig.launch(DATA);
        rig.put(60);
        rig.snapshot();
        rig.put(2);
        assertTrue(rig.snapshot().isIncremental());
        final long last = rig.put(2, 8);
        assertEquals(last, rig.take(rig.backup(), Source.DIRECTORY).index());
        return last;
    }

    @Test
    void shouldRefuseASnapshotDirectoryAloneUnlessStaleIsAllowed() {
        final Path snapshots = Path.of("/large/pages");
        rig.settings.put("snapshot.dir", snapshots.toString());
        rig.launch(DATA);
        rig.put(3);
        rig.snapshot();
        final long last = rig.put(3);
        assertRefused("--allow-stale", () -> rig.backup().take(snapshots));
        final Backup backup = rig.backup().allowStale(true);
        backup.take(snapshots);
        assertTrue(backup.report().index() < last);
    }

    @Test
    void shouldCopyTheLogAfterTheSnapshotWhereverItIs() {
        rig.settings.put("wal.dir", "/fast/wal");
        assertEquals(backUpChainAndTail(), rig.verified(rig.backup()::restore));
        final long last = rig.put(3);
        rig.stop();
        rig.backup().take(DATA.resolve("snapshots"));
        assertEquals(last, rig.verified(rig.backup()::restore));
        assertEquals(0, rig.backup().take(DATA).copiedBytes());
        assertRefused("writes after its newest snapshot", () -> EngineInternals.newBackup(rig.io, OTHER).take(BACKUP));
    }

    @Test
    void shouldFailWhenTheSourceHasLostWritesUnlessStaleIsAllowed() {
        rig.launch(DATA);
        final long first = rig.put(1);
        rig.snapshot();
        rig.put(60);
        rig.stop();
        rig.files(DATA.resolve("wal"), "").stream().filter(file -> file.getFileName().toString().startsWith("0"))
            .forEach(file -> rig.flip(file, 10_000));
        assertRefused("the writes after the newest snapshot cannot be copied", () -> rig.backup().take(DATA));
        final Backup.Report report = rig.take(rig.backup().allowStale(true), Source.DIRECTORY);
        assertFalse(report.isCurrent());
        assertTrue(report.warnings().get(0).contains("entries " + (first + 2) + " to "), report::toString);
        assertEquals(first + 1, rig.verified(rig.backup()::restore));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldRefuseToRestoreAndThenRepairWhicheverFileIsDamaged(final boolean isLost) {
        final long last = backUpChainAndTail();
        final List<Path> files = rig.files(BACKUP, "").stream().filter(file -> !file.endsWith(ParityLayout.FILE_NAME))
            .filter(file -> !file.endsWith(MappedStorageIo.LOCK_FILE_NAME) && !file.endsWith(CatalogFile.FILE_NAME)).toList();
        assertEquals(8, files.size());
        for (final Path file : files) {
            rig.files(file.getParent(), ParityLayout.FILE_NAME).forEach(rig.io::damageByLoss);
            if (isLost) {
                rig.io.delete(file);
            } else {
                rig.flip(file, rig.io.sizeOf(file) / 2);
            }
            assertThrows(RuntimeException.class, () -> rig.verified(rig.backup()::restore), file.toString());
            rig.take(rig.backup().retain(2), Source.DIRECTORY);
            assertEquals(last, rig.verified(rig.backup()::restore), file.toString());
        }
    }

    @Test
    void shouldCopyADamagedBaseAgainAndSaySo() {
        final long last = backUpChainAndTail();
        rig.flipBeyondRepair(rig.files(BACKUP, "pages.dat").get(0), 4_100);
        assertTrue(rig.take(rig.backup().retain(2), Source.ENGINE).warnings().get(0).contains("pages.dat"));
        assertEquals(last, rig.verified(rig.backup()::restore));
        assertEquals(List.of(), rig.take(rig.backup(), Source.ENGINE).warnings());
    }

    @Test
    void shouldNoticeEveryDamagedByteOfALogFile() {
        backUpChainAndTail();
        final Path file = rig.files(BACKUP, ".log").get(0);
        for (int offset = 0; offset < rig.io.sizeOf(file); offset++) {
            rig.flip(file, offset);
            assertEquals(file + ": this log file is damaged", new BackupCatalog(rig.io, BACKUP, ReadPace.NONE).verifyLog().get(0));
            rig.flip(file, offset);
        }
        assertEquals(List.of(), new BackupCatalog(rig.io, BACKUP, ReadPace.NONE).verifyLog());
    }

    @Test
    void shouldAcceptTheRootOfANewVolume() {
        Stream.of(BACKUP, OTHER, OTHER.resolve("wal"), OTHER.resolve("snapshots"))
            .forEach(root -> rig.io.createDirectories(root.resolve("lost+found")));
        final long last = backUpChainAndTail();
        rig.backup().restore(rig.context(rig.io, OTHER));
        assertEquals(rig.digests.get(last), rig.digestOf(rig.io, OTHER));
        assertTrue(rig.io.exists(OTHER.resolve("wal/lost+found")));
    }

    @ParameterizedTest
    @EnumSource(Source.class)
    void shouldRefuseANodeThatWasRestoredToAnEarlierEntry(final Source source) {
        rig.backup().restoreUntil(rig.context(rig.io, OTHER), null, backUpChainAndTail() - 1);
        final List<Path> files = rig.files(BACKUP, "");
        rig.launch(OTHER);
        rig.put(10);
        assertRefused("holds backups of history", () -> rig.take(rig.backup().retain(2), source));
        assertEquals(files, rig.files(BACKUP, ""));
    }

    @Test
    void shouldContinueAfterARestoreOfTheEndAndKeepTheEarlierHistory() {
        final long last = backUpChainAndTail();
        rig.backup().restore(rig.context(rig.io, OTHER));
        rig.settings.put("snapshot.incremental", "false");
        rig.launch(OTHER);
        for (int run = 0; run < 4; run++) {
            rig.put(2);
            rig.take(rig.backup().retain(2).includeLog(true), Source.ENGINE);
        }
        assertEquals(4, rig.files(BACKUP, "MANIFEST").size());
        rig.assertRestores(last);
        assertEquals(rig.digests.lastKey(), rig.verified(rig.backup()::restore));
        rig.launch(DATA);
        rig.put(20);
        assertRefused("holds backups of history", () -> rig.take(rig.backup(), Source.ENGINE));
    }

    @Test
    void shouldNotDeleteAnotherLogWhenARestoreIsRepeatedWithOtherSettings() {
        final long last = backUpChainAndTail();
        rig.stop();
        assertRefused("killed", () -> rig.backup().progress((name, done, all) -> {
            throw new IllegalStateException("killed");
        }).restore(rig.context(rig.io, OTHER)));
        assertRefused("has not finished", () -> rig.digestOf(rig.io, OTHER));
        assertRefused("has not finished", () -> rig.backup().take(OTHER));
        assertRefused("there is something in this directory", () -> rig.backup().restore(rig.context(rig.io, OTHER).set("wal.dir", "/data/wal")));
        assertEquals(rig.digests.get(last), rig.digestOf(rig.io, DATA));
    }

    @Test
    void shouldCopyDamagedLogBeforeTheNewestSnapshotAgainAndSaySo() {
        rig.launch(DATA);
        final Backup backup = rig.backup().includeLog(true);
        rig.put(1);
        rig.take(backup, Source.ENGINE);
        final long between = rig.put(2);
        rig.put(2);
        rig.take(backup, Source.ENGINE);
        final Path log = rig.files(BACKUP, ".log").get(0);
        rig.flip(log, rig.io.sizeOf(log) / 4);

        rig.put(1);
        assertTrue(rig.take(backup, Source.ENGINE).warnings().get(0).contains("an earlier copy was damaged"));
        rig.assertRestores(between);
    }

    @Test
    void shouldBackUpAnOlderSnapshotAndTheLogIfTheSourcesNewestIsDamaged() {
        rig.settings.put("snapshot.retain", "3");
        rig.launch(DATA);
        rig.put(3);
        rig.snapshot();
        final long last = rig.put(3);
        final Path newest = DATA.resolve("snapshots").resolve(rig.snapshot().name()).resolve("pages.dat");
        rig.flipBeyondRepair(newest, rig.io.sizeOf(newest) - 3);

        assertFalse(rig.take(rig.backup(), Source.DIRECTORY).warnings().isEmpty());
        assertEquals(last, rig.verified(rig.backup()::restore));
    }

    @Test
    void shouldNotSucceedIfTheSourcesLogBecomesUnreadableDuringTheCopy() {
        rig.launch(DATA);
        rig.put(1);
        rig.snapshot();
        rig.put(6);
        rig.stop();
        rig.io.observer((number, operation, path) -> {
            if (path.toString().contains(CatalogFile.FILE_NAME) && operation == SimulatedOperation.RENAME) {
                rig.io.observer(OperationObserver.NONE);
                rig.flip(rig.files(DATA, ".wal").get(0), 10_000);
            }
        });
        assertRefused("the writes after the newest snapshot cannot be copied", () -> rig.backup().take(DATA));
    }

    @Test
    void shouldNotBackUpIntoTheSnapshotsOfANode() {
        rig.launch(OTHER);
        rig.launch(DATA);
        assertRefused("a node keeps its own snapshots", () -> EngineInternals.newBackup(rig.io, OTHER.resolve("snapshots")).take(DATA));
    }

    @Test
    void shouldDiscardTheLogOfAnotherStoresUnfinishedFirstBackup() {
        rig.launch(OTHER);
        rig.put(1);
        rig.snapshot();
        rig.put(6);
        rig.stop();
        rig.io.observer((number, operation, path) -> {
            if (path.startsWith(BACKUP) && path.endsWith("pages.dat")) {
                rig.io.observer(OperationObserver.NONE);
                throw new IllegalStateException("interrupted");
            }
        });
        assertRefused("interrupted", () -> rig.backup().take(OTHER));
        assertFalse(rig.files(BACKUP, ".log").isEmpty());

        rig.launch(DATA);
        final long last = rig.put(1);
        rig.take(rig.backup(), Source.ENGINE);
        assertTrue(rig.files(BACKUP, ".log").isEmpty());
        assertEquals(last, rig.verified(rig.backup()::restore));
    }

    private void compactPast(final long index) {
        while (rig.engine.firstIndex() <= index + 1) {
            rig.put(10, 6_000);
            rig.snapshot();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ENGINE", "DIRECTORY"})
    @Tag("full")
    void shouldKeepRefusingACloneAndAcceptingItsSourceAfterPruning(final Source source) {
        rig.settings.putAll(Map.of("log.trailing.entries", "0", "snapshot.incremental", "false"));
        rig.launch(DATA);
        rig.put(1);
        BackupRig.copyTree(rig.io, DATA, rig.io, OTHER);
        for (int run = 0; run < 3; run++) {
            rig.put(1);
            rig.take(rig.backup(), Source.ENGINE);
        }
        final long held = rig.engine.appliedIndex();
        rig.launch(OTHER);
        rig.put(10);
        assertRefused("the source's log differs", () -> rig.take(rig.backup(), source));
        assertEquals(1, rig.backup().retain(2).prune().size());
        compactPast(held);
        assertRefused("has refused a source", () -> rig.take(rig.backup(), source));

        rig.digests.clear();
        rig.launch(DATA);
        compactPast(held);
        final long last = rig.take(rig.backup().retain(2), source).index();
        rig.assertRestores(last);
        rig.launch(OTHER);
        compactPast(last);
        assertRefused("has refused a source", () -> rig.take(rig.backup(), source));
    }
}
