package io.cairn.engine.client;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.CallerStore;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.collections.MutableLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Expired keys are removed as fast as they are written. Virtual time, simulated disk. */
@Timeout(60)
final class ExpiryPaceTest {
    private static final int BATCH_KEYS = 256;

    private SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private long timeMs = 1_000_000;

    private EngineContext context() {
        return new EngineContext().dataDirectory(Path.of("/data")).storageIo(disk).handDriven(1).clocks(() -> timeMs, () -> timeMs * 1_000_000)
            .profile("small").set("threading.mode", "invoker").set("wal.segment.size", "512k").set("wal.record.max", "64k")
            .set("wal.segments.ahead", "1").set("snapshot.rate", "0").set("state.extent.size", "64k").set("state.memory.max", "16m");
    }

    private static WriteBatch batch(final int number, final int valueBytes, final long ttlMs) {
        final WriteBatch batch = new WriteBatch();
        for (int i = 0; i < BATCH_KEYS; i++) {
            batch.put(0, bytes(number + "-" + i), new byte[valueBytes], Duration.ofMillis(ttlMs));
        }
        return batch;
    }

    /** Runs an engine without clients, a millisecond a cycle. @return keys that expired since entry 1. */
    private long idle(final StorageEngine engine, final int durationMs) {
        for (int i = 0; i < durationMs; i++) {
            timeMs++;
            engine.doWork();
        }
        final MutableLong expired = new MutableLong();
        try (ChangeStream stream = engine.subscribe(1)) {
            final KeyValueChanges changes = new KeyValueChanges(change -> expired.addAndGet(change.kind() == KeyValueChange.Kind.EXPIRE ? 1 : 0));
            stream.poll(changes, Integer.MAX_VALUE);
        }
        return expired.get();
    }

    @Test
    @Tag("full")
    void shouldKeepPaceWhenManyBatchesShareACommit() {
        final int rounds = 10;
        final int batches = 20;
        try (StorageEngine engine = StorageEngine.launch(context().set("state.memory.max", "256m")); AsyncKeyValue client = engine.newClient()) {
            for (int round = 0; round < rounds; round++) {
                timeMs += 10;
                for (int i = 0; i < batches; i++) {
                    final WriteBatch batch = batch(round * batches + i, 1, 10);
                    assertTrue(client.command(batch.buffer(), 0, batch.lengthBytes()) >= 0);
                }
                while (client.inFlight() > 0) {
                    client.poll((id, status, index, body, offset, length) -> assertEquals(ApplyStatus.OK, status), batches);
                }
            }
            assertEquals((rounds - 1) * batches * BATCH_KEYS, idle(engine, 0));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWorkOffABacklogWhenIdleAndThenStopTicking(final boolean writesOnCaller) {
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = CallerStore.open(engine, writesOnCaller)) {
            for (int i = 0; i < 40; i++) {
                store.write(batch(i, 1, 100));
            }
            final long written = engine.committedIndex();
            // Each millisecond runs one random agent, so the time depends on the schedule. Periodic ticks alone would take 8 s.
            assertEquals(40 * BATCH_KEYS, idle(engine, writesOnCaller ? 1_000 : 300));
            assertTrue(engine.committedIndex() - written <= 40 * BATCH_KEYS / Limits.EXPIRIES_PER_ENTRY_MAX + 1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWaitForExpiryWhenTheStateIsFullOfExpiredKeys(final boolean writesOnCaller) {
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = CallerStore.open(engine, writesOnCaller)) {
            final KeyValueException full = assertThrows(KeyValueException.class, () -> {
                for (int i = 0; i < 1_000; i++) {
                    store.write(batch(i, 200, 100));
                }
            });
            assertEquals(ApplyStatus.STATE_FULL, full.status());
            timeMs += 200;
            assertTrue(store.write(batch(-1, 200, 100)).isApplied());
        }
    }
}
