package io.cairn.engine.recovery;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.CallerStore;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A sync is acknowledged only after a majority's fsync, at the durability levels that otherwise wait for none. */
final class SyncEntryTest {
    private static final byte[] KEY = {1};

    private long timeMs = 1_700_000_000_000L;
    private int status;
    private long index;

    private void sync(final StorageEngine engine, final Runnable cycle) {
        try (EmbeddedClient client = (EmbeddedClient)engine.newClient()) {
            assertTrue(client.sync() >= 0);
            for (int i = 0; client.inFlight() > 0; i++) {
                assertTrue(i < 100_000, "no reply");
                cycle.run();
                client.poll((id, replyStatus, replyIndex, body, offset, length) -> {
                    status = replyStatus;
                    index = replyIndex;
                }, 1);
            }
        }
    }

    private StorageEngine launch(final SimulatedStorageIo disk, final String durability, final long seed) {
        return StorageEngine.launch(new EngineContext().dataDirectory(Path.of("/data")).storageIo(disk).handDriven(seed)
            .clocks(() -> timeMs++, () -> timeMs * 1_000_000L).profile("small").set("threading.mode", "invoker").set("durability", durability)
            .set("wal.segment.size", "64k").set("wal.record.max", "4k").set("state.extent.size", "64k").set("state.memory.max", "8m"));
    }

    @ParameterizedTest
    @CsvSource({"os, false", "interval, false", "os, true", "interval, true"})
    void shouldHaveFsyncedEveryEarlierWriteOfASingleNode(final String durability, final boolean writesOnCaller) {
        try (StorageEngine engine = launch(new SimulatedStorageIo(1), durability, 1);
            KeyValueStore store = CallerStore.open(engine, writesOnCaller)) {
            for (int round = 0; round < 50; round++) {
                final long written = store.put(KEY, KEY);
                sync(engine, Thread::onSpinWait);
                assertEquals(ReplyStatus.OK, status);
                assertTrue(index > written && durableIndex(engine) >= index);
            }
        }
    }

    private static long durableIndex(final StorageEngine engine) {
        return WriteAheadLog.index(EngineAccess.log(engine).durablePosition());
    }

    @Test
    void shouldWaitForTheFollowersFsyncAndBeRefusedWhileOneIsTooOld(@TempDir final Path dir) {
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 2, 2).set("durability", "os")) {
            for (int id = 0; id < 2; id++) {
                cluster.advertise(id, FeatureLevel.BASE);
                cluster.launch(id);
            }
            sync(cluster.member(cluster.leader()), cluster::cycle);
            assertEquals(ReplyStatus.UNSUPPORTED, status);
            cluster.advertise(0, FeatureLevel.CURRENT);
            cluster.advertise(1, FeatureLevel.CURRENT);
            cluster.driveFor(1_000);
            for (int round = 0; round < 20; round++) {
                cluster.lead(round / 10);
                cluster.put(1);
                assertTrue(durableIndex(cluster.member(1)) < cluster.member(1).appendedIndex(), "other writes wait for no fsync");
                sync(cluster.member(cluster.leader()), cluster::cycle);
                assertEquals(ReplyStatus.OK, status);
                assertTrue(durableIndex(cluster.member(0)) >= index && durableIndex(cluster.member(1)) >= index);
            }
        }
    }
}
