package io.cairn.engine.cli;

import io.cairn.engine.build.Build;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import static io.cairn.engine.fixture.Members.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What {@code cairn node} says on standard error, where a person or journald reads it, and what it says nowhere else. */
@Timeout(240)
@Tag("full")
final class NodeEventsTest {
    private static final Pattern LINE = Pattern.compile(
        "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}(Z|[+-]\\d\\d:\\d\\d) (INFO|WARN|ERROR) io\\.cairn\\.[a-z]+ - member 0: [^\\n]+");

    @TempDir
    private Path scratch;
    private final String endpoint = "127.0.0.1:" + Members.freePorts(10);

    private CairnProcess start(final String... more) throws IOException {
        final List<String> arguments = new ArrayList<>(List.of(
            "node", "--id", "0", "--members", "0=" + endpoint, "--bootstrap",
            "--data-dir", scratch.resolve("data").toString(), "--profile", "small"));
        arguments.addAll(List.of(more));
        return CairnProcess.start(scratch, Map.of(), arguments.toArray(String[]::new));
    }

    private static String errors(final CairnProcess process) {
        try {
            return process.errors();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    @Test
    void shouldPrintALineForEachEventAndLeaveStandardOutputAsItIs() throws IOException, InterruptedException {
        try (CairnProcess process = start()) {
            assertTrue(process.readLine().startsWith("READY id=0 client=" + endpoint + " pid="));
            await(() -> errors(process).contains("io.cairn.election - member 0: leads in term "));
            process.terminate();
            assertEquals(0, process.await(), process.errors());
            assertEquals(List.of(), process.readAll());
            final List<String> lines = process.errors().lines().toList();
            assertEquals(List.of(), lines.stream().filter(line -> !LINE.matcher(line).matches()).toList());
            assertTrue(lines.get(0).endsWith(" INFO io.cairn.node - member 0: starting Cairn " + Build.CURRENT), process.errors());
            assertTrue(lines.get(1).contains(" INFO io.cairn.recovery - member 0: created a new data directory: "), process.errors());
            assertTrue(lines.get(lines.size() - 1).contains(" INFO io.cairn.node - member 0: shut down cleanly"), process.errors());
        }
    }

    @Test
    void shouldWarnOnceWhenNativeCodeCannotBeLoaded() throws IOException, InterruptedException {
        final Map<String, String> environment = Map.of("CAIRN_JVM_OPTS", "-Djffi.extract.dir=" + scratch.resolve("missing"));
        try (CairnProcess process = CairnProcess.start(scratch, environment,
            "node", "--id", "0", "--members", "0=" + endpoint, "--bootstrap", "--data-dir", scratch + "/data", "--profile", "small")) {
            assertTrue(process.readLine().startsWith("READY "));
            process.terminate();
            assertEquals(0, process.await(), process.errors());
            assertEquals(1, process.errors().lines().filter(line -> line.matches(".* WARN .*native code could not be loaded.*")).count(),
                process.errors());
        }
    }

    @Test
    void shouldSayWhatTheLevelAdmits() throws IOException, InterruptedException {
        final Path file = Files.writeString(scratch.resolve("node.properties"), "node.log-level=warn\n");
        for (final String[] level : new String[][] {{"--log-level", "OFF"}, {"--config", file.toString()}}) {
            try (CairnProcess process = start(level)) {
                assertTrue(process.readLine().startsWith("READY id=0 "));
                process.terminate();
                assertEquals(0, process.await(), process.errors());
                assertEquals("", process.errors());
            }
        }
        Files.writeString(file, "node.log-level=loud\n");
        assertEquals(
            "cairn: configuration file " + file + ": node.log-level=loud is not off, error, warn, info, debug",
            CliRun.refusal(1, "node", "--config", file.toString()));
    }

    @Test
    void shouldSayNothingOfTheNodeBehindAnotherCommand() throws IOException, InterruptedException {
        try (CairnProcess process = CairnProcess.start(
            scratch, Map.of(), "kv", "put", "city", "Turin", "--data-dir", scratch.resolve("data").toString(), "--profile", "small")) {
            assertEquals(0, process.await(), process.errors());
            assertEquals(List.of("OK index=2"), process.readAll());
            assertEquals("", process.errors());
        }
    }
}
