package io.cairn.bench.peers;

import io.cairn.bench.cli.CommandLines;
import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.LatencyConclusion;
import io.cairn.bench.report.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The default rows of {@code latency} on the real stores, as small as they go. Says nothing about speed. */
@Tag("full")
final class LatencyBesideRocksTest {
    @TempDir
    Path directory;

    private static String run(final String line, final String... more) {
        final StringWriter out = new StringWriter();
        final String[] arguments = Stream.concat(Stream.of(line.split(" ")), Stream.of(more)).toArray(String[]::new);
        assertEquals(0, CommandLines.create().setOut(new PrintWriter(out, true)).setErr(new PrintWriter(out, true)).execute(arguments),
            out::toString);
        return out.toString();
    }

    @Test
    void shouldAnswerOnOneScreenAndKeepTheDetailsInTheFiles() throws IOException {
        final Path json = directory.resolve("out.json");
        final String output = run("latency --profile small --keys 500 --rate 1000 --duration 30ms --warm-up 10ms --no-timeline",
            "--json", json.toString(), "--data-dir", directory.resolve("data").toString());
        final Path page = Path.of(output.strip().replaceFirst("(?s).*Charts and details: ", ""));
        final String html = Files.readString(page);
        Files.delete(page);

        final String screen = output.substring(0, output.indexOf("\nwritten: "));
        assertTrue(screen.lines().count() <= 28 && screen.lines().allMatch(line -> line.length() <= 100), screen);
        assertEquals(List.of(5L, 4L, 5L), Stream.of("Cairn", "RocksDB", "floor")
            .map(subject -> screen.lines().filter(line -> line.matches(".*  " + subject + "( +[\\d.]+ [nµm]?s\\*?){3}.*")).count()).toList(), screen);
        assertTrue(screen.contains("\nAt p50, ") && html.contains(">At p50, ") && html.contains("1,000 a second"), screen);
        assertTrue(run("report", json.toString()).startsWith(screen));

        final Document document = Document.fromJson(Json.read(Files.readString(json)));
        assertEquals(List.of("put, open 1,000/s", "put, closed 1 in flight", "get, open 1,000/s", "get, closed 1 in flight",
            "put, closed 1 in flight, through a snapshot", "put without fsync, closed 1 in flight",
            "replicated put, closed 1 in flight"), document.results().stream().map(Result::label).toList());
        final Document rocks = Document.fromJson(document.extraFields().get(LatencyConclusion.PEER));
        assertEquals(List.of(4, 4, 4), rocks.runs().stream().map(List::size).toList());
        assertFalse(Files.exists(directory.resolve("data/others")), "only Cairn's store is kept");
    }
}
