package io.cairn.engine.cli.kv;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class KvTablesTest {
    @TempDir
    private Path dir;

    private String[] kv(final String line) {
        return Stream.concat(Stream.of("kv", "--data-dir", dir.toString(), "--profile", "small"), Stream.of(line.split(" "))).toArray(String[]::new);
    }

    @Test
    void shouldCountTheKeysOfARange() {
        assertEquals(0, CliRun.withInput("a\t1\nb1\t2\nb2\t3\nc\t4\n", kv("--table rows load -")).code);

        assertEquals("0\n", CliRun.success(kv("count")).out);
        assertEquals("4\n", CliRun.success(kv("count --table rows")).out);
        assertEquals("1\n", CliRun.success(kv("count --table rows --prefix b --from b2")).out);
        assertEquals("{\"count\":2}", CliRun.success(kv("count --table rows --to c --limit 2 --json")).out.replaceAll("\\s", ""));
        assertEquals("cairn: no such table: row; 'cairn kv tables' lists them", CliRun.refusal(1, kv("count --table row")));
        for (final String command : List.of("count", "scan", "delete")) {
            assertTrue(CliRun.refusal(2, kv(command + " --from b --to a")).contains("--from=b is after --to=a"));
        }
    }

    @Test
    void shouldListTheTablesOfCairnOnlyOnRequestAndRefuseWritesToTheIndexes() {
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            cairn.table("users", KeyCodec.LONG, Codec.STRING, List.of(Index.unique("name", KeyCodec.STRING, name -> name)));
        }
        assertEquals(List.of("default", "users"), CliRun.success(kv("tables")).out.lines().toList());
        assertEquals(List.of("default", "users", "cairn.codecs", "cairn.indexes"), CliRun.success(kv("tables --all")).out.lines().toList());
        assertTrue(CliRun.refusal(1, kv("put a 1 --table cairn.indexes")).contains("only Cairn changes it"));
    }

    @Test
    void shouldUseANamedTableAndATimeToLive() {
        CliRun.success(kv("put a 1 --table logins --ttl 30m"));
        assertEquals(0, CliRun.withInput("b\t2\n", kv("--table logins load - --ttl 2h")).code);

        assertEquals("a\t1\nb\t2\n", CliRun.success(kv("scan --table logins --omit-expiry")).out);
        assertEquals(List.of("default", "logins"), CliRun.success(kv("tables")).out.lines().toList());
        assertEquals(List.of("default\t0\t0", "logins\t2\t4"), CliRun.success(kv("tables --sizes")).out.lines().toList());
        assertTrue(CliRun.success(kv("tables --sizes --json")).out.replaceAll("\\s", "").contains("\"logins\":{\"rows\":2,\"bytes\":4}"));
        assertEquals("cairn: no such table: login; 'cairn kv tables' lists them", CliRun.refusal(1, kv("get a --table login")));
        assertTrue(CliRun.refusal(2, kv("put a 1 --ttl 30000000")).contains("with its unit"));
        assertTrue(CliRun.refusal(2, kv("batch --table logins")).contains("takes no --table"));
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            assertEquals(0, cairn.count());
            final List<Row> rows = cairn.table("logins").scan(KeyRange.all());
            assertEquals(30, Math.round((rows.get(0).expiryMs() - System.currentTimeMillis()) / 60_000.0), 10);
            assertEquals(120, Math.round((rows.get(1).expiryMs() - System.currentTimeMillis()) / 60_000.0), 10);
        }
    }
}
