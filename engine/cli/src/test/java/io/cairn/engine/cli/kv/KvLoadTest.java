package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.CliRun;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class KvLoadTest {
    @TempDir
    private Path dir;

    private CliRun kv(final String store, final String input, final String arguments) {
        return CliRun.withInput(input, Stream.concat(Stream.of(("kv " + arguments).split(" ")),
            Stream.of("--data-dir", dir.resolve(store).toString(), "--profile", "small")).toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\tno key\nlater\t1\n", "bad\\q\t1\nlater\t1\n"})
    void shouldStoreAndReportTheSameLinesWithAndWithoutTheSort(final String end) {
        final String input = "c\t1\na\t2\n\nc\t3\nb\t4\n" + end;
        final CliRun ordered = kv("ordered", input, "load - --escaped --table t");
        final CliRun sorted = kv("sorted", input, "load - --escaped --table t --sort");
        assertEquals(end.isEmpty() ? 0 : 1, sorted.code, sorted.err);
        assertEquals(ordered.code, sorted.code);
        assertEquals(ordered.err, sorted.err);
        assertEquals(!end.isEmpty(), sorted.err.contains("line 6: ") && sorted.err.contains("the lines before it are loaded"), sorted.err);
        assertEquals("acked 5\n", sorted.out);
        assertTrue(ordered.out.endsWith(sorted.out), ordered.out);
        assertEquals("a\t2\nb\t4\nc\t3\n", kv("sorted", "", "scan --table t").out);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\\tb\t1\n", "a\\nb\t1\n", "a\t1\\n2\n", "a\t1\\x0d\n", "\\xef\\xbb\\xbfa\t1\n", "\\xff\\xfea\t1\n"})
    void shouldScanARowThatALoadWouldMisreadOnlyWithEscapes(final String line) {
        assertEquals(0, kv("data", line, "load - --escaped").code);
        final CliRun plain = kv("data", "", "scan");
        assertTrue(plain.code == 1 && plain.err.contains("use --escaped"), plain.err);
        assertEquals(0, kv("copy", kv("data", "", "scan --escaped").out, "load - --escaped").code);
        assertEquals(line, kv("copy", "", "scan --escaped").out);
    }

    @Test
    void shouldRefuseASpillDirectoryThatCannotBeUsed() {
        assertTrue(kv("data", "", "load - --spill-dir " + dir).err.contains("--spill-dir needs --sort"));
        assertTrue(kv("data", "", "load - --sort --spill-dir " + dir.resolve("missing")).err.contains("is not a writable directory"));
    }

    @Test
    void shouldEndWithTheFirstAndLastRowAsItSplitThem() {
        assertEquals("loaded 3 rows, from 'name;price' = 'unit' to 'pear;2' = '5'; --skip leaves out a header, and --cells chooses the separator\n",
            kv("data", "name;price,unit\napple;1,5\n\npear;2,5\n\n", "load - --cells=comma").err);
        assertEquals("loaded 1 row, 'a\\tb' = 'x" + "\u00F6".repeat(19) + "...'; --skip leaves out a header\n",
            kv("data", "a\\tb\tx" + "\u00F6".repeat(30), "load - --escaped").err);
        final CliRun json = kv("data", "title\n", "load - --skip=2 --json");
        assertEquals("loaded no rows\n", json.err);
        assertTrue(json.out.replaceAll("\\s", "").startsWith("{\"acked\":1,"), json.out);
    }

    @Test
    void shouldStoreOnlyTheRowsBeforeALineWithoutItsSeparator() {
        final CliRun run = kv("data", "title\na,\"1\n2\"\n\nb;3\nc,4\n", "load - --cells=comma --skip=1");
        assertEquals(1, run.code);
        assertTrue(run.out.endsWith("acked 4\n"), run.out);
        assertEquals("cairn: -: line 5: 'b;3' has no comma between key and value; use --cells=semicolon if that separates them; the lines before it "
            + "are loaded\n", run.err);
        assertEquals("a\t1\\n2\n", kv("data", "", "scan --escaped").out);
    }

    @Test
    void shouldWarnOfAValueThatKeepsItsQuotes() {
        assertTrue(kv("data", "a\t1\nb\t\"x, y\"\n", "load -").err.contains("warning: -: the value of line 2 was loaded with its quotes"));
        assertEquals("\"x, y\"\n", kv("data", "", "get b").out);
    }

    @Test
    void shouldWarnOfAThirdColumnThatJoinsTheValue() {
        final String input = "a\t1\nb\t2\tthird\n";
        final CliRun run = kv("data", input, "load -");
        assertEquals(0, run.code);
        assertTrue(run.err.contains("warning: -: line 2 has more than two columns"), run.err);
        assertEquals("2\tthird\n", kv("data", "", "get b").out);
        assertTrue(kv("data", input, "load - --cells=none").err.startsWith("loaded 2 rows"));
    }
}
