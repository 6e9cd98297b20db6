package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.typed.OwnTables;
import io.cairn.engine.export.ExportReader;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.GZIPOutputStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ExportTest {
    @TempDir
    private Path dir;

    private String path(final String name) {
        return dir.resolve(name).toString();
    }

    private Cairn open(final String name) {
        return Cairn.open(new EngineContext().dataDirectory(dir.resolve(name)).profile("small").set("durability", "os"));
    }

    private static Map<String, List<Row>> content(final KeyValueStore store) {
        final Map<String, List<Row>> content = new LinkedHashMap<>();
        store.tableNames().forEach(name -> content.put(name, store.table(name).scan(KeyRange.all())));
        OwnTables.of(store).forEach(table -> content.put(table.name(), table.scan(KeyRange.all())));
        return content;
    }

    private Map<String, List<Row>> content(final String name) {
        try (Cairn cairn = open(name)) {
            return content(cairn);
        }
    }

    private static void fill(final KeyValueStore store, final int valueBytes) {
        final SplittableRandom random = new SplittableRandom(1);
        store.createTable("empty");
        for (final KeyValueTable table : List.of(store, store.createTable("orders"))) {
            final WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 20; i++) {
                final byte[] value = new byte[i == 0 ? 0 : random.nextInt(valueBytes)];
                random.nextBytes(value);
                batch.put(table.id(), new byte[] {0, '\n', (byte)-i}, value, i % 3 == 0 ? TimeToLive.NONE : Duration.ofHours(i % 3));
            }
            store.write(batch);
        }
    }

    private void export(final int valueBytes) {
        try (Cairn cairn = open("a")) {
            fill(cairn, valueBytes);
        }
        assertTrue(CliRun.success("export", "--data-dir", path("a"), "--profile", "small", path("dump")).out.startsWith("OK tables=3 rows=40 "));
    }

    @Test
    void shouldKeepTablesBytesAndExpiryAlsoThroughGzipAndSmallRecords() throws IOException {
        export(30_000);
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(dir.resolve("dump.gz")))) {
            Files.copy(dir.resolve("dump"), out);
        }

        final String json = CliRun.success(
            "import", "--json", "--data-dir", path("b"), "--profile", "small", "--set", "wal.record.max=64k", path("dump.gz")).out;

        assertTrue(json.replaceAll("\\s", "").startsWith("{\"tables\":3,\"rows\":40,"), json);
        assertEquals(content("a"), content("b"));
        assertTrue(CliRun.refusal(1, "import", "--data-dir", path("c"), "--profile", "small", "--set", "wal.record.max=8k", path("dump"))
            .endsWith("raise wal.record.max"));
    }

    @Test
    void shouldBringOneDroppedTableBackFromABackup() {
        final List<Row> orders;
        final long index;
        try (Cairn cairn = open("a")) {
            fill(cairn, 100);
            orders = cairn.table("orders").scan(KeyRange.all());
            index = cairn.sync();
            cairn.dropTable("orders");
        }
        CliRun.success("backup", path("a"), "--to", path("backup"));
        assertTrue(CliRun.refusal(1, "export", "--data-dir", path("backup"), "--table", "orders", path("dump"))
            .endsWith("the store has no table 'orders'; choose from 'default', 'empty'"));
        assertFalse(Files.exists(dir.resolve("dump")));

        assertTrue(CliRun.success("export", "--data-dir", path("backup"), "--until", "" + index, "--table", "orders", path("dump")).out
            .startsWith("OK tables=1 rows=20 "));
        CliRun.success("import", "--data-dir", path("a"), "--profile", "small", path("dump"));
        assertEquals(orders, content("a").get("orders"));
    }

    @Test
    void shouldCheckAndImportOnlyTheSelectedTables() {
        try (Cairn source = open("a"); Cairn target = open("b")) {
            fill(source, 100);
            source.put(new byte[1], new byte[30_000]);
            target.put(new byte[1], new byte[1]);
        }
        CliRun.success("export", "--data-dir", path("a"), path("dump"));
        assertTrue(CliRun.refusal(1, "import", "--data-dir", path("c"), "--table", "orders", "--table", "order", path("dump"))
            .endsWith("the export has no table 'order'; choose from 'default', 'empty', 'orders'"));
        assertTrue(CliRun.refusal(1, "import", "--data-dir", path("c"), "--table", "cairn.codecs", path("dump")).contains("Cairn's own"));
        assertFalse(Files.exists(dir.resolve("c")));

        assertTrue(CliRun.success("import", "--data-dir", path("b"), "--profile", "small", "--set", "wal.record.max=8k", "--table", "orders",
            "--table", "empty", path("dump")).out.startsWith("OK tables=2 rows=20 "));
        assertEquals(Map.of("default", List.of(new Row(new byte[1], new byte[1])), "empty", List.of(), "orders", content("a").get("orders")),
            content("b"));
    }

    @Test
    void shouldUsePipesBesideAnotherReader() {
        try (Cairn cairn = open("a")) {
            fill(cairn, 30_000);
            cairn.put(new byte[] {'k'}, new byte[] {'v'});
        }
        final ByteArrayOutputStream pipe = new ByteArrayOutputStream();
        final ByteArrayOutputStream err = new ByteArrayOutputStream();
        try (KeyValueStore reader = Cairn.openReadOnly(dir.resolve("a"))) {
            assertEquals(0, CairnCli.run(new Console(InputStream.nullInputStream(), pipe, err, false), "export", "--data-dir", path("a"), "-"));
            assertEquals("v\n", CliRun.success("kv", "--data-dir", path("a"), "get", "k").out);
            assertEquals(reader.count(), CliRun.success("kv", "--data-dir", path("a"), "--escaped", "scan").out.lines().count());
            CliRun.success("kv", "--data-dir", path("a"), "put", "k", "v");
        }
        assertTrue(err.toString(StandardCharsets.UTF_8).startsWith("OK tables=3 rows=41 "));

        final String[] command = {"import", "--merge", "--data-dir", path("b"), "--profile", "small", "-"};
        assertEquals(1, CairnCli.run(new Console(new ByteArrayInputStream(pipe.toByteArray(), 0, pipe.size() - 1), err, err, false), command));
        assertTrue(err.toString(StandardCharsets.UTF_8).contains("is truncated"));
        assertEquals(0, CairnCli.run(new Console(new ByteArrayInputStream(pipe.toByteArray()), err, err, false), command));
        assertEquals(content("a"), content("b"));
    }

    @Test
    @Tag("full")
    void shouldOverwriteNothingUnlessAsked() {
        export(10);
        assertTrue(CliRun.refusal(1, "export", "--data-dir", path("a"), path("dump")).contains("exists already"));
        assertTrue(CliRun.refusal(1, "import", "--data-dir", path("a"), "--profile", "small", path("dump")).endsWith("add --merge"));
        final Map<String, List<Row>> before = content("a");

        CliRun.success("import", "--merge", "--data-dir", path("a"), "--profile", "small", path("dump"));

        assertEquals(before, content("a"));
    }

    @Test
    @Tag("full")
    void shouldDetectEveryTruncationAndEveryDamagedByte() throws IOException {
        export(4);
        final byte[] whole = Files.readAllBytes(dir.resolve("dump"));
        final Path bad = dir.resolve("bad");
        final ExportReader.Visitor ignoring = new ExportReader.Visitor() {
            @Override
            public void onTable(final String name) {
                assertTrue(List.of("default", "empty", "orders").contains(name));
            }

            @Override
            public void onRow(final Row row) {
                assertEquals(3, row.key().length);
            }
        };
        for (int at = 0; at < whole.length; at++) {
            final InputStream cut = new ByteArrayInputStream(whole, 0, at);
            assertTrue(assertThrows(IOException.class, () -> ExportReader.open("", cut).read(ignoring)).getMessage().contains("is truncated"));
            final byte[] damaged = whole.clone();
            damaged[at] ^= (byte)(1 << at % Byte.SIZE);
            assertThrows(IOException.class, () -> ExportReader.open("", new ByteArrayInputStream(damaged)).read(ignoring));
        }

        Files.write(bad, Arrays.copyOf(whole, whole.length + 1));
        assertTrue(CliRun.refusal(1, "import", "--data-dir", path("b"), bad.toString()).contains("more bytes after the end"));
        assertFalse(Files.exists(dir.resolve("b")));
    }

    @Test
    @Tag("full")
    void shouldMoveDataThroughAClusterAndExportOneStateUnderWrites() {
        export(30_000);
        try (Members members = new Members()) {
            members.launch(dir.resolve("cluster"), false, 3);
            final String cluster = members.endpoint(0) + "," + members.endpoint(1) + "," + members.endpoint(2);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                Members.await(() -> members.status(members.leader()).configuration().featureLevel() >= 2);
                CliRun.success("import", "--cluster", cluster, path("dump"));
                assertEquals(content("a"), content(store));
                assertEquals(20, CliRun.success("kv", "--cluster", cluster, "--table", "orders", "--escaped", "scan").out.lines().count());

                final WriteBatch both = new WriteBatch().increment(new byte[] {1}, 1).increment(store.table("orders").id(), new byte[] {1}, 1);
                store.write(both);
                final AtomicBoolean isOver = new AtomicBoolean();
                final CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
                    while (!isOver.get()) {
                        store.write(both);
                    }
                }, task -> new Thread(task).start());
                try {
                    CliRun.success("export", "--cluster", cluster, path("remote"));
                } finally {
                    isOver.set(true);
                    writer.join();
                }
                assertTrue(CliRun.of("export", "--cluster", cluster, "--read-from", "local", path("local")).err.contains("may lack acknowledged"));
            }
        }
        CliRun.success("import", "--data-dir", path("b"), "--profile", "small", path("remote"));
        final Map<String, List<Row>> copy = content("b");
        assertEquals(copy.get("default").get(20), copy.get("orders").get(20));
        assertEquals(content("a").get("orders"), copy.get("orders").subList(0, 20));
    }
}
