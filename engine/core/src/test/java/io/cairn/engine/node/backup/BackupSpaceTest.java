package io.cairn.engine.node.backup;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.node.backup.BackupRig.Source;
import io.cairn.engine.pipeline.space.DiskHolders;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.List;

import static io.cairn.engine.node.backup.BackupRig.BACKUP;
import static io.cairn.engine.node.backup.BackupRig.DATA;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A backup takes no more disk space than it needs, at its source or its target. */
@Tag("full")
final class BackupSpaceTest {
    private final BackupRig rig = new BackupRig();
    private DiskHolders holders;

    @BeforeEach
    void launch() {
        rig.launch(DATA);
        rig.put(60);
        for (int i = 0; i < 3; i++) {
            rig.put(2);
            rig.snapshot();
        }
        holders = EngineInternals.positions(rig.engine).space.holders;
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"ENGINE", "SESSION"})
    void shouldHoldOnlyTheSnapshotsThatItHasYetToCopy(final Source source) {
        final List<String> copied = new ArrayList<>();
        rig.take(rig.backup().progress((name, copiedBytes, allBytes) -> {
            final List<String> held = holders.holds().stream().map(hold -> hold.snapshot).toList();
            assertTrue(held.contains(name) && copied.stream().noneMatch(held::contains), held + " after " + copied);
            if (copiedBytes == allBytes) {
                copied.add(name);
            }
        }), source);
        assertTrue(copied.size() > 1, copied.toString());
        assertEquals(List.of(), holders.holds());
    }

    @ParameterizedTest
    @EnumSource(names = {"ENGINE", "SESSION"})
    void shouldStartOverFromANewerSnapshotIfTheNodeTakesItsFilesBack(final Source source) {
        final long before = rig.engine.appliedIndex();
        final Runnable take = () -> rig.take(rig.backup().progress((name, copiedBytes, allBytes) -> {
            if (rig.engine.appliedIndex() == before) {
                for (int i = 0; i < 100 && rig.io.exists(DATA.resolve("snapshots").resolve(name)); i++) {
                    rig.put(1);
                    rig.engine.compact();
                    rig.snapshot();
                }
                assertFalse(rig.io.exists(DATA.resolve("snapshots").resolve(name)));
                holders.holds().forEach(hold -> hold.release.run());
                assertEquals(List.of(), holders.holds());
            }
        }), source);
        if (source == Source.ENGINE) {
            // Its index is fixed, so only its caller can start over.
            BackupRig.assertRefused("deleted its state at entry " + before, take);
        }
        take.run();
        assertTrue(rig.verified(rig.backup()::restore) > before);
    }

    @Test
    void shouldFitIntoTargetsThatHaveLittleMoreThanItsSize() {
        rig.io.capacityBytes(BACKUP, 2 << 20);
        rig.take(rig.backup(), Source.ENGINE);
        try (SimulatedStorageIo volume = new SimulatedStorageIo(2).capacityBytes(4 << 20)) {
            rig.backup().restore(rig.context(volume, DATA));
            assertEquals(rig.digests.lastEntry().getValue(), rig.digestOf(volume, DATA));
        }
    }
}
