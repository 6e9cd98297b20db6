package io.cairn.engine.space;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Batches whose bound by rows exceeds the disk or the memory. */
@Timeout(120)
final class BatchAdmissionTest {
    private static final long MIB = 1 << 20;
    /** Seven rows fill a page of 32 KiB, so the state has 31 MiB. */
    private static final int ROWS = 7_000;
    private static final byte[] VALUE = new byte[4_200];

    private static final class Memory implements SimulationHooks {
        private volatile boolean isSnapshotterBlocked;
        private volatile boolean hasSpilled;

        @Override
        public void onSpillBegun() {
            hasSpilled = true;
        }

        @Override
        public long pageMemoryBytes(final long measuredBytes) {
            return 25 * MIB;
        }

        @Override
        public boolean isBlocked(final int agent) {
            return isSnapshotterBlocked && agent == 4;
        }
    }

    private static WriteBatch puts(final int first, final int step, final int count, final byte[] value) {
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, count).forEach(i -> batch.put(VolumeRig.key(first + i * step), value));
        return batch;
    }

    private static WriteBatch puts(final int first, final int step, final int count) {
        return puts(first, step, count, new byte[1]);
    }

    private static VolumeRig nearlyFull(final int members) {
        final VolumeRig rig = new VolumeRig(members, 4 * MIB).set("wal.record.max", "15k").launch();
        rig.load(2_000);
        return rig;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void shouldAcceptASortedBatchWhereAScatteredOneHasNoRoom(final int members) {
        try (VolumeRig rig = nearlyFull(members)) {
            assertEquals(ReplyStatus.NO_SPACE, rig.call(client -> client.write(puts(0, 4, 500))));
            assertEquals(ReplyStatus.OK, rig.call(client -> client.write(puts(10_000, 1, 500))));
            rig.crash(0, false);
            rig.launch(0);
            rig.verify();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "dedicated"})
    @Tag("full")
    void shouldRefuseOnlyTheCommitsWhosePagesExceedTheMemory(final String mode, @TempDir final Path dir) {
        final Memory memory = new Memory();
        final EngineContext context = EngineAccess.withHooks(new EngineContext(), memory).dataDirectory(dir).set("threading.mode", mode)
            .set("durability", "os").set("state.page.size", "32k").set("state.cache.size", "16m");
        try (Cairn store = Cairn.open(context)) {
            for (int first = 0; first < ROWS; first += 100) {
                store.write(puts(first, 1, 100, VALUE));
            }
            final KeyValueException refusal = assertThrows(KeyValueException.class, () -> store.write(puts(0, 7, 1_000)));
            assertEquals(ApplyStatus.BATCH_TOO_LARGE, refusal.status());
            assertTrue(refusal.getMessage().contains("need about 32 MiB of memory, and the process has 23 MiB"), refusal.getMessage());
            assertArrayEquals(VALUE, store.get(VolumeRig.key(0)));

            // An estimate a little over the memory could be wrong, so this one is applied, and spills.
            store.write(puts(0, 7, 850));
            assertTrue(memory.hasSpilled);
            IntStream.range(0, 850).forEach(row -> assertEquals(1, store.get(VolumeRig.key(7 * row)).length));
            store.write(puts(ROWS, 1, 10_000));
            // These reach every leaf too, but free each before the next.
            final WriteBatch deletes = new WriteBatch();
            IntStream.range(0, ROWS).forEach(row -> deletes.delete(VolumeRig.key(row)));
            store.write(deletes);
            assertEquals(10_000, store.count());
        }
    }

    @Test
    @Tag("full")
    void shouldLocateTheBatchesOfARemoteClient(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.engine(context -> EngineAccess.withHooks(context, new Memory()).set("state.page.size", "32k").set("state.cache.size", "16m")
                .set("state.memory.max", "1g")).launch(dir, false, 1);
            Members.await(() -> members.status(members.leader()).configuration().featureLevel() == FeatureLevel.CURRENT);
            try (CairnClient client = CairnClient.connect(members.context().bufferLength(16 << 20)); KeyValueStore store = client.keyValueStore()) {
                for (int first = 0; first < ROWS; first += 100) {
                    store.write(puts(first, 1, 100, VALUE));
                }
                assertEquals(ApplyStatus.BATCH_TOO_LARGE, assertThrows(KeyValueException.class, () -> store.write(puts(0, 7, 1_000))).status());
                store.write(puts(ROWS, 1, 1_000));
                assertEquals(ROWS + 1_000, store.count());
            }
        }
    }

    @Test
    @Tag("full")
    void shouldKeepABatchAndLaterCommandsWaitingUntilASnapshotFreesMemory(@TempDir final Path dir) {
        final Memory memory = new Memory();
        try (HandDrivenCluster cluster = singleNode(dir, memory)) {
            final StorageEngine engine = launchLoaded(cluster);
            final List<Integer> statuses = new ArrayList<>();
            final ReplyHandler handler = (id, status, index, body, offset, length) -> statuses.add(status);
            try (AsyncKeyValue client = engine.newClient(); AsyncKeyValue other = engine.newClient()) {
                memory.isSnapshotterBlocked = true;

                // The first is not applied when the second arrives, and dirties too little to cause a snapshot.
                client.write(puts(5_000, 7, 150));
                client.write(puts(0, 7, 700));
                cluster.driveFor(500);
                other.write(puts(0, 1, 1));
                cluster.driveFor(500);
                assertEquals(1, client.poll(handler, 2) + other.poll(handler, 1));
                assertEquals(0, EngineAccess.waitingBatchBytes(engine), "the located batch is still referenced");

                memory.isSnapshotterBlocked = false;
                cluster.driveUntil("all replies", () -> client.poll(handler, 1) + other.poll(handler, 1) > 0 && statuses.size() == 3);
                assertEquals(List.of(ReplyStatus.OK, ReplyStatus.OK, ReplyStatus.OK), statuses);
            }
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseABatchThatFitsOnlyAloneIfNoSnapshotFreesMemoryInTime(@TempDir final Path dir) {
        final Memory memory = new Memory();
        try (HandDrivenCluster cluster = singleNode(dir, memory); AsyncKeyValue client = launchLoaded(cluster).newClient()) {
            final List<Integer> statuses = new ArrayList<>();
            final ReplyHandler handler = (id, status, index, body, offset, length) -> statuses.add(status);
            memory.isSnapshotterBlocked = true;
            client.write(puts(5_000, 7, 280));
            client.write(puts(0, 7, 700));
            cluster.driveFor(31_000);
            client.poll(handler, 2);
            memory.isSnapshotterBlocked = false;

            assertEquals(List.of(ReplyStatus.OK, ApplyStatus.BATCH_TOO_LARGE), statuses);
        }
    }

    private static HandDrivenCluster singleNode(final Path dir, final Memory memory) {
        return new HandDrivenCluster(dir, 1, 1).hooks(memory).set("durability", "os").set("state.page.size", "32k")
            .set("state.cache.size", "16m").set("state.memory.max", "1g").set("wal.record.max", "512k").set("wal.segment.size", "8m")
            .set("ingress.ring.size", "8m").set("reply.ring.size", "8m").set("snapshot.trigger.idle", "0").set("snapshot.trigger.replay", "0");
    }

    /** Returns the node, with all rows in a snapshot. */
    private static StorageEngine launchLoaded(final HandDrivenCluster cluster) {
        final StorageEngine engine = cluster.launch(0);
        cluster.leader();
        cluster.driveFor(1_000);
        final ReplyHandler handler = (id, status, index, body, offset, length) -> assertEquals(ReplyStatus.OK, status);
        try (AsyncKeyValue client = engine.newClient()) {
            for (int first = 0; first < ROWS; first += 100) {
                client.write(puts(first, 1, 100, VALUE));
                cluster.driveUntil("a reply", () -> client.poll(handler, 1) > 0);
            }
        }
        cluster.takeSnapshot(0);
        return engine;
    }
}
