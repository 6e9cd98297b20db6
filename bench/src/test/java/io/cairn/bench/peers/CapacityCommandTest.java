package io.cairn.bench.peers;

import io.cairn.bench.cli.CommandLines;
import io.cairn.bench.report.Json;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class CapacityCommandTest {
    @TempDir
    private Path directory;

    private final StringWriter text = new StringWriter();

    private int run(final String line) {
        final PrintWriter out = new PrintWriter(text, true);
        return CommandLines.create().setOut(out).setErr(out).execute(("capacity " + line).split(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--rows disk|there are open, space, memory, large",
        "--only oracle|there are cairn, rocksdb, lmdb",
        "--rows large --only lmdb|measures only Cairn",
        "--memory 1m|is less than the 256m",
        "--overwrites 0|is not between 1 and",
        "--set durability=group|the benchmark sets it"
    })
    void shouldRefuseWhatItCannotMeasure(final String line, final String reason) {
        assertEquals(2, run(line), text::toString);
        assertTrue(text.toString().contains(reason), text::toString);
    }

    @Test
    void shouldMeasureEveryRowOfEveryProductAndLeaveNoFiles() throws IOException {
        final Path json = directory.resolve("capacity.json");
        final Path data = directory.resolve("data");
        assertEquals(0, run("--rows open,space,memory,large --keys 2k --size 1m --no-cgroup --overwrites 1 --idle 10ms --kill-after 100ms " +
            "--duration 100ms --set wal.segment.size=4m --data-dir " + Files.createDirectory(data) + " --json " + json), text::toString);
        final Map<?, ?> document = (Map<?, ?>) Json.read(Files.readString(json));
        assertEquals(List.of(), document.get("failures"));
        final Map<?, ?> figures = (Map<?, ?>) document.get("figures");
        assertEquals(25, figures.size(), text::toString);
        figures.forEach((figure, values) -> {
            final Map<?, ?> byProduct = (Map<?, ?>) values;
            final boolean isCairnOnly = figure.toString().startsWith("large") || figure.toString().contains("state memory");
            assertEquals(isCairnOnly ? Set.of("cairn") : Set.of("cairn", "rocksdb", "lmdb"), byProduct.keySet());
            byProduct.values().forEach(runs -> assertTrue(((Number) ((List<?>) runs).get(0)).doubleValue() > 0, figure::toString));
        });
        assertEquals(0, data.toFile().list().length);
    }

    @Test
    void shouldCutOffTheLoadOfAPeerAndSaySo() {
        assertEquals(0, run("--rows memory --only lmdb --size 1m --no-cgroup --load-limit 1ns --data-dir " + directory), text::toString);
        assertTrue(text.toString().contains("lmdb: memory limit, random load, % of the keys: 6"), text::toString);
        assertFalse(text.toString().contains("gets/s"), text::toString);
    }

    @Test
    void shouldFailWhenCairnDoes() {
        assertEquals(1, run("--rows open --only cairn --set wal.segment.size=3 --data-dir " + directory), text::toString);
        assertTrue(text.toString().contains("'create' failed") && text.toString().contains("wal.segment.size"), text::toString);
    }
}
