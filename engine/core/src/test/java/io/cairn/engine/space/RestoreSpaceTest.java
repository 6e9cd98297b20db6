package io.cairn.engine.space;

import io.cairn.engine.Backup;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.MemoryNetwork;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.StateMachine;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What fits by plain puts also fits by a restore. The rows take half of the target, and the backup's log as much again. */
@Tag("full")
final class RestoreSpaceTest {
    private static final long LARGE_BYTES = 1L << 30;
    private static final long TARGET_BYTES = 3 << 20;
    private static final int KEYS = (int)(TARGET_BYTES / 2 / VolumeRig.VALUE_BYTES);

    private static VolumeRig source;
    private static Backup backup;
    /** The snapshot from before the updates, and the last of those. */
    private static String firstName;
    private static long lastIndex;

    private static VolumeRig keepingItsLog(final int memberCount) {
        return new VolumeRig(memberCount, LARGE_BYTES).set("log.trailing.bytes", "64m").set("snapshot.incremental", "false")
            .set("snapshot.trigger.bytes", "0").set("snapshot.trigger.ratio", "0").set("snapshot.trigger.replay", "0");
    }

    @BeforeAll
    static void backUp() {
        source = keepingItsLog(1).launch();
        backup = EngineInternals.newBackup(source.disks[0], Path.of("/backup")).includeLog(true);
        source.load(KEYS);
        firstName = EngineInternals.take(backup, source.members[0], source::cycle).manifest().name();
        source.overwrite(KEYS, KEYS);
        lastIndex = EngineInternals.take(backup, source.members[0], source::cycle).manifest().index();
    }

    @AfterAll
    static void close() {
        source.close();
    }

    private static void restore(final VolumeRig target, final boolean hasLog) {
        backup.restoreUntil(target.context(target.disks[0]), hasLog ? firstName : null, lastIndex);
        target.versions.putAll(source.versions);
    }

    @ParameterizedTest
    @CsvSource({"true,false", "true,true", "false,true"})
    void shouldRestoreAndUpdateWithinTheTarget(final boolean hasLog, final boolean isLimit) {
        final long volumeBytes = isLimit ? LARGE_BYTES : TARGET_BYTES;
        try (VolumeRig target = new VolumeRig(1, volumeBytes).set("disk.max", isLimit ? "" + TARGET_BYTES : "0")) {
            target.disks[0].observer((number, operation, path) ->
                assertTrue(volumeBytes - target.disks[0].usableSpaceBytes(VolumeRig.DATA) <= TARGET_BYTES, "beyond the limit"));
            restore(target, hasLog);
            target.launch().verify();
            assertEquals(source.members[0].digest(false).value(), target.members[0].digest(false).value());
            assertNotEquals(source.members[0].historyId(), target.members[0].historyId());
            target.overwrite(KEYS / 8, KEYS);
        }
    }

    @Test
    void shouldRefuseTheDirectoryUntilAnInterruptedReplayIsRepeated() {
        try (VolumeRig target = new VolumeRig(1, TARGET_BYTES)) {
            final String lastName = backup.points().get(1).snapshot();
            target.disks[0].observer((number, operation, path) -> {
                if (path.toString().contains(lastName.substring(0, lastName.lastIndexOf('-')))) {
                    throw new StorageException(StorageException.Kind.NO_SPACE, path, "another program took the space");
                }
            });
            assertThrows(EngineException.class, () -> restore(target, true));
            target.disks[0].observer(OperationObserver.NONE);
            target.crash(0, true);
            assertTrue(assertThrows(EngineException.class, target::launch).getMessage().contains("has not finished"));
            restore(target, true);
            target.crash(0, true);
            target.launch().verify();
        }
    }

    @ParameterizedTest
    @CsvSource({"1,false", "1,true", "3,false", "3,true"})
    void shouldApplyTheLogOfACustomMachineAndOfACluster(final int memberCount, final boolean hasSnapshot) {
        final Supplier<StateMachine> machine = memberCount == 1 ? () -> new RowsMachine(() -> { }) : null;
        try (VolumeRig origin = keepingItsLog(memberCount).machine(machine).launch();
            VolumeRig target = new VolumeRig(1, LARGE_BYTES).machine(machine).set("disk.max", "1m")) {
            origin.load(50);
            final int leader = origin.leader();
            if (hasSnapshot) {
                origin.await(origin.members[leader].takeSnapshot());
            }
            origin.overwrite(300, 50);
            final Backup copy = EngineInternals.newBackup(origin.disks[leader], Path.of("/backup"));
            copy.allowStale(memberCount > 1).take(VolumeRig.DATA);

            final Backup.Restored restored = copy.restore(target.context(target.disks[0]));
            final EngineContext context = target.context(target.disks[0]);
            if (memberCount > 1) {
                ClusterRecovery.examine(target.context(target.disks[0]), leader).accept();
                final MemoryNetwork network = new MemoryNetwork(memberCount, true);
                context.cluster(new ClusterContext().memberId(leader).member(leader, "127.0.0.1:" + (20_000 + 10 * leader))
                    .transport(clusterId -> network.join(leader, clusterId), 1));
            }
            target.members[0] = StorageEngine.launch(context);
            assertEquals(hasSnapshot, restored.snapshot().index() > 0);
            assertEquals(restored.index(), target.snapshots(0).newestIndex(), "the restore has applied the log");
            target.versions.putAll(origin.versions);
            target.overwrite(5, 50);
            target.verify();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {LARGE_BYTES, TARGET_BYTES})
    void shouldWarnOfARepairWhetherItCopiesOrDividesTheFile(final long volumeBytes) {
        final List<String> warnings = new ArrayList<>();
        try (SimulatedStorageIo damaged = source.disks[0].afterProcessCrash(); VolumeRig target = new VolumeRig(1, volumeBytes)) {
            try (StorageFile pages = damaged.open(Path.of("/backup", firstName, "pages.dat"), OpenMode.READ_WRITE)) {
                pages.write(100_000, new UnsafeBuffer(new byte[100]), 0, 100);
            }
            EngineInternals.newBackup(damaged, Path.of("/backup")).onWarning(warnings::add).restore(target.context(target.disks[0]), firstName);
        }
        assertTrue(warnings.size() == 1 && warnings.get(0).contains("parity"), warnings::toString);
    }

    @Test
    void shouldRefuseAStateThatExceedsDiskMax() {
        try (VolumeRig target = new VolumeRig(1, LARGE_BYTES).set("disk.max", "1m")) {
            assertTrue(assertThrows(EngineException.class, () -> restore(target, false)).getMessage().contains("raise disk.max"));
        }
    }
}
