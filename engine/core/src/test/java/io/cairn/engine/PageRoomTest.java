package io.cairn.engine;

import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.PageRoom;
import io.cairn.snapshot.PageCache;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The disk space that spilled pages take. */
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
    void shouldDeleteASpillFileThatACrashHasLeft() {
        try (VolumeRig rig = new VolumeRig(1, 4 * MIB).launch()) {
            rig.stop(0);
            rig.disks[0].open(SNAPSHOTS.resolve(".spill"), OpenMode.CREATE_NEW).close();
            rig.launch(0);

            assertFalse(rig.disks[0].exists(SNAPSHOTS.resolve(".spill")));
        }
    }
}
