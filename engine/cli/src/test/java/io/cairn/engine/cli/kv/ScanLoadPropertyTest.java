package io.cairn.engine.cli.kv;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Random rows go through {@code kv scan} and {@code kv load}, and arrive unchanged unless a command fails. No form ever stores another row. Keys and
 * values are strings with one character for each byte.
 */
@Tag("full")
final class ScanLoadPropertyTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final List<String> ORDINARY = List.of("a", "b", "7", "\u00C3\u00B6");
    /** Each round adds one of these to the ordinary pieces, and the last round all. */
    private static final List<String> SPECIAL = List.of(
        "-", " ", "\t", "\n", "\r", "\r\n", "\"", ",", ";", "\\", "\\n", "\0", "\u00F6", "\u00EF\u00BB\u00BF", "\u00FF\u00FE", "\u001F\u008B");

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final Map<String, Copy> copies = new LinkedHashMap<>();

    @TempDir
    private Path dir;

    /** @param isWhole false if the load failed, so that it has stored only the first rows. */
    private record Copy(Map<String, String> rows, boolean isWhole) {
    }

    @Test
    void shouldCopyRowsUnchangedOrFail() throws IOException {
        final List<Map<String, String>> rounds = new ArrayList<>();
        try (Cairn cairn = open()) {
            for (int round = 0; round <= SPECIAL.size(); round++) {
                rounds.add(randomRows(round < SPECIAL.size() ? List.of(SPECIAL.get(round)) : SPECIAL));
                final KeyValueTable table = cairn.createTable("rows" + round);
                rounds.get(round).forEach((key, value) -> table.put(key.getBytes(ISO_8859_1), value.getBytes(ISO_8859_1)));
            }
        }
        int plainCount = 0;
        for (int round = 0; round < rounds.size(); round++) {
            copyEscaped(round, rounds.get(round));
            plainCount += copyPlain(round, rounds.get(round)) ? 1 : 0;
            copyCells(round, rounds.get(round));
        }
        assertTrue(plainCount >= 6 && plainCount < rounds.size(), "seed " + SEED + ": plain copies: " + plainCount);
        try (Cairn cairn = open()) {
            copies.forEach((table, copy) -> {
                final List<Map.Entry<String, String>> stored = cairn.table(table).scan(KeyRange.all()).stream()
                    .map(row -> Map.entry(new String(row.key(), ISO_8859_1), new String(row.value(), ISO_8859_1))).toList();
                assertEquals(copy.rows().entrySet().stream().limit(copy.isWhole() ? Long.MAX_VALUE : stored.size()).toList(), stored,
                    "seed " + SEED + ", " + table);
            });
        }
    }

    private Cairn open() {
        return Cairn.open(new EngineContext().dataDirectory(dir).profile("small"));
    }

    private Map<String, String> randomRows(final List<String> special) {
        final Map<String, String> rows = new TreeMap<>();
        // Few rows let a rare case through, which the refusal of another row would hide.
        for (int count = random.nextBoolean() ? 2 : 60; count > 0; count--) {
            rows.put(randomField(1, special), randomField(0, special));
        }
        return rows;
    }

    private String randomField(final int piecesMin, final List<String> special) {
        final StringBuilder field = new StringBuilder();
        for (int count = random.nextInt(piecesMin, 5); count > 0; count--) {
            field.append(pick(random.nextInt(3) == 0 ? special : ORDINARY));
        }
        return field.toString();
    }

    private <T> T pick(final List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private CliRun kv(final byte[] input, final String table, final String command) {
        final Stream<String> store = Stream.of("kv", "--data-dir", dir.toString(), "--profile=small", "--durability=os", "--table", table);
        return CliRun.withInput(new ByteArrayInputStream(input), Stream.concat(store, Stream.of(command.split(" "))).toArray(String[]::new));
    }

    private CliRun load(final String table, final Map<String, String> rows, final byte[] file, final String options) {
        final CliRun run = kv(file, table, "load - " + options);
        copies.put(table, new Copy(rows, run.code == 0));
        return run;
    }

    private void assertLoads(final String table, final Map<String, String> rows, final byte[] file, final String options) {
        final CliRun run = load(table, rows, file, options);
        assertEquals(0, run.code, "seed " + SEED + ", " + table + ": " + run.err);
    }

    /** Escaped lines are always text, so they also survive being saved in another form. */
    private void copyEscaped(final int round, final Map<String, String> rows) throws IOException {
        final String text = kv(new byte[0], "rows" + round, "scan --escaped").out;
        assertLoads("escaped" + round, rows, text.getBytes(UTF_8), "--escaped");
        final String lineEnd = pick(List.of("\n", "\r\n", "\r", "\n\n"));
        final byte[] saved = ("\uFEFF" + text.replace("\n", lineEnd)).getBytes(pick(List.of("UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE")));
        assertLoads("saved" + round, rows, random.nextBoolean() ? saved : SavedFilesTest.zipped(saved),
            "--escaped" + ("\r".equals(lineEnd) ? " --line-ends=cr" : "") + pick(List.of("", " --sort")));
    }

    /** Returns true if both commands succeeded without options. */
    private boolean copyPlain(final int round, final Map<String, String> rows) {
        final CliRun scan = kv(new byte[0], "rows" + round, "scan");
        if (scan.code != 0) {
            assertTrue(scan.err.contains("use --escaped"), scan.err);
            return false;
        }
        final CliRun load = load("plain" + round, rows, scan.outBytes, "");
        if (load.code != 0) {
            assertTrue(load.err.matches("(?s).*(--charset=bytes|--line-ends=lf|--cells=none).*"), load.err);
            assertLoads("bytes" + round, rows, scan.outBytes, "--charset=bytes");
        }
        return load.code == 0;
    }

    private void copyCells(final int round, final Map<String, String> rows) {
        final Separator separator = pick(List.of(Separator.TAB, Separator.COMMA, Separator.SEMICOLON));
        final StringBuilder file = new StringBuilder();
        rows.forEach((key, value) -> file.append(cell(key)).append(separator.character()).append(cell(value)).append('\n'));
        assertLoads("cells" + round, rows, file.toString().getBytes(ISO_8859_1), "--charset=bytes --cells=" + separator);
    }

    private String cell(final String field) {
        return field.matches("[^\t,;\"\r\n]*") && random.nextBoolean() ? field : '"' + field.replace("\"", "\"\"") + '"';
    }
}
