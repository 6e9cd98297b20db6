package io.cairn.engine;

import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.PageRoom;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.PageCache;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** When changed pages are spilled, and the disk space that they take. */
final class PageRoomTest {
    private static final long MIB = 1 << 20;
    private static final Path SNAPSHOTS = VolumeRig.DATA.resolve(NodeStorage.SNAPSHOT_DIRECTORY);

    @Test
    void shouldTolerateAnExcessOnlyIfTheDiskHoldsItBesideTheSnapshot() {
        final SimulatedStorageIo disk = new SimulatedStorageIo(1);
        disk.capacityBytes(200 * MIB);
        disk.createDirectories(SNAPSHOTS);
        final PageCache cache = new PageCache(16 * MIB, 4096);
        final PageRoom room = new PageRoom(new EngineContext().dataDirectory(VolumeRig.DATA).storageIo(disk).conclude(), () -> cache);

        assertTrue(room.toleranceBytes(100 * MIB, 0) > 0);
        assertEquals(0, room.toleranceBytes(190 * MIB, 0));
    }

    @Test
    void shouldLeaveTheDiskSpaceThatChangedPagesNeedForTheirSnapshot() {
        final SimulatedStorageIo disk = new SimulatedStorageIo(1);
        disk.capacityBytes(200 * MIB);
        disk.createDirectories(SNAPSHOTS);
        final PageCache cache = new PageCache(16 * MIB, 4096);
        final PageRoom room = new PageRoom(new EngineContext().dataDirectory(VolumeRig.DATA).storageIo(disk).conclude(), () -> cache);
        final long emptyBytes = room.diskBytes();
        try (PageArena arena = cache.newArena(1 << 16)) {
            final UnsafeBuffer value = new UnsafeBuffer(new byte[(int)MIB]);
            new Tables(arena).create("table").put(value, 0, 1, value, 0, value.capacity());

            assertTrue(room.diskBytes() <= emptyBytes - MIB, room.diskBytes() + " of " + emptyBytes + " bytes");
        }
    }

    /** The memory is checked only between operations, and one of them may write a whole value. */
    @Test
    void shouldSpillWhileTheMemoryStillHoldsALargeValue() {
        final SimulationHooks hooks = new SimulationHooks() {
            @Override
            public long pageMemoryBytes(final long measuredBytes) {
                return 200 * MIB;
            }
        };
        final EngineContext context = EngineAccess.withHooks(new EngineContext(), hooks).dataDirectory(VolumeRig.DATA);
        final PageCache cache = new PageCache(16 * MIB, 4096);
        final PageRoom room = new PageRoom(context.storageIo(new SimulatedStorageIo(1)).conclude(), () -> cache);

        assertTrue(room.limitBytes() - room.memoryBytes() > 16 * MIB, room.memoryBytes() + " of " + room.limitBytes() + " bytes");
    }

    @Test
    void shouldDeleteASpillFileThatACrashHasLeft() {
        try (VolumeRig rig = new VolumeRig(1, 4 * MIB).launch()) {
            rig.stop(0);
            rig.disks[0].open(SNAPSHOTS.resolve(".spill"), OpenMode.CREATE_NEW).close();
            rig.launch(0);

            assertFalse(rig.disks[0].exists(SNAPSHOTS.resolve(".spill")));
        }
    }
}
