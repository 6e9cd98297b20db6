package io.cairn.engine.space;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.VolumeRig;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.ThreadedDisk;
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
import static org.junit.jupiter.api.Assertions.assertFalse;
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
        private volatile boolean hasSpilled;
        private long bytes = 25 * MIB;

        @Override
        public void onSpillBegun() {
            hasSpilled = true;
        }

        @Override
        public long pageMemoryBytes(final long measuredBytes) {
            return bytes;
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
    void shouldSpillTheCommitsWhosePagesExceedTheMemory(final String mode, @TempDir final Path dir) {
        final Memory memory = new Memory();
        try (Cairn store = Cairn.open(context(dir, memory).set("threading.mode", mode))) {
            load(store);
            store.write(puts(0, 7, 1_000));
            assertTrue(memory.hasSpilled);
            IntStream.range(0, 1_000).forEach(row -> assertEquals(1, store.get(VolumeRig.key(7 * row)).length));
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
    void shouldNotSpillACommitThatExceedsOnlyTheCache(@TempDir final Path dir) {
        final Memory memory = new Memory();
        memory.bytes = 200 * MIB;
        try (Cairn store = Cairn.open(context(dir, memory))) {
            load(store);
            store.write(puts(0, 7, 1_000));
            assertFalse(memory.hasSpilled);
        }
    }

    @Test
    @Tag("full")
    void shouldRefuseACommitOnlyIfItsBoundFitsNeitherTheMemoryNorTheDisk() {
        final Memory memory = new Memory();
        final ThreadedDisk disk = new ThreadedDisk(new SimulatedStorageIo(1).countsOpenFiles(true));
        try (Cairn store = Cairn.open(context(VolumeRig.DATA, memory).storageIo(disk.io()).set("wal.segment.size", "4m"))) {
            load(store);
            store.engine().compact().join();
            disk.leaveFree(VolumeRig.DATA, 50 * MIB);
            final SpaceLedger ledger = EngineInternals.positions(store.engine()).space;
            // An idle node does not measure its volume.
            Members.await(() -> store.put(VolumeRig.key(1), VALUE) > 0 && ledger.grants.growthLimit < ledger.charges.totalBytes.get() + 50 * MIB);

            final KeyValueException refusal = assertThrows(KeyValueException.class, () -> store.write(puts(0, 7, 1_000)));
            assertEquals(ReplyStatus.NO_SPACE, refusal.status(), refusal.getMessage());
            assertTrue(refusal.getMessage().matches(".*\\d+ bytes free.* \\d+ needed; .* do not fit the \\d+ bytes of memory either.*"),
                refusal.getMessage());
            assertArrayEquals(VALUE, store.get(VolumeRig.key(0)));

            // As many neighbouring rows have the same bound, but a small footprint.
            store.write(puts(ROWS, 1, 1_000));

            // The bound of about 64 MiB now fits once, though not twice.
            disk.leaveFree(VolumeRig.DATA, 105 * MIB);
            store.write(puts(0, 7, 1_000));
            assertTrue(memory.hasSpilled);
            store.engine().takeSnapshot().join();
        }
    }

    @Test
    @Tag("full")
    void shouldLocateTheBatchesOfARemoteClient(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.engine(context -> context.set("state.page.size", "32k").set("disk.max", "150m").set("wal.segment.size", "8m"))
                .launch(dir, false, 1);
            Members.await(() -> members.status(members.leader()).configuration().featureLevel() == FeatureLevel.CURRENT);
            try (CairnClient client = CairnClient.connect(members.context().bufferLength(16 << 20)); KeyValueStore store = client.keyValueStore()) {
                load(store);
                store.write(puts(ROWS, 1, 10_000));
                assertEquals(ROWS + 10_000, store.count());
                assertTrue(EngineInternals.positions(members.engine(0)).stalls.totalNs(StallCause.FOOTPRINT) > 0);
            }
        }
    }

    @Test
    @Tag("full")
    void shouldKeepLaterCommandsBehindABatchThatWaitsForSpace() {
        try (VolumeRig rig = nearlyFull(1); AsyncKeyValue client = rig.members[0].newClient(); AsyncKeyValue other = rig.members[0].newClient()) {
            final List<Integer> statuses = new ArrayList<>();
            final ReplyHandler handler = (id, status, index, body, offset, length) -> statuses.add(status);
            rig.driveFor(500);
            rig.isSnapshotterBlocked = () -> true;
            client.write(puts(0, 4, 500));
            rig.driveFor(500);
            other.write(puts(0, 1, 1));
            rig.driveFor(500);
            assertEquals(0, client.poll(handler, 1) + other.poll(handler, 1));
            assertEquals(0, EngineAccess.waitingBatchBytes(rig.members[0]), "the located batch is still referenced");

            rig.isSnapshotterBlocked = () -> false;
            rig.driveUntil("both replies", () -> client.poll(handler, 1) + other.poll(handler, 1) > 0 && statuses.size() == 2);
            assertEquals(List.of(ReplyStatus.NO_SPACE, ReplyStatus.OK), statuses);
        }
    }

    private static EngineContext context(final Path dir, final Memory memory) {
        return EngineAccess.withHooks(new EngineContext(), memory).dataDirectory(dir).set("durability", "os").set("state.page.size", "32k")
            .set("state.cache.size", "16m");
    }

    private static void load(final KeyValueStore store) {
        for (int first = 0; first < ROWS; first += 100) {
            store.write(puts(first, 1, 100, VALUE));
        }
    }
}
