package io.cairn.engine.node.backup;

import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Backups of chains that do not end in a full snapshot, so that their older directories are only parts. */
@Tag("full")
final class BackupOfPartsTest {
    private final BackupRig rig = new BackupRig();

    @BeforeEach
    void launch() {
        rig.settings.put("snapshot.chain.max", "3");
        rig.launch(DATA);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    /** @return a snapshot whose chain has only new directories, the oldest of which is an incremental one. */
    private SnapshotManifest cleanChain() {
        final SnapshotVerifier verifier = new SnapshotVerifier(rig.io);
        final Path snapshots = DATA.resolve("snapshots");
        final long startIndex = rig.put(12);
        rig.snapshot();
        for (int i = 0; i < 40; i++) {
            rig.put(6);
            if (i % 4 == 0) {
                rig.put(12);
            }
            final SnapshotManifest top = rig.snapshot();
            final SnapshotManifest oldest = top.oldest() == null ? top : verifier.manifest(snapshots, top.oldest());
            if (oldest.isIncremental() && oldest.index() > startIndex) {
                return top;
            }
        }
        throw new AssertionError("no chain was cleaned");
    }

    private SnapshotVerifier.Survey survey() {
        return new SnapshotVerifier(rig.io).survey(BACKUP);
    }

    @ParameterizedTest
    @EnumSource(Source.class)
    void shouldRestoreFromPartsAndCopyNoLogThatNoRestoreCanUse(final Source source) {
        final SnapshotManifest top = cleanChain();
        final long last = rig.put(2, 8);
        rig.take(rig.backup().includeLog(true), source);
        assertTrue(survey().parts().contains(top.oldest()));
        assertEquals(last, rig.verified(rig.backup()::restore));
        assertRefused("only a part", () -> rig.backup().restore(rig.context(rig.io, Path.of("/restored")), top.oldest()));

        final long first = rig.backup().ranges().get(0).firstIndex();
        rig.assertRestores(first);
        final List<Path> log = rig.files(BACKUP.resolve("log"), "");
        // A log file is named after its term, its first entry and its last.
        assertTrue(log.stream().allMatch(file -> Long.parseLong(file.getFileName().toString().split("-")[1]) > first), log::toString);
    }

    @Test
    void shouldKeepTheLogAcrossPartsThatFollowAnEarlierBackup() {
        final long first = rig.put(3);
        rig.take(rig.backup().includeLog(true), Source.ENGINE);
        final SnapshotManifest top = cleanChain();
        assertEquals(List.of(), rig.take(rig.backup().includeLog(true), Source.ENGINE).gaps());
        assertEquals(1, rig.backup().ranges().size());
        rig.assertRestores(first);
        rig.assertRestores(top.index() - 1);
    }

    @Test
    void shouldGoOnAfterAFirstBackupThatLeftOnlyPartsWhichTheNodeNoLongerHas() {
        final SnapshotManifest top = cleanChain();
        assertRefused("interrupted", () -> rig.take(rig.backup().progress((name, copiedBytes, allBytes) -> {
            if (!name.equals(top.oldest())) {
                throw new IllegalStateException("interrupted");
            }
        }), Source.DIRECTORY));
        assertFalse(survey().parts().isEmpty());
        assertTrue(survey().oldestNeeded().isEmpty());

        final long last = cleanChain().index();
        assertEquals(List.of(), rig.take(rig.backup(), Source.DIRECTORY).warnings());
        assertEquals(last, rig.verified(rig.backup()::restore));
    }
}
