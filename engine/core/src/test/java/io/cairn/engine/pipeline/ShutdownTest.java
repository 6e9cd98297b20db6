package io.cairn.engine.pipeline;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Closes a hand-driven node while it writes a snapshot, after so many further writes that the last snapshot is a full one. */
final class ShutdownTest {
    private static final long CAPACITY_BYTES = 1L << 40;
    private static final int KEYS = 300;
    /** So many entries make a log for whose shrinking a close waits. */
    private static final int LONG_LOG_ENTRIES = 18_000;
    private static final long NO_TIMEOUT_NS = TimeUnit.HOURS.toNanos(1);

    private VolumeRig rig;
    private boolean hasOwnFile;
    /** The running snapshot has at least the first index, and less than the second, which the last snapshot has. */
    private long runningIndexMin;
    private long lastIndex;

    @AfterEach
    void close() {
        CloseHelper.close(rig);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldLoseNothingInACrashAtAnyOperationOfAClose(final boolean losesPower) {
        beginSnapshot(LONG_LOG_ENTRIES);
        final WriteAheadLog log = EngineAccess.log(rig.members[0]);
        final long logBytes = log.diskBytes();
        assertTrue(logBytes >= 16 << 20);

        crashAtEachOperationOfAClose(losesPower, () -> rig.driveUntil("the log has shrunk", () -> log.diskBytes() < logBytes / 2));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldLoseNothingInACrashAtAnyOperationOfACloseWithAMachinesOwnFiles(final boolean losesPower) {
        hasOwnFile = true;
        beginSnapshot(KEYS);

        crashAtEachOperationOfAClose(losesPower, () -> { });
    }

    private void crashAtEachOperationOfAClose(final boolean losesPower, final Runnable beforeStop) {
        final SimulatedStorageIo disk = rig.disks[0];
        final TreeSet<Long> restoredIndexes = new TreeSet<>();
        // The engine would take a failure in the observer for one of its disk.
        final List<Throwable> failures = new ArrayList<>();
        disk.observer((number, operation, path) -> {
            try {
                restoredIndexes.add(reopen(losesPower ? disk.afterPowerLoss(number) : disk.afterProcessCrash()));
            } catch (final RuntimeException | AssertionError ex) {
                failures.add(new AssertionError("before operation " + number + ", " + operation + " of " + path, ex));
            }
        });

        takeLastSnapshot(NO_TIMEOUT_NS, this::cycle);
        beforeStop.run();
        assertFalse(rig.snapshots(0).newest().orElseThrow().isIncremental());
        rig.stop(0);

        if (!failures.isEmpty()) {
            throw new AssertionError(failures.size() + " crashes have failed", failures.get(0));
        }
        assertEquals(3, restoredIndexes.size(), "no snapshot, the running one and the last one: " + restoredIndexes);
        assertEquals(lastIndex, reopen(disk.afterPowerLoss(1)));
    }

    @Test
    void shouldKeepTheRunningSnapshotWhenTheTimeoutEndsTheLastOne() {
        beginSnapshot(KEYS);
        final boolean[] isStalled = {false};
        whenTheLastSnapshotBegins(() -> isStalled[0] = true);
        rig.isSnapshotterBlocked = () -> isStalled[0];
        final Runnable runUntilStalled = () -> rig.driveUntil("the last snapshot begins", () -> isStalled[0]);

        takeLastSnapshot(TimeUnit.MILLISECONDS.toNanos(100), () -> {
            runUntilStalled.run();
            return 0;
        });
        // On a busy machine, the timeout may have passed before the first duty cycle.
        runUntilStalled.run();

        assertRestartsFromTheRunningSnapshot();
    }

    @Test
    void shouldKeepTheRunningSnapshotWhenTheLastOneFindsTheDiskFull() {
        beginSnapshot(KEYS);
        final SimulatedStorageIo disk = rig.disks[0];
        whenTheLastSnapshotBegins(() -> disk.capacityBytes(CAPACITY_BYTES - disk.usableSpaceBytes(VolumeRig.DATA) + (64 << 10)));

        takeLastSnapshot(NO_TIMEOUT_NS, this::cycle);

        disk.capacityBytes(CAPACITY_BYTES);
        assertRestartsFromTheRunningSnapshot();
    }

    @Test
    void shouldAnswerACallerThatWaitsForASnapshot() {
        beginSnapshot(KEYS);
        final CompletableFuture<SnapshotManifest> requested = rig.members[0].takeSnapshot();

        takeLastSnapshot(NO_TIMEOUT_NS, this::cycle);

        assertEquals(lastIndex, rig.await(requested).index());
    }

    /** Reads the flag, because a simulated disk frees a file at once, and on a real one only the time would tell. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldUnthrottleTheLogOnlyOnASingleNode(final boolean isMember) throws ReflectiveOperationException {
        rig = newRig();
        rig.launch().load(KEYS);
        final Shutdown own = EngineInternals.pipeline(rig.members[0]).shutdown();

        new Shutdown(own.path(), own.log(), own.snapshotter(), own.failure(), isMember, 0, this::cycle).takeLastSnapshot();

        assertEquals(!isMember, field(field(own.log().allocator(), "throttle"), "isUnthrottled"));
    }

    private static Object field(final Object owner, final String name) throws ReflectiveOperationException {
        final Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    private VolumeRig newRig() {
        final VolumeRig created = new VolumeRig(1, CAPACITY_BYTES).set("wal.segment.size", "2m").set("snapshot.trigger.ratio", "0")
            .set("snapshot.trigger.bytes", "0").set("snapshot.trigger.replay", "0").set("snapshot.trigger.idle", "0");
        return hasOwnFile ? created.machine(() -> new RowsMachine(() -> { }).withOwnFile()) : created;
    }

    private void beginSnapshot(final int entries) {
        rig = newRig().set("snapshot.trigger.entries", Integer.toString(entries));
        rig.isSnapshotterBlocked = () -> rig.members[0] != null && isWriting();
        rig.launch().load(KEYS);
        rig.overwrite(entries - KEYS, KEYS);
        rig.driveUntil("a snapshot is being written", this::isWriting);
        runningIndexMin = entries;
        rig.load(KEYS);
        lastIndex = rig.members[0].appliedIndex();
        assertEquals(0, rig.snapshots(0).newestIndex());
        rig.isSnapshotterBlocked = () -> false;
    }

    private boolean isWriting() {
        return rig.snapshots(0).upkeep().unwrittenBytes() > 0;
    }

    private void whenTheLastSnapshotBegins(final Runnable action) {
        rig.disks[0].observer((number, operation, path) -> {
            if (operation == SimulatedOperation.MAKE_DIRECTORY && path.toString().endsWith(".tmp")) {
                action.run();
            }
        });
    }

    private int cycle() {
        rig.cycle();
        return 1;
    }

    private void takeLastSnapshot(final long timeoutNs, final IntSupplier dutyCycle) {
        final Shutdown own = EngineInternals.pipeline(rig.members[0]).shutdown();
        new Shutdown(own.path(), own.log(), own.snapshotter(), own.failure(), false, timeoutNs, dutyCycle).takeLastSnapshot();
    }

    private void assertRestartsFromTheRunningSnapshot() {
        rig.stop(0);
        final long index = reopen(rig.disks[0].afterPowerLoss(1));
        assertTrue(index >= runningIndexMin && index < lastIndex, "restored from " + index);
    }

    /** Checks that the disk has every acknowledged write, and returns the index of the snapshot from which a node starts on it. */
    private long reopen(final SimulatedStorageIo disk) {
        try (VolumeRig reopened = newRig()) {
            reopened.disks[0].close();
            reopened.disks[0] = disk;
            reopened.versions.putAll(rig.versions);
            reopened.launch(0);
            final long index = reopened.snapshots(0).newestIndex();
            reopened.verify();
            assertEquals(List.of(), EngineInternals.errors(reopened.members[0]));
            return index;
        }
    }
}
