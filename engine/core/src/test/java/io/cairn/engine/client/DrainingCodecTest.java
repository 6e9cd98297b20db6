package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
}
