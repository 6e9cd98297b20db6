package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** A lookup notices that another program has removed the entries of its index, although the table's certificate stays. */
@Timeout(60)
final class IndexHeadTest {
    private static final Index<String, Integer> BY_LENGTH = Index.of("length", KeyCodec.INT, String::length);
    private static final Index<String, String> BY_TEXT = Index.of("text", KeyCodec.STRING, word -> word);

    @Test
    void shouldThrowWhenAnotherProgramHasDroppedTheIndex() {
        assertLookupsThrowAfter(other -> other.dropIndex("length"));
    }

    @Test
    void shouldThrowWhenAnotherProgramHasEmptiedTheIndex() {
        assertLookupsThrowAfter(TypedTable::invalidateIndexes);
    }

    private static void assertLookupsThrowAfter(final Consumer<TypedTable<Long, String>> change) {
        try (Cairn store = Cairn.temporary()) {
            final TypedTable<Long, String> other = store.table("words", KeyCodec.LONG, Codec.STRING);
            other.put(1L, "one");
            final TableIndex<Long, String, Integer> index =
                store.table("words", KeyCodec.LONG, Codec.STRING, List.of(BY_LENGTH, BY_TEXT)).by(BY_LENGTH);
            // The first lookup may test the function, and the second then remembers the index's state.
            assertEquals(1, index.count(KeyRange.all()));
            assertEquals(1, index.findAll(3).size());
            change.accept(other);
            assertThrows(IllegalStateException.class, () -> index.count(KeyRange.all()));
            assertThrows(IllegalStateException.class, () -> index.findAll(3));
        }
    }
}
