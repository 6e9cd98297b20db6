package io.cairn.bench.cli;

import io.cairn.bench.report.Document;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.PauseEffect;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The command on a real engine, as small as it goes. Says nothing about speed. */
@Tag("full")
final class TuneCommandTest {
    private static final int FAILURE = 1;
    private static final int USAGE = 2;

    @TempDir
    Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(final String line) {
        final CommandLine commandLine = CommandLines.create();
        commandLine.setOut(new PrintWriter(out, true));
        commandLine.setErr(new PrintWriter(err, true));
        final List<String> args = new ArrayList<>();
        for (final String word : line.split(" ")) {
            args.add(word.replace("DIR", directory.toString()));
        }
        return commandLine.execute(args.toArray(new String[0]));
    }

    @Test
    void shouldWriteAFileThatAnEngineTakes() throws IOException {
        final Path file = directory.resolve("tuned.properties");
        assertEquals(0, run("tune --profile small --durability os --only state.huge.pages --runs 2 --duration 20ms --rate 1000 --keys 100 "
            + "--data-dir DIR/data --out DIR/tuned.properties --json DIR/out.json"), err.toString());

        final String text = Files.readString(file);
        assertTrue(text.contains("threads=16; rate=1000/s"), text);
        assertTrue(text.contains("# command:    cairn-bench tune --profile small"), text);
        assertTrue(text.matches(
            "(?s).*\n#   false  p50 [^\n]+ to [^\n]+, p99 [^\n]+ cores\n#   true   p50 [^\n]+\nstate.huge.pages=(false|true)\n.*"), text);
        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(2, document.results().size());
        assertEquals(2, document.runs().size());
        document.results().forEach(result -> assertTrue(result.extraFields().containsKey(PauseEffect.FIELD), result.label()));
        assertTrue(text.contains("# a turn had too few calls to judge p99"), text);
        assertTrue(out.toString().contains("\nwarning: too few runs") && text.contains("\n# too few runs"), out + text);
        assertTrue(out.toString().contains("threading.mode stays auto, nothing else was tried"), out.toString());
        try (var left = Files.list(directory.resolve("data"))) {
            assertEquals(0, left.count(), "what was measured with is deleted");
        }

        final EffectiveConfiguration configuration = EffectiveConfiguration.builder().file(file).conclude();
        assertEquals("small", configuration.profileName());
        assertEquals("os", configuration.text(ConfigKeys.DURABILITY));
        assertEquals(List.of(), configuration.warnings());
        final EngineContext context = new EngineContext().dataDirectory(directory.resolve("engine")).configurationFile(file);
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            store.put(new byte[] {1}, new byte[] {2});
            assertArrayEquals(new byte[] {2}, store.get(new byte[] {1}));
        }
        assertTrue(out.toString().contains("--config " + file) && text.contains("configurationFile(Path.of(\"" + file), out.toString());
        assertEquals(FAILURE, run("latency --profile DIR/tuned.properties"));
        assertTrue(err.toString().strip().endsWith("is a file: use --config " + file), err.toString());

        assertEquals(0, run("latency --config DIR/tuned.properties --keys 100 --rate 1000 --duration 20ms --warm-up 10ms --runs 1 --rows put-open "
            + "--verbose --html DIR/page.html"), err.toString());
        assertTrue(out.toString().contains("cairn-bench latency · profile small · durability os"), out.toString());
    }

    @Test
    void shouldTuneForTheAllocationFreeClientOnRequest() throws IOException {
        assertEquals(0, run("tune --allocation-free --profile small --durability os --only state.huge.pages --runs 2 --duration 20ms --rate 1000 "
            + "--keys 100 --out DIR/tuned"), err.toString());

        assertTrue(Files.readString(directory.resolve("tuned")).contains("cores are what the engine and the pause detector took"));
    }

    @Test
    void shouldNameTheThreadsIfTheyCannotReachTheRate() throws IOException {
        assertEquals(0, run("tune --profile small --durability os --only state.huge.pages --runs 2 --duration 2ms --rate 10m --threads 1 "
            + "--keys 100 --value-size 2k --out DIR/tuned"), err.toString());

        assertTrue(Files.readString(directory.resolve("tuned")).contains("try a lower --rate or more --threads"));
    }

    @Test
    void shouldTuneForAWorkloadFile() throws IOException {
        Files.writeString(directory.resolve("w"), "keys = 100\nmix = get 80%, put 20%\nthreads = 3\nrate = 2k\nduration = 20ms\ndurability = os\n");

        assertEquals(0, run("tune DIR/w --profile small --only state.huge.pages --runs 2 --out DIR/tuned --json DIR/out.json"), err.toString());

        final String text = Files.readString(directory.resolve("tuned"));
        assertTrue(text.contains("mix=get 80%, put 20%; threads=3; rate=2000/s") && text.contains("\ndurability=os\n"), text);
        final Document document = Document.fromJson(Json.read(Files.readString(directory.resolve("out.json"))));
        assertEquals(List.of("all, open 2,000/s, state.huge.pages=false", "all, open 2,000/s, state.huge.pages=true"),
            document.results().stream().map(result -> result.label()).sorted().toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--out DIR/missing/tuned.properties|does not exist",
        "--out DIR|is a directory",
        "--profile balancd --out DIR/a|unknown profile 'balancd'",
        "--out DIR/a --json DIR/a|name the same file"
    })
    void shouldRefuseBeforeAnythingIsMeasured(final String line, final String words) {
        assertRefused(FAILURE, line, words);
        assertFalse(Files.exists(directory.resolve("a")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--runs 1|shows no spread",
        "mix|add --rate",
        "put --rate 1k|choose one with --threads",
        "--allocation-free --threads 2|from one thread",
        "--only wal.dir|there are threading.mode, idle.sequencer",
        "--durability sometimes|sometimes",
        "--value-size 1g|is not between"
    })
    void shouldExitWithTwoWhenTheCommandLineMakesNoSense(final String line, final String words) {
        assertRefused(USAGE, line, words);
    }

    private void assertRefused(final int code, final String line, final String words) {
        assertEquals(code, run("tune " + line), err.toString());
        assertEquals(1, err.toString().lines().count(), err.toString());
        assertTrue(err.toString().contains(words), err.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"queue", "sessions"})
    void shouldTuneForTheExamples(final String name) throws IOException {
        assertEquals(0, run("tune " + name + " --keys 100 --duration 20ms --profile small --only state.huge.pages --runs 2 --out DIR/tuned"),
            err.toString());

        assertTrue(Files.readString(directory.resolve("tuned")).matches("(?s).*(key.order=ascending|ttl=30min).*\n#   true +p50 .*"));
    }

    @Test
    void shouldLeaveAFileThatExistsAsItIsUnlessForced() throws IOException {
        final Path file = Files.writeString(directory.resolve("mine.properties"), "durability=os\n");
        assertRefused(FAILURE, "--out DIR/mine.properties", "--force to overwrite it");
        assertEquals("durability=os\n", Files.readString(file));
    }
}
