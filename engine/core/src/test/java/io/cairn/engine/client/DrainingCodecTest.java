package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A codec may use up the value that it encodes. */
final class DrainingCodecTest {
    private static byte[] drain(final ByteBuffer buffer) {
        final byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    private static ByteBuffer number(final int value) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(0, value);
    }

    @Test
    void shouldMergeTheValueAsItWasGiven(@TempDir final Path dir) {
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            final Codec<ByteBuffer> codec = Codec.of("buffer", DrainingCodecTest::drain, ByteBuffer::wrap);
            final Map<Long, ByteBuffer> sums = cairn.table("sums", KeyCodec.LONG, codec).asMap();
            for (int i = 1; i <= 3; i++) {
                sums.merge(1L, number(5), (old, added) -> number(old.getInt() + added.getInt()));
                assertEquals(number(5 * i), sums.get(1L));
            }
        }
    }

    @Test
    void shouldMergeTheValueAsItWasGivenIfItsEncodingVaries(@TempDir final Path dir) {
        final AtomicInteger salt = new AtomicInteger();
        final Codec<ByteBuffer> codec = Codec.of("salted",
            value -> ByteBuffer.allocate(Integer.BYTES + value.remaining()).putInt(salt.incrementAndGet()).put(value).array(),
            bytes -> ByteBuffer.wrap(bytes).position(Integer.BYTES).slice());
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            final Map<Long, ByteBuffer> sums = cairn.table("sums", KeyCodec.LONG, codec).asMap();
            for (int i = 1; i <= 3; i++) {
                sums.merge(1L, number(5), (old, added) -> number(old.getInt() + added.getInt()));
                assertEquals(number(5 * i), sums.get(1L));
            }
        }
    }

    @Test
    void shouldCompareAStreamOfAnotherClass() {
        try (Cairn cairn = Cairn.temporary()) {
            final Codec<InputStream> codec = Codec.of("stream", InputStream::readAllBytes, ByteArrayInputStream::new);
            final TypedTable<Long, InputStream> table = cairn.table("streams", KeyCodec.LONG, codec);
            table.put(1L, new ByteArrayInputStream(new byte[1]));

            assertFalse(table.asMap().containsValue(new BufferedInputStream(new ByteArrayInputStream(new byte[2]))));
            assertTrue(table.asMap().containsValue(new BufferedInputStream(new ByteArrayInputStream(new byte[1]))));
        }
    }

    @Test
    void shouldCompareRowsAsStoredIfDecodingChangesItsInput() {
        try (Cairn cairn = Cairn.temporary()) {
            final Codec<Integer> codec = Codec.of("masked", value -> new byte[] {(byte)(value ^ 1)}, bytes -> (int)(bytes[0] ^= 1));
            final Map<Long, Integer> map = cairn.table("masked", KeyCodec.LONG, codec).asMap();
            map.putAll(Map.of(1L, 1, 2L, 2));

            assertFalse(map.containsValue(0));
            assertTrue(map.entrySet().removeIf(row -> row.getValue() == 1));
            assertEquals(Map.of(2L, 2), map);
        }
    }

    @Test
    void shouldCompareABufferAsItWasGiven(@TempDir final Path dir) {
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            final Codec<ByteBuffer> codec = Codec.of("buffer", DrainingCodecTest::drain, ByteBuffer::wrap);
            final Map<Long, ByteBuffer> map = cairn.table("buffers", KeyCodec.LONG, codec).asMap();
            map.put(1L, number(5));
            assertTrue(map.remove(1L, number(5).asReadOnlyBuffer()));

            map.put(2L, ByteBuffer.allocate(0));
            assertFalse(map.remove(2L, number(5)));
            assertTrue(map.containsKey(2L));
        }
    }

    @Test
    void shouldCompareAValueThatHoldsABufferAsItWasGiven(@TempDir final Path dir) {
        record Blob(ByteBuffer content) {
        }

        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            final Codec<Blob> codec = Codec.of("blob", blob -> drain(blob.content()), bytes -> new Blob(ByteBuffer.wrap(bytes)));
            final Map<Long, Blob> map = cairn.table("blobs", KeyCodec.LONG, codec).asMap();
            map.put(1L, new Blob(ByteBuffer.allocate(0)));
            assertFalse(map.containsValue(new Blob(number(5))));
            assertFalse(map.remove(1L, new Blob(number(5))));
            assertTrue(map.remove(1L, new Blob(ByteBuffer.allocate(0))));
        }
    }
}
