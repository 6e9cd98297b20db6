package io.cairn.fsm.kv;

import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.MachineFixture;
import io.cairn.fsm.Reply;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.state.StateAdmission;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Random;

import static io.cairn.fsm.KeyValueCommands.DEFAULT_TABLE;
import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class WriteBufferTest {
    private static final int PAGE_SIZE = 512;
    private static final int PAGES_MAX = 1 << 16;

    private final MachineFixture state = new MachineFixture(PAGE_SIZE, PAGES_MAX);
    private final BTree tree = state.tables().table(KeyValueStateMachine.DEFAULT_TABLE_NAME);
    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer command = MachineFixture.buffer(4096);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(4096), 0, 4096);
    private LiveState live;

    @BeforeEach
    void share() {
        state.views().share(state.index(), state.timestampMs(), state.machine(), StateAdmission.headroomFor(PAGES_MAX));
        live = state.views().live();
    }

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void shouldShowEachVersionItsOwnPuts() {
        final byte[] key = {7};
        final long before = live.version();
        apply(put(key, new byte[] {1}, 0));
        final long first = live.version();
        apply(put(key, new byte[] {2}, 0));

        assertEquals(0, tree.size());
        assertNull(live.bufferedValue(before, DEFAULT_TABLE, key));
        assertArrayEquals(new byte[] {1}, live.bufferedValue(first, DEFAULT_TABLE, key));
        assertArrayEquals(new byte[] {2}, live.bufferedValue(live.version(), DEFAULT_TABLE, key));
        assertArrayEquals(new byte[] {1}, live.bufferedRows(first, DEFAULT_TABLE, any -> true).get(key));
        assertNull(live.bufferedValue(live.version(), DEFAULT_TABLE + 1, key));
    }

    @Test
    void shouldRejectAReadOfTheTreeThatBeganBeforeTheFlush() {
        final byte[] key = {7};
        apply(put(key, new byte[] {1}, 0));
        final long buffered = live.version();
        state.views().flush();

        assertNull(live.bufferedValue(buffered, DEFAULT_TABLE, key));
        assertEquals(OptimisticTree.CONFLICT, live.tree(DEFAULT_TABLE).find(buffered, key));
        assertTrue(live.tree(DEFAULT_TABLE).find(live.version(), key) >= 0);
        assertEquals(state.index(), live.index());
    }

    @Test
    void shouldRejectACopyOfAValueWhoseSlotIsReusedMeanwhile() {
        final byte[] key = {7};
        apply(put(key, new byte[] {1}, 0));
        final UnsafeBuffer target = new UnsafeBuffer(new byte[1]) {
            @Override
            public void putBytes(final int index, final byte[] source, final int offset, final int length) {
                state.views().flush();
                apply(put(new byte[] {8}, new byte[] {2}, 0));
                super.putBytes(index, source, offset, length);
            }
        };

        assertEquals(OptimisticTree.CONFLICT, live.copyBufferedValue(live.version(), DEFAULT_TABLE, key, 1, target, 0, 1));
        assertEquals(2, target.getByte(0), "the value of the other key");
    }

    @Test
    void shouldNotBufferWithoutHeadroomForAFlush() {
        try (MachineFixture small = new MachineFixture(PAGE_SIZE, 256)) {
            small.views().share(0, 0, small.machine(), StateAdmission.headroomFor(256));
            small.apply(command, 0, put(new byte[] {7}, new byte[1], 0), reply);
            assertFalse(small.views().hasBufferedPuts());
        }
    }

    @Test
    @Tag("full")
    void shouldAnswerAndStoreTheSameAsWithoutABuffer() {
        final Random random = new Random(11);
        int bufferedSteps = 0;
        try (MachineFixture plain = new MachineFixture(PAGE_SIZE, PAGES_MAX)) {
            for (int step = 0; step < 60_000; step++) {
                final byte[] key = Integer.toString(random.nextInt(step % 2 == 0 ? 20 : 10_000)).getBytes(UTF_8);
                final int length = randomCommand(random, key);
                final int status = plain.apply(command, 0, length, reply);
                assertEquals(status, apply(length), "step " + step);
                plain.advance(1);
                state.advance(1);
                bufferedSteps += state.views().hasBufferedPuts() ? 1 : 0;
                if (random.nextInt(30) == 0) {
                    assertArrayEquals(get(plain, key), get(state, key), "step " + step);
                }
                if (random.nextInt(3_000) == 0) {
                    assertEquals(plain.digest(true), state.digest(true), "step " + step);
                }
            }
            assertEquals(plain.digest(true), state.digest(true));
        }
        assertTrue(bufferedSteps > 30_000, bufferedSteps + " steps");
    }

    private int randomCommand(final Random random, final byte[] key) {
        final int choice = random.nextInt(200);
        if (choice < 6) {
            return commands.encodeDelete(command, 0, DEFAULT_TABLE, new UnsafeBuffer(key), 0, key.length);
        }
        final byte[] value = new byte[random.nextInt(choice < 12 ? 2_000 : 200)];
        random.nextBytes(value);
        return put(key, value, choice == 12 ? 5 : 0);
    }

    private byte[] get(final MachineFixture from, final byte[] key) {
        final int length = commands.encodeGet(command, 0, DEFAULT_TABLE, new UnsafeBuffer(key), 0, key.length);
        from.machine().query(command, 0, length, from.timestampMs(), reply.reset());
        final byte[] answer = new byte[reply.length()];
        reply.buffer().getBytes(0, answer);
        return answer;
    }

    private int put(final byte[] key, final byte[] value, final long ttlMs) {
        return commands.encodePut(command, 0, DEFAULT_TABLE, new UnsafeBuffer(key), 0, key.length, new UnsafeBuffer(value), 0, value.length,
            ttlMs == 0 ? NO_EXPIRY : ttlMs);
    }

    private int apply(final int length) {
        final int status = state.apply(command, 0, length, reply);
        state.views().publish(state.index(), state.timestampMs());
        return status;
    }
}
