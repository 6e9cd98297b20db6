package io.cairn.engine.node.backup;

import io.cairn.engine.Cairn;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** No reader combines a store with an older copy of its log, or with the snapshots of a clone. */
final class MixedDirectoriesTest {
    private static final Path HOME = DATA.resolve("wal");
    private static final Path FAST = Path.of("/fast");
    private static final Path CLONE = Path.of("/clone");
    private static final Path ASIDE = Path.of("/aside");
    private static final Path SERIAL = DATA.resolve("cairn.serial");

    private final BackupRig rig = new BackupRig();

    @AfterEach
    void close() {
        rig.close();
    }

    /** Writes to the store with its log in this place, and returns the digest. */
    private long writeWith(final Path log) {
        rig.settings.put("wal.dir", log.toString());
        rig.launch(DATA);
        final long digest = rig.digests.get(rig.put(2));
        rig.stop();
        return digest;
    }

    private long digestWith(final Path log) {
        rig.settings.put("wal.dir", log.toString());
        return rig.digestOf(rig.io, DATA);
    }

    private void copy(final Path from, final Path to) {
        BackupRig.copyTree(rig.io, from, rig.io, to);
    }

    private void assertLeftover(final Path log) {
        final Map<Path, Long> before = BackupRig.fingerprints(rig.io, file -> true);
        assertRefused("older copy of the log", () -> digestWith(log));
        assertRefused("older copy of the log", () -> Cairn.openReadOnly(rig.context(rig.io, DATA)));
        assertRefused("older copy of the log", () -> Cairn.salvage(rig.context(rig.io, DATA), warning -> { }));
        assertEquals(before, BackupRig.fingerprints(rig.io, file -> true));
    }

    private void assertCopiesRefused(final String reason) {
        assertRefused(reason, () -> rig.backup().take(DATA));
        assertRefused(reason, () -> new Checkpoint(Path.of("/checkpoint")).take(rig.context(rig.io, DATA)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRefuseTheLogThatACopyLeftBehindInEitherDirection(final boolean isOfEarlierRelease) {
        writeWith(HOME);
        copy(HOME, FAST);
        final long digest = writeWith(FAST);
        if (isOfEarlierRelease) {
            rig.io.delete(SERIAL);
        }
        assertLeftover(HOME);
        assertEquals(digest, digestWith(FAST));

        rig.io.rename(HOME, ASIDE);
        copy(FAST, HOME);
        final long laterDigest = writeWith(HOME);
        assertLeftover(FAST);
        assertEquals(laterDigest, digestWith(HOME));
    }

    @Test
    void shouldRefuseAnOlderCopyInThePlaceOfTheLogUntilTheLossIsAccepted() {
        final long copiedDigest = writeWith(FAST);
        copy(FAST, CLONE);
        writeWith(FAST);
        rig.io.rename(FAST, ASIDE);
        rig.io.rename(CLONE, FAST);

        assertLeftover(FAST);
        assertCopiesRefused("move aside " + SERIAL);
        rig.io.rename(SERIAL, ASIDE.resolve("cairn.serial"));
        assertEquals(copiedDigest, digestWith(FAST));
    }

    @Test
    void shouldRefuseTheLogOfACheckpointUnlessItsOtherFilesComeWithIt() {
        rig.launch(DATA);
        final long checkpointDigest = rig.digests.get(rig.put(2));
        EngineAccess.takeCheckpoint(rig.engine, CLONE, rig::step);
        rig.put(2);
        rig.stop();
        rig.io.rename(HOME, ASIDE);
        rig.io.rename(CLONE.resolve("wal"), HOME);

        assertRefused("is the log of a checkpoint", () -> rig.digestOf(rig.io, DATA));
        assertRefused("is the log of a checkpoint", () -> Cairn.openReadOnly(rig.context(rig.io, DATA)));
        assertCopiesRefused("is the log of a checkpoint");

        rig.io.rename(CLONE.resolve("history"), DATA.resolve("history"));
        assertEquals(checkpointDigest, rig.digestOf(rig.io, DATA));
        rig.io.delete(HOME.resolve("cairn.owner"));
        assertEquals(checkpointDigest, rig.digestOf(rig.io, DATA));
    }

    @Test
    void shouldOpenTheCurrentLogWithoutItsOwnerFile() {
        final long digest = writeWith(FAST);
        rig.io.delete(FAST.resolve("cairn.owner"));
        copy(DATA, CLONE);

        assertRefused("another store", () -> rig.digestOf(rig.io, CLONE));
        assertEquals(digest, digestWith(FAST));
    }

    @Test
    void shouldOpenACopiedLogAfterAPowerLossDuringItsFirstStart() {
        final long digest = writeWith(HOME);
        copy(HOME, FAST);
        final List<SimulatedStorageIo> crashed = new ArrayList<>();
        rig.io.observer((number, operation, path) -> {
            if (path.equals(DATA) || path.toString().contains("cairn.serial")) {
                crashed.add(rig.io.afterPowerLoss(number));
            }
        });
        digestWith(FAST);

        assertFalse(crashed.isEmpty());
        for (final SimulatedStorageIo disk : crashed) {
            try (disk) {
                assertEquals(digest, rig.digestOf(disk, DATA));
            }
        }
    }

    /** Lets the store and a clone write other rows in the same term, and returns the name of the clone's snapshot. */
    private String diverge(final boolean isLogLonger) {
        writeWith(HOME);
        rig.settings.clear();
        copy(DATA, CLONE);
        rig.launch(CLONE);
        final long index = rig.put(3);
        final String name = rig.snapshot().name();
        rig.launch(DATA);
        assertEquals(index, rig.put(3));
        if (isLogLonger) {
            rig.put(2);
        }
        rig.stop();
        return name;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRefuseTheSnapshotOfAClone(final boolean isLogLonger) {
        final Path snapshot = Path.of("snapshots", diverge(isLogLonger));
        copy(CLONE.resolve(snapshot), DATA.resolve(snapshot));

        assertRefused("does not continue the snapshot", () -> rig.digestOf(rig.io, DATA));
        assertRefused("does not continue the snapshot", () -> Cairn.openReadOnly(rig.context(rig.io, DATA)));
        assertCopiesRefused("does not continue the snapshot");

        rig.io.rename(DATA.resolve(snapshot), DATA.resolve(snapshot + ".damaged"));
        assertEquals(rig.digests.lastEntry().getValue(), rig.digestOf(rig.io, DATA), "it is not taken back either");
    }
}
