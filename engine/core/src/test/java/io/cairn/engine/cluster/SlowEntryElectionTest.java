package io.cairn.engine.cluster;

import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.LogCursor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Entries whose work far exceeds their bytes cause no election. The quorum needs both members, and one of them is slow: the other runs on in virtual
 * time while it works. An entry of unbounded work must give the Sequencer its turns, and entries of bounded work must do so between them.
 */
@Tag("full")
final class SlowEntryElectionTest {
    private static final int ROWS = 20_000;
    private static final byte[] OPEN = {};
    /** Several election timeouts. */
    private static final int LONG_MS = 1_500;
    private static final int ROWS_PER_CLOCK_READ = 16;
    /** The agents run in random order, so the Applier may get several cycles in a row. */
    private static final int ENTRY_MS = 20;
    private static final int MANY = 50;
    private static final int NOBODY = -1;

    private final RowDigest digests = new RowDigest().seed(1, 2);
    @TempDir
    private Path dir;
    private HandDrivenCluster cluster;
    private long term;
    /** The member for which each entry, and each query of a custom machine, takes {@link #ENTRY_MS}. */
    private int slowMember = NOBODY;

    @AfterEach
    void close() {
        cluster.close();
    }

    private void launch(final boolean isCustom) {
        cluster = new HandDrivenCluster(dir, 2, 2).set("state.memory.max", "1g").set("client.inflight.max", "64").hooks(new SimulationHooks() {
            @Override
            public void afterEntry(final NodeStorage storage, final LogCursor entry) {
                if (slowMember != NOBODY && cluster.member(slowMember) != null && storage == EngineInternals.storage(cluster.member(slowMember))) {
                    cluster.driveWithout(slowMember, ENTRY_MS);
                }
            }
        });
        Stream.of("wal.record.max", "wal.segment.size", "ingress.ring.size", "reply.ring.size").forEach(key -> cluster.set(key, "auto"));
        if (isCustom) {
            cluster.machine("rows", () -> new RowsMachine(() -> { }).onQuery(() -> cluster.driveWithout(0, ENTRY_MS)));
        }
        IntStream.range(0, 2).forEach(cluster::launch);
        cluster.lead(0);
        cluster.driveUntil("the level is raised", () -> cluster.status(0).configuration().featureLevel() == FeatureLevel.CURRENT);
        term = cluster.status(0).term();
    }

    @Test
    void shouldKeepTheLeaderThroughTheLargestCheckOfScans() {
        launch(false);
        final byte[] value = new byte[1_000];
        final RowDigest.Range rows = new RowDigest.Range();
        final WriteBatch load = new WriteBatch();
        for (int i = 0; i < 1_000; i++) {
            load.put(key(i), value);
            rows.add(digests, key(i), 0, Integer.BYTES, digests.ofValue(value, 0, value.length), value.length, Long.MAX_VALUE);
        }
        send(1, i -> client -> client.write(load));
        final WriteBatch largest = new WriteBatch();
        final long scanBytes = rows.bytes() + rows.rows() * Limits.DIGESTED_ROW_OVERHEAD_BYTES;
        while (largest.conditions() < Limits.CLUSTER_BATCH_DIGESTED_BYTES_MAX / scanBytes) {
            largest.ifRange(0, OPEN, OPEN, digests, rows);
        }
        largest.delete(key(-1));

        applySlowly(largest.conditions() * rows.rows(), client -> client.write(largest));
    }

    @Test
    void shouldKeepTheLeaderThroughTheLargestCheckOfValues() {
        launch(false);
        final byte[] value = new byte[1 << 20];
        cluster.put(key(0), value);
        final long digest = digests.ofValue(value, 0, value.length);
        final WriteBatch largest = new WriteBatch();
        while (largest.conditions() < Limits.CLUSTER_BATCH_DIGESTED_BYTES_MAX / value.length) {
            largest.ifDigest(0, key(0), digests, digest, value.length, RowDigest.ANY_EXPIRY);
        }
        largest.delete(key(-1));

        applySlowly(Limits.CLUSTER_BATCH_DIGESTED_BYTES_MAX / 4_096, client -> client.write(largest));
    }

    /** A count may have any size, so only the number of conditions is limited. */
    @Test
    void shouldKeepTheLeaderThroughTheLargestCheckOfCounts() {
        launch(false);
        loadLastingKeys();
        final WriteBatch largest = new WriteBatch();
        while (largest.conditions() < Limits.CLUSTER_BATCH_ROWS_MAX - 1) {
            largest.ifCount(key(ROWS + 1), key(ROWS + ROWS / 2 - 1), ROWS / 2 - 2);
        }
        largest.delete(key(-1));

        applySlowly(8L * largest.conditions(), client -> client.write(largest));
    }

    @Test
    void shouldKeepTheLeaderThroughACountOfExpiredKeys() {
        launch(false);
        loadLastingKeys();
        loadExpiredKeys();
        final WriteBatch count = new WriteBatch().ifCount(OPEN, OPEN, ROWS / 2).ifCount(OPEN, OPEN, ROWS / 2).delete(key(-1));

        applySlowly(3 * ROWS / 2, client -> client.write(count));
    }

