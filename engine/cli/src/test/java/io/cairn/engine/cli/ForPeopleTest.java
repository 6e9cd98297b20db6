package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.EngineCounters;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class ForPeopleTest {
    @TempDir
    Path dir;

    private String missing(final String table, final String... key) {
        return CliRun.refusal(1, Stream.concat(Stream.of("kv", "get", "--data-dir", dir.toString(), "--table", table), Stream.of(key))
            .toArray(String[]::new));
    }

    @Test
    void shouldSayHowToWriteAKeyOfATypedTable() {
        try (Cairn store = Cairn.open(dir)) {
            store.table("users", KeyCodec.LONG, Codec.STRING).put(1L, "Ada");
            store.table("pairs", KeyCodec.pair(KeyCodec.LONG, KeyCodec.STRING), Codec.STRING);
            store.table("texts", KeyCodec.STRING, Codec.STRING);
            store.table("replaced", KeyCodec.LONG, Codec.STRING);
            store.dropTable("replaced");
            store.createTable("replaced");
        }
        final String one = "\\x80" + "\\x00".repeat(6) + "\\x01";

        assertEquals("cairn: no such key: 1; table 'users' has keys of long, so write this one as --escaped '" + one + "'", missing("users", "1"));
        assertEquals("Ada\n", CliRun.success("kv", "get", "--data-dir", dir.toString(), "--table", "users", "--escaped", one).out);
        assertFalse(missing("users", "--escaped", one.replace('1', '2')).contains(";"));
        assertTrue(missing("users", "ada").contains("has keys of long: 'cairn kv scan --escaped'"));
        assertTrue(missing("pairs", "1").contains("has keys of pair(long,string): "));
        assertEquals("cairn: no such key: 1", missing("texts", "1"));
        assertEquals("cairn: no such key: 1", missing("replaced", "1"));
    }

    @Test
    void shouldSummarizeANodeInWordsBeforeItsCounters() {
        try (EngineCounters counters = EngineCounters.create(dir.resolve("counters.dat"), 16 * 1024, 3, () -> 1_000L)) {
            counters.counter(EngineCounter.NODE_STATE).set(EngineCounter.STATE_RUNNING);
            counters.counter(EngineCounter.ROLE).set(2);
            counters.counter(EngineCounter.TERM).set(7);
            counters.counter(EngineCounter.LEADER_SINCE).set(86_400_500_000_000L);
            final List<String> lines = CliRun.success("stat", dir.toString()).out.lines().toList();
            assertEquals("  Ready. Leader in term 7, since 1970-01-02T00:00:00Z.", lines.get(1));
            assertTrue(lines.stream().anyMatch(line -> line.matches("role +2")));

            counters.counter(EngineCounter.ROLE).set(0);
            counters.counter(EngineCounter.LEADER).set(-1);
            assertTrue(CliRun.success("stat", dir.toString()).out.contains("Not ready: this member knows no leader. Follower in term 7; no leader"));
        }
    }
}
