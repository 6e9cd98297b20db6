package io.cairn.engine.space;

import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.MemoryNetwork;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.wal.RecoveryReport;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Random;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Nodes whose disk suddenly has no free space. A full leader gives up its leadership, a full node can still start, and each continues once there is
 * space. {@link FullVolumeTest} covers volumes that fill with their own data.
 */
final class FullDiskTest {
    private static final Path DATA = Path.of("/data");
    private static final int SNAPSHOTTER = 4;
    private static final int MEMBERS = 3;
    private static final int VALUE_LENGTH = 1_000;
    private static final int CYCLES_MAX = 400_000;
    private static final int POWER_LOSS_SEEDS = 4;

    private final Random random = new Random(11);
    private final SimulatedStorageIo[] disks = new SimulatedStorageIo[MEMBERS];
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[16]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[VALUE_LENGTH]);
    private MemoryNetwork network = new MemoryNetwork(MEMBERS);
    private StorageEngine[] members = new StorageEngine[MEMBERS];
    private long timeMs = 1_700_000_000_000L;
    private int status;
    private boolean isAnswered;
    private boolean isSnapshotterBlocked;

    @AfterEach
    void close() {
        for (int id = 0; id < members.length; id++) {
            if (members[id] != null) {
                network.leave(id);
                members[id].close();
            }
        }
    }

    private EngineContext context(final SimulatedStorageIo disk, final long seed) {
        return new EngineContext()
            .dataDirectory(DATA)
            .storageIo(disk)
            .handDriven(seed)
            .profile("small")
            .set("threading.mode", "invoker")
            .set("durability", "group")
            .set("wal.segment.size", "64k")
            .set("wal.record.max", "4k")
            .set("state.extent.size", "64k")
            .set("state.memory.max", "8m")
            .set("ingress.ring.size", "128k")
            .set("reply.ring.size", "128k")
            .set("client.inflight.max", "16");
    }

    private ClusterContext cluster(final int id, final long seed) {
        final ClusterContext cluster = new ClusterContext().memberId(id).transport(clusterId -> network.join(id, clusterId), seed);
        for (int member = 0; member < members.length; member++) {
            cluster.member(member, "127.0.0.1:" + (20_000 + 10 * member));
        }
        return cluster;
    }

    /** Launches one of three members, with its log under {@code /log} and no snapshot triggered by the size of the log. */
    private void launch(final int id) {
        disks[id] = disks[id] == null ? new SimulatedStorageIo(id) : disks[id];
        final ClusterContext cluster = cluster(id, random.nextLong());
        members[id] = StorageEngine.launch(EngineAccess.withHooks(context(disks[id], random.nextLong()), new Hooks())
            .clocks(() -> timeMs++, () -> timeMs * 1_000_000L)
            .cluster(cluster)
            .set("wal.segments.ahead", "1")
            .set("state.page.size", "4k")
            .set("wal.dir", "/log/wal")
            .set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0")
            .set("snapshot.rate", "0"));
    }

    /** Launches a single node on one disk, or a cluster on several. */
    private void launchAll(final SimulatedStorageIo[] nodeDisks) {
        network = new MemoryNetwork(nodeDisks.length);
        members = new StorageEngine[nodeDisks.length];
        for (int id = 0; id < nodeDisks.length; id++) {
            final EngineContext context = context(nodeDisks[id], random.nextLong()).clocks(() -> timeMs++, () -> timeMs * 1_000_000L);
            if (nodeDisks.length > 1) {
                context.cluster(cluster(id, random.nextLong()));
            }
            members[id] = StorageEngine.launch(context);
        }
    }

    private void closeAll(final SimulatedStorageIo[] nodeDisks) {
        for (int id = 0; id < nodeDisks.length; id++) {
            members[id].close();
            members[id] = null;
            nodeDisks[id].close();
        }
    }

    private void driveUntil(final String what, final BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertTrue(i < CYCLES_MAX, what);
            for (final StorageEngine member : members) {
                member.doWork();
            }
        }
    }

    private int leader() {
        driveUntil("nobody leads", () -> leading() >= 0);
        return leading();
    }

    private int leading() {
        for (int id = 0; id < members.length; id++) {
            if (members[id].isLeader()) {
                return id;
            }
        }
        return -1;
    }

    private StorageEngine servingLeader() {
        driveUntil("no leader serves", () -> servingLeaderId() >= 0);
        return members[servingLeaderId()];
    }

    private int servingLeaderId() {
        for (int id = 0; id < members.length; id++) {
            if (members[id].isLeader() && members[id].isServing()) {
                return id;
            }
        }
        return -1;
    }

    private int put(final int member, final long number) {
        try (AsyncKeyValue client = members[member].newClient()) {
            key.putLong(8, number % 50);
            value.putLong(0, number);
            return await(client, client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 16, value, 0, VALUE_LENGTH));
        }
    }

    private int await(final AsyncKeyValue client, final long correlationId) {
        assertTrue(correlationId >= 0);
        isAnswered = false;
        driveUntil("no answer", () -> client.poll(this::onReply, 10) >= 0 && isAnswered);
        return status;
    }

    private void onReply(
        final long correlationId, final int replyStatus, final long index, final DirectBuffer buffer, final int offset, final int length) {
        status = replyStatus;
        isAnswered = true;
    }

    private static long usedBytes(final SimulatedStorageIo disk) {
        return disk.files().stream().mapToLong(disk::sizeOf).sum();
    }

    @Test
    void shouldLeadNoMoreWhenItsDiskIsFullAndGoOnOnceThereIsRoom() {
        for (int id = 0; id < MEMBERS; id++) {
            launch(id);
        }
        final int full = leader();
        assertEquals(ReplyStatus.OK, put(full, 0));
        disks[full].capacityBytes(usedBytes(disks[full]));
        int answer = ReplyStatus.OK;
        long number = 1;
        while (answer == ReplyStatus.OK) {
            answer = put(full, number++);
            assertTrue(number < 1_000, "the disk was never full");
        }
        assertEquals(ReplyStatus.NOT_LEADER, answer, "whoever asks is sent on");
        driveUntil("nobody else leads", () -> leading() >= 0 && leading() != full);
        for (int i = 0; i < 300; i++) {
            assertEquals(ReplyStatus.OK, put(leader(), number++));
        }
        assertNotEquals(full, leader());
        final long written = members[leader()].appliedIndex();
        assertTrue(members[full].appliedIndex() < written, "the full one took everything");
        disks[full].capacityBytes(1L << 40);
        driveUntil("the full one does not catch up", () -> members[full].appliedIndex() >= written);
        assertTrue(members[full].isServing());
    }

    /** Nobody can hand over to somebody with room, and each term takes an entry of the reserve. */
    @Test
    @Tag("full")
    void shouldElectReadAndMakeRoomWhereTheLogDisksOfAllMembersAreFull() {
        for (int id = 0; id < MEMBERS; id++) {
            disks[id] = new SimulatedStorageIo(id);
            disks[id].capacityBytes(Path.of("/log"), 600_000);
            launch(id);
        }
        // Otherwise snapshots make room in time.
        isSnapshotterBlocked = true;
        long number = 0;
        while (put(leader(), number) == ReplyStatus.OK) {
            number++;
            assertTrue(number < 10_000, "the disks were never full");
        }
        for (int start = 0; start < 10; start++) {
            for (int id = 0; id < MEMBERS; id++) {
                network.leave(id);
                members[id].close();
            }
            for (int id = 0; id < MEMBERS; id++) {
                launch(id);
            }
            final long written = number;
            driveUntil("what was acknowledged is not applied", () -> members[leader()].appliedIndex() >= written);
        }
        isSnapshotterBlocked = false;
        for (int i = 0; i < 1_000; i++) {
            final long next = number + i;
            for (int tries = 0; put(leader(), next) != ReplyStatus.OK; tries++) {
                assertTrue(tries < 10_000, "no snapshot makes room");
            }
        }
    }

    /** The power fails during a write, and the nodes start on disks that have no free byte and regain none by deleting. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldStartReadAndDeleteAfterATornWrite(final int count) {
        final SimulatedStorageIo[] originals = new SimulatedStorageIo[count];
        final SimulatedStorageIo[][] crashed = new SimulatedStorageIo[POWER_LOSS_SEEDS][count];
        for (int id = 0; id < count; id++) {
            originals[id] = new SimulatedStorageIo(id);
        }
        final UnsafeBuffer longValue = new UnsafeBuffer(new byte[2_500]);
        random.setSeed(3);
        random.nextBytes(longValue.byteArray());
        launchAll(originals);
        try (AsyncKeyValue client = servingLeader().newClient()) {
            assertEquals(ReplyStatus.OK, await(client, client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8, longValue, 0, 10)));
            final SimulatedStorageIo disk = originals[servingLeaderId()];
            disk.observer((number, operation, path) -> {
                if (crashed[0][0] == null && operation == SimulatedOperation.FORCE) {
                    for (int i = 0; i < POWER_LOSS_SEEDS * count; i++) {
                        crashed[i / count][i % count] = originals[i % count].afterPowerLoss(i).capacityBytes(0);
                    }
                }
            });
            await(client, client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8, longValue, 0, longValue.capacity()));
            driveUntil("the write is not fsynced", () -> crashed[0][0] != null);
        }
        closeAll(originals);

        int tornCount = 0;
        for (final SimulatedStorageIo[] full : crashed) {
            launchAll(full);
            for (final StorageEngine node : members) {
                final RecoveryReport report = EngineAccess.log(node).recovery();
                tornCount += report.undecidedIndex() > 0 || count > 1 && !report.findings().isEmpty() ? 1 : 0;
            }
            try (AsyncKeyValue client = servingLeader().newClient()) {
                assertEquals(ReplyStatus.OK, await(client, client.get(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8)));
                assertEquals(ReplyStatus.OK, await(client, client.delete(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8)));
            }
            closeAll(full);
        }
        assertTrue(tornCount > 0, "no write was torn");
    }

    private final class Hooks implements SimulationHooks {
        @Override
        public boolean isBlocked(final int agent) {
            return isSnapshotterBlocked && agent == SNAPSHOTTER;
        }
    }
}
