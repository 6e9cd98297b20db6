package io.cairn.fsm;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.state.StateAdmission;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Views that a reader takes itself, with the writer's steps made by hand. */
final class CurrentViewTest {
    private static final int PAGES_MAX = 1 << 14;
    private static final int KEYS = 2_000;

    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer command = MachineFixture.buffer(1024);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(1024), 0, 1024);
    private final MachineFixture state = new MachineFixture(4096, PAGES_MAX);

    @BeforeEach
    void fill() {
        IntStream.range(0, KEYS).forEach(key -> put(key, 0));
    }

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void shouldCostTheWriterNothingIfTheViewIsClosedBeforeItWrites() {
        final long epoch = state.arena().epoch();
        for (int round = 1; round <= 100; round++) {
            put(7, round);
            try (ReadView view = take()) {
                assertEquals(round, get(view, 7));
                assertEquals(state.index(), view.index());
            }
        }
        assertEquals(epoch, state.arena().epoch());
        assertEquals(0, state.arena().retiredPages());
        assertEquals(0, state.arena().pinsHeld());
    }

    @Test
    void shouldKeepAViewThroughEveryKindOfChange() {
        final UnsafeBuffer last = number(KEYS);
        final List<Consumer<BTree>> changes = List.of(
            tree -> tree.put(number(7), 0, 8, last, 0, 8), tree -> tree.append(last, 0, 8, last, 0, 8), tree -> tree.remove(number(8), 0, 8),
            tree -> tree.removeRange(number(100), 0, 8, null, 0, 0, 500), BTree::clear, tree -> state.tables().create("more"),
            tree -> state.tables().drop("more"), tree -> state.tables().nextTableId(99));
        for (final Consumer<BTree> change : changes) {
            try (ReadView view = take()) {
                final long digest = StateDigest.ofBytes(view);
                final int nextTableId = view.tables().nextTableId();
                change.accept(state.tables().table(KeyValueStateMachine.DEFAULT_TABLE_NAME));
                publish();
                state.arena().reclaim();
                put(1, state.index());
                assertEquals(digest, StateDigest.ofBytes(view));
                assertEquals(nextTableId, view.tables().nextTableId());
            }
        }
    }

    @Test
    void shouldGiveAWaitingReaderTheResultOfOneChangeHoweverSoonTheNextBegins() {
        apply(7, 1);
        try (ReadViews.Request request = state.views().request()) {
            assertNull(request.poll());
            assertTrue(state.views().hasRequests());
            publish();
            final long index = state.index();
            apply(7, 2);
            try (ReadView view = request.poll()) {
                assertEquals(1, get(view, 7));
                assertEquals(index, view.index());
            }
        }
    }

    @Test
    void shouldIncludeBufferedPuts() {
        state.views().share(state.index(), state.timestampMs(), state.machine(), StateAdmission.headroomFor(PAGES_MAX));
        put(7, 1);
        assertTrue(state.views().hasBufferedPuts());
        try (ReadViews.Request request = state.views().request()) {
            assertNull(request.poll());
            assertTrue(request.needsApplier());
            state.views().serveRequests();
            try (ReadView view = request.poll()) {
                put(7, 2);
                state.views().flush();
                assertEquals(1, get(view, 7));
            }
        }
    }

    @Test
    void shouldNotGrowUnderOverlappingViewsAndFreezes() {
        final int pageCount = state.arena().pageCount();
        final Deque<ReadView> open = new ArrayDeque<>();
        for (int round = 1; round <= 5_000; round++) {
            if (round % 7 == 0) {
                state.freeze();
            }
            try (ReadView frozen = state.views().open()) {
                open.add(take());
                put(round % KEYS, round);
                put(0, round);
                assertTrue(frozen == null || get(frozen, 0) == round - 1);
            }
            if (open.size() > 3) {
                try (ReadView oldest = open.remove()) {
                    assertEquals(round - 4, get(oldest, 0));
                }
            }
        }
        open.forEach(ReadView::close);
        assertTrue(state.arena().pageCount() < pageCount + 40, state.arena().pageCount() + " pages after " + pageCount);
    }

    @Test
    void shouldFreeThePagesOfManyViewsThatCloseInAnyOrder() {
        final List<Map.Entry<Integer, ReadView>> open = new ArrayList<>();
        for (int round = 1; round <= 1_000; round++) {
            put(round, -round);
            put(0, round);
            open.add(Map.entry(round, take()));
        }
        Collections.shuffle(open, new Random(1));
        for (final Map.Entry<Integer, ReadView> next : open) {
            final int round = next.getKey();
            try (ReadView view = next.getValue()) {
                put(round + 1, 1);
                state.arena().reclaimAll();
                assertEquals(List.of((long)round, (long)-round, 0L), List.of(get(view, 0), get(view, round), get(view, round + 1)));
            }
        }
        state.arena().reclaimAll();
        assertEquals(0, state.arena().retiredPages());
    }

    @Test
    void shouldListTheTablesOfEachVersion() {
        final int first = state.tables().create("a").tableId();
        publish();
        try (ReadView before = take()) {
            state.tables().drop("a");
            publish();
            try (ReadView between = take()) {
                final int second = state.tables().create("a").tableId();
                publish();
                try (ReadView after = take(); ReadView again = before.again()) {
                    assertEquals(List.of(first, -1, second, first), Stream.of(before, between, after, again).map(view -> view.tableId("a")).toList());
                    assertNull(after.tree(first));
                    assertNull(after.tree(state.tables().tableId(KeyValueStateMachine.EXPIRIES_TABLE_NAME)));
                }
            }
        }
    }

    @Test
    void shouldFailTheReadsOfATreeOnceItsViewIsClosed() {
        final ReadView view = take();
        final OptimisticTree tree = view.tree(KeyValueCommands.DEFAULT_TABLE);
        assertTrue(tree.find(OptimisticTree.PINNED, number(7).byteArray()) >= 0);
        view.close();
        assertEquals(OptimisticTree.CONFLICT, tree.find(OptimisticTree.PINNED, number(7).byteArray()));
        assertNull(view.tree(KeyValueCommands.DEFAULT_TABLE));
    }

    @Test
    void shouldGiveNoViewOfAClosedArena() {
        state.arena().close();
        try (ReadViews.Request request = state.views().request()) {
            assertNull(request.poll());
        }
        assertEquals(0, state.arena().pinsHeld());
    }

    private ReadView take() {
        try (ReadViews.Request request = state.views().request()) {
            return Objects.requireNonNull(request.poll());
        }
    }

    private void put(final long key, final long value) {
        apply(key, value);
        publish();
    }

    private void apply(final long key, final long value) {
        assertEquals(ApplyStatus.OK, state.apply(command, 0, commands.encodePut(command, 0, 0, number(key), 0, 8, number(value), 0, 8, NO_EXPIRY),
            reply));
    }

    private void publish() {
        state.views().publish(state.index(), state.timestampMs());
    }

    private static long get(final ReadView view, final long key) {
        final UnsafeBuffer value = number(-1);
        view.get(KeyValueCommands.DEFAULT_TABLE, number(key), 0, 8, value, 0, 8);
        return value.getLong(0, ByteOrder.BIG_ENDIAN);
    }

    private static UnsafeBuffer number(final long number) {
        return new UnsafeBuffer(ByteBuffer.allocate(8).putLong(number).array());
    }
}
