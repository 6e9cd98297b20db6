package io.cairn.engine.rpc.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.Members;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The iterators and pinned stores of a remote client. */
@Tag("full")
@Timeout(120)
final class RemoteVersionTest {
    private static final int ROWS = 1_000;
    private static final int CLIENT_VERSIONS_MAX = 32;
    private static final KeyRange FIVE_ROWS = KeyRange.between(key(10), key(15));

    private final Members members = new Members();
    private final List<AutoCloseable> resources = new ArrayList<>();
    @TempDir
    private Path dir;

    @AfterEach
    void close() {
        CloseHelper.closeAll(resources);
        members.close();
    }

    private <T extends AutoCloseable> T closing(final T resource) {
        resources.add(0, resource);
        return resource;
    }

    private static byte[] key(final int row) {
        return ("row-" + (10_000 + row)).getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] value(final int row) {
        return KeyCodec.LONG.encode((long)row);
    }

    private static KeyValueStore filled(final KeyValueStore store) {
        store.putAll(IntStream.range(0, ROWS).mapToObj(row -> new Row(key(row), value(row))).toList());
        return store;
    }

    private CairnClient launch(final int count) {
        members.launch(dir, false, count);
        return closing(CairnClient.connect(members.context()));
    }

    private KeyValueStore reader(final int member, final ReadFrom readFrom) {
        final KeyValueStore store = closing(CairnClient.connect(
            members.context().cluster(members.endpoint(member)).readFrom(readFrom).timeout(Duration.ofSeconds(3)))).keyValueStore();
        Members.await(() -> store.get(key(0)) != null);
        return store;
    }

    private static byte[] firstValue(final KeyValueStore store) {
        try (RowIterator rows = store.iterate(FIVE_ROWS)) {
            return rows.next().value();
        }
    }

    private static List<CompletableFuture<Void>> inThreads(final int count, final IntConsumer task) {
        return IntStream.range(0, count).mapToObj(i -> CompletableFuture.runAsync(() -> task.accept(i), run -> new Thread(run).start())).toList();
    }

    @Test
    void shouldHoldNothingOnTheMemberWhenTheRangeFitsOneReply() {
        final CairnClient client = launch(1);
        final KeyValueStore store = filled(client.keyValueStore());
        Stream.generate(() -> store.iterate(KeyRange.all())).limit(CLIENT_VERSIONS_MAX).forEach(this::closing);
        final StreamPosition position = client.position();

        final List<RowIterator> iterators = Stream.generate(() -> closing(store.iterate(FIVE_ROWS))).limit(200).toList();
        store.deleteRange(key(0), key(ROWS));

        for (final RowIterator rows : iterators) {
            assertEquals(new StreamPosition(position.historyId(), rows.index(), position.term()), rows.position());
            assertTrue(rows.index() >= position.index());
            rows.seek(key(14));
            assertArrayEquals(value(14), rows.next().value());
            assertFalse(rows.hasNext());
            rows.seek(key(0));
            assertArrayEquals(value(10), rows.next().value());
        }
    }

    @Test
    void shouldSeekBeyondTheFirstReplyWhenOnlyTheLimitEndsTheRange() {
        final KeyValueStore store = filled(launch(1).keyValueStore());
        final RowIterator rows = closing(store.iterate(KeyRange.all().atMost(2)));
        store.deleteRange(key(0), key(ROWS));

        rows.seek(key(900));

        assertArrayEquals(value(900), rows.next().value());
    }

    @Test
    void shouldIncludeTheAsynchronousWritesOfItsStoreAndFailOnceThatIsClosed() {
        final KeyValueStore store = filled(launch(1).keyValueStore());
        for (int i = 0; i < 50; i++) {
            store.putAsync(key(10), value(i));
            assertArrayEquals(value(i), firstValue(store));
        }

        store.close();

        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> firstValue(store)).status());
    }

    @Test
    void shouldNeedAQuorumUnlessReadsAreLocal() {
        final KeyValueStore writer = filled(launch(3).keyValueStore());
        final int follower = (members.leader() + 1) % 3;
        final KeyValueStore any = reader(follower, ReadFrom.ANY);
        final KeyValueStore local = reader(follower, ReadFrom.LOCAL);
        for (int i = 0; i < 50; i++) {
            writer.put(key(10), value(i));
            assertArrayEquals(value(i), firstValue(any));
        }
        members.awaitEqualStates();

        IntStream.range(0, 3).filter(id -> id != follower).forEach(members::stop);

        assertEquals(ReplyStatus.UNAVAILABLE, assertThrows(KeyValueException.class, () -> firstValue(any)).status());
        assertArrayEquals(value(49), firstValue(local));
    }

    @Test
    void shouldOpenAnIteratorOnAnotherMemberWhenTheLeaderHasStopped() {
        final KeyValueStore store = filled(launch(3).keyValueStore());
        assertArrayEquals(value(10), firstValue(store));

        members.stop(members.leader());

        assertArrayEquals(value(10), firstValue(store));
    }

    @Test
    void shouldGiveEachThreadItsOwnAnswerWhenVersionsAreOpenedAndReadAtOnce() {
        final KeyValueStore store = filled(launch(1).keyValueStore());
        final KeyValueStore pinned = closing(store.pin());

        inThreads(40, thread -> {
            for (int row = thread; row < ROWS; row += 40) {
                assertArrayEquals(value(row), pinned.get(key(row)));
                try (RowIterator rows = store.iterate(KeyRange.between(key(row), key(row + 1)))) {
                    assertArrayEquals(value(row), rows.next().value());
                }
            }
        }).forEach(CompletableFuture::join);
    }

    @Test
    void shouldSendTheReadsOfAPinnedStoreWithoutWaitingForEachOther() {
        final DistantMember member = closing(new DistantMember(dir, engine -> { }));
        final CairnClient client = closing(CairnClient.connect(member.context().livenessTimeout(Duration.ofSeconds(30))));
        final KeyValueStore pinned = closing(filled(client.keyValueStore()).pin());
        final int heardBefore = member.relay.heard().size();
        member.relay.roundTripMs(2_000);

        final List<CompletableFuture<Void>> reads = inThreads(12, row -> assertArrayEquals(value(row), pinned.get(key(row))));
        CompletableFuture.anyOf(reads.toArray(CompletableFuture[]::new)).join();

        final List<String> sent = member.relay.heard().stream().skip(heardBefore)
            .map(heard -> new String(heard.bytes(), StandardCharsets.ISO_8859_1)).toList();
        member.relay.roundTripMs(0);
        for (int row = 0; row < reads.size(); row++) {
            final String key = new String(key(row), StandardCharsets.US_ASCII);
            assertTrue(sent.stream().anyMatch(datagram -> datagram.contains(key)), key);
        }
        reads.forEach(CompletableFuture::join);
    }
}
