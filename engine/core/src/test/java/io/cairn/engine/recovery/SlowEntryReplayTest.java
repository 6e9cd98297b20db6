package io.cairn.engine.recovery;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.RowsMachine;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.wal.LogCursor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * {@code snapshot.trigger.replay} also holds for entries whose work far exceeds their bytes. Each such entry takes a fixed virtual time, and the log
 * stays far below the size that is worth a snapshot.
 */
final class SlowEntryReplayTest {
    private static final long SLOW_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int SLOW_ENTRIES_MAX = 50;
    private static final int APPLIER = 1;
    private static final byte[] KEY = {1};
    private static final byte[] OPEN = {};

    private final RowDigest digests = new RowDigest().seed(1, 2);
    private final NavigableSet<Long> slowIndexes = new TreeSet<>();
    private VolumeRig rig;
    private boolean isSlow;
    private long slowNs = SLOW_NS;
    private int replayedMax;

    /** A custom machine's timers fire in ticks, as keys and sessions expire. */
    enum Kind {
        CHECKED_SCAN, CHECKED_VALUE, COUNT, RANGE_DELETE, DROP_TABLE, LEASE_REVOCATION, EXPIRY_TICK, SESSION_CHANGE, CUSTOM_COMMAND
    }

    @AfterEach
    void close() {
        if (rig != null) {
            rig.close();
        }
    }

    private void launch(final int members, final Kind kind) {
        rig = new VolumeRig(members, 1L << 40).set("snapshot.trigger.replay", "1s").set("snapshot.trigger.idle", "0").set("snapshot.rate", "128m")
            .set("client.inflight.max", "256").set("log.tick.interval", "10ms");
        rig.thresholdScale = 1;
        rig.afterEntry = (storage, entry) -> {
            if (isSlow) {
                rig.nowNs += slowNs;
                slowIndexes.add(entry.index());
            }
        };
        rig.machine(kind == Kind.CUSTOM_COMMAND ? () -> new RowsMachine(() -> { }) : null).launch();
        rig.load(1);
        rig.check = () -> {
            for (int id = 0; id < members; id++) {
                replayedMax = Math.max(replayedMax, slowIndexes.tailSet(rig.snapshots(id).newestIndex(), false).size());
            }
        };
    }

    /** The snapshots advance only now and then, so the limit also depends on the throttle. Quick puts come between the slow entries. */
    @ParameterizedTest
    @EnumSource(Kind.class)
    void shouldHoldTheLimitWhenShortEntriesTakeLong(final Kind kind) {
        launch(1, kind);
        final long[] heldUntilNs = {0};
        rig.isSnapshotterBlocked = () -> {
            final boolean isWriting = EngineInternals.positions(rig.members[0]).snapshotSteps > 0;
            heldUntilNs[0] = isWriting ? heldUntilNs[0] : rig.nowNs + 2_000_000_000L;
            return isWriting && rig.nowNs < heldUntilNs[0];
        };
        while (slowIndexes.size() < 2 * SLOW_ENTRIES_MAX) {
            rig.load(1);
            apply(kind);
        }

        assertTrue(replayedMax <= SLOW_ENTRIES_MAX, replayedMax + " slow entries to replay");
        assertTrue(stalledNs() > 0);
    }

    @Test
    void shouldHoldTheLimitOnFollowers() {
        launch(3, Kind.CHECKED_SCAN);
        while (slowIndexes.size() < 2 * SLOW_ENTRIES_MAX) {
            apply(Kind.CHECKED_SCAN);
            isSlow = true;
            rig.driveFor(10);
            isSlow = false;
        }

        assertTrue(replayedMax <= SLOW_ENTRIES_MAX, replayedMax + " slow entries to replay");
    }

    @Test
    void shouldTakeASnapshotWhenTheStartHasReplayedLong() {
        launch(1, Kind.CHECKED_SCAN);
        rig.isSnapshotterBlocked = () -> true;
        while (slowIndexes.size() < 2 * SLOW_ENTRIES_MAX) {
            apply(Kind.CHECKED_SCAN);
        }
        rig.crash(0, false);
        rig.isSnapshotterBlocked = () -> false;
        isSlow = true;
        rig.launch(0);
        isSlow = false;

        rig.driveUntil("a snapshot is taken", () -> rig.snapshots(0).newestIndex() >= slowIndexes.last());
    }

