package io.cairn.engine.node.changes;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.StreamMirror;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static io.cairn.engine.fixture.StreamMirror.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A map fed only by the stream of an embedded engine equals the store. Virtual time, simulated disk. */
@Timeout(60)
final class ChangeEffectsTest {
    private static final Duration TIME_TO_LIVE = Duration.ofMillis(20);

    private SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private long timeMs = 1_000_000;

    private EngineContext context() {
        return new EngineContext().dataDirectory(Path.of("/data")).storageIo(disk).handDriven(1).clocks(() -> timeMs, () -> timeMs * 1_000_000)
            .profile("small").set("threading.mode", "invoker").set("wal.segment.size", "512k").set("wal.record.max", "64k")
            .set("wal.segments.ahead", "1").set("snapshot.rate", "0").set("state.extent.size", "64k").set("state.memory.max", "16m");
    }

    private static void snapshot(final StorageEngine engine) {
        final CompletableFuture<?> taken = engine.takeSnapshot();
        while (!taken.isDone()) {
            engine.doWork();
        }
    }

    private static StreamMirror mirror(final StorageEngine engine, final KeyValueStore store) {
        try (ChangeStream stream = engine.subscribe(1)) {
            final StreamMirror mirror = new StreamMirror().follow(stream, store.put(bytes("last"), bytes("0")));
            mirror.assertEqualTo(store);
            return mirror;
        }
    }

    @Test
    void shouldEqualTheStoreAfterSnapshotsAndRestarts() {
        final Random random = new Random(1);
        for (int start = 0; start < 4; start++) {
            try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
                for (int round = 0; round < 10; round++) {
                    StreamMirror.write(store, random, 30, TIME_TO_LIVE);
                    timeMs += 15;
                    mirror(engine, store);
                    if (round % 4 == 3) {
                        snapshot(engine);
                    }
                }
                mirror(engine, store).assertSawEveryKind();
            }
        }
    }

    @Test
    @Tag("full")
    void shouldEqualTheStoreWhenPowerFailsAtAnyStepOfASnapshot() {
        boolean hasCrashed = true;
        for (int step = 1; hasCrashed; step++) {
            final Random random = new Random(step);
            disk = new SimulatedStorageIo(step);
            final StorageEngine crashing = StorageEngine.launch(context().set("durability", "os"));
            final KeyValueStore before = crashing.keyValueStore();
            StreamMirror.write(before, random, 30, TIME_TO_LIVE);
            snapshot(crashing);
            StreamMirror.write(before, random, 30, TIME_TO_LIVE);
            disk.losePowerAt(disk.operations() + step);
            try (crashing) {
                snapshot(crashing);
                hasCrashed = false;
            } catch (final EngineException | SimulatedCrash ex) {
                assertTrue(ex.getMessage().contains("simulated power loss"), ex::toString);
            }
            disk = disk.afterPowerLoss(step);
            for (int start = 0; start < 2; start++) {
                try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
                    mirror(engine, store);
                    StreamMirror.write(store, random, 30, TIME_TO_LIVE);
                    snapshot(engine);
                }
            }
        }
    }

    @Test
    void shouldAnswerCompactedWhenOutcomesAreMissing() {
        final long index;
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
            assertFalse(store.compareAndSet(bytes("lock"), bytes("nobody"), bytes("bob")));
            snapshot(engine);
            index = store.put(bytes("lock"), bytes("alice"));
        }
        final Path outcomes = Path.of("/data/outcomes");
        disk.list(outcomes).forEach(name -> disk.delete(outcomes.resolve(name)));
        final List<String> values = new ArrayList<>();
        final KeyValueChanges changes = new KeyValueChanges(change -> values.add(text(change.value())));
        try (StorageEngine engine = StorageEngine.launch(context()); ChangeStream early = engine.subscribe(1);
            ChangeStream late = engine.subscribe(index).requireHistory(engine.historyId())) {
            early.poll(changes, 100);
            assertEquals(ChangeStream.COMPACTED, early.poll(changes, 100));
            late.poll(changes, 100);
            assertEquals(List.of("alice"), values);
        }
    }

    @Test
    void shouldReportExpiryBeforeTheNextChangeOfAKey() {
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore();
            ChangeStream plain = engine.subscribe(1)) {
            final WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 250; i++) {
                batch.put(0, bytes("key" + i), bytes("5"), TIME_TO_LIVE);
            }
            store.write(batch);
            final long expiryMs = timeMs + TIME_TO_LIVE.toMillis();
            timeMs += 30;
            assertEquals(1, store.increment(bytes("key249"), 1), "expired, and the last to be evicted");
            assertFalse(store.delete(bytes("key248")));
            store.put(bytes("other"), bytes("1"));
            mirror(engine, store);

            final List<KeyValueChange> seen = new ArrayList<>();
            plain.poll(new KeyValueChanges(0, bytes("key249"), seen::add), 100);
            assertEquals(
                List.of(KeyValueChange.Kind.PUT, KeyValueChange.Kind.EXPIRE, KeyValueChange.Kind.INCREMENT),
                seen.stream().map(KeyValueChange::kind).toList());
            assertEquals(expiryMs, seen.get(0).expiryMs());
        }
    }

    @Test
    void shouldResumeOnlyInTheSameHistory() {
        final KeyValueChanges ignore = new KeyValueChanges(change -> { });
        final long historyId;
        try (StorageEngine engine = StorageEngine.launch(context())) {
            historyId = engine.subscribe(1).historyId();
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertTrue(engine.subscribe(1).requireHistory(historyId).poll(ignore, 1) > 0);
            assertThrows(HistoryChangedException.class, () -> engine.subscribe(1).requireHistory(historyId + 1).poll(ignore, 1));
        }
    }
}
