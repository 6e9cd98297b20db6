package io.cairn.engine.cli.kv;

import io.cairn.engine.CairnClient;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.cli.command.Arguments;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.EchoMachine;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** {@code cairn watch} over a log that has something of everything. */
@Timeout(120)
@Tag("full")
final class WatchCommandTest {
    @TempDir
    private Path dir;
    private final Members members = new Members();

    @BeforeEach
    void write() {
        members.launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            store.put("a\tb".getBytes(UTF_8), "grün".getBytes(UTF_8));
            store.increment("n".getBytes(UTF_8), 3);
            store.createTable("users").put("ada".getBytes(UTF_8), new byte[] {(byte)0xFF});
            store.delete("n".getBytes(UTF_8));
        }
    }

    @AfterEach
    void close() {
        members.close();
    }

    private String watch(final String... arguments) {
        final String[] all = new String[arguments.length + 3];
        all[0] = "watch";
        all[1] = "--cluster";
        all[2] = members.endpoint(0);
        System.arraycopy(arguments, 0, all, 3, arguments.length);
        final CliRun run = CliRun.of(all);
        assertEquals(0, run.code, run.err);
        return run.out.replaceAll("(?m)^\\d+-\\d+-\\w{16}\t", "").replaceAll("\"(index|timestampMs)\": \\d+, ", "");
    }

    @Test
    void shouldPrintALineForEachChange() {
        assertEquals("put\tdefault\ta\\tb\tgrün\nincrement\tdefault\tn\t3\ncreate-table\tusers\nput\tusers\tada\t\\xff\ndelete\tdefault\tn\n",
            watch("--from", "1", "--limit", "5"));
        assertEquals("create-table\tusers\nput\tusers\tada\t\\xff\n", watch("--from=1", "--limit=2", "--table=users", "--prefix=a"));
        assertEquals("""
            {"change": "put", "table": "default", "key": "a\\tb", "value": "grün"}
            {"change": "increment", "table": "default", "key": "n", "delta": 3}
            """, watch("--from=1", "--limit=2", "--json").replaceAll(", \"history\".*}", "}"));
    }

    @Test
    void shouldPrintEachTableWithTheCodecsThatItHadThen() {
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            final String after = "--after=" + client.position();
            store.table("orders", KeyCodec.LONG, Codec.STRING).put(900L, "a\tb");
            store.dropTable("orders");
            final var orders = store.table("orders", KeyCodec.pair(KeyCodec.INT, KeyCodec.STRING), KeyCodec.BOOLEAN);
            orders.put(new KeyCodec.Pair<>(70, "x"), false);
            orders.put(new KeyCodec.Pair<>(7, "x"), true);
            orders.deleteRange(KeyCodec.INT.startingWith(7));
            orders.raw().put("4".getBytes(UTF_8), new byte[] {1});

            assertEquals(List.of("put\torders\t900\ta\\tb", "put\torders\t70,x\tfalse", "put\torders\t7,x\ttrue", "delete-range\torders\t7\t8",
                "put\torders\t\\x34\ttrue"), watch(after, "--limit=11").lines().filter(line -> line.contains("\torders\t"))
                .filter(line -> !line.contains("cairn.codecs")).toList());
            assertTrue(watch(after, "--limit=5", "--table=orders", "--prefix=7").endsWith("create-table\torders\nput\torders\t7,x\ttrue\n"));
            assertTrue(watch(after, "--limit=5", "--table=orders", "--json").contains("\"key\": \"70,x\", \"value\": \"false\""));
            assertTrue(watch(after, "--limit=6", "--table=orders", "--escaped", "--prefix=\\x34").endsWith("put\torders\t4\t\\x01\n"));
            assertTrue(CliRun.refusal(2, "watch", "--cluster", members.endpoint(0), "--prefix=7").contains("add --table"));
            assertEquals("put\tdefault\ta\\tb\tgrün\n", watch("--from=1", "--limit=1", "--prefix=a"));
            assertEquals("70,x\tfalse\n", CliRun.success("kv", "scan", "--cluster", members.endpoint(0), "--table=orders", "--from=8").out);
        }
    }

    @Test
    void shouldPrintTheEventsOfACustomMachineUntilAGap() {
        assertTrue(CliRun.of("watch", "--cluster", members.endpoint(0), "--events").err.contains("emits no events"));
        assertEquals(2, CliRun.of("watch", "--cluster", members.endpoint(0), "--events", "--table=users").code);
        members.close();
        members.engine(context -> context.stateMachine("echo", EchoMachine::new)).launch(dir.resolve("echo"), false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); MachineClient machine = client.machineClient()) {
            machine.command(EchoMachine.command("a", 1, 0));
            machine.command(EchoMachine.command("b", 2, 1));
            machine.command(EchoMachine.command("c", 2, 60_000));
        }
        assertEquals("event\tb\t\\x02\nevent\tb\t\\x03\n", watch("--events", "--from=1", "--limit=1", "--prefix=b"));
        final CliRun run = CliRun.of("watch", "--cluster", members.endpoint(0), "--events", "--from=1", "--prefix=a", "--json");
        assertTrue(run.out.contains("\"change\": \"event\", \"key\": \"a\", \"value\": \"\", \"term\": "), run.out);
        assertTrue(run.out.contains("\"history\": "), run.out);
        final String history = "--history=" + Long.toHexString(members.engine(0).historyId());
        assertTrue(CliRun.of("watch", "--cluster", members.endpoint(0), "--events", "--from=2", history, "--term=99").err.contains("has undone"));
        assertEquals(2, CliRun.of("watch", "--cluster", members.endpoint(0), "--events", "--term=1").code);
        assertTrue(run.code == 1 && run.err.contains("exceeded the limit"), run.err);
    }

    @Test
    void shouldPrintTimesToLiveAndExpiries() {
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            store.put("other".getBytes(UTF_8), "x".getBytes(UTF_8), Duration.ofMillis(5));
            store.put("lease".getBytes(UTF_8), "x".getBytes(UTF_8), Duration.ofMillis(5));
        }
        final String expected = "create-table\tusers\nput\tdefault\tlease\tx\t5\nexpire\tdefault\tlease\n";
        assertEquals(expected, watch("--from=1", "--limit=3", "--prefix=l"));
    }

    @Test
    void shouldMatchABinaryPrefixAndFinishTheEntryThatReachesTheLimit() {
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            store.put("?".getBytes(UTF_8), "x".getBytes(UTF_8));
            store.write(new WriteBatch().put(new byte[] {-1, 'a'}, "x".getBytes(UTF_8)).put(new byte[] {-1, 'b'}, "x".getBytes(UTF_8)));
            store.put(new byte[] {-1, 'c'}, "x".getBytes(UTF_8));
        }
        assertEquals("create-table\tusers\nput\tdefault\t\\xffa\tx\nput\tdefault\t\\xffb\tx\n",
            watch("--from=1", "--limit=2", "--prefix=" + Arguments.decode(new byte[] {-1})));
    }

    @Test
    void shouldResumeOnlyInTheSameHistory() {
        final String history = watch("--from=1", "--limit=1", "--json").replaceAll("(?s).*\"history\": \"(\\w+)\".*", "$1");
        assertTrue(watch("--from=1", "--limit=1", "--history", history).startsWith("put"));
        final CliRun run = CliRun.of("watch", "--cluster", members.endpoint(0), "--from=1", "--history=abc");
        assertEquals(1, run.code);
        assertTrue(run.err.matches("cairn: [^\\n]+ history abc[^\\n]+\\n"), run.err);
    }

    @Test
    void shouldResumeAfterThePositionOfAScanOrAChange() {
        final StreamPosition scanned = positionIn(CliRun.of("kv", "--cluster", members.endpoint(0), "scan", "--json").out);
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            store.put("first".getBytes(UTF_8), "x".getBytes(UTF_8));
            store.put("second".getBytes(UTF_8), "x".getBytes(UTF_8));
        }
        final StreamPosition first = positionIn(watch("--after=" + scanned, "--limit=1", "--json"));
        assertEquals("put\tdefault\tsecond\tx\n", watch("--after=" + first, "--limit=1"));
        final StreamPosition undone = new StreamPosition(first.historyId(), first.index(), first.term() + 1);
        final CliRun run = CliRun.of("watch", "--cluster", members.endpoint(0), "--after=" + undone, "--limit=1");
        assertTrue(run.code == 1 && run.err.contains("has undone"), run.err);
        assertEquals(2, CliRun.of("watch", "--cluster", members.endpoint(0), "--after=" + first, "--from=1").code);
        assertEquals(2, CliRun.of("watch", "--cluster", members.endpoint(0), "--after=12").code);
    }

    @Test
    void shouldResumeAfterThePositionOfAnExport(@TempDir final Path files) {
        final StreamPosition exported = positionIn(
            CliRun.of("export", "--cluster", members.endpoint(0), "--json", files.resolve("export").toString()).out);
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            store.put("later".getBytes(UTF_8), "x".getBytes(UTF_8));
        }
        assertEquals("put\tdefault\tlater\tx\n", watch("--after=" + exported, "--limit=1"));
    }

    @Test
    void shouldResumeAfterThePositionOfALine() {
        final String position = CliRun.of("watch", "--cluster", members.endpoint(0), "--from=1", "--limit=1").out.split("\t")[0];
        assertEquals("increment\tdefault\tn\t3\n", watch("--after=" + position, "--limit=1"));
    }

    @Test
    void shouldStartNowInTheRequiredHistory() {
        final CompletableFuture<String> printed = CompletableFuture.supplyAsync(() -> watch("--limit=1"));
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            Members.await(() -> store.put("new".getBytes(UTF_8), "x".getBytes(UTF_8)) > 0 && printed.isDone());
        }
        assertEquals("put\tdefault\tnew\tx\n", printed.join());
        assertTrue(CliRun.of("watch", "--cluster", members.endpoint(0), "--history=abc").err.contains("history abc"));
    }

    private static StreamPosition positionIn(final String json) {
        return StreamPosition.parse(json.replaceAll("(?s).*\"position\": \"([^\"]+)\".*", "$1"));
    }

    @Test
    void shouldRefuseWhatCannotBe() {
        for (final String wrong : new String[] {"--from=0", "--from=2", "--limit=0", "--from=now"}) {
            final CliRun run = CliRun.of("watch", "--cluster", members.endpoint(0), wrong);
            assertEquals(2, run.code, run.err);
        }
        final CliRun run = CliRun.of("watch", "--cluster", members.endpoint(0), "--table=nothing");
        assertEquals(1, run.code);
        assertTrue(run.err.matches("cairn: [^\\n]+\\n"), run.err);
    }
}
