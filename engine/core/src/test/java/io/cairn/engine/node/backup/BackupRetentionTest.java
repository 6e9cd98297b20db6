package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Retention counts backups, makes room on a full volume, and spares what is read or needed. */
final class BackupRetentionTest {
    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

    private final BackupRig rig = new BackupRig();
    private final List<Long> taken = new ArrayList<>();

    @BeforeEach
    void launch() {
        rig.settings.put("snapshot.incremental", "false");
        rig.launch(DATA);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private void backUpDaily(final Backup backup, final int days) {
        for (int day = 0; day < days; day++) {
            rig.timeMs += DAY_MS;
            rig.put(2);
            taken.add(rig.take(backup, Source.ENGINE).index());
        }
    }

    private void assertKeepsNewest(final int count) {
        assertEquals(taken.subList(taken.size() - count, taken.size()), rig.backup().points().stream().map(Backup.Point::index).toList());
        rig.assertRestores(taken.get(taken.size() - count));
        assertEquals(List.of(), rig.backup().verify());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCountBackupsAndNotTheSnapshotsOfTheNode(final boolean losesCatalogue) {
        rig.settings.clear();
        rig.launch(DATA);
        rig.put(80);
        for (int day = 0; day < 5; day++) {
            final CompletableFuture<?> compacted = rig.engine.compact();
            while (!compacted.isDone()) {
                rig.step();
            }
            for (int hour = 0; hour < 3; hour++) {
                rig.put(1);
                rig.snapshot();
            }
            if (losesCatalogue && day == 4) {
                rig.io.delete(BACKUP.resolve(CatalogFile.FILE_NAME));
            }
            backUpDaily(rig.backup().retain(4), 1);
        }
        taken.subList(1, 5).forEach(rig::assertRestores);
        if (!losesCatalogue) {
            assertKeepsNewest(4);
        }
    }

    @Test
    void shouldKeepWhatRestoresTheLastDaysOrWhatTheCountKeeps() {
        backUpDaily(rig.backup().includeLog(true).retainFor(Duration.ofHours(60)), 6);
        assertKeepsNewest(4);
        rig.verified(context -> rig.backup().restoreUntil(context, null, Instant.ofEpochMilli(rig.timeMs).minus(Duration.ofHours(60))));
        assertEquals(List.of(), rig.backup().retain(2).retainFor(Duration.ofHours(60)).prune());
        rig.timeMs += 365 * DAY_MS;
        assertEquals(1, rig.backup().retain(3).retainFor(Duration.ofDays(1)).prune().size());
        rig.backup().retainFor(Duration.ofDays(1)).prune();
        assertKeepsNewest(2);
        assertEquals(2, rig.files(BACKUP, "MANIFEST").size());
        assertEquals(1, rig.files(BACKUP, ".log").size());
    }

    private void fillVolume(final long freeBytes) {
        rig.io.capacityBytes(BACKUP, 1L << 30);
        rig.io.capacityBytes(BACKUP, (1L << 30) - rig.io.usableSpaceBytes(BACKUP) + freeBytes);
    }

    @Test
    void shouldPruneFirstOnAFullVolumeButNeverTheLastBackup() {
        backUpDaily(rig.backup(), 6);
        fillVolume(1 << 20);
        assertRefused("make room", () -> backUpDaily(rig.backup(), 1));
        assertKeepsNewest(6);
        backUpDaily(rig.backup().retain(3), 1);
        assertKeepsNewest(3);
        for (int attempt = 0; attempt < 2; attempt++) {
            fillVolume(0);
            assertThrows(RuntimeException.class, () -> backUpDaily(rig.backup().retain(2), 1));
            assertKeepsNewest(1);
        }
    }

    @Test
    void shouldNotPruneWhileTheNewestBackupIsDamaged() {
        backUpDaily(rig.backup(), 3);
        final Path newest = rig.files(BACKUP, "pages.dat").get(2);
        rig.flipBeyondRepair(newest, rig.io.sizeOf(newest) - 3);
        assertRefused("the newest backup is not intact", () -> rig.backup().retain(2).prune());
        assertTrue(rig.backup().verify().get(0).contains("pages.dat"));
        rig.assertRestores(taken.get(0));
    }

    @Test
    void shouldKeepWhatARestoreOrAReaderIsUsing() {
        final List<String> warnings = new ArrayList<>();
        final Backup writer = rig.backup().includeLog(true).retain(2).onWarning(warnings::add);
        backUpDaily(writer, 2);
        final Backup slow = rig.backup().progress((name, copiedBytes, allBytes) -> backUpDaily(writer, 5 - taken.size()));
        rig.verified(context -> slow.restoreUntil(context, null, taken.get(1) - 1));
        assertEquals(3, warnings.size());
        try (KeyValueStore reader = rig.backup().openUntil(rig.context(rig.io, DATA), taken.get(0))) {
            assertRefused("reader is using the backup", writer::prune);
            assertEquals(2, reader.count());
        }
        writer.prune();
        assertKeepsNewest(2);
    }

    @Test
    void shouldReportALostBackupUntilTheNextOneHasWarnedOfIt() {
        backUpDaily(rig.backup(), 5);
        DirectoryTree.delete(rig.io, BACKUP.resolve(rig.backup().points().get(3).snapshot()));
        rig.backup().retain(3).prune();
        final String loss = "entries " + taken.remove(3) + " to ";
        assertTrue(rig.backup().verify().get(0).contains(loss));
        assertTrue(rig.take(rig.backup(), Source.ENGINE).warnings().get(0).contains(loss));
        assertKeepsNewest(3);
    }

    @Test
    void shouldNeverPruneTheSnapshotsOfAStore() {
        rig.settings.put("snapshot.dir", "/large");
        rig.launch(Path.of("/spread"));
        rig.put(1);
        rig.snapshot();
        rig.io.delete(Path.of("/large/cairn.owner"));
        for (final String dir : List.of("/large", "/spread", "/missing")) {
            assertRefused("this is not a backup", () -> EngineInternals.newBackup(rig.io, Path.of(dir)).retain(2).prune());
        }
    }

    @ParameterizedTest
    @CsvSource({"DELETE, pages.dat", "DELETE, .log", "RENAME, pages.dat"})
    void shouldPruneAroundWhatItCannotDelete(final SimulatedOperation refused, final String suffix) {
        final List<String> warnings = new ArrayList<>();
        final Backup backup = rig.backup().includeLog(true).retain(2).onWarning(warnings::add);
        backUpDaily(backup, 2);
        final Path file = rig.files(BACKUP, suffix).get(0);
        final String stuck = (suffix.equals(".log") ? file : file.getParent()).toString();
        rig.io.observer((number, operation, path) -> {
            if (operation == refused && path.toString().startsWith(stuck)) {
                throw new StorageException(StorageException.Kind.IO, path, "permission denied");
            }
        });
        backUpDaily(backup, 4);
        assertKeepsNewest(2);
        assertEquals(4, rig.files(BACKUP, "pages.dat").size() + rig.files(BACKUP, ".log").size());
        assertEquals(4, warnings.stream().filter(warning -> warning.contains(stuck)).count());
        assertRefused(stuck, backup::prune);
        rig.io.observer(OperationObserver.NONE);
        backup.prune();
        assertEquals(3, rig.files(BACKUP, "pages.dat").size() + rig.files(BACKUP, ".log").size());
    }

    @ParameterizedTest
    @ValueSource(ints = {-30, 30, 3_650})
    void shouldDeleteNothingEarlyForOneRunWithAWrongClock(final int errorDays) {
        final Duration age = Duration.ofHours(84);
        final List<String> warnings = new ArrayList<>();
        final Backup wrong = EngineInternals.clock(rig.backup(), () -> rig.timeMs + errorDays * DAY_MS).retainFor(age).onWarning(warnings::add);
        backUpDaily(rig.backup().retainFor(age), 5);
        backUpDaily(wrong, 1);
        rig.timeMs += TimeUnit.MINUTES.toMillis(30);
        assertEquals(List.of(), wrong.prune());
        assertKeepsNewest(6);
        assertEquals(errorDays > 0 ? 2 : 0, warnings.size());
        for (int day = 0; day < 7; day++) {
            backUpDaily(rig.backup().retainFor(age), 1);
            assertTrue(rig.backup().points().size() >= 5);
        }
        assertKeepsNewest(5);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldExpireBackupsOnTimeAlthoughNoneIsAdded(final boolean onlyPrunes) {
        final List<String> warnings = new ArrayList<>();
        final Backup backup = rig.backup().retainFor(Duration.ofHours(156)).onWarning(warnings::add);
        backUpDaily(backup, 5);
        for (final int kept : new int[] {5, 5, 5, 4, 3, 2}) {
            rig.timeMs += DAY_MS;
            if (onlyPrunes) {
                backup.prune();
            } else {
                backup.take(DATA);
            }
            assertKeepsNewest(kept);
        }
        assertEquals(List.of(), warnings);
    }

    @Test
    void shouldCountAPauseOnceASeparatePruningConfirmsIt() {
        final Backup backup = rig.backup().retainFor(Duration.ofDays(7));
        backUpDaily(backup, 4);
        rig.timeMs += 30 * DAY_MS;
        for (final int kept : new int[] {4, 4, 2}) {
            backup.prune();
            assertKeepsNewest(kept);
            rig.timeMs += TimeUnit.MINUTES.toMillis(40);
        }
    }

    @Test
    void shouldCountAPauseOnceTwoBackupsHaveFollowedIt() {
        final Backup backup = rig.backup().retainFor(Duration.ofDays(7));
        backUpDaily(backup, 4);
        rig.timeMs += 30 * DAY_MS;
        backUpDaily(backup, 1);
        assertKeepsNewest(5);
        backUpDaily(backup, 1);
        assertKeepsNewest(3);
    }

    @ParameterizedTest
    @CsvSource({"pages.dat, true", "MANIFEST, true", "pages.dat, false", "MANIFEST, false", ".log, false"})
    void shouldRepairAnOlderBackupOrGiveItUp(final String suffix, final boolean hasParity) {
        backUpDaily(rig.backup().includeLog(true), 3);
        final Path file = rig.files(BACKUP, suffix).get(0);
        if (hasParity) {
            rig.flip(file, rig.io.sizeOf(file) - 3);
        } else {
            rig.flipBeyondRepair(file, rig.io.sizeOf(file) - 3);
        }
        assertFalse(rig.backup().verify().isEmpty());
        rig.backup().repair();
        assertEquals(hasParity, rig.backup().verify().isEmpty());
        assertEquals(hasParity, rig.take(rig.backup(), Source.ENGINE).warnings().isEmpty());
        assertKeepsNewest(hasParity || suffix.equals(".log") ? 3 : 2);
    }

    @Test
    void shouldNotListTheEmptySnapshotAsABackupAfterTheCatalogueIsLost() {
        rig.put(1);
        rig.take(rig.backup(), Source.DIRECTORY);
        backUpDaily(rig.backup(), 1);
        rig.io.delete(BACKUP.resolve(CatalogFile.FILE_NAME));
        assertKeepsNewest(1);
    }
}