    @Test
    void shouldTakeOneSnapshotAndSlowNoWriterWhenTheProcessPausesInAnEntry() {
        launch(1, Kind.CHECKED_SCAN);
        slowNs = TimeUnit.SECONDS.toNanos(30);
        apply(Kind.CHECKED_SCAN);
        final NavigableSet<Long> snapshots = new TreeSet<>();
        rig.check = () -> snapshots.add(rig.snapshots(0).newestIndex());
        for (int i = 0; i < 200; i++) {
            write(new WriteBatch().put(KEY, KEY));
        }

        assertEquals(1, snapshots.tailSet(0L, false).size());
        assertEquals(0, stalledNs());
        assertEquals(Integer.MAX_VALUE, EngineInternals.positions(rig.members[0]).backlogMax.get());
    }

    /** The first window is logged before anybody knows what its commands cost. */
    @Test
    void shouldKeepTheUnappliedLogShortAndServeOthersWhenAClientPipelinesSlowCommands() {
        launch(1, Kind.CUSTOM_COMMAND);
        final StorageEngine node = rig.members[0];
        final UnsafeBuffer command = new UnsafeBuffer(new byte[8]);
        final long[] backlogMax = {0};
        isSlow = true;
        try (AsyncKeyValue client = node.newClient()) {
            rig.check = () -> {
                client.poll((id, status, index, body, offset, length) -> assertEquals(ReplyStatus.OK, status), 256);
                while (client.inFlight() < 100) {
                    assertTrue(client.command(command, 0, command.capacity()) >= 0);
                }
                backlogMax[0] = slowIndexes.size() < 150 ? 0 : Math.max(backlogMax[0], node.appendedIndex() - node.appliedIndex());
            };
            rig.driveUntil("commands are applied", () -> slowIndexes.size() >= 200);
            final int before = slowIndexes.size();
            rig.load(1);
            rig.check = () -> { };

            assertTrue(slowIndexes.size() - before < 20, "another client waited for " + (slowIndexes.size() - before) + " commands");
        }
        assertTrue(backlogMax[0] <= SLOW_ENTRIES_MAX / 5, backlogMax[0] + " unapplied entries");

        isSlow = false;
        rig.overwrite(300, 10);
        assertTrue(EngineInternals.positions(node).backlogMax.get() >= 100, "quick commands raise the limit again");
    }

    @Test
    void shouldLogOneCommandOfEachClientBeyondTheLimitOfTheBacklog() {
        launch(1, Kind.CUSTOM_COMMAND);
        final StorageEngine node = rig.members[0];
        final UnsafeBuffer command = new UnsafeBuffer(new byte[8]);
        rig.isAgentBlocked = agent -> agent == APPLIER;
        EngineInternals.positions(node).backlogMax.set(2);
        try (AsyncKeyValue first = node.newClient(); AsyncKeyValue second = node.newClient()) {
            for (final AsyncKeyValue client : List.of(first, second)) {
                IntStream.range(0, 5).forEach(i -> assertTrue(client.command(command, 0, command.capacity()) >= 0));
                rig.driveFor(20);
                assertEquals(client == first ? 2 : 3, node.appendedIndex() - node.appliedIndex());
            }
        } finally {
            rig.isAgentBlocked = agent -> false;
        }
    }

