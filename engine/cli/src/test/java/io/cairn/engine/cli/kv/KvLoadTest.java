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
    @ValueSource(strings = {"a\\tb\t1\n", "a\\nb\t1\n", "a\t1\\n2\n", "a\t1\\x0d\n"})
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
    void shouldWarnAlthoughSomeLinesHaveTheSeparatorOfTheCells() {
        final String most = kv("data", "a|1,5\nb|2\nc|3\n", "load - --cells=comma").err;
        assertTrue(most.contains("no comma between cells in 2 of 3 rows, first in line 2"), most);
        final String few = kv("data", "a;1,5\nb;2,5\nc;3\n", "load - --cells=comma").err;
        assertTrue(few.contains("no comma between cells in 1 of 3 rows, first in line 3"), few);
    }

    @Test
    void shouldWarnIfNoLineHasTheSeparatorOfTheCells() {
        final CliRun run = kv("data", "a;1\nb;2\n", "load - --cells=comma");
        assertEquals(0, run.code);
        assertTrue(run.err.contains("warning: -: no line has a comma between cells"), run.err);
        assertEquals("a;1\t\nb;2\t\n", kv("data", "", "scan").out);
        assertEquals("", kv("data", "a\nb,\n", "load - --cells=comma").err);
    }

    @Test
    void shouldWarnOfAThirdColumnThatJoinsTheValue() {
        final String input = "a\t1\nb\t2\tthird\n";
        final CliRun run = kv("data", input, "load -");
        assertEquals(0, run.code);
        assertTrue(run.err.contains("warning: -: line 2 has more than two columns"), run.err);
        assertEquals("2\tthird\n", kv("data", "", "get b").out);
        assertEquals("", kv("data", input, "load - --cells=none").err);
    }
}
