package io.cairn.engine.space;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Restarts that only read must not grow the data directory, although each begins a term and a segment holds only 64 terms. */
@Tag("full")
final class ManyStartsTest {
    @Test
    void shouldNotGrowWithStartsThatOnlyRead(@TempDir final Path dir) throws IOException {
        final byte[] key = {1};
        final long[] startIndexes = new long[330];
        for (int start = 0; start < startIndexes.length; start++) {
            try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("wal.record.max", "4k"))) {
                if (start == 0) {
                    store.put(key, key);
                }
                assertArrayEquals(key, store.get(key));
                startIndexes[start] = store.engine().appliedIndex();
                assertTrue(store.engine().firstIndex() <= startIndexes[Math.max(0, start - 120)], "subscribers can resume at start " + start);
            }
        }
        try (Stream<Path> files = Files.list(dir.resolve("wal"))) {
            final List<Path> segments = files.filter(file -> file.toString().endsWith(".wal")).toList();
            assertTrue(segments.size() <= 4, segments::toString);
        }
    }
}
