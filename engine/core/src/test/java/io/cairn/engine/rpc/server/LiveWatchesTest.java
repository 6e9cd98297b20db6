package io.cairn.engine.rpc.server;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.SessionIdentity;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.pipeline.outcome.RecentEntries;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.Compatibility;
import io.cairn.engine.rpc.protocol.KeyFilter;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.CommandChanges;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What the Sequencer serves itself, and what it leaves to the thread that reads the log. That thread runs only where a test says so. */
final class LiveWatchesTest {
    private static final int APPLIER = 1;
    private static final int WAIT_MS = 500;
    private static final int POLLING = Compatibility.WATCH_FLAGS | ChangesRequest.DETAILS;
    private static final int STANDING = POLLING | ChangesRequest.STANDING;
    private static final byte[] KEY = {1};
    private static final int REPLIES_PER_CYCLE = LiveWatches.CYCLE_BYTES / LiveWatches.REPLY_COST_BYTES;

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private HandDrivenCluster cluster;
    private ChangeService service;
    private long nowNs;
    private boolean isApplierBlocked = true;

    /** Records the replies to one request. */
    private static final class Client implements WatchReplies {
        final List<ChangesReply> replies = new ArrayList<>();
        boolean reads = true;

        @Override
        public boolean isReady() {
            return reads;
        }

        @Override
        public void push(final DirectBuffer reply, final int length, final long timeNs) {
            complete(AdminFrames.copy(reply, length));
        }

        @Override
        public void complete(final byte[] reply) {
            replies.add(ChangesReply.decode(new UnsafeBuffer(reply)));
        }

        List<Integer> codes() {
            return replies.stream().map(ChangesReply::code).toList();
        }

        List<Long> indexes() {
            final List<Long> indexes = new ArrayList<>();
            for (final ChangesReply reply : replies) {
                for (int at = 0; at < reply.entries().capacity(); at = reply.entry(at).end()) {
                    indexes.add(reply.entry(at).index());
                }
            }
            return indexes;
        }
    }

    @BeforeEach
    void launch() {
        cluster = new HandDrivenCluster(dir, 2, 2).set("wal.record.max", "32k").set("wal.segment.size", "1m").set("ingress.ring.size", "512k")
            .set("reply.ring.size", "512k");
        cluster.launch(0);
        cluster.launch(1);
        cluster.lead(0);
        service = EngineAccess.changeService(cluster.member(0), () -> nowNs);
        put(1);
    }

    @AfterEach
    void close() {
        isApplierBlocked = false;
        cluster.close();
    }

    private long put(final int valueLength) {
        cluster.put(KEY, new byte[valueLength]);
        return cluster.member(0).appliedIndex();
    }

    private void send(final Consumer<EmbeddedClient> command) {
        try (EmbeddedClient client = (EmbeddedClient)cluster.member(0).newClient()) {
            command.accept(client);
            cluster.driveUntil("a reply", () -> client.poll((id, status, index, body, offset, length) -> { }, 1) > 0);
        }
    }

    private static byte[] entriesOf(final ChangesReply reply) {
        return AdminFrames.copy(reply.entries(), reply.entries().capacity());
    }

    private Client request(final long fromIndex, final int flags, final List<KeyFilter> filters) {
        final Client client = new Client();
        service.submit(new ChangesRequest(fromIndex, WAIT_MS, CommandChanges.NO_TABLE, new byte[0], flags, filters),
            EngineAccess.control(cluster.member(0)), client);
        return client;
    }

    private Client request(final int flags) {
        return request(cluster.member(0).appliedIndex() + 1, flags, List.of());
    }

