package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.PageRoom;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongUnaryOperator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** When changed pages are spilled, and the disk space that they take. */
final class PageRoomTest {
    private static final long MIB = 1 << 20;
    private static final Path SNAPSHOTS = VolumeRig.DATA.resolve(NodeStorage.SNAPSHOT_DIRECTORY);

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
        final PageCache cache = new PageCache(16 * MIB, 4096);
        final PageRoom room = room(new SimulatedStorageIo(1), cache, measuredBytes -> 200 * MIB);

        assertEquals(0, room.excessBytes(150 * MIB));
        assertTrue(room.memoryBytes() < 184 * MIB, room.memoryBytes() + " bytes");
    }

    @Test
    void shouldNotCountTheHeapThatIsStillUntouchedAsFree() {
        final List<Long> readings = new ArrayList<>();
        final PageRoom room = room(new SimulatedStorageIo(1), new PageCache(16 * MIB, 4096), measuredBytes -> {
            readings.add(measuredBytes);
            return measuredBytes;
        });

        assertTrue(room.memoryBytes() < Collections.min(readings));
        assertTrue(Collections.min(readings) < Collections.max(readings), readings::toString);
    }

    @Test
    void shouldTakeTheSpaceOfTheSnapshotRatherThanRunOutOfMemory() {
        final SimulatedStorageIo disk = new SimulatedStorageIo(1).countsOpenFiles(true).capacityBytes(12 * MIB);
        final PageCache cache = new PageCache(MIB, 4096);
        cache.spillTo(room(disk, cache, measuredBytes -> 0).throwIfExhausted());
        try (PageArena arena = cache.newArena(1 << 16)) {
            final BTree table = new Tables(arena).create("table");
            putMebibytes(arena, table, 0, 26);
            assertTrue(cache.unevictableBytes() - cache.spilledBytes() < 19 * MIB, cache.spilledBytes() + " bytes are spilled");

            final EngineException failure = assertThrows(EngineException.class, () -> putMebibytes(arena, table, 26, 40));
            assertTrue(failure.getMessage().contains("give the process more memory, or free disk space"), failure.getMessage());
        }
    }

    private static void putMebibytes(final PageArena arena, final BTree table, final int first, final int end) {
        final UnsafeBuffer value = new UnsafeBuffer(new byte[(int)MIB]);
        try {
            arena.memory().beginBatch();
            for (int number = first; number < end; number++) {
                table.put(new UnsafeBuffer(VolumeRig.key(number)), 0, Integer.BYTES, value, 0, value.capacity());
            }
        } finally {
            arena.memory().endBatch();
        }
    }

    private static PageRoom room(final SimulatedStorageIo disk, final PageCache cache, final LongUnaryOperator memory) {
        final SimulationHooks hooks = new SimulationHooks() {
            @Override
            public long pageMemoryBytes(final long measuredBytes) {
                return memory.applyAsLong(measuredBytes);
            }
        };
        disk.createDirectories(SNAPSHOTS);
        final EngineContext context = EngineAccess.withHooks(new EngineContext(), hooks).dataDirectory(VolumeRig.DATA);
        return new PageRoom(context.storageIo(disk).conclude(), () -> cache);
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