    /** The work is less than what starts a snapshot while the store is open. */
    @Test
    @Tag("full")
    void shouldTakeALastSnapshotWhenFewTransactionsHaveTakenLong(@TempDir final Path dir) {
        final AtomicLong addedNs = new AtomicLong();
        final AtomicLong entryNs = new AtomicLong();
        final EngineContext context = EngineAccess.withHooks(new EngineContext(), new SimulationHooks() {
            @Override
            public void afterEntry(final NodeStorage storage, final LogCursor entry) {
                addedNs.addAndGet(entryNs.getAndSet(0));
            }
        });
        context.dataDirectory(dir).profile("small").set("snapshot.trigger.replay", "60s")
            .clocks(System::currentTimeMillis, () -> System.nanoTime() + addedNs.get());
        final long index;
        try (Cairn cairn = Cairn.open(context)) {
            for (int i = 0; i < 3; i++) {
                entryNs.set(TimeUnit.SECONDS.toNanos(1));
                cairn.runTransaction(tx -> tx.put(KEY, new byte[tx.scan(KeyRange.all()).size()]));
            }
            index = cairn.engine().appliedIndex();
        }
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small"))) {
            assertTrue(EngineAccess.snapshots(cairn.engine()).newestIndex() >= index);
        }
    }

    /** The rows that a transaction checks are in memory, but a restart has to read them. */
    @Test
    void shouldExpectToReadTheCheckedPagesOnce() {
        launch(1, Kind.CHECKED_SCAN);
        rig.load(200);
        rig.await(rig.members[0].takeSnapshot());
        final RowDigest.Range rows = new RowDigest.Range();
        rows.add(digests, KEY, 0, 1, 0, 1 << 20, Long.MAX_VALUE);
        final WriteBatch scan = new WriteBatch().ifRange(0, OPEN, OPEN, digests, rows).put(KEY, KEY);
        rig.call(client -> client.write(scan));
        final long onceNs = EngineInternals.pipeline(rig.members[0]).expectedReplayNs();
        rig.call(client -> client.write(scan));

        assertTrue(onceNs > 50 * 8_000, onceNs + " ns");
        assertTrue(EngineInternals.pipeline(rig.members[0]).expectedReplayNs() < onceNs * 1.1);
    }

    private void apply(final Kind kind) {
        final Bytes name = new Bytes().wrap(new UnsafeBuffer(new byte[] {'t'}), 0, 1);
        final long leaseId = LeaseRules.idOf(rig.random.nextLong());
        switch (kind) {
            case CHECKED_SCAN ->
                callSlowly(client -> client.write(new WriteBatch().ifRange(0, KEY, KEY, digests, new RowDigest.Range()).delete(KEY)));
            case CHECKED_VALUE -> {
                write(new WriteBatch().put(KEY, KEY));
                final long digest = digests.ofValue(KEY, 0, 1);
                callSlowly(client -> client.write(new WriteBatch().ifDigest(0, KEY, digests, digest, 1, RowDigest.ANY_EXPIRY).delete(KEY)));
            }
            case COUNT -> callSlowly(client -> client.write(new WriteBatch().ifCount(OPEN, OPEN, 1).delete(KEY)));
            case RANGE_DELETE -> callSlowly(client -> client.deleteRange(0, new Bytes(), new Bytes(), Integer.MAX_VALUE));
            case DROP_TABLE -> {
                call(client -> client.createTable(name));
                callSlowly(client -> client.dropTable(name));
            }
            case LEASE_REVOCATION -> {
                call(command(LeaseCommands.grant(leaseId, 60_000)));
                callSlowly(command(LeaseCommands.revoke(leaseId)));
            }
            case EXPIRY_TICK -> {
                call(client -> client.put(0, name, name, 20));
                final int before = slowIndexes.size();
                isSlow = true;
                rig.driveUntil("a tick is applied", () -> slowIndexes.size() > before);
                isSlow = false;
            }
            case SESSION_CHANGE -> callSlowly(client -> ((EmbeddedClient)client).openSession(60_000, 4, OPEN));
            default -> callSlowly(command(new byte[8]));
        }
    }

    private static ToLongFunction<AsyncKeyValue> command(final byte[] command) {
        return client -> client.command(new UnsafeBuffer(command), 0, command.length);
    }

    private void write(final WriteBatch batch) {
        call(client -> client.write(batch));
    }

    private void call(final ToLongFunction<AsyncKeyValue> request) {
        assertEquals(ReplyStatus.OK, rig.call(request));
    }

    private void callSlowly(final ToLongFunction<AsyncKeyValue> request) {
        isSlow = true;
        call(request);
        isSlow = false;
    }

    private long stalledNs() {
        return EngineInternals.positions(rig.members[0]).stalls.applying.totalNs(StallCause.REPLAY);
    }
}
