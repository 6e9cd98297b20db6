package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSink;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A machine whose {@code writeTo} lasts as long as the test wants. */
@Tag("full")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class LongSnapshotTest {
    private static final UnsafeBuffer BYTES = new UnsafeBuffer(new byte[60_000]);

    @TempDir
    private Path dir;
    private final CompletableFuture<Void> begun = new CompletableFuture<>();
    private final AtomicInteger openSnapshots = new AtomicInteger();
    private volatile Consumer<SnapshotSink> inWrite = sink -> { };
    private volatile boolean hasOverlapped;
    private int eventBytes = 8;

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("snapshot.close.timeout", "0")
            .stateMachine("long", Machine::new);
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "invoker", "single", "shared", "dedicated"})
    void shouldDeliverMoreEventsThanMemoryHoldsDuringOneWrite(final String mode) {
        final CompletableFuture<Void> served = new CompletableFuture<>();
        inWrite = sink -> served.join();
        eventBytes = BYTES.capacity();
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", mode)); MachineClient client = engine.machineClient()) {
            final CompletableFuture<?> snapshot = engine.takeSnapshot();
            try (EventStream events = engine.subscribeEvents(1, new byte[0])) {
                while (!begun.isDone()) {
                    client.query(new byte[1]);
                    LockSupport.parkNanos(1_000_000);
                }
                final AtomicInteger delivered = new AtomicInteger();
                for (int sent = 0; sent < 600; sent++) {
                    client.commandAsync(new byte[1]);
                }
                client.command(new byte[1]);
                while (delivered.get() <= 600) {
                    events.poll(event -> delivered.incrementAndGet(), 100, Duration.ofSeconds(1));
                }
                assertFalse(snapshot.isDone());
            } finally {
                served.complete(null);
            }
            snapshot.join();
        }
        assertEquals(0, openSnapshots.get());
    }

    @Test
    void shouldEndAnEndlessWriteBeforeItClosesTheMachine() {
        inWrite = sink -> {
            sink.begin("state");
            while (true) {
                sink.write(BYTES, 0, 1);
                LockSupport.parkNanos(50_000_000);
            }
        };
        final CompletableFuture<?> snapshot;
        try (StorageEngine engine = StorageEngine.launch(context())) {
            snapshot = engine.takeSnapshot();
            begun.join();
        }
        assertThrows(CompletionException.class, snapshot::join);
        assertEquals(0, openSnapshots.get());
        assertFalse(hasOverlapped);
    }

    @Test
    void shouldNotWaitForItselfIfTheWriteClosesTheEngine() {
        final CompletableFuture<Void> returned = new CompletableFuture<>();
        final StorageEngine engine = StorageEngine.launch(context());
        inWrite = sink -> {
            engine.close();
            returned.complete(null);
        };
        engine.takeSnapshot();
        returned.join();
        engine.close();
    }

    @Test
    void shouldFailOnlyTheSnapshotIfTheWriteThrows() {
        inWrite = sink -> List.of("state", "state").forEach(sink::begin);
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertTrue(assertThrows(CompletionException.class, engine.takeSnapshot()::join).getMessage().contains("twice"));
            inWrite = sink -> { };
            engine.takeSnapshot().join();
        }
        assertEquals(0, openSnapshots.get());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void shouldTransferASnapshotWhileItsSenderOrReceiverWritesAnother(final int slowMember) {
        final List<Runnable> neverRun = new ArrayList<>();
        final AtomicBoolean isSlow = new AtomicBoolean();
        try (HandDrivenCluster cluster = new HandDrivenCluster(dir, 3, 3).machine("long", Machine::new).set("log.trailing.entries", "0")) {
            cluster.hooks(new SimulationHooks() {
                @Override
                public void runMachineSnapshot(final Runnable write) {
                    if (isSlow.getAndSet(false)) {
                        neverRun.add(write);
                    } else {
                        write.run();
                    }
                }
            });
            IntStream.range(0, 3).forEach(cluster::launch);
            cluster.lead(0);
            cluster.takeSnapshot(0);
            cluster.driveFor(2_000);
            cluster.takeSnapshot(2);
            cluster.command(new byte[1]);
            cluster.driveFor(1_000);
            cluster.mute(2, true);
            for (int round = 0; cluster.member(0).firstIndex() <= cluster.member(2).appendedIndex() + 1; round++) {
                assertTrue(round < 20, "the log is not compacted");
                for (int i = 0; i < 40; i++) {
                    cluster.command(new byte[3_000]);
                }
                cluster.takeSnapshot(0);
            }
            cluster.command(new byte[1]);
            isSlow.set(true);
            cluster.member(slowMember).takeSnapshot();
            cluster.driveUntil("the write is due", () -> !neverRun.isEmpty());
            cluster.mute(2, false);

            final long index = cluster.member(0).appliedIndex();
            cluster.driveUntil("member 2 catches up", () -> cluster.member(2).appliedIndex() >= index);
            assertEquals(0, cluster.member(2).errorCount());
        }
        assertEquals(0, openSnapshots.get());
        assertFalse(hasOverlapped);
    }

    private final class Machine implements StateMachine {
        private volatile boolean hasSnapshot;

        @Override
        public void open(final StateMachineContext context) {
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return 0;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            entry.emit(BYTES, 0, 1, BYTES, 0, eventBytes);
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        }

        @Override
        public void restore(final SnapshotSource source) {
        }

        @Override
        public void close() {
            hasOverlapped |= hasSnapshot;
        }

        @Override
        public MachineSnapshot snapshot() {
            hasOverlapped |= hasSnapshot;
            hasSnapshot = true;
            openSnapshots.incrementAndGet();
            return new MachineSnapshot() {
                @Override
                public boolean inTables() {
                    return false;
                }

                @Override
                public void writeTo(final SnapshotSink sink) {
                    begun.complete(null);
                    inWrite.accept(sink);
                }

                @Override
                public void close() {
                    hasSnapshot = false;
                    openSnapshots.decrementAndGet();
                }
            };
        }
    }
}
