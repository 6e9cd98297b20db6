package io.cairn.engine.cli.kv;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.Bytes;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class KvTablesTest {
    @TempDir
    private Path dir;

    private String[] kv(final String line) {
        return Stream.concat(Stream.of("kv", "--data-dir", dir.toString(), "--profile", "small"), Stream.of(line.split(" "))).toArray(String[]::new);
    }

    @Test
    void shouldUseANamedTableAndATimeToLive() {
        CliRun.success(kv("put a 1 --table logins --ttl 30m"));
        assertEquals("", CliRun.withInput("b\t2\n", kv("--table logins load - --ttl 2h")).err);

        assertEquals("a\t1\nb\t2\n", CliRun.success(kv("scan --table logins")).out);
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

    @Test
    void shouldWarnOfATitleAndAHeaderButLoadThem() {
        final CliRun run = CliRun.withInput("Stock\t\n\nitem\tcount\napples\t3\npears\t12\nplums\t7\n", kv("load -"));

        assertEquals(0, run.code);
        assertTrue(run.err.matches("cairn: warning: -: the first 2 lines, from 'Stock' on, do not look like the rest[^\\n]*--skip=3\\R"), run.err);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "1|id:name u1:Ada u2:Grace u3:Edsger", "2|id:name text:text u1:Ada u2:Grace u3:Edsger", "1|name:mail ada:a@x bob:b@x eve:e@x",
        "2|Report-2026: city:people Oslo:7 Rome:28 Bern:1", "1|name:document a:{} b:{} c:[]",
        "0|u1:Ada u2:Grace u3:Edsger u4:Tony", "0|red:rot blue:blau green:gr gold:gold", "0|id:name u1:Ada", "0|a:1 b:x c:3 d:y e:5"
    })
    void shouldCountTheLinesThatAreUnlikeTheRest(final int count, final String pairs) {
        final HeaderLines header = new HeaderLines();
        for (final String pair : pairs.split(" ")) {
            final UnsafeBuffer line = new UnsafeBuffer(pair.getBytes(UTF_8));
            final int colon = pair.indexOf(':');
            header.add(1, new Bytes().wrap(line, 0, colon), new Bytes().wrap(line, colon + 1, pair.length() - colon - 1));
        }

        assertEquals(count, header.headerCount());
    }
}
