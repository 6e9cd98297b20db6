package io.cairn.engine.cluster;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Clients in the leader's process, which share its ingress ring, while the follower is slow. Time is virtual. */
@Tag("full")
final class SlowQuorumTest {
    private static final int VALUE_BYTES = 30_000;

    private HandDrivenCluster cluster;
    private int leader;
    private KeyValueStore store;
    private MachineClient urgent;

    @BeforeEach
    void launch(@TempDir final Path dir) {
        cluster = new HandDrivenCluster(dir, 1, 2).set("durability", "os").set("wal.record.max", "32k").set("wal.segment.size", "4m")
            .set("ingress.ring.size", "2m").set("reply.ring.size", "512k").set("client.inflight.max", "256").set("state.memory.max", "64m")
            .set("cluster.election.timeout.min", "3s").set("cluster.election.timeout.max", "6s");
        cluster.launch(0);
        leader = cluster.leader();
        cluster.driveFor(500);
        // Opening a session blocks and drives only the leader, so it must happen while that is the only voter.
        store = cluster.member(leader).keyValueStore();
        urgent = EngineAccess.urgentMachineClient(cluster.member(leader));
        store.put(new byte[1], new byte[1]);
        urgent.command(LeaseCommands.grant(LeaseRules.FIRST_ID, 60_000));
        cluster.launch(1);
        cluster.change(MemberChange.ADD, 1);
        cluster.driveFor(3_000);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** The rounds take the waiting requests past the end of the ring, but stay within one log segment. */
    @Test
    void shouldLetAPutOvertakeTwoLoadersAndKeepTheirOrder() {
        final List<Writer> loaders = List.of(new Writer(VALUE_BYTES), new Writer(VALUE_BYTES / 3));
        final Writer other = new Writer(100);
        for (int round = 0; round < 3; round++) {
            fill(loaders);
            assertTrue(other.put(), "the loaders have left room in the ring");
            cluster.driveUntil("all are answered", () -> loaders.get(0).poll() & loaders.get(1).poll() & other.poll());
            final long overtakenCount = loaders.stream().flatMap(each -> each.indexes.stream()).filter(at -> at > other.lastIndex).count();
            assertTrue(overtakenCount > 30, "put " + other.indexes + " among " + loaders.get(0).indexes + loaders.get(1).indexes);
            cluster.driveFor(3_000);
        }
        cluster.awaitEqualStates();
    }

    @Test
    void shouldRefuseTheWaitingCommandsWhenTheLeaderStepsDown() {
        final Writer loader = new Writer(VALUE_BYTES);
        fill(List.of(loader));
        cluster.driveWithout(1 - leader, 20_000);
        final List<Integer> statuses = new ArrayList<>();
        loader.client.poll((id, status, index, body, offset, length) -> statuses.add(status), 256);
        final int loggedCount = (128 << 10) / VALUE_BYTES + 1;
        assertEquals(loader.ids.size() - loggedCount, statuses.stream().filter(status -> status == ReplyStatus.NOT_LEADER).count());
    }

    @Test
    void shouldRenewALeaseAheadOfTheLeadersOwnStores() {
        final List<CompletableFuture<Long>> puts = Stream.generate(() -> store.putAsync(new byte[1], new byte[VALUE_BYTES])).limit(20).toList();
        final CompletableFuture<MachineClient.Answer> renewal = urgent.commandAsync(LeaseCommands.renew(LeaseRules.FIRST_ID));
        cluster.driveWithout(1 - leader, 500);
        cluster.driveFor(1_000);
        assertTrue(urgent.await(renewal).index() < store.await(puts.get(10)), () -> renewal.join() + " " + puts.get(0).join());
    }

    private void fill(final List<Writer> loaders) {
        for (int i = 0; i < 80; i++) {
            loaders.forEach(Writer::put);
            cluster.driveWithout(1 - leader, 1);
        }
    }

    private final class Writer {
        final AsyncKeyValue client = cluster.member(leader).newClient();
        final Deque<Long> ids = new ArrayDeque<>();
        final List<Long> indexes = new ArrayList<>();
        final UnsafeBuffer value;
        long lastIndex;

        Writer(final int length) {
            value = new UnsafeBuffer(new byte[length]);
        }

        boolean put() {
            final long id = client.put(AsyncKeyValue.DEFAULT_TABLE, value, 0, 1, value, 0, value.capacity());
            return id != ReplyStatus.BACK_PRESSURED && ids.add(id);
        }

        /** Returns true once every put has been answered, in order. */
        boolean poll() {
            client.poll((id, status, index, body, offset, length) -> {
                assertEquals(ReplyStatus.OK, status);
                assertEquals(ids.remove(), id);
                indexes.add(index);
                lastIndex = index;
            }, 256);
            return ids.isEmpty();
        }
    }
}
