package io.cairn.bench.timeline;

import io.cairn.bench.report.Document;
import io.cairn.bench.report.HtmlReport;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.TextReport;
import io.cairn.bench.report.Timeline;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Real faults in a real process, through JFR to the report. The page is left in {@code target/planted-spikes.html}. */
@Tag("full")
final class PlantedSpikesTest {
    private static final long TIMEOUT_S = 300;

    @TempDir
    private Path directory;

    @Test
    void shouldNameASlowFsyncAFrozenProcessAndAGcPause() throws Exception {
        final Path json = directory.resolve("planted.json");
        runChild(json);

        final Document document = Document.fromJson(Json.read(Files.readString(json)));
        final String text = TextReport.render(document);
        final String page = HtmlReport.render(List.of(document), List.of(""));
        Files.writeString(Path.of("target", "planted-spikes.html"), page);
        assertEquals(List.of("fsync", "host pause", "GC pause"),
            Timeline.readAll(document).stream().map(timeline -> timeline.spikes().get(0).cause()).toList(), text);
        for (final Timeline timeline : Timeline.readAll(document)) {
            assertTrue(page.contains("s: put, " + timeline.label() + " · "), timeline.label());
        }
        assertTrue(page.contains("System.gc()"), text);
    }

    private void runChild(final Path json) throws Exception {
        final List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
            .filter(argument -> argument.startsWith("--add-") || argument.startsWith("--enable-") || argument.startsWith("--sun-misc-"))
            .forEach(command::add);
        command.addAll(List.of("-XX:+UseSerialGC", "-Xmx768m", "-Xmn256m", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + directory,
            "-cp", System.getProperty("java.class.path"), PlantedSpikes.class.getName(), directory.resolve("data").toString(), json.toString()));
        final Process child = new ProcessBuilder(command).redirectErrorStream(true).start();
        // Reading its output cannot be interrupted, but ends with the child.
        CompletableFuture.delayedExecutor(TIMEOUT_S, TimeUnit.SECONDS).execute(child::destroyForcibly);
        try (BufferedReader output = child.inputReader()) {
            final StringBuilder log = new StringBuilder();
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                log.append(line).append('\n');
                if (line.startsWith(PlantedSpikes.FREEZE)) {
                    freeze(child, Long.parseLong(line.substring(PlantedSpikes.FREEZE.length())));
                }
            }
            assertEquals(0, child.waitFor(), log.toString());
        } finally {
            child.destroyForcibly();
        }
    }

    private static void freeze(final Process child, final long durationMs) throws Exception {
        final Process shell = new ProcessBuilder("sh", "-c", "kill -STOP $0 && sleep $1 && kill -CONT $0",
            Long.toString(child.pid()), Double.toString(durationMs / 1e3)).start();
        assertTrue(shell.waitFor(TIMEOUT_S, TimeUnit.SECONDS));
        assertEquals(0, shell.exitValue());
        child.getOutputStream().write('\n');
        child.getOutputStream().flush();
    }
}
