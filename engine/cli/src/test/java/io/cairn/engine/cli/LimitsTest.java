package io.cairn.engine.cli;

import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.storage.CommitLimits;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * The limits that the pages name are those of the program.
 */
final class LimitsTest {
    private static final EffectiveConfiguration DEFAULTS = EffectiveConfiguration.builder().systemProperties(new Properties()).conclude();
    private static final int VALUE_BYTES_MAX = CommitLimits.valueBytesMax(DEFAULTS, false);

    @TempDir
    private Path dir;

    private static String number(final long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    @Test
    void shouldNameTheLimitsOfTheProgram() throws IOException {
        final String page = Files.readString(Path.of("..", "..", "docs", "limits.md"));
        for (final String row : List.of(
            "| key | 1 to " + number(Limits.KEY_BYTES_MAX) + " bytes ",
            "| " + (Limits.COMMIT_BYTES_MAX >> 20) + " MiB on a single node; ",
            "| " + number(VALUE_BYTES_MAX) + " bytes by default, at most " + (Limits.CLUSTER_VALUE_BYTES_CAP >> 20) + " MiB ",
            "| value | " + number((1570 << 10) - VALUE_BYTES_MAX) + " bytes less than a command: " +
                number(CommitLimits.valueBytesMax(DEFAULTS, true)),
            "| also " + number(Limits.CLUSTER_BATCH_ROWS_MAX) + " operations and conditions together",
            "| range deletes of a batch | " + Limits.BATCH_RANGES_MAX + ", ",
            "| table name | 1 to " + Limits.TABLE_NAME_BYTES_MAX + " printable ",
            "| user tables | " + number(Limits.TABLES_MAX) + " |",
            "| keys expired per applied entry | " + Limits.EXPIRIES_PER_ENTRY_MAX + ", ",
            "| sessions | " + number(Limits.SESSIONS_MAX) + "; ",
            "| session name | " + Limits.SESSION_NAME_BYTES_MAX + " bytes ",
            "at most " + number(Limits.SESSION_WINDOW_MAX) + ", and " + (Limits.SESSION_REPLY_BYTES_MAX >> 20) + " MiB ",
            "| sessions checked for expiry per applied entry | " + Limits.SESSION_EXPIRIES_PER_ENTRY_MAX + ", ")) {
            assertTrue(page.contains(row), "docs/limits.md does not say: " + row);
        }
    }

    @Test
    void shouldTakeTheLongestValueAndNoLongerOne() throws IOException {
        final String value = "v".repeat(VALUE_BYTES_MAX);
        final String data = dir.resolve("data").toString();
        final Path file = Files.writeString(dir.resolve("lines"), "k".repeat(1_024) + "\t" + value + "\n");
        CliRun.loaded("kv", "load", file.toString(), "--data-dir", data, "--profile", "small");
        assertEquals(value + "\n", CliRun.success("kv", "get", "k".repeat(1_024), "--data-dir", data, "--profile", "small").out);
        final String refusal = CliRun.refusal(1, "kv", "put", "k", value + "v", "--data-dir", data, "--set", "wal.record.max=1570k");
        assertTrue(refusal.startsWith("cairn: VALUE_TOO_LONG: "), refusal);
    }

    private void storeAndRead(final int valueBytes, final String... target) throws IOException {
        final String key = "k".repeat(Limits.KEY_BYTES_MAX);
        final String value = "v".repeat(valueBytes);
        CliRun.loaded(with(target, "kv", "load", Files.writeString(dir.resolve("lines"), key + "\t" + value).toString()));
        assertTrue(CliRun.success(with(target, "kv", "get", key)).out.equals(value + "\n"));
        assertTrue(CliRun.success(with(target, "kv", "scan")).out.equals(key + "\t" + value + "\n"));
    }

    @Test
    @Tag("full")
    void shouldStoreValuesOfExactlyTheReadmesLimits() throws IOException {
        storeAndRead(1536 << 10, "--data-dir", dir + "/data", "--profile", "small");
        storeAndRead(8 << 20, "--data-dir", dir + "/data", "--profile", "small");
    }

    @Test
    @Tag("full")
    void shouldReplicateValuesOfExactlyTheReadmesLimits() throws IOException {
        try (Members members = new Members()) {
            members.launch(dir.resolve("default"), false, 2);
            storeAndRead(1536 << 10, "--cluster", members.endpoint(members.leader()), "--timeout", "60s");
            members.awaitEqualStates();
        }
        try (Members members = new Members()) {
            members.engine(engine -> engine.set("wal.record.max", "9m")
                .set("cluster.election.timeout.min", "3s").set("cluster.election.timeout.max", "5s")).launch(dir.resolve("large"), false, 2);
            storeAndRead(8 << 20, "--cluster", members.endpoint(members.leader()), "--timeout", "60s", "--large-values");
            members.awaitEqualStates();
        }
    }

    /** The least that docs/configuration.md allows for rings, and the largest page. */
    @Test
    void shouldRunWithTheLeastRingsAndTheLargestPage() {
        final String[] settings = {"--data-dir", dir.resolve("data").toString(), "--profile", "small", "--set", "wal.record.max=1k",
            "--set", "ingress.ring.size=16k", "--set", "reply.ring.size=16k", "--set", "client.inflight.max=64", "--set", "state.page.size=32k"};
        CliRun.success(with(settings, "kv", "put", "k", "v"));
        assertEquals("v\n", CliRun.success(with(settings, "kv", "get", "k")).out);
    }

    private static String[] with(final String[] settings, final String... command) {
        final String[] all = java.util.Arrays.copyOf(command, command.length + settings.length);
        System.arraycopy(settings, 0, all, command.length, settings.length);
        return all;
    }
}
