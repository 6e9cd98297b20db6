package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.TypedTable;
import io.cairn.fsm.Jdks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** A count reads every row in one transaction, which must not keep them all on the heap. */
@Tag("full")
final class IndexHeapTest {
    private static final int ROWS = 3_000;
    private static final int VALUE_BYTES = 32 << 10;

    @Test
    void shouldCountMoreRowsThanFitInTheHeap(@TempDir final Path dir) throws IOException, InterruptedException {
        final List<String> options = List.of("-Xmx64m", "-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=1", "-Dcairn.durability=os");

        final String output = Jdks.run(Jdks.CURRENT, options, dir.resolve("output"), 0, IndexHeapTest.class, dir.resolve("data").toString());

        assertTrue(output.lines().anyMatch(("counted " + ROWS)::equals), output);
    }

    public static void main(final String[] args) {
        final Index<String, Integer> byLength = Index.of("length", KeyCodec.INT, String::length);
        try (Cairn cairn = Cairn.open(Path.of(args[0]))) {
            final TypedTable<Integer, String> texts = cairn.table("texts", KeyCodec.INT, Codec.STRING, List.of(byLength));
            for (int key = 0; key < ROWS; key++) {
                texts.put(key, "x".repeat(VALUE_BYTES));
            }
            System.out.println("counted " + texts.by(byLength).count(byLength.equalTo(VALUE_BYTES)));
        }
    }
}
