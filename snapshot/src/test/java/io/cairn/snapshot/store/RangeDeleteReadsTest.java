package io.cairn.snapshot.store;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueBatch;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Tables;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Counts the reads of range deletes in a tree that is not in the cache: 2,000 leaves of ten rows, and about 250 leaves in a branch. */
final class RangeDeleteReadsTest {
    private static final int PAGES_MAX = 1 << 14;
    private static final int ROWS = 20_000;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final PageCache cache = new PageCache(4 << 20, 4096);
    private final SnapshotStore store = new SnapshotStore(StoreFixture.context(io).storageIo(counting(StorageIo.class, io)).conclude());
    private TestState state = new TestState(new Tables(cache.newArena(PAGES_MAX)));
    private BTree tree = state.tables().create(KeyValueStateMachine.DEFAULT_TABLE_NAME);
    private int reads;

    @BeforeEach
    void loadAndRestart() {
        final UnsafeBuffer value = new UnsafeBuffer(new byte[380]);
        IntStream.range(0, ROWS).forEach(row -> tree.append(key(2 * row), 0, 4, value, 0, value.capacity()));
        StoreFixture.take(store, state, 1, true);
        state.close();
        state = new TestState(store.restoreNewest((size, count) -> cache.newArena(PAGES_MAX)).loaded().orElseThrow().tables());
        state.tables().forgetNewest();
        tree = state.tables().table(KeyValueStateMachine.DEFAULT_TABLE_NAME);
        reads = 0;
    }

    @AfterEach
    void close() {
        state.close();
        store.close();
    }

    private <T> T counting(final Class<T> type, final T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            reads += "read".equals(method.getName()) ? 1 : 0;
            try {
                final Object result = method.invoke(real, arguments);
                return result instanceof StorageFile file ? counting(StorageFile.class, file) : result;
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    private static UnsafeBuffer key(final int number) {
        return new UnsafeBuffer(ByteBuffer.allocate(4).putInt(number).array());
    }

    private void remove(final int fromRow, final int toRow) {
        assertEquals(toRow - fromRow, tree.removeRange(key(2 * fromRow), 0, 4, key(2 * toRow), 0, 4, Long.MAX_VALUE));
    }

    @Test
    void shouldCountNeighbouringLeavesWithFewReads() {
        remove(55, 1_055);
        assertTrue(reads < 20, reads + " reads");
    }

    @Test
    void shouldReadTheRemainingLeavesOfABranchIfTheyAreFewer() {
        remove(55, 2_405);
        assertTrue(cache.missCount() < 50, cache.missCount() + " pages");
    }

    @Test
    void shouldSnapshotAndFreeDroppedLeavesWithFewReads() {
        remove(5, ROWS - 5);
        StoreFixture.take(store, state, 2, true);
        final PageArena arena = state.tables().arena();
        while (arena.hasDroppedPages()) {
            arena.reclaim();
        }
        assertTrue(arena.livePages() < 10, arena.livePages() + " pages");
        assertTrue(reads < 200, reads + " reads");
    }

    @Test
    void shouldJoinTheRangesOfABatchThatHaveNoKeyBetweenThem() {
        final ExpandableArrayBuffer command = new ExpandableArrayBuffer();
        final KeyValueBatch batch = new KeyValueBatch().begin(command, 0);
        IntStream.range(0, 99).forEach(i -> batch.deleteRange(0, key(400 * i), 0, 4, key(400 * i + 399), 0, 4));
        final Reply reply = new Reply().wrap(new UnsafeBuffer(new byte[64]), 0, 64);
        final KeyValueStateMachine machine = new KeyValueStateMachine();
        machine.open(new StateMachineContext().tables(state.tables()).conclude());
        machine.apply(new LogEntry().wrap(2, 1, 1, command, 0, batch.length()), reply);
        assertEquals(ApplyStatus.OK, reply.status());
        assertEquals(200, tree.size());
        assertTrue(cache.missCount() < 500, cache.missCount() + " pages");
    }
}
