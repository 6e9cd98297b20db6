package io.cairn.snapshot.write;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.store.StoreFixture;
import io.cairn.snapshot.store.TestState;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.TestState.PAGE_SIZE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Pages change in place as soon as a snapshot no longer needs them. Neither that snapshot, nor a view, nor the cache may notice. */
final class UnwrittenPagesTest {
    private static final int KEYS = 4_000;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final PageCache cache = new PageCache(64 * PAGE_SIZE, PAGE_SIZE);
    private final SplittableRandom choices = new SplittableRandom(1);

    @Test
    void shouldCopyAPageOnlyWhileSomePinNeedsIt() {
        assertEquals(0, copiesOfOnePut(SnapshotWriter.State.PUBLISHING, false));
        assertTrue(copiesOfOnePut(SnapshotWriter.State.PUBLISHING, true) > 0);
        assertTrue(copiesOfOnePut(SnapshotWriter.State.PAGES, false) > 0);
    }

    private int copiesOfOnePut(final SnapshotWriter.State moment, final boolean hasView) {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[8]);
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState state = blank()) {
            state.tables().table("$a").put(bytes, 0, 8, bytes, 0, 8);
            final SnapshotRequest request = state.request(1);
            try (Pin view = request.pin.again()) {
                final SnapshotWriter writer = store.begin(request);
                state.tables().forgetNewest();
                while (writer.state() != moment) {
                    writer.doWork(0);
                }
                assertThrows(IllegalStateException.class, request.pin::again);
                if (!hasView) {
                    view.release();
                }
                state.tables().table("$a").put(bytes, 0, 8, bytes, 0, 8);
                writer.cancel();
                return state.tables().arena().retiredPages();
            }
        }
    }

    @Test
    @Tag("full")
    void shouldKeepSnapshotsViewsAndTheStateRightWhilePagesChangeBetweenSlices() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude()); TestState model = new TestState(); TestState state = blank();
            Pin view = state.tables().newPin()) {
            change(model, state, 6_000);
            for (int index = 1; index <= 40; index++) {
                final long frozenDigest = model.digest();
                final SnapshotWriter writer = store.begin(state.request(index).incremental(choices.nextInt(4) > 0));
                long viewDigest = 0;
                while (!writer.isDone()) {
                    if (choices.nextInt(6) == 0) {
                        state.tables().freeze();
                        view.acquire();
                        viewDigest = model.digest();
                    }
                    state.tables().forgetNewest();
                    change(model, state, 150);
                    if (choices.nextInt(40) == 0) {
                        writer.requestCancel();
                    }
                    writer.doWork(0);
                }
                assertNull(writer.failure());
                StoreFixture.settle(store);
                assertEquals(model.digest(), state.digest());
                assertEquals(viewDigest, view.isHeld() ? StateDigest.of(state.tables().view(view), 0, true) : 0);
                view.release();
                if (writer.state() == SnapshotWriter.State.PUBLISHED) {
                    assertEquals(frozenDigest, storedDigest(context(io)));
                }
            }
            StoreFixture.take(store, state, 41, true);
            assertEquals(0, cache.dirtyBytes());
        }
    }

    @Test
    @Tag("full")
    @Timeout(300)
    void shouldLoseNoChangeThatRacesWithTheSnapshotter(@TempDir final Path dir) {
        try (SnapshotStore store = new SnapshotStore(context(io).storageIo(new MappedStorageIo()).dir(dir).conclude());
            TestState model = new TestState(); TestState state = blank()) {
            change(model, state, 6_000);
            for (int index = 1; index <= 100; index++) {
                final long frozenDigest = model.digest();
                final SnapshotWriter writer = store.begin(state.request(index).incremental(index % 5 > 0));
                state.tables().forgetNewest();
                final CompletableFuture<SnapshotWriter.State> end = CompletableFuture.supplyAsync(() -> StoreFixture.drive(writer));
                while (!end.isDone()) {
                    change(model, state, 5);
                }
                assertEquals(SnapshotWriter.State.PUBLISHED, end.join());
                StoreFixture.settle(store);
                assertEquals(model.digest(), state.digest());
                assertEquals(frozenDigest, storedDigest(context(io).storageIo(new MappedStorageIo()).dir(dir)));
            }
        }
    }

    private void change(final TestState model, final TestState state, final int operations) {
        final long seed = choices.nextLong();
        model.change(new SplittableRandom(seed), operations, KEYS);
        state.change(new SplittableRandom(seed), operations, KEYS);
    }

    private static long storedDigest(final SnapshotContext context) {
        try (SnapshotStore reader = new SnapshotStore(context.conclude()); TestState stored = new TestState(StoreFixture.restore(reader).tables())) {
            return stored.digest();
        }
    }

    private TestState blank() {
        final PageArena arena = cache.newArena(1 << 20);
        final Tables tables = new Tables(arena);
        tables.create("$a");
        tables.create("$b");
        return new TestState(tables);
    }
}
