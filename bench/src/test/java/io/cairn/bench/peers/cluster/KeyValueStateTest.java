package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.KeyBytes;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

class KeyValueStateTest {
    private static final int KEYS = 1_000;
    private static final int KEY_BYTES = 16;
    private static final int VALUE_BYTES = 24;

    private final Commands commands = new Commands(new KeyBytes(KEY_BYTES, VALUE_BYTES));
    private final UnsafeBuffer command = new UnsafeBuffer(new byte[commands.length()]);
    private final KeyValueState state = new KeyValueState(KEYS, KEY_BYTES, VALUE_BYTES);

    @Test
    void shouldKeepTheLastValueOfEachKey() {
        for (int round = 0; round < 3; round++) {
            for (int key = 0; key < KEYS; key++) {
                put(key);
            }
        }

        final ByteBuffer bytes = state.bytes().order(ByteOrder.LITTLE_ENDIAN);
        assertEquals(KEYS * (KEY_BYTES + VALUE_BYTES), bytes.remaining());
        for (int key = 0; key < KEYS; key++) {
            final int value = key * (KEY_BYTES + VALUE_BYTES) + KEY_BYTES;
            assertEquals(key, bytes.getLong(value), "the value of another key");
            assertEquals(2L * KEYS + key + 1, bytes.getLong(value + Long.BYTES), "a value that was written over");
        }
    }

    @Test
    void shouldSayThatThereAreTooManyKeys() {
        for (int key = 0; key < KEYS; key++) {
            put(key);
        }

        assertEquals("more than 1000 keys", assertThrows(IllegalStateException.class, () -> put(KEYS)).getMessage());
    }

    @Test
    void shouldWriteTheFrozenStateWhilePutsGoOn() throws IOException {
        final int keys = 20_000;
        final KeyValueState large = new KeyValueState(2 * keys, KEY_BYTES, VALUE_BYTES);
        final IntConsumer put = key -> {
            commands.encode(command, 0, key, 7);
            large.put(command, Commands.KEY_OFFSET);
        };
        IntStream.range(0, keys).forEach(put);
        final byte[] expected = new byte[large.bytes().remaining()];
        large.bytes().get(expected);
        final SplittableRandom random = new SplittableRandom(1);
        final ByteArrayOutputStream written = new ByteArrayOutputStream() {
            @Override
            public void write(final byte[] bytes, final int offset, final int length) {
                super.write(bytes, offset, length);
                random.ints(500, 0, 2 * keys).forEach(put);
            }
        };

        large.freeze().writeTo(Channels.newChannel(written));

        assertArrayEquals(expected, written.toByteArray());
        assertNotEquals(ByteBuffer.wrap(expected), large.bytes().limit(expected.length));
    }

    private void put(final int key) {
        commands.encode(command, 0, key, 7);
        state.put(command, Commands.KEY_OFFSET);
    }
}
