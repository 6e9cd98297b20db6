package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSink;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Checks that neither commands nor events wait for a machine's {@code writeTo}, which here lasts until a whole load has been served. It runs a new
 * node without faults or scaled thresholds, so that nothing else can explain a delay.
 *
 * <p>Single-threaded: {@code writeTo} itself drives the node. If the Snapshotter has called it, that agent instead gets no turn during the load.
 */
final class SlowSnapshotScenario implements SimulationHooks {
    /** Each load exceeds one limit that the Snapshotter maintains. */
    enum Load {
        /** More events than may wait in memory. */
        EVENTS(100, 50_000, 1 << 16, "9s", 1L << 40),
        /** More log than can be replayed in time. */
        LOG(30_000, 8, 1 << 16, "10ms", 1L << 40),
        /** More than one grant of disk space, on a volume that holds the machine's file twice, but not three times. */
        SPACE(30_000, 8, 24 << 20, "9s", 72 << 20);

        private final int commandBytes;
        private final int eventBytes;
        private final int fileBytes;
        private final String replayMax;
        private final long volumeBytes;

        Load(final int commandBytes, final int eventBytes, final int fileBytes, final String replayMax, final long volumeBytes) {
            this.commandBytes = commandBytes;
            this.eventBytes = eventBytes;
            this.fileBytes = fileBytes;
            this.replayMax = replayMax;
            this.volumeBytes = volumeBytes;
        }
    }

    private static final int COMMANDS = 250;
    private static final long EPOCH_MS = 1_700_000_000_000L;
    private static final long DELAY_MAX_NS = 300 * Timeline.MS;
    private static final long SNAPSHOT_MAX_NS = 10_000 * Timeline.MS;

    private final Timeline timeline;
    private final SplittableRandom random;
    private final Load load;
    private final UnsafeBuffer bytes = new UnsafeBuffer(new byte[1 << 16]);
    private StorageEngine engine;
    /** True if the next {@code writeTo} is the slow one. */
    private boolean isSlow;
    /** What the machine's thread is to run, or null. */
    private Runnable pendingWrite;
    private boolean isSnapshotterInWrite;
    private int deliveredCount;

    SlowSnapshotScenario(final Timeline timeline, final SplittableRandom random, final Load load) {
        this.timeline = timeline;
        this.random = random;
        this.load = load;
    }

    /** Runs the scenario for one seed in four. */
    static void checkSometimes(final Timeline timeline, final long seed) {
        if (seed % 4 == 0) {
            new SlowSnapshotScenario(timeline, new SplittableRandom(seed), Load.values()[Math.floorMod(seed, Load.values().length)]).check();
        }
    }

    void check() {
        timeline.event("a new node writes a slow snapshot beside the load " + load);
        try (SimulatedStorageIo disk = new SimulatedStorageIo(random.nextLong()).seedIds(random.nextLong()).capacityBytes(load.volumeBytes)) {
            timeline.runBlocking(() -> engine = StorageEngine.launch(newContext().storageIo(disk)));
            // The first snapshot tells the node how much space to reserve for the file.
            awaitPublished(engine.takeSnapshot());
            serve(1);
            isSlow = true;
            final CompletableFuture<?> slow = engine.takeSnapshot();
            await("its start", () -> pendingWrite != null || isSnapshotterInWrite, SNAPSHOT_MAX_NS);
            if (isSnapshotterInWrite) {
                serve(COMMANDS);
                isSnapshotterInWrite = false;
            } else {
                pendingWrite.run();
            }
            awaitPublished(slow);
            timeline.runBlocking(engine::close);
        }
    }

    private EngineContext newContext() {
        return EngineAccess.withHooks(EngineAccess.newSimulatedContext(), this)
            .dataDirectory(Path.of("/data"))
            .handDriven(random.nextLong())
            .clocks(() -> EPOCH_MS + timeline.nowNs() / Timeline.MS, timeline::readClock)
            .stateMachine("slow", Machine::new)
            .profile("small")
            .set("threading.mode", "invoker")
            .set("durability", random.nextBoolean() ? "os" : "group")
            .set("wal.segment.size", "512k")
            .set("wal.record.max", "32k")
            .set("state.cache.size", "16m")
            .set("snapshot.rate", "0")
            .set("snapshot.trigger.replay", load.replayMax);
    }

    @Override
    public void runMachineSnapshot(final Runnable write) {
        if (isSlow) {
            pendingWrite = write;
        } else {
            write.run();
        }
    }

    @Override
    public boolean isBlocked(final int agent) {
        return isSnapshotterInWrite && 1 << agent == MemberHooks.SNAPSHOTTER;
    }

    private void serve(final int count) {
        deliveredCount = 0;
        try (AsyncKeyValue client = engine.newClient(); EventStream events = engine.subscribeEvents(engine.position(), new byte[0])) {
            for (int sent = 1; sent <= count; sent++) {
                require(client.command(bytes, 0, load.commandBytes) >= 0, "a command is not accepted");
                await("command " + sent, () -> hasReply(client), DELAY_MAX_NS);
                events.poll(event -> deliveredCount++, Integer.MAX_VALUE);
                require(deliveredCount == sent, "the event of command " + sent + " is not delivered");
            }
        }
    }

    private static boolean hasReply(final AsyncKeyValue client) {
        return client.poll((id, status, index, body, offset, length) -> require(status == 0, "a command gets " + ReplyStatus.name(status)), 1) > 0;
    }

    private void awaitPublished(final CompletableFuture<?> snapshot) {
        await("its publication", snapshot::isDone, SNAPSHOT_MAX_NS);
        snapshot.join();
    }

    private void await(final String what, final BooleanSupplier isDone, final long timeoutNs) {
        final long endNs = timeline.nowNs() + timeoutNs;
        final String failure = what + " takes over " + timeoutNs / Timeline.MS + " ms";
        while (!isDone.getAsBoolean()) {
            require(timeline.nowNs() < endNs, failure);
            timeline.step(1 + random.nextInt(Timeline.QUANTUM_NS));
            engine.doWork();
        }
    }

    private static void require(final boolean condition, final String otherwise) {
        if (!condition) {
            throw new AssertionError("a snapshot is slow, and " + otherwise);
        }
    }

    private final class Machine implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            entry.emit(bytes, 0, 1, bytes, 0, load.eventBytes);
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        }

        @Override
        public MachineSnapshot snapshot() {
            return new OwnFile();
        }

        @Override
        public void restore(final SnapshotSource source) {
        }
    }

    private final class OwnFile implements MachineSnapshot {
        @Override
        public boolean inTables() {
            return false;
        }

        @Override
        public void writeTo(final SnapshotSink sink) {
            sink.begin("state");
            for (int written = 0; written < load.fileBytes; written += bytes.capacity()) {
                sink.write(bytes, 0, bytes.capacity());
            }
            if (isSlow) {
                isSlow = false;
                isSnapshotterInWrite = pendingWrite == null;
                if (!isSnapshotterInWrite) {
                    serve(COMMANDS);
                }
            }
        }

        @Override
        public void close() {
        }
    }
}
