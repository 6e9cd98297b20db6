package io.cairn.engine.cli.kv;

import io.cairn.engine.Cairn;
import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The command line with values that only a single node takes, and no setting. */
@Tag("full")
@Timeout(240)
final class LongValueCommandsTest {
    @TempDir
    private Path dir;

    private String[] arguments(final String line) {
        return line.replace("@", dir + "/").split(" ");
    }

    private CliRun run(final String line) {
        return CliRun.success(arguments(line));
    }

    @Test
    void shouldPutGetAndCopyAValueOfOver16MiB() throws IOException {
        final byte[] value = new byte[17 << 20];
        new SplittableRandom(1).nextBytes(value);
        Files.write(dir.resolve("value"), value);
        run("kv put k --value-file @value --data-dir @data --set snapshot.close.timeout=0");
        for (final String tool : List.of("wal verify @data", "wal dump @data", "wal replay @data", "export --data-dir @data @export",
            "import --data-dir @imported @export")) {
            run(tool);
        }
        assertArrayEquals(value, run("kv get k --raw --data-dir @data --set state.cache.size=4m").outBytes);
        assertArrayEquals(value, run("kv get k --raw --data-dir @imported --salvage").outBytes);
    }

    @Test
    void shouldLoadWhatAScanHasPrinted() throws IOException {
        final byte[] value = new byte[3 << 20];
        new SplittableRandom(1).nextBytes(value);
        try (Cairn store = Cairn.open(dir.resolve("data"))) {
            store.putAll(List.of(row("a", value), row("b", new byte[0]), row("c", value)));
        }
        Files.write(dir.resolve("lines"), run("kv scan --escaped --data-dir @data").outBytes);
        for (final String order : List.of("", " --sort")) {
            CliRun.loaded(arguments("kv load @lines --escaped --data-dir @loaded" + order.strip() + order));
            assertEquals(digest("data"), digest("loaded" + order.strip()));
        }
    }

    @ParameterizedTest
    @CsvSource({"comma, does not end with one", "none, -Xmx"})
    void shouldNameTheLineThatFillsASmallHeap(final String cells, final String remedy) throws IOException, InterruptedException {
        final String firstLine = cells.equals("comma") ? "a,1\n" : "a\t1\n";
        Files.writeString(dir.resolve("rows"), firstLine + "b,\"" + "x".repeat(48 << 20));
        try (CairnProcess load = CairnProcess.start(
            dir, Map.of("CAIRN_JVM_OPTS", "-XX:TieredStopAtLevel=1 -Xmx64m"), arguments("kv load @rows --data-dir @data --cells=" + cells))) {
            assertEquals(1, load.await());
            final String errors = load.errors();
            assertTrue(errors.contains(": line 2: ") && errors.contains(remedy) && errors.contains("the lines before it are loaded"), errors);
        }
        assertEquals("1", run("kv get a --data-dir @data").out.strip());
    }

    private static Row row(final String key, final byte[] value) {
        return new Row(bytes(key), value, Long.MAX_VALUE);
    }

    private String digest(final String name) {
        return run("kv digest --data-dir @" + name).out.split("digest=")[1];
    }

    /** The lines are together longer than a batch reads ahead. */
    @Test
    void shouldRunABatchOfLongLinesInASession() {
        final String first = "1".repeat(9 << 20);
        final String second = "2".repeat(17 << 20);
        final CliRun run = CliRun.withInput("put\tk\t" + first + "\ncas\tk\t" + first + "\t" + second + "\nget\tk\nscan\tk\n",
            arguments("kv batch --session s --data-dir @data"));
        assertEquals(0, run.code, run.err);
        final List<String> answers = run.out.lines().toList();
        assertTrue(answers.get(0).startsWith("OK") && answers.get(1).startsWith("OK"));
        assertArrayEquals(("VAL\t" + second).getBytes(US_ASCII), answers.get(2).getBytes(US_ASCII));
        assertArrayEquals(("ROWS\t1\tk\t" + second).getBytes(US_ASCII), answers.get(3).getBytes(US_ASCII));
    }

    @Test
    void shouldImportIntoAClusterEverythingOrNothing() {
        try (Members members = new Members()) {
            members.launch(dir.resolve("cluster"), false, 1);
            members.leader();
            final String cluster = " --cluster " + members.endpoint(0);
            for (final int length : new int[] {9 << 20, 3 << 20, 1_606_401}) {
                export(length);
                final String refusal = CliRun.refusal(1, arguments("import @export-" + length + cluster));
                assertTrue(refusal.contains(length > 8 << 20 ? "import into a single node" : "raise wal.record.max on every member"), refusal);
            }
            assertEquals("0", run("kv count" + cluster).out.strip());
            export(1_500_000);
            run("import @export-1500000" + cluster);
            assertEquals("2", run("kv count" + cluster).out.strip());
        }
    }

    private void export(final int length) {
        try (Cairn store = Cairn.open(dir.resolve("data"))) {
            store.putAll(List.of(row("a", new byte[1]), row("b", new byte[length])));
        }
        run("export --data-dir @data @export-" + length);
    }
}
