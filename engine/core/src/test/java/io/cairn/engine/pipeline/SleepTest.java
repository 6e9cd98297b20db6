package io.cairn.engine.pipeline;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import io.cairn.wal.WriteAheadLog;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Deadlines in stores that have fallen asleep. Only a store on the system's clock sleeps, so the cases take real time, and run side by side. */
@Tag("full")
@Timeout(120)
final class SleepTest {
    private static final byte[] KEY = {1};
    /** The deadlines lie this far ahead, which is soon after a store falls asleep. */
    private static final long DELAY_MS = 3_000;
    /** More than a pause of the process, and less than an agent that overslept would be late. */
    private static final long LATE_MS = 2_000;

    @TempDir
    private Path dir;

    @Test
    void shouldMeetItsDeadlinesWhenItWasAsleep() {
        final List<CompletableFuture<Void>> cases = Stream.<Runnable>of(
            this::expiry, this::lease, this::timer, this::idleSnapshot, this::intervalSnapshot, this::scrub, this::intervalFsync,
            this::suspectedDamage)
            .map(each -> CompletableFuture.runAsync(each, task -> new Thread(task).start())).toList();
        assertAll(cases.stream().map(each -> each::join));
    }

    private void expiry() {
        try (Cairn store = Cairn.open(context("expiry").set("log.tick.interval", "3600s"))) {
            store.put(KEY, KEY, Duration.ofMillis(DELAY_MS));
            final PipelinePositions positions = EngineInternals.positions(store.engine());
            assertOnTime("expiry", store.engine(), () -> positions.nextTimerMs.get() == PipelinePositions.NO_TIMER);
            assertNull(store.get(KEY));
        }
    }

    /** Nobody renews the lease after the restart. */
    private void lease() {
        final Leases leases;
        try (Cairn store = Cairn.open(context("lease"))) {
            leases = Leases.of(store.engine());
            final Lease lease = leases.grant(Duration.ofMillis(DELAY_MS));
            lease.put(store, KEY, KEY);
        }
        try (leases; Cairn store = Cairn.open(context("lease"))) {
            assertOnTime("lease", store.engine(), () -> store.get(KEY) == null);
        }
    }

    private void timer() {
        final Alarm alarm = new Alarm();
        try (StorageEngine engine = StorageEngine.launch(context("timer").set("log.tick.interval", "3600s").stateMachine("alarm", () -> alarm));
            MachineClient client = engine.machineClient()) {
            client.command(KEY);
            assertOnTime("timer", engine, () -> alarm.hasFired);
        }
    }

    private void idleSnapshot() {
        try (Cairn store = Cairn.open(context("idle").set("snapshot.trigger.idle", DELAY_MS + "ms"))) {
            for (byte i = 0; i < 80; i++) {
                store.put(new byte[] {i}, new byte[64 << 10]);
            }
            awaitAfterSleep(store.engine(), EngineCounter.SNAPSHOTS_BY_IDLE);
        }
    }

    private void intervalSnapshot() {
        try (Cairn store = Cairn.open(context("age").set("snapshot.trigger.interval", DELAY_MS + "ms"))) {
            store.put(KEY, KEY);
            awaitAfterSleep(store.engine(), EngineCounter.SNAPSHOTS_BY_INTERVAL);
        }
    }

    private void scrub() {
        try (Cairn store = Cairn.open(context("scrub").set("scrub.interval", DELAY_MS + "ms"))) {
            store.put(KEY, KEY);
            awaitAfterSleep(store.engine(), EngineCounter.SCRUBS);
        }
    }

    private void intervalFsync() {
        try (Cairn store = Cairn.open(context("fsync").set("durability", "interval"))) {
            final PipelinePositions positions = EngineInternals.positions(store.engine());
            awaitLongParks(positions);
            final long index = store.put(KEY, KEY);
            final long startNs = System.nanoTime();
            Members.await(() -> WriteAheadLog.index(EngineInternals.storage(store.engine()).log().durablePosition()) >= index);
            assertTrue(elapsedMs(startNs) < LATE_MS, "the fsync was late");
            assertEquals(0, store.engine().errorCount());
        }
    }

    /** A reader signals nobody when it reports a file. */
    private void suspectedDamage() {
        try (Cairn store = Cairn.open(context("suspect"))) {
            store.put(KEY, KEY);
            final String name = store.engine().takeSnapshot().join().name();
            final PipelinePositions positions = EngineInternals.positions(store.engine());
            awaitLongParks(positions);
            EngineInternals.storage(store.engine()).snapshots().damage().suspect(name);
            final long startNs = System.nanoTime();
            Members.await(() -> !positions.sleep.isAsleep());
            assertTrue(elapsedMs(startNs) < LATE_MS, "the store slept on");
        }
    }

    /** Each agent begins its long park when its current one ends. */
    private static void awaitLongParks(final PipelinePositions positions) {
        Members.await(positions.sleep::isAsleep);
        final long asleepNs = System.nanoTime();
        Members.await(() -> elapsedMs(asleepNs) > 600);
    }

    private EngineContext context(final String name) {
        return new EngineContext().dataDirectory(dir.resolve(name)).profile("small").set("durability", "os").set("state.cache.size", "32m");
    }

    private static void assertOnTime(final String what, final StorageEngine engine, final BooleanSupplier hasHappened) {
        final long startNs = System.nanoTime();
        Members.await(EngineInternals.positions(engine).sleep::isAsleep);
        Members.await(hasHappened);
        assertTrue(elapsedMs(startNs) < DELAY_MS + LATE_MS, () -> "the " + what + " came after " + elapsedMs(startNs) + " ms");
    }

    /** These wait for the disk too, so they have no bound. */
    private static void awaitAfterSleep(final StorageEngine engine, final EngineCounter counter) {
        Members.await(EngineInternals.positions(engine).sleep::isAsleep);
        Members.await(() -> {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            return engine.status().counters().stream().anyMatch(sample -> sample.counter() == counter && sample.value() > 0);
        });
    }

    private static long elapsedMs(final long startNs) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
    }

    /** A command sets one timer. */
    private static final class Alarm implements TimedStateMachine {
        private Timers timers;
        private volatile boolean hasFired;

        @Override
        public void open(final StateMachineContext context) {
            timers = new Timers(context);
        }

        @Override
        public Timers timers() {
            return timers;
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return ApplyStatus.OK;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            timers.schedule(1, entry.timestampMs() + DELAY_MS);
            reply.only(ApplyStatus.OK);
        }

        @Override
        public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
            hasFired = true;
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.only(ApplyStatus.MALFORMED);
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }
}
