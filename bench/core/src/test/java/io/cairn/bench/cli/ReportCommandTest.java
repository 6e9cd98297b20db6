package io.cairn.bench.cli;

import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ReportCommandTest {
    private static final String GATE = "--fail-on-regression";

    @TempDir
    private Path directory;

    private String output;

    /** One run for each p99, in microseconds. */
    private String file(final String name, final String operation, final int valueBytes, final double rate, final long... p99s) throws IOException {
        final List<List<Result>> runs = Arrays.stream(p99s).mapToObj(p99 -> List.of(new Result(operation, "closed", null, rate, 1_000,
            Latency.of(new long[] {1_000, 1_000, p99 * 1_000, 9_000_000, 9_000_000, 9_000_000}, List.of()), null, Map.of("cores", 0.5)))).toList();
        final Document document = new Document("latency", "balanced", "group", Map.of("keys", 5, "valueBytes", valueBytes, "loadRate", p99s[0]),
            Map.of("finishedAt", name), runs.get(0), List.of(), runs, Map.of());
        return Files.writeString(directory.resolve(name + ".json"), Json.write(document.toJson())).toString();
    }

    private String base() throws IOException {
        return file("a", "put", 100, 1_000, 100, 110, 120);
    }

    private void assertReport(final int code, final String expected, final String... arguments) {
        final StringWriter text = new StringWriter();
        final PrintWriter writer = new PrintWriter(text, true);
        final int actual = new CommandLine(new ReportCommand()).setOut(writer).setErr(writer).execute(arguments);
        output = text.toString().replaceAll(" +", " ");
        assertEquals(code, actual, output);
        assertTrue(output.contains(expected), output);
    }

    @Test
    void shouldShowDifferingSettingsRangesAndPairedColours() throws IOException {
        final Path html = directory.resolve("out.html");
        assertReport(0, "settings that differ a b\n value bytes 100 4,096\n\n", base(), file("b", "put", 4_096, 1_000, 200, 220, 240),
            "--html", html.toString());

        assertTrue(output.contains("p99 110 µs (100 µs – 120 µs) to 220 µs (200 µs – 240 µs) 2.00 × (1.67 – 2.40 ×) worse"), output);
        final String page = Files.readString(html);
        for (final String expected : List.of("<td>100</td><td>4,096</td>", "p99: b is 2.00 × slower", "a is ahead of b in 1 of 4",
            "\"curve s0 c0\"", "\"curve s1 c0 dotted\"")) {
            assertTrue(page.contains(expected), expected);
        }
        assertFalse(page.contains("<b>value bytes</b>"), "the head shows only what all files share");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void shouldReadAResultWithAByteOrderMark(final String charset) throws IOException {
        final String text = '\uFEFF' + Files.readString(Path.of(base())).replace("\n", "\r\n");
        final Path saved = Files.writeString(directory.resolve("saved.json"), text, Charset.forName(charset));
        assertReport(0, "settings and machine are the same", base(), saved.toString());
    }

    @Test
    void shouldFailOnlyWhenRangesAreApartAndBeyondTheTolerance() throws IOException {
        assertReport(1, "regression in b, put, closed: p99 2.00 ×", GATE, base(), file("b", "put", 100, 1_000, 200, 220, 240));
        assertReport(0, "(1.00 – 2.40 ×) undecided", GATE, base(), file("b", "put", 100, 1_000, 120, 220, 240));
        assertReport(0, "better", GATE, base(), file("b", "put", 100, 2_000, 50, 55, 60));
        assertReport(0, "settings and machine are the same", GATE, base(), file("b", "put", 100, 950, 100, 110, 120));
        assertReport(1, "ops/s 0.95 ×", GATE, "--tolerance", "2", base(), file("b", "put", 100, 950, 100, 110, 120));
    }

    @Test
    void shouldFailWhenASeriesCannotBeJudged() throws IOException {
        assertReport(1, "a single run has no range", GATE, base(), file("b", "put", 100, 1_000, 110));
        assertReport(1, "cannot judge b, put, closed: not in this document", GATE, base(), file("b", "get", 100, 1_000, 100, 110));
        assertReport(1, "no series whose name contains 'scan'", GATE, "--series", "scan", base(), base());
        assertReport(2, "needs at least two files", GATE, base());
        assertReport(2, "is not a percentage", "--tolerance", "NaN", base(), base());
    }

    @Test
    void shouldShowTheCoresUsed() throws IOException {
        assertReport(0, "cores 0.50 (0.50 – 0.50)", base());
    }

    @Test
    void shouldNameTheFileWhenATimelineIsMalformed() throws IOException {
        final Path file = Files.writeString(directory.resolve("bad.json"), "{\"schemaVersion\": 1, \"timelines\": [{\"intervalNs\": 0}]}");
        assertReport(1, "bad.json: timelines:", file.toString());
    }

    @Test
    void shouldRenderAndCompareResultsOfARelease() throws Exception {
        final String released = Path.of(ReportCommandTest.class.getResource("latency-ac0424c9.json").toURI()).toString();
        final String html = directory.resolve("out.html").toString();

        assertReport(0, "put, open 2,000/s", released, "--html", html);
        assertFalse(output.contains("spikes"), output);
        assertReport(0, "tie", GATE, released, released, "--html", html);
    }
}