    @Test
    void shouldPushEachBatchUntilTheTimeIsUsed() {
        final Client client = request(STANDING);
        final List<Long> written = new ArrayList<>();
        // The entries go round the ring several times.
        for (int i = 0; i < 100; i++) {
            written.add(put(2_000 + i));
            assertEquals(1, service.doWork());
            assertEquals(written, client.indexes());
        }
        assertEquals(0, service.doWork());
        assertTrue(client.codes().stream().allMatch(code -> code == ChangesReply.PUSHED));

        nowNs += TimeUnit.MILLISECONDS.toNanos(WAIT_MS);
        service.doWork();
        put(1);
        service.doWork();
        assertEquals(101, client.replies.size());
        assertEquals(ChangesReply.OK, client.replies.get(100).code());
        assertEquals(written.get(99) + 1, client.replies.get(100).nextIndex());
    }

    @Test
    void shouldEndARequestWhoseCreditIsUsed() {
        final Client client = request(STANDING | ChangesRequest.flagsOfReplyBytes(4 << 10));
        for (int i = 0; i < 5; i++) {
            put(1_500);
            service.doWork();
        }
        assertEquals(List.of(ChangesReply.PUSHED, ChangesReply.PUSHED, ChangesReply.OK), client.codes());
    }

    @Test
    void shouldReplyOnlyOnceToAPollOrAClientThatDoesNotRead() {
        final Client polling = request(POLLING);
        final Client frozen = request(STANDING);
        frozen.reads = false;
        final long first = put(1);
        service.doWork();
        put(1);
        service.doWork();
        for (final Client client : List.of(polling, frozen)) {
            assertEquals(List.of(ChangesReply.OK), client.codes());
            assertEquals(List.of(first), client.indexes());
        }
    }

    @Test
    void shouldLeaveALongEntryToTheThreadAndRepeatNothing() {
        final Client client = request(STANDING);
        final long first = put(1);
        service.doWork();
        final List<Long> written = List.of(first, put(1), put(20_000), put(1));
        service.doWork();
        assertEquals(List.of(first), client.indexes());

        service.catchUp();
        assertEquals(written, client.indexes());
        assertEquals(List.of(ChangesReply.PUSHED, ChangesReply.OK), client.codes());
        assertEquals(List.of(0L, first + 1), client.replies.stream().map(ChangesReply::fromIndex).toList());
    }

    @Test
    void shouldLeaveMoreThanABudgetOfWorkToTheThread() {
        final Client behind = request(STANDING);
        IntStream.range(0, 8).forEach(i -> put(LiveWatches.CYCLE_BYTES / 8));
        final List<KeyFilter> filters = IntStream.range(0, 1_000).mapToObj(i -> new KeyFilter(0, new byte[] {(byte)i})).toList();
        final Client demanding = request(cluster.member(0).appliedIndex() + 1, STANDING, filters);
        final long last = put(1_000);
        service.doWork();
        assertEquals(List.of(), behind.codes());
        assertEquals(List.of(), demanding.codes());

        service.catchUp();
        assertEquals(9, behind.indexes().size());
        assertEquals(List.of(last), demanding.indexes());
    }

    @Test
    void shouldNotTakeAnotherEntryForOneThatWasOverwritten() {
        request(POLLING);
        final long first = put(1);
        IntStream.range(0, 8).forEach(i -> put(RecentEntries.CAPACITY / 10));
        final long missing = put(20_000);
        final Client early = request(first, STANDING, List.of());
        final Client late = request(missing, STANDING, List.of());
        service.doWork();
        service.catchUp();
        assertEquals(first, early.indexes().get(0));
        assertEquals(List.of(missing), late.indexes());
    }

    @Test
    void shouldTakeTurnsWithinTheBudgetAndLetManyClientsPoll() {
        final List<Client> clients = IntStream.range(0, 100).mapToObj(i -> request(STANDING)).toList();
        final long written = put(1);
        long served = 0;
        while (served < clients.size()) {
            final long before = served;
            service.doWork();
            service.sendApplied();
            served = clients.stream().filter(client -> !client.replies.isEmpty()).count();
            assertTrue(served > before && served - before <= REPLIES_PER_CYCLE, served - before + " replies in one cycle");
        }
        clients.forEach(client -> assertEquals(List.of(written), client.indexes()));
        assertTrue(clients.stream().filter(client -> client.codes().contains(ChangesReply.PUSHED)).count() <= REPLIES_PER_CYCLE);
    }

