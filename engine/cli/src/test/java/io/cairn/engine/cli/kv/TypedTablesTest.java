package io.cairn.engine.cli.kv;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** {@code cairn kv} on tables that have recorded their codecs. */
final class TypedTablesTest {
    private static final String ONE = "\\x80" + "\\x00".repeat(6) + "\\x01";

    @TempDir
    private Path dir;

    private String[] kv(final String line) {
        return Stream.concat(Stream.of("kv", "--data-dir", dir.toString(), "--profile=small", "--durability=os"), Stream.of(line.split(" ")))
            .toArray(String[]::new);
    }

    private String out(final String line) {
        return CliRun.success(kv(line)).out;
    }

    private void assertRefused(final String line, final String reason) {
        final String message = CliRun.refusal(1, kv(line));
        assertTrue(message.contains(reason), message);
    }

    private void withStore(final Consumer<Cairn> program) {
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"))) {
            program.accept(cairn);
        }
    }

    @Test
    void shouldWriteWhatTheProgramReads() {
        final Index<Double, Double> byPrice = Index.of("price", KeyCodec.DOUBLE, price -> price);
        withStore(cairn -> {
            cairn.table("prices", KeyCodec.LONG, KeyCodec.DOUBLE, List.of(byPrice)).put(1L, 1.0);
            cairn.table("hits", KeyCodec.INT, Codec.DECIMAL);
        });
        out("put --table prices -4 2.5");
        out("cas --table prices -4 2.50 3");
        out("delete --table prices 1");
        out("put --table hits 7 +007");
        assertEquals("9\n", out("incr --table hits 7 2"));
        final CliRun load = CliRun.withInput("10000001\t1e3\nid\t1\n", kv("load - --table prices"));
        assertTrue(load.err.contains("line 2: table 'prices' has keys of long, and 'id' is not one; write it like 42"), load.err);

        assertEquals("3.0\n", out("get --table prices -4"));
        assertTrue(out("scan --table prices --json").startsWith("{\"rows\": [{\"key\": \"-4\", \"value\": \"3.0\"}, {\"key\": \"10000001\""));
        assertEquals("1\n", out("count --table prices --from 9 --to 10000002"));
        assertRefused("get --table prices 1", "no such key: 1");
        assertRefused("incr --table prices 1", "has values of double, but incr stores decimal text");
        assertRefused("put --table hits 1 many", "has values of decimal, and 'many' is not a whole number");
        withStore(cairn -> {
            final var prices = cairn.table("prices", KeyCodec.LONG, KeyCodec.DOUBLE, List.of(byPrice));
            assertEquals(List.of(-4L, 10_000_001L), prices.by(byPrice).scan(KeyCodec.DOUBLE.atLeast(0.0)).stream().map(Map.Entry::getKey).toList());
        });
    }

    @Test
    void shouldRefuseTextThatJavaWouldTakeForAnotherKey() {
        withStore(cairn -> Stream.<KeyCodec<?>>of(KeyCodec.BOOLEAN, KeyCodec.INT, KeyCodec.DOUBLE, KeyCodec.UUID, KeyCodec.INSTANT)
            .forEach(codec -> cairn.table(codec.name(), codec, Codec.STRING)));

        for (final String wrong : List.of("boolean yes", "int 2147483648", "int 1,000", "double 7d", "double 1e999", "uuid 1-2-3-4-5",
            "instant 2026-12-01")) {
            assertRefused("get --table " + wrong, "has keys of " + wrong.replace(" ", ", and '") + "' is not one; write it like ");
        }
        assertRefused("delete --table int --prefix 9", "has keys of int, which have no prefix");
    }

    @Test
    void shouldRefuseToDeleteFromATypedBoundThatIsTakenAsBytes() {
        withStore(cairn -> {
            cairn.table("orders", KeyCodec.LONG, Codec.STRING).put(1L, "x");
            cairn.table("files", KeyCodec.pair(KeyCodec.STRING, KeyCodec.LONG), Codec.STRING).put(new Pair<>("bob", 1L), "x");
        });

        final CliRun refused = CliRun.withInput("", kv("delete --table orders --escaped --from 900"));

        assertEquals(2, refused.code);
        assertTrue(refused.err.contains("leave --escaped out"), refused.err);
        assertTrue(out("delete --table orders --escaped --from \\x00").endsWith("removed=1\n"));
        assertTrue(out("delete --table files --escaped --from ada").endsWith("removed=1\n"));
    }

    @Test
    void shouldMatchLeadingPartsInFullAndALastStringByItsStart() {
        withStore(cairn -> {
            final var files = cairn.table("files", KeyCodec.pair(KeyCodec.STRING, KeyCodec.STRING), Codec.STRING);
            List.of(new Pair<>("ada", "a,b"), new Pair<>("ada", "photos/1"), new Pair<>("adam", "")).forEach(key -> files.put(key, "x"));
        });

        assertEquals("ada,a\\x2cb\nada,photos/1\n", out("scan --table files --keys-only --prefix ada,"));
        assertEquals("ada,photos/1\n", out("scan --table files --keys-only --prefix ada,ph"));
        assertEquals("x\n", out("get --table files adam,"));
        assertRefused("get --table files ada", "has keys of pair(string,string), and 'ada' is not one; write it like abc,abc");
        assertRefused("get --table files ada,a,b", "\\x2c is a comma");
    }

    @Test
    void shouldRefuseAPrefixThatMayBeAWholeStringOrItsStart() {
        withStore(cairn -> {
            final var logins = cairn.table("logins", KeyCodec.pair(KeyCodec.STRING, KeyCodec.LONG), Codec.STRING);
            List.of("", "user/ada", "user/adam", "visitor").forEach(name -> logins.put(new Pair<>(name, 1L), "x"));
        });

        for (final String command : List.of("scan", "count", "delete")) {
            assertRefused(command + " --table logins --prefix user/", "the prefix 'user/' is ambiguous; end it with a comma");
        }
        assertEquals("2\n", out("count --table logins --escaped --prefix user/"));
        assertEquals(",1\n", out("scan --table logins --keys-only --prefix ,"));
        assertTrue(out("delete --table logins --prefix user/ada,").endsWith("removed=1\n"));
        assertEquals(",1\nuser/adam,1\nvisitor,1\n", out("scan --table logins --keys-only"));
    }

    @Test
    void shouldNotLoadTheStoredBytesOfATupleAsItsText() {
        final KeyCodec<Pair<String, String>> names = KeyCodec.pair(KeyCodec.STRING, KeyCodec.STRING);
        withStore(cairn -> cairn.table("names", names, Codec.STRING));
        final String line = new String(names.encode(new Pair<>("Lovelace, Ada", "London")), UTF_8) + "\tx\n";

        final CliRun load = CliRun.withInput(line, kv("load - --table names --charset=bytes"));

        assertTrue(load.code == 1 && load.err.contains("line 1: table 'names' has keys of pair(string,string)"), load.err);
        assertEquals("0\n", out("count --table names"));
    }

    @Test
    void shouldTakeOnlyStoredBytesForAnUnknownCodec() {
        final byte[] value = {0, '\n', (byte)0xFF};
        withStore(cairn -> {
            cairn.table("users", KeyCodec.LONG, Codec.BYTES.named("user"));
            cairn.table("own", KeyCodec.pair(KeyCodec.LONG, KeyCodec.LONG.named("id")), Codec.STRING);
            cairn.table("longs", KeyCodec.LONG, KeyCodec.LONG);
            cairn.createTable("newer");
            cairn.table(KeyValueStore.CODECS_TABLE).put("newer".getBytes(UTF_8), "2 of a later release".getBytes(UTF_8));
        });

        assertRefused("put --table users 1 Ada", "has values of user, a codec that the command line does not know; use --escaped");
        assertRefused("delete --table own --from 1", "has keys of pair(long,id), a codec that");
        assertRefused("delete --table newer --from 1", "in another format");
        assertRefused("put --table longs 1 --value-file -", "has values of long; give a VALUE like 42");
        assertEquals(0, CliRun.withInput(new ByteArrayInputStream(value), kv("put --table users 1 --value-file -")).code);
        assertArrayEquals(value, CliRun.success(kv("get --table users --raw 1")).outBytes);
        assertArrayEquals(value, CliRun.success(kv("get --table users --raw --escaped " + ONE)).outBytes);
        assertEquals(ONE + "\t\\x00\\n\\xff\n", out("scan --table users --escaped"));
    }

    @Test
    void shouldNotPrintForeignBytesAsAKey() {
        withStore(cairn -> cairn.table("orders", KeyCodec.LONG, Codec.STRING).raw().put("4".getBytes(UTF_8), "x".getBytes(UTF_8)));

        assertRefused("scan --table orders", "has keys of long, but the stored bytes '4' are not one; use --escaped");
        assertTrue(out("scan --table orders --json").contains("{\"key\": null, \"keyEscaped\": \"4\", \"value\": \"x\"}"));
        out("delete --table orders --escaped 4");
        assertEquals("", out("scan --table orders"));
    }

    @Test
    void shouldIgnoreTheCodecsOfADroppedTable() {
        withStore(cairn -> {
            cairn.table("orders", KeyCodec.LONG, Codec.STRING);
            cairn.dropTable("orders");
        });
        out("put --table orders first x");

        assertEquals("first\tx\n", out("scan --table orders --escaped"));
    }

    @Test
    void shouldAnswerAScanOfManyRepliesInItsPlaceInABatch() {
        final String value = "v".repeat(10_000);
        withStore(cairn -> {
            final var rows = cairn.table(KeyValueStore.DEFAULT_TABLE, KeyCodec.INT, Codec.STRING);
            IntStream.range(0, 600).forEach(key -> rows.put(key, value));
        });

        final CliRun batch = CliRun.withInput("del\t0\nget\t0\nscan\t\t598\ndelete\t1\nget\t1\n", kv("batch --window 8"));

        final String rows = IntStream.range(1, 599).mapToObj(key -> "\t" + key + "\tV").collect(Collectors.joining());
        assertEquals("OK\nNIL\nROWS\t598" + rows + "\nOK\nNIL\n", batch.out.replace(value, "V").replaceAll("\tindex=\\d+", ""));
        assertEquals(0, batch.code, batch.err);
    }

    @Test
    void shouldUseTheCodecsOfTheDefaultTableInABatch() {
        withStore(cairn -> cairn.table(KeyValueStore.DEFAULT_TABLE, KeyCodec.pair(KeyCodec.LONG, KeyCodec.STRING), Codec.STRING));

        final CliRun batch = CliRun.withInput("put\t10,a\\x2c\\t\tx\\ny\nput\t9,b\tz\nget\tb\nget\t10,a\\x2c\\t\nscan\t10\nscan\t\n", kv("batch"));

        final List<String> answers = batch.out.lines().toList();
        assertTrue(answers.get(2).startsWith("ERR\tBAD_REQUEST\ttable 'default' has keys of pair(long,string)"), batch.out);
        assertEquals(List.of("VAL\tx\\ny", "ROWS\t1\t10,a\\x2c\\t\tx\\ny", "ROWS\t2\t9,b\tz\t10,a\\x2c\\t\tx\\ny"), answers.subList(3, 6));
        withStore(cairn -> assertEquals("x\ny",
            cairn.table(KeyValueStore.DEFAULT_TABLE, KeyCodec.pair(KeyCodec.LONG, KeyCodec.STRING), Codec.STRING).get(new Pair<>(10L, "a,\t"))));
    }
}