    /** Such a delete reads the due rows of the expiry index, and with a limit also every key, to count those that have not expired. */
    @Test
    void shouldKeepTheLeaderThroughARangeDeleteOfExpiredKeys() {
        launch(false);
        loadExpiredKeys();

        applySlowly(2 * ROWS, client -> client.deleteRange(0, new Bytes(), new Bytes(), 1));
    }

    /** Each of these entries removes at most {@link Limits#EXPIRIES_PER_ENTRY_MAX} rows, or detaches whole subtrees. Ticks do the rest. */
    @Test
    void shouldKeepTheLeaderThroughManyEntriesOfBoundedWork() {
        launch(false);
        final long leaseId = LeaseRules.idOf(1);
        final WriteBatch load = new WriteBatch().ifLeaseAlive(leaseId);
        IntStream.range(0, 10 * Limits.EXPIRIES_PER_ENTRY_MAX).forEach(i -> load.putLeased(0, key(i), OPEN, leaseId));
        send(1, i -> command(LeaseCommands.grant(leaseId, 600_000)));
        send(1, i -> client -> client.write(load));
        send(MANY, i -> client -> client.createTable(name(i)));
        send(8, i -> client -> ((EmbeddedClient)client).openSession(2_000, 4, OPEN));

        slowMember = 0;
        send(MANY, i -> client -> client.dropTable(name(i)));
        send(1, i -> command(LeaseCommands.revoke(leaseId)));
        send(MANY, i -> client -> client.write(new WriteBatch().deleteRange(key(ROWS), OPEN)));
        cluster.driveFor(2_000);

        assertSameTerm();
    }

    @Test
    void shouldKeepTheLeaderThroughManySlowCommandsAndQueriesOfACustomMachine() {
        launch(true);
        for (slowMember = 0; slowMember < 2; slowMember++) {
            send(MANY, i -> command(new byte[8]));
            cluster.awaitEqualStates();
        }
        slowMember = NOBODY;
        send(MANY, i -> client -> client.query(new UnsafeBuffer(key(0)), 0, Integer.BYTES));

        assertSameTerm();
    }

    /** Puts half as many as {@link #loadExpiredKeys}, after those. */
    private void loadLastingKeys() {
        final WriteBatch load = new WriteBatch();
        IntStream.range(0, ROWS / 2).forEach(i -> load.put(key(ROWS + i), OPEN));
        send(1, i -> client -> client.write(load));
    }

    private void loadExpiredKeys() {
        send(2, part -> {
            final WriteBatch load = new WriteBatch();
            IntStream.range(0, ROWS / 2).forEach(i -> load.put(0, key(part * ROWS / 2 + i), OPEN, Duration.ofMinutes(1)));
            return client -> client.write(load);
        });
        cluster.awaitEqualStates();
        cluster.advance(Duration.ofMinutes(2).toMillis());
    }

    /** The leader takes {@link #LONG_MS} for this many rows or pages, but only if it reads its clock between them. */
    private void applySlowly(final long steps, final ToLongFunction<AsyncKeyValue> request) {
        final long readsPerMs = Math.max(1, steps / ROWS_PER_CLOCK_READ / LONG_MS);
        final long[] reads = {0};
        final long[] cycleReadsMax = {0};
        cluster.onClockRead(id -> {
            if (id == 0 && ++reads[0] % readsPerMs == 0) {
                cluster.driveWithout(0, 1);
            }
        });
        try (AsyncKeyValue client = cluster.member(0).newClient()) {
            assertTrue(request.applyAsLong(client) >= 0);
            for (int cycle = 0; client.inFlight() > 0; cycle++) {
                assertTrue(cycle < 100_000, "no reply");
                reads[0] = 0;
                cluster.cycle();
                // A poll may run the member's agents too.
                client.poll((id, status, index, body, offset, length) -> assertEquals(ReplyStatus.OK, status), 1);
                cycleReadsMax[0] = Math.max(cycleReadsMax[0], reads[0]);
            }
        } finally {
            cluster.onClockRead(id -> { });
        }
        assertTrue(cycleReadsMax[0] / readsPerMs >= LONG_MS, "the entry read the clock only " + cycleReadsMax[0] + " times");
        assertSameTerm();
    }

    /** Sends the requests at once, and awaits their replies. */
    private void send(final int count, final IntFunction<ToLongFunction<AsyncKeyValue>> requests) {
        try (AsyncKeyValue client = cluster.member(0).newClient()) {
            IntStream.range(0, count).forEach(i -> assertTrue(requests.apply(i).applyAsLong(client) >= 0));
            cluster.driveUntil("all are answered", () -> {
                client.poll((id, status, index, body, offset, length) -> assertEquals(ReplyStatus.OK, status), count);
                return client.inFlight() == 0;
            });
        }
    }

    private void assertSameTerm() {
        slowMember = NOBODY;
        cluster.awaitEqualStates();
        assertTrue(cluster.member(0).isLeader());
        IntStream.range(0, 2).forEach(id -> assertEquals(term, cluster.status(id).term()));
    }

    private static ToLongFunction<AsyncKeyValue> command(final byte[] command) {
        return client -> client.command(new UnsafeBuffer(command), 0, command.length);
    }

    private static Bytes name(final int number) {
        return new Bytes().wrap(new UnsafeBuffer(new byte[] {(byte)('A' + number)}), 0, 1);
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}
