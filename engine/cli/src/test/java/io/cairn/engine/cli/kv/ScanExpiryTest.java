package io.cairn.engine.cli.kv;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Expiry times in the lines of {@code kv scan --escaped} and {@code kv load --escaped}. */
final class ScanExpiryTest {
    @TempDir
    private Path dir;

    private static byte[] bytes(final String text) {
        return text.getBytes(UTF_8);
    }

    private Cairn open(final String name) {
        return Cairn.open(new EngineContext().dataDirectory(dir.resolve(name)).profile("small").set("durability", "os"));
    }

    private List<Row> rows(final String name) {
        try (Cairn cairn = open(name)) {
            return cairn.scan(KeyRange.all());
        }
    }

    private String scan(final String... options) {
        return CliRun.success(Stream.concat(Stream.of("kv", "scan", "--data-dir", dir.resolve("source").toString()), Stream.of(options))
            .toArray(String[]::new)).out;
    }

    private CliRun load(final String lines, final String... options) {
        return CliRun.withInput(lines, Stream.concat(
            Stream.of("kv", "load", "-", "--escaped", "--profile", "small", "--data-dir", dir.resolve("copy").toString()), Stream.of(options))
            .toArray(String[]::new));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--skip=0", "--sort"})
    void shouldLoadAScanWithItsExpiryTimes(final String option) {
        try (Cairn cairn = open("source")) {
            cairn.put(bytes("a"), bytes("admin"), Duration.ofHours(1));
            cairn.put(bytes("b"), bytes("x\t\\expires=2001-01-01T00:00:00Z"));
            cairn.put(bytes("c"), bytes(""), Duration.ofHours(2));
            cairn.put(bytes("d"), bytes("\\lease=1"));
        }
        final CliRun run = load(scan("--escaped"), option);
        assertTrue(run.code == 0 && !run.err.contains("warning"), run.err);
        assertEquals(rows("source"), rows("copy"));
        assertEquals("a\n", scan("--limit=1", "--escaped", "--keys-only"));
    }

    @Test
    void shouldLeaveOutAnExpiryOnlyIfAskedOrOnATerminal() {
        try (Cairn cairn = open("source")) {
            cairn.put(bytes("a"), bytes("admin"), Duration.ofHours(1));
            cairn.put(bytes("b"), bytes("guest"));
        }
        final String[] plain = {"kv", "scan", "--data-dir", dir.resolve("source").toString()};
        final String refusal = CliRun.refusal(1, plain);
        assertTrue(refusal.contains("the row 'a' expires") && refusal.contains("--omit-expiry"), refusal);
        assertEquals("a\tadmin\nb\tguest\n", CliRun.onTerminal(plain).out);
        assertEquals("a\tadmin\nb\tguest\n", scan("--omit-expiry"));
        assertEquals("a\tadmin\nb\tguest\n", scan("--omit-expiry", "--escaped"));
        assertEquals("b\tguest\n", scan("--from=b"));
        assertEquals("a\nb\n", scan("--keys-only"));

        final String json = scan("--json");
        assertTrue(json.contains("\"admin\", \"expiryMs\": " + rows("source").get(0).expiryMs() + "}") && json.contains("\"guest\"}"), json);
    }

    @Test
    void shouldLeaveExpiredRowsAbsentUnlessGivenATimeToLive() {
        final String lines = "old\tv\t\\expires=2001-01-01T00:00:00Z\ntabs\tone\ttwo\n";
        final CliRun run = load(lines);
        assertTrue(run.code == 0 && run.err.contains("1 of the rows had expired"), run.err);
        assertEquals(List.of(new Row(bytes("tabs"), bytes("one\ttwo"))), rows("copy"));

        assertEquals(0, load(lines, "--ttl=1h").code);
        assertEquals(2, rows("copy").stream().filter(row -> row.expiryMs() != Long.MAX_VALUE).count());
    }

    @Test
    void shouldNotMakeTheKeyOfALeasePermanent() {
        final String lines;
        try (Cairn cairn = open("source"); Leases leases = Leases.of(cairn.engine()); Lease lease = leases.grant(Duration.ofHours(1))) {
            lease.put(cairn, bytes("member"), bytes("up"));
            lines = scan("--escaped");
            assertTrue(CliRun.refusal(1, "kv", "scan", "--data-dir", dir.resolve("source").toString()).contains("the row 'member' expires"));
            assertTrue(scan("--json").contains("\"up\", \"lease\": \"" + Long.toHexString(lease.id()) + "\"}"));
        }
        final CliRun run = load(lines);
        assertTrue(run.code == 1 && run.err.contains("line 1: its key belongs to a lease"), run.err);
        assertEquals(List.of(), rows("copy"));
        assertEquals(0, load(lines, "--ttl=1h").code);
        assertEquals(1, rows("copy").size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"\\expires=tomorrow", "\\expires=1970-01-01T00:00:00Z", "\\lease=1"})
    void shouldRefuseAnInvalidExpiry(final String column) {
        final CliRun run = load("k\tv\t" + column + "\n");
        assertTrue(run.code == 1 && run.err.contains("is not an expiry"), run.err);
    }
}
