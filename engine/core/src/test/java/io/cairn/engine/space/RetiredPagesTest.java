package io.cairn.engine.space;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.page.PageArena;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Retired pages keep removed files open, so they must be freed even if no page is allocated. */
@Timeout(60)
final class RetiredPagesTest {
    private static final int KEYS = 100;

    /** The snapshot freezes the state before the pages of the range are retired, and no later entry replaces that frozen state. */
    @Test
    @Tag("full")
    void shouldCloseTheFileOfADeletedRangeAfterACompaction() {
        final long volumeBytes = 1L << 30;
        final int keys = 2_000;
        try (VolumeRig rig = new VolumeRig(1, volumeBytes).set("snapshot.incremental", "false").set("snapshot.rate", "0").launch()) {
            rig.load(keys);
            rig.await(rig.members[0].takeSnapshot());
            final Bytes from = new Bytes().wrap(new UnsafeBuffer(VolumeRig.key(keys / 10)), 0, Integer.BYTES);
            try (AsyncKeyValue client = rig.members[0].newClient()) {
                assertTrue(client.deleteRange(AsyncKeyValue.DEFAULT_TABLE, from, new Bytes(), Integer.MAX_VALUE) >= 0);
                rig.driveUntil("a reply", () -> client.poll((id, status, index, body, offset, length) -> assertTrue(status >= 0), 1) > 0);
                rig.versions.tailMap(keys / 10).clear();
                rig.await(rig.members[0].compact());
                rig.driveFor(500);

                final PageArena arena = EngineInternals.storage(rig.members[0]).state().tables().arena();
                assertEquals(0, rig.snapshots(0).upkeep().deletedOpenBytes(arena));
                assertTrue(volumeBytes - rig.disks[0].usableSpaceBytes(VolumeRig.DATA) < keys * VolumeRig.VALUE_BYTES / 2, rig::describe);
            }
            rig.verify();
        }
    }

    @Test
    void shouldLetAWriteWaitForThePagesOfAClosedPin(@TempDir final Path dir) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "invoker")
            .set("durability", "os").set("state.memory.max", "2m");
        final byte[] value = new byte[700_000];
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            store.put(bytes("a"), value);
            try (KeyValueStore pinned = store.pin()) {
                store.put(bytes("a"), value);
                assertEquals(value.length, pinned.get(bytes("a")).length);
            }
            engine.doWork();

            store.put(bytes("b"), value);

            assertEquals(2, store.count());
        }
    }

    @Test
    void shouldFreeThePagesOfAClosedIteratorWhileDeletesKeepTheApplierBusy(@TempDir final Path dir) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "invoker")
            .set("durability", "os");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore();
            AsyncKeyValue client = engine.newClient()) {
            final PageArena arena = EngineInternals.storage(engine).state().tables().arena();
            final WriteBatch all = new WriteBatch();
            for (int i = 0; i < KEYS; i++) {
                all.put(bytes("key-" + i), new byte[500]);
            }
            store.write(all);
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                store.write(all);
                assertTrue(rows.hasNext());
            }
            final int retired = arena.retiredPages();
            assertTrue(retired > 10);

            final WriteBatch delete = new WriteBatch().delete(bytes("key-0"));
            for (int deletes = 1; arena.retiredPages() > 0; deletes++) {
                final long index = engine.committedIndex();
                final int before = arena.retiredPages();
                assertTrue(client.command(delete.buffer(), 0, delete.lengthBytes()) >= 0);
                engine.doWork();
                assertTrue(engine.committedIndex() > index, "the Applier had a batch in this cycle");
                assertTrue(before - arena.retiredPages() <= 8, "one caller pays for only a few pages");
                assertTrue(deletes < retired, "each entry frees some");
                client.poll((id, status, at, body, offset, length) -> assertTrue(status >= 0), 1);
            }
        }
    }
}
