package io.cairn.engine.cli.kv;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * {@code cairn kv --cluster}: the answers are those that a directory gives, and what is wrong is said in one line.
 */
@Timeout(240)
final class KvClusterTest {
    private static final String SECRET = "a secret of sufficient length";

    @TempDir
    private Path dir;

    private final Members members = new Members();
    private String cluster;
    private String secret;

    @BeforeEach
    void launch() throws IOException {
        members.cluster(context -> context.authenticator(new SharedSecret(SECRET.getBytes(UTF_8)))).launch(dir, false, 3);
        cluster = members.endpoint(0) + "," + members.endpoint(1) + "," + members.endpoint(2);
        secret = Files.writeString(dir.resolve("secret"), SECRET + "\n").toString();
    }

    @AfterEach
    void close() {
        members.close();
    }

    private String kv(final String... words) {
        return CliRun.success(arguments(words)).out;
    }

    private String[] arguments(final String... words) {
        final String[] all = new String[words.length + 5];
        all[0] = "kv";
        System.arraycopy(words, 0, all, 1, words.length);
        all[words.length + 1] = "--cluster";
        all[words.length + 2] = cluster;
        all[words.length + 3] = "--secret-file";
        all[words.length + 4] = secret;
        return all;
    }

    @Test
    @Tag("full")
    void shouldAnswerAsADirectoryDoes() throws IOException {
        assertTrue(kv("put", "user/1", "Ada").matches("OK index=\\d+\\R"));
        assertEquals("Ada\n", kv("get", "user/1"));
        assertEquals("5\n", kv("incr", "n", "5"));
        assertTrue(kv("cas", "user/1", "Ada", "Ada L.").startsWith("OK index="));
        assertEquals("cairn: no such key: user/9", CliRun.refusal(1, arguments("get", "user/9")));

        final StringBuilder lines = new StringBuilder();
        for (int i = 0; i < 3_000; i++) {
            lines.append(String.format("key-%04d\tvalue-%d%n", i, i));
        }
        final Path file = Files.writeString(dir.resolve("lines"), lines.toString());
        assertTrue(CliRun.loaded(arguments("load", file.toString())).out.endsWith("acked 3000\n"));
        assertEquals(lines.toString(), kv("scan", "--prefix", "key-"));
        assertEquals("key-2999\tvalue-2999\n", kv("scan", "--prefix", "key-", "--reverse", "--limit", "1"));
        assertTrue(kv("delete", "key-0000").startsWith("OK index="));

        final String input = "put\tb\t1\nget\tb\nincr\tb\t2\nscan\tkey-000\t2\nput\t\tx\n";
        final CliRun batch = CliRun.withInput(input, arguments("batch", "--window", "16"));
        assertTrue(batch.out.replaceAll("index=\\d+", "index=N").startsWith(
            "OK\tindex=N\nVAL\t1\nVAL\t3\nROWS\t2\tkey-0001\tvalue-1\tkey-0002\tvalue-2\nERR\tKEY_EMPTY\t"), batch.out);

        assertEquals("3\n", kv("get", "b", "--read-from", "any"));
        assertEquals("key-2999\tvalue-2999\n", kv("scan", "--prefix", "key-", "--reverse", "--limit", "1", "--read-from", "any"));

        final StorageEngine leader = members.engine(members.leader());
        final String digest = kv("digest");
        assertTrue(digest.endsWith(String.format(" digest=%016x%n", leader.digest(false).value())), digest);
    }

    @Test
    @Tag("full")
    void shouldScanAndDeleteRangesAndPutAValueFromAFile() throws IOException {
        final String file = Files.writeString(dir.resolve("rows"), "a,1\nb1,2\nb2,3\nb3,4\nc,5\nd\n").toString();
        final CliRun load = CliRun.of(arguments("load", file, "--cells=comma"));
        assertTrue(load.code == 1 && load.out.endsWith("acked 5\n") && load.err.contains("line 6: 'd' has no comma"), load.err);
        assertEquals("b2\t3\nb3\t4\n", kv("scan", "--from", "b2", "--to", "c"));
        assertEquals("b2\nb1\n", kv("scan", "--prefix", "b", "--to", "b3", "--reverse", "--keys-only"));
        assertTrue(CliRun.refusal(2, arguments("delete", "--from", "")).contains("--from is empty"));
        assertTrue(kv("delete", "--prefix", "b", "--from", "b2").matches("OK index=\\d+ removed=2\\R"));
        assertTrue(kv("delete", "--prefix", "b", "--from", "c").matches("OK index=\\d+ removed=0\\R"));
        assertEquals("a\nb1\nc\n", kv("scan", "--keys-only"));
        kv("put", "file", "--value-file", file);
        assertEquals(Files.readString(Path.of(file)) + "\n", kv("get", "file"));
    }

    @Test
    @Tag("full")
    void shouldAnswerALongScanOfABatchFromOneState() {
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            for (int i = 100; i < 400; i++) {
                store.putAsync(("m" + i).getBytes(UTF_8), "v".repeat(10_000).getBytes(UTF_8));
            }
            final LongConsumer setEnds = number -> {
                final byte[] value = Long.toString(number).getBytes(UTF_8);
                store.write(new WriteBatch().put(new byte[] {'a'}, value).put(new byte[] {'z'}, value));
            };
            setEnds.accept(0);
            final CompletableFuture<CliRun> batch = CompletableFuture.supplyAsync(
                () -> CliRun.withInput("scan\t\n".repeat(3) + "delete\tm100\n", arguments("batch", "--window", "4")));
            for (long number = 1; !batch.isDone(); number++) {
                setEnds.accept(number);
            }

            final List<String> lines = batch.join().out.lines().toList();
            for (final String line : lines.subList(0, 3)) {
                final String[] fields = line.split("\t");
                assertEquals("302", fields[1]);
                assertEquals(fields[3], fields[fields.length - 1]);
            }
        }
    }

    @Test
    @Tag("full")
    void shouldResumeASessionThatTookEffect() {
        final String first = CliRun.withInput("incr\tn\t1\nincr\tn\t1\n", arguments("batch", "--session", "s", "--serial", "1")).out;
        assertEquals("VAL\t1\nVAL\t2\n", first);
        final CliRun again = CliRun.withInput("incr\tn\t1\n", arguments("batch", "--session", "s", "--serial", "2"));
        assertTrue(again.out.startsWith("ERR\tSESSION_REPLY_FORGOTTEN\t"), "the end of input closed the session: " + again.out);
    }

    @Test
    @Tag("full")
    void shouldSayInOneLineWhatIsWrong() throws IOException {
        final String wrong = Files.writeString(dir.resolve("wrong"), "another secret of that length").toString();
        assertEquals("cairn: the secret of the client is not the secret of the cluster",
            CliRun.refusal(1, "kv", "get", "k", "--cluster", cluster, "--secret-file", wrong));
        assertTrue(CliRun.refusal(1, "kv", "get", "k", "--cluster", cluster).startsWith("cairn: the cluster asks for a secret"));
        assertTrue(CliRun.refusal(1, arguments("get", "k", "--cluster-id", "1")).contains(", not 1"));
        final String large = "v".repeat(1 << 20);
        assertTrue(CliRun.refusal(1, arguments("put", "k", large + large)).startsWith("cairn: TOO_LARGE: "));
    }
}
