package io.cairn.snapshot.store;

import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;

import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.drive;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static io.cairn.snapshot.store.TestState.PAGE_SIZE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

class CachedArenasTest {
    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final PageCache cache = new PageCache(64 * PAGE_SIZE, PAGE_SIZE);

    @Test
    void shouldNotTakeTheSnapshotOfARebuiltStateForAMergeOfItsOwn() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState old = filled(1); TestState rebuilt = filled(2)) {
            final long oldDigest = old.digest();
            final long rebuiltDigest = rebuilt.digest();
            assertNotEquals(oldDigest, rebuiltDigest);
            final SnapshotManifest damaged = take(store, old, 7, true);
            store.setAside(new SnapshotFinding(damaged.name(), "pages.dat", 4096, 1, "the checksum does not match"));
            store.onStateBlank();

            final SnapshotWriter writer = store.begin(rebuilt.request(7).createdMs(9_000));
            assertEquals(SnapshotWriter.State.PUBLISHED, drive(writer));
            assertEquals(damaged.pages().epoch(), writer.manifest().orElseThrow().pages().epoch());
            settle(store);

            assertEquals(rebuiltDigest, rebuilt.digest());
            final long misses = cache.missCount();
            assertEquals(oldDigest, old.digest());
            assertTrue(cache.missCount() > misses + 100, "the old state was read from its file");
        }
    }

    private TestState filled(final long seed) {
        final Tables tables = new Tables(cache.newArena(1 << 20));
        tables.create("$a");
        tables.create("$b");
        final TestState state = new TestState(tables);
        state.change(new SplittableRandom(seed), 2_000, 3_000);
        return state;
    }
}
