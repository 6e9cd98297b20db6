package io.cairn.engine.space;

import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.MemoryNetwork;
import io.cairn.wal.RecoveryReport;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Random;
import java.util.function.BooleanSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The power fails amid a write, and the node starts on a disk that has no free byte and gives none back. */
final class FullDiskStartTest {
    private static final int CYCLES_MAX = 100_000;
    private static final int SEEDS = 4;

    private final Random random = new Random(3);
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[8]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[2_500]);
    private StorageEngine[] nodes;
    private long timeMs = 1_700_000_000_000L;
    private int status;
    private boolean isAnswered;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldStartReadAndDeleteAfterATornWrite(final int count) {
        final SimulatedStorageIo[] disks = new SimulatedStorageIo[count];
        final SimulatedStorageIo[][] crashed = new SimulatedStorageIo[SEEDS][count];
        for (int id = 0; id < count; id++) {
            disks[id] = new SimulatedStorageIo(id);
        }
        random.nextBytes(value.byteArray());
        launch(disks);
        try (AsyncKeyValue client = leader().newClient()) {
            assertEquals(ReplyStatus.OK, await(client, client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8, value, 0, 10)));
            final SimulatedStorageIo disk = disks[leaderId()];
            disk.observer((number, operation, path) -> {
                if (crashed[0][0] == null && operation == SimulatedOperation.FORCE) {
                    for (int i = 0; i < SEEDS * count; i++) {
                        crashed[i / count][i % count] = disks[i % count].afterPowerLoss(i).capacityBytes(0);
                    }
                }
            });
            await(client, client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8, value, 0, value.capacity()));
            driveUntil("the write is not fsynced", () -> crashed[0][0] != null);
        }
        close(disks);

        int tornCount = 0;
        for (final SimulatedStorageIo[] full : crashed) {
            launch(full);
            for (final StorageEngine node : nodes) {
                final RecoveryReport report = EngineAccess.log(node).recovery();
                tornCount += report.undecidedIndex() > 0 || count > 1 && !report.findings().isEmpty() ? 1 : 0;
            }
            try (AsyncKeyValue client = leader().newClient()) {
                assertEquals(ReplyStatus.OK, await(client, client.get(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8)));
                assertEquals(ReplyStatus.OK, await(client, client.delete(AsyncKeyValue.DEFAULT_TABLE, key, 0, 8)));
            }
            close(full);
        }
        assertTrue(tornCount > 0, "no write was torn");
    }

    private void launch(final SimulatedStorageIo[] disks) {
        final MemoryNetwork network = new MemoryNetwork(disks.length);
        nodes = new StorageEngine[disks.length];
        for (int i = 0; i < disks.length; i++) {
            final int id = i;
            final EngineContext context = new EngineContext().dataDirectory(Path.of("/data")).storageIo(disks[id]).handDriven(random.nextLong())
                .clocks(() -> timeMs++, () -> timeMs * 1_000_000L).profile("small").set("threading.mode", "invoker").set("durability", "group")
                .set("wal.segment.size", "64k").set("wal.record.max", "4k").set("state.extent.size", "64k").set("state.memory.max", "8m")
                .set("ingress.ring.size", "128k").set("reply.ring.size", "128k").set("client.inflight.max", "16");
            if (disks.length > 1) {
                final ClusterContext cluster = new ClusterContext().memberId(id).transport(name -> network.join(id, name), random.nextLong());
                for (int member = 0; member < disks.length; member++) {
                    cluster.member(member, "127.0.0.1:" + (20_000 + 10 * member));
                }
                context.cluster(cluster);
            }
            nodes[id] = StorageEngine.launch(context);
        }
    }

    private void close(final SimulatedStorageIo[] disks) {
        for (int id = 0; id < disks.length; id++) {
            nodes[id].close();
            disks[id].close();
        }
    }

    private void driveUntil(final String what, final BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertTrue(i < CYCLES_MAX, what);
            for (final StorageEngine node : nodes) {
                node.doWork();
            }
        }
    }

    private int leaderId() {
        for (int id = 0; id < nodes.length; id++) {
            if (nodes[id].isLeader() && nodes[id].isServing()) {
                return id;
            }
        }
        return -1;
    }

    private StorageEngine leader() {
        driveUntil("nobody leads", () -> leaderId() >= 0);
        return nodes[leaderId()];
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
}
