package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.TypedTable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** A skip and the rows after it are of one state. */
@Timeout(60)
final class IndexSkipTest {
    /** Runs once, when the next value is decoded. */
    private Runnable onDecode;

    @Test
    void shouldNotReturnASkippedKeyThatAnotherRowTakesMeanwhile() {
        final Index<Long, Long> byValue = Index.unique("value", KeyCodec.LONG, value -> value);
        final Codec<Long> codec = Codec.of("number", KeyCodec.LONG::encode, bytes -> {
            final Runnable task = onDecode;
            onDecode = null;
            if (task != null) {
                CompletableFuture.runAsync(task).join();
            }
            return KeyCodec.LONG.decode(bytes);
        });
        try (Cairn store = Cairn.temporary()) {
            final TypedTable<Long, Long> numbers = store.table("numbers", KeyCodec.LONG, codec, List.of(byValue));
            LongStream.range(0, 50).forEach(number -> numbers.put(number, number));
            assertEquals(50, numbers.by(byValue).count(KeyRange.all()));
            // Without a certificate the skip decodes its rows, and so lets the swap happen in its middle.
            numbers.raw().delete(KeyCodec.LONG.encode(49L));
            final Stream<Map.Entry<Long, Long>> rest = numbers.by(byValue).stream(KeyRange.all()).skip(10);
            onDecode = () -> store.runTransaction(tx -> {
                numbers.in(tx).delete(9L);
                numbers.in(tx).put(40L, 9L);
                numbers.in(tx).put(9L, 40L);
            });
            assertEquals(10, rest.findFirst().orElseThrow().getValue());
            assertEquals(9, numbers.get(40L));
        }
    }
}
