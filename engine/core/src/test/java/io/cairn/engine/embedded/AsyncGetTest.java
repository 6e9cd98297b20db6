package io.cairn.engine.embedded;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

import static io.cairn.engine.client.AsyncKeyValue.DEFAULT_TABLE;
import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Gets of the allocation-free client: one at a time they are read on the caller's thread, and many are prefetched together. */
@Timeout(120)
final class AsyncGetTest {
    private static final long HOUR_MS = 3_600_000;

    private final AtomicLong skippedMs = new AtomicLong();
    private final List<Answer> answers = new ArrayList<>();

    @TempDir
    private Path directory;
    private StorageEngine engine;
    private AsyncKeyValue client;

    private record Answer(long id, int status, long index, String value) {
    }

    private void open(final String mode) {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(directory).profile("small")
            .clocks(() -> System.currentTimeMillis() + skippedMs.get(), () -> System.nanoTime() + skippedMs.get() * 1_000_000)
            .set("threading.mode", mode).set("durability", "os").set("state.cache.size", "4m"));
        client = engine.newClient();
    }

    @AfterEach
    void close() {
        client.close();
        engine.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 1_500, 3_900})
    void shouldAnswerWhileThePipelineIsStuck(final int length) {
        open("shared");
        final String value = text(7, length);
        put("a", value, 0);
        get("a");
        final long index = drain().get(1).index();
        final CompletableFuture<Void> stuck = new CompletableFuture<>();
        final CompletableFuture<Void> released = new CompletableFuture<>();
        EngineAccess.control(engine).submit(() -> {
            stuck.complete(null);
            released.join();
        });
        stuck.join();
        try {
            final long id = get("a");
            assertEquals(0, client.poll(this::onReply, 0));
            assertEquals(1, client.poll(this::onReply, 1));
            assertEquals(List.of(new Answer(id, ApplyStatus.OK, index, value)), drain());
        } finally {
            released.complete(null);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared", "invoker"})
    @Tag("full")
    void shouldMatchAModelThatExceedsTheCacheAcrossARestart(final String mode) {
        open(mode);
        final SplittableRandom random = new SplittableRandom(1);
        final Map<String, String> model = new HashMap<>();
        for (int round = 0; round < 4_000; round++) {
            final String written = key(random);
            model.put(written, text(round, random.nextInt(random.nextBoolean() ? 900 : 9_000)));
            put(written, model.get(written), random.nextInt(2) * (round / 3_500) * HOUR_MS);
            assertEquals(ApplyStatus.OK, drain().get(0).status());
            if (round == 3_000) {
                close();
                open(mode);
            }
            final List<String> expected = new ArrayList<>();
            for (int i = random.nextInt(4) == 0 ? 20 : 1; i > 0; i--) {
                final String read = random.nextInt(3) == 0 ? written : key(random);
                expected.add(model.get(read));
                get(read);
            }
            assertEquals(expected, drain().stream().map(Answer::value).toList(), "round " + round);
        }
    }

    @Test
    void shouldNotFindAKeyThatHasExpiredButIsNotRemovedYet() {
        open("invoker");
        for (int i = 0; i < 5_000; i++) {
            put("k" + i, "v", HOUR_MS);
            drain();
        }
        skippedMs.set(2 * HOUR_MS);
        put("other", "v", 0);
        drain();
        get("k4999");
        assertEquals(ApplyStatus.NOT_FOUND, drain().get(0).status());
    }

    @Test
    void shouldKeepBodiesAndOrderWhenAHandlerSendsGets() {
        open("shared");
        put("a", "first", 0);
        put("b", "second", 0);
        get("a");
        drain();
        final List<Long> ids = new ArrayList<>(List.of(get("a")));
        final ReplyHandler sender = (id, status, index, body, offset, length) -> {
            if (client.inFlight() == 0 && ids.size() < 2_000) {
                ids.add(get("b"));
                ids.add(get("a"));
            }
            onReply(id, status, index, body, offset, length);
        };
        while (client.inFlight() > 0) {
            client.poll(sender, 10, 1_000_000);
        }
        assertEquals(ids, answers.stream().map(Answer::id).toList());
        for (int i = 0; i < answers.size(); i++) {
            assertEquals(i % 2 == 0 ? "first" : "second", answers.get(i).value());
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseOnlyTheBadQueriesOfAWindow() {
        open("invoker");
        try (KeyValueStore store = engine.keyValueStore()) {
            for (int i = 0; i < 4_000; i++) {
                store.put(("k" + i).getBytes(US_ASCII), text(i, 800).getBytes(US_ASCII));
            }
        }
        final UnsafeBuffer query = new UnsafeBuffer(new byte[64]);
        final int length = new KeyValueCommands().encodeGet(query, 0, DEFAULT_TABLE, buffer("k1"), 0, 2);
        for (int cut = 0; cut < length; cut++) {
            client.get(99, buffer("k1"), 0, 2);
            client.query(query, 0, length);
            client.query(query, 0, cut);
            get("k2");
            assertEquals(List.of(ApplyStatus.UNKNOWN_TABLE, ApplyStatus.OK, ApplyStatus.MALFORMED, ApplyStatus.OK),
                drain().stream().map(Answer::status).toList());
        }
    }

    @Test
    void shouldDeliverAReplyOnceAndRefuseGetsAfterTheEngineIsClosed() {
        open("callers");
        get("a");
        engine.close();
        assertEquals(List.of(ApplyStatus.NOT_FOUND), drain().stream().map(Answer::status).toList());
        assertEquals(ReplyStatus.CLOSED, get("a"));
        assertEquals(0, client.poll(this::onReply, 1));
    }

    private void put(final String key, final String value, final long ttlMs) {
        assertTrue(client.put(DEFAULT_TABLE, bytes(key), bytes(value), ttlMs == 0 ? NO_EXPIRY : ttlMs) >= 0);
    }

    private long get(final String key) {
        return client.get(DEFAULT_TABLE, buffer("." + key), 1, key.length());
    }

    private List<Answer> drain() {
        while (client.inFlight() > 0) {
            client.poll(this::onReply, 100, 1_000_000);
        }
        final List<Answer> all = List.copyOf(answers);
        answers.clear();
        return all;
    }

    private void onReply(final long id, final int status, final long index, final DirectBuffer body, final int offset, final int length) {
        final KeyValueReplies reply = new KeyValueReplies().wrap(body, offset, length);
        answers.add(new Answer(id, status, index, length == 0 ? null : body.getStringWithoutLengthAscii(reply.valueOffset(), reply.valueLength())));
    }

    private static String key(final SplittableRandom random) {
        final int number = random.nextInt(5_000);
        return text(number, 5 + number % 140);
    }

    private static String text(final int number, final int length) {
        return (number + ",").repeat(length).substring(0, length);
    }

    private static UnsafeBuffer buffer(final String text) {
        return new UnsafeBuffer(text.getBytes(US_ASCII));
    }

    private static Bytes bytes(final String text) {
        return new Bytes().wrap(buffer(text), 0, text.length());
    }
}
