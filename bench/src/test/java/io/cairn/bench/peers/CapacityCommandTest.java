package io.cairn.bench.peers;

import io.cairn.bench.cli.CommandLines;
import io.cairn.bench.report.Json;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.spi.ToolProvider;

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
        "--rows disk|there are open, start, restart, compacted, space, steady, speed, load, bulk, after-load, memory, large",
        "--only oracle|there are cairn, rocksdb, lmdb",
        "--rows large --only lmdb|measures only Cairn",
        "--rows load,memory|memory includes load",
        "--values xml|there are random, json",
        "--only baseline|give its class path with --baseline",
        "--baseline missing/*|--baseline has no io/cairn/engine/StorageEngine.class",
        "--memory 1m|is less than the 256m",
        "--overwrites 0|is not between 1 and",
        "--set durability=group|the benchmark sets it"
    })
    void shouldRefuseWhatItCannotMeasure(final String line, final String reason) {
        assertEquals(2, run(line), text::toString);
        assertTrue(text.toString().contains(reason), text::toString);
    }

    @Test
    void shouldSumCloseFsyncAndReopenForEveryProduct() {
        assertEquals(0, run("--rows reopen --keys 2k --data-dir " + directory), text::toString);
        assertTrue(text.toString().lines().anyMatch(line -> line.matches("close, fsync and reopen to first get, ms( +[0-9,]+){3}")), text::toString);
    }

    @Tag("soak")
    @Test
    void shouldOpenEveryProductWithAClassArchiveOnlyFromJars() throws IOException {
        final Path json = directory.resolve("capacity.json");
        final String line = "--rows archived --keys 2k --data-dir " + directory.resolve("data") + " --json " + json;
        assertEquals(1, run(line + " --only cairn"), text::toString);
        assertTrue(text.toString().contains("class path of only jars"), text::toString);

        final String classPath = System.getProperty("java.class.path");
        final List<String> jars = new ArrayList<>();
        for (final String entry : classPath.split(File.pathSeparator)) {
            jars.add(Files.isDirectory(Path.of(entry)) ? pack(entry, directory.resolve("classes" + jars.size() + ".jar")) : entry);
        }
        System.setProperty("java.class.path", String.join(File.pathSeparator, jars));
        try {
            assertEquals(0, run(line), text::toString);
        } finally {
            System.setProperty("java.class.path", classPath);
        }
        final Map<?, ?> figures = (Map<?, ?>) ((Map<?, ?>) Json.read(Files.readString(json))).get("figures");
        assertEquals(2, figures.size(), text::toString);
        figures.values().forEach(values -> assertEquals(Set.of("cairn", "rocksdb", "lmdb"), ((Map<?, ?>) values).keySet()));
    }

    private static String pack(final String classes, final Path jar) {
        assertEquals(0, ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, "cf", jar.toString(), "-C", classes, "."));
        return jar.toString();
    }

    @Tag("soak")
    @Test
    void shouldMeasureEveryRowOfEveryProductAndLeaveNoFiles() throws IOException {
        final Path json = directory.resolve("capacity.json");
        final Path data = directory.resolve("data");
        assertEquals(0, run("--rows open,space,memory,large --keys 2k --size 1m --no-cgroup --overwrites 1 --idle 10ms --kill-after 100ms " +
            "--duration 100ms --set wal.segment.size=4m --data-dir " + Files.createDirectory(data) + " --json " + json), text::toString);
        final Map<?, ?> document = (Map<?, ?>) Json.read(Files.readString(json));
        assertEquals(List.of(), document.get("failures"));
        final Map<?, ?> figures = (Map<?, ?>) document.get("figures");
        // The bytes written need a block device, and a count of sectors may be 0.
        figures.keySet().removeIf(figure -> figure.toString().contains("bytes written"));
        assertEquals(27, figures.size(), text::toString);
        figures.forEach((figure, values) -> {
            final Map<?, ?> byProduct = (Map<?, ?>) values;
            final boolean isCairnOnly = figure.toString().startsWith("large") || figure.toString().contains("state memory");
            assertEquals(isCairnOnly ? Set.of("cairn") : Set.of("cairn", "rocksdb", "lmdb"), byProduct.keySet());
            final long positive = byProduct.values().stream().filter(runs -> ((Number) ((List<?>) runs).get(0)).doubleValue() > 0).count();
            // A busy machine may give a product no time within its 100 ms.
            final boolean isTimed = figure.toString().matches(".*(gets|operations)/s");
            assertTrue(positive >= (isTimed ? 1 : byProduct.size()), figure + ": " + byProduct);
        });
        assertEquals(0, data.toFile().list().length);
    }

    @Tag("soak")
    @Test
    void shouldMeasureDiskAndSpeedWithJsonOnAnotherClassPath() throws IOException {
        final Path json = directory.resolve("capacity.json");
        assertEquals(0, run("--rows restart,compacted,steady,speed,load --values json --only baseline --keys 2k --size 1m --no-cgroup --idle 10ms " +
            "--warm-up 50ms --sustain 200ms --duration 50ms --set wal.segment.size=4m --data-dir " + directory.resolve("data") + " --json " + json +
            " --baseline " + System.getProperty("java.class.path")), text::toString);
        final Map<?, ?> document = (Map<?, ?>) Json.read(Files.readString(json));
        final Map<?, ?> figures = (Map<?, ?>) document.get("figures");
        final boolean hasDevice = List.of().equals(document.get("remarks"));
        assertEquals(hasDevice, figures.containsKey("steady, bytes written / bytes put"), text::toString);
        assertEquals(hasDevice ? 24 : 22, figures.size(), text::toString);
        final Map<?, ?> tail = (Map<?, ?>) ((Map<?, ?>) document.get("pauses")).get("steady, put p99, us");
        assertTrue(((Map<?, ?>) ((Map<?, ?>) tail.get("products")).get("baseline")).containsKey("share"), tail::toString);
    }

    @Tag("soak")
    @Test
    void shouldMeasureTheFirstSecondsAfterAStartAndAfterALoad() {
        assertEquals(0, run("--rows start,after-load --only cairn --keys 2k --size 1m --no-cgroup --sustain 120ms --data-dir " + directory),
            text::toString);
        assertTrue(text.toString().contains("gets/s, part 12 of 12: "), text::toString);
        // A busy machine may give the reader no time within a part of 10 ms.
        for (final String figure : List.of("p90 of the first 2 s, us", "p99 of the first 2 s, us", "p90 of the next 2 s, us",
            "gets/s, part \\d+ of 12")) {
            assertTrue(text.toString().matches("(?s).*" + figure + ": [1-9].*"), text::toString);
        }
    }

    @Test
    void shouldCompareCallsWithAnotherBuild() {
        assertEquals(0, run("--rows calls --only cairn --keys 2k --duration 200ms --data-dir " + directory + " --baseline " +
            System.getProperty("java.class.path")), text::toString);
        assertTrue(text.toString().matches("(?s).*cairn / baseline\n(calls with(out)? fsync, (get|put)s/s( +[0-9,]+){2} +\\S+\n){4}.*"),
            text::toString);
    }

    @Tag("soak")
    @Test
    void shouldMeasureTheSortedLoadsBesideAReader() {
        assertEquals(0, run("--rows bulk --only cairn,rocksdb-sst --size 8m --no-cgroup --data-dir " + directory), text::toString);
        for (final String figure : List.of("cairn: bulk load, puts/s", "rocksdb-sst: bulk load, puts/s", "cairn: bulk load, p99 of a reader, us")) {
            assertTrue(text.toString().matches("(?s).*" + figure + ": [1-9].*"), text::toString);
        }
    }

    @Tag("soak")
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