    @Test
    void shouldEndAReplyAtTheFirstEntryOfATerm() {
        final Client client = request(STANDING);
        final long term = cluster.status(0).term();
        cluster.lead(1);
        cluster.lead(0);
        put(1);
        service.doWork();
        service.catchUp();
        assertEquals(List.of(ChangesReply.OK), client.codes());
        assertEquals(term, client.replies.get(0).terms().earlierTerm());
        assertEquals(term + 1, client.replies.get(0).terms().lastTerm());
    }

    @Test
    void shouldPushTheSameEffectsThatTheLogShows() {
        final SessionIdentity session = new SessionIdentity(cluster.openSession("writer"), 1, false);
        final long first = cluster.member(0).appliedIndex() + 1;
        final Client pushed = request(STANDING);
        send(client -> client.write(new WriteBatch().putUntil(AsyncKeyValue.DEFAULT_TABLE, new byte[] {2}, KEY, 2_000_000_000_000L)));
        send(client -> client.write(new WriteBatch().ifAbsent(KEY).put(KEY, KEY)));
        send(client -> client.deleteRange(AsyncKeyValue.DEFAULT_TABLE, new Bytes(), new Bytes(), 1));
        send(client -> {
            client.session(session);
            client.write(new WriteBatch().put(KEY, KEY));
        });
        service.doWork();
        assertEquals(List.of(ChangesReply.PUSHED), pushed.codes());

        // A long entry leaves the second request to the thread.
        put(20_000);
        final Client read = request(first, POLLING, List.of());
        service.doWork();
        service.catchUp();
        final byte[] entries = entriesOf(pushed.replies.get(0));
        assertArrayEquals(Arrays.copyOf(entriesOf(read.replies.get(0)), entries.length), entries);
        assertEquals(read.indexes(), pushed.indexes());
    }

    @Test
    void shouldSendAClientElsewhereIfTheMemberKnowsNoLeader() {
        cluster.stop(1);
        cluster.driveUntil("the leader steps down", () -> cluster.status(0).leader() < 0);
        final Client client = request(STANDING);
        nowNs += TimeUnit.MILLISECONDS.toNanos(WAIT_MS);
        service.doWork();
        service.catchUp();
        assertEquals(List.of(ChangesReply.ELSEWHERE), client.codes());
    }

    @Test
    void shouldTellAClientThatTheMemberLags() {
        // The member does not run, so it cannot confirm the read index that the first request asks for.
        request(STANDING);
        nowNs += TimeUnit.SECONDS.toNanos(3);
        final Client client = request(STANDING);
        service.doWork();
        service.catchUp();
        assertEquals(List.of(ChangesReply.LAGGING), client.codes());
    }

    @Test
    void shouldSendAClientElsewhereUntilItHasAppliedAnEntry() {
        cluster.kill(1, dir.resolve("image"));
        cluster.hooks(new SimulationHooks() {
            @Override
            public boolean isBlocked(final int agent) {
                return isApplierBlocked && agent == APPLIER;
            }
        });
        cluster.launch(1);
        cluster.driveUntil("member 1 knows the leader", () -> cluster.status(1).leader() == 0);
        assertEquals(0, cluster.member(1).appliedIndex());
        final ChangeService blank = EngineAccess.changeService(cluster.member(1), () -> nowNs);
        final Client client = new Client();
        blank.submit(new ChangesRequest(2, 0, CommandChanges.NO_TABLE, new byte[0], STANDING, List.of()),
            EngineAccess.control(cluster.member(1)), client);
        blank.doWork();
        blank.catchUp();
        assertEquals(List.of(ChangesReply.ELSEWHERE), client.codes());
    }

    @Test
    void shouldSendAWaitingClientElsewhereWhenItCloses() {
        final Client client = request(STANDING);
        service.close();
        service.doWork();
        assertEquals(List.of(ChangesReply.ELSEWHERE), client.codes());
    }
}
