package io.cairn.engine.node.backup;

import io.cairn.engine.Cairn;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.wal.io.DirectoryLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** A backup is read without a restore, and is never opened for writing. Each write of the rig adds one row. */
final class BackupInPlaceTest {
    private final BackupRig rig = new BackupRig();
    private long middleMs;

    @BeforeEach
    void backUp() {
        rig.settings.put("snapshot.incremental", "false");
        rig.launch(DATA);
        rig.put(5);
        rig.take(rig.backup(), Source.ENGINE);
        rig.put(3);
        middleMs = rig.timeMs + 5;
        rig.put(2);
        rig.snapshot();
        rig.put(4);
        rig.take(rig.backup().includeLog(true), Source.DIRECTORY);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private static long count(final KeyValueStore store) {
        try (store) {
            return store.count();
        }
    }

    private List<Long> fingerprints() {
        return rig.files(BACKUP, "").stream().map(rig.io::fingerprint).toList();
    }

    @Test
    void shouldReadEveryRestorePointWhileTheBackupIsLockedAndChangeNoFile() {
        final DirectoryLock lock = rig.io.lock(BACKUP);
        final List<Long> before = fingerprints();
        try (lock) {
            assertEquals(14, count(Cairn.openReadOnly(rig.context(rig.io, BACKUP))));
            assertEquals(8, count(rig.backup().openUntil(rig.context(rig.io, DATA), Instant.ofEpochMilli(middleMs))));
            final List<Long> indexes = List.copyOf(rig.digests.keySet());
            for (int rows = 5; rows <= 14; rows++) {
                assertEquals(rows, count(rig.backup().openUntil(rig.context(rig.io, DATA), indexes.get(rows - 1))));
            }
            assertRefused("before the start", () -> rig.backup().openUntil(rig.context(rig.io, DATA), indexes.get(0)));
            assertRefused("after the end", () -> rig.backup().openUntil(rig.context(rig.io, DATA), Long.MAX_VALUE));
            assertEquals(before, fingerprints());
        }
    }

    @Test
    void shouldFallBackToAnOlderSnapshotWithAWarning() {
        final Path newest = rig.files(BACKUP, "pages.dat").get(1);
        rig.flipBeyondRepair(newest, rig.io.sizeOf(newest) - 3);
        try (LogReplay replay = LogReplay.open(new LogReplayContext().storageIo(rig.io).dataDirectory(BACKUP).from(LogReplayContext.FROM_LATEST))) {
            while (replay.next()) {
                continue;
            }
            assertEquals(rig.digests.lastEntry().getValue(), replay.digest());
            assertFalse(replay.warnings().isEmpty());
        }
    }

    @Test
    void shouldRefuseWhatARestoreRefuses() {
        final List<Path> logs = rig.files(BACKUP, ".log");
        final Path last = logs.get(logs.size() - 1);
        rig.flip(last, 200);
        assertRefused("this log file is damaged", () -> Cairn.openReadOnly(rig.context(rig.io, BACKUP)));
        rig.io.delete(last);
        assertRefused("missing or damaged", () -> Cairn.openReadOnly(rig.context(rig.io, BACKUP)));
        assertRefused("without its newest writes", () -> Cairn.openReadOnly(rig.context(rig.io, DATA.resolve("snapshots"))));
    }

    @Test
    void shouldSayHowToRepairABackupInWhichAnOlderReleaseCreatedAStore() {
        MachineIdentity.claim(rig.io, BACKUP, "key-value");
        assertRefused("move everything elsewhere except", () -> rig.verified(rig.backup()::restore));
    }

    @Test
    void shouldNotStartANodeInABackup() {
        final List<Path> before = rig.io.files();
        assertRefused("this is a backup", () -> StorageEngine.launch(rig.context(rig.io, BACKUP)));
        assertRefused("this is a backup", () -> StorageEngine.launch(rig.context(rig.io, Path.of("/new")).set("snapshot.dir", BACKUP.toString())));
        assertEquals(before, rig.io.files());
        rig.io.delete(BACKUP.resolve("backup.info"));
        assertRefused("this is a backup", () -> StorageEngine.launch(rig.context(rig.io, BACKUP)));
    }
}
