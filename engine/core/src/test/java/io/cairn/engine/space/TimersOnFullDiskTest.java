package io.cairn.engine.space;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.fixture.HandDrivenCluster;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.TimedStateMachine;
import io.cairn.fsm.Timers;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Timers on members whose volumes or states fill. All time is virtual. */
@Tag("full")
final class TimersOnFullDiskTest {
    private static final byte START_JOBS = 1;
    private static final byte DELETE_ALL = 2;
    private static final byte STORE = 3;
    private static final byte EXPIRE_LATER = 4;
    private static final byte SET_FOR_TOMORROW = 5;
    private static final byte START_HEARTBEAT = 6;
    private static final byte RUN_ONCE = 7;
    private static final byte ARCHIVE_ALL = 8;
    private static final int EXPIRY_MS = 5_000;
    private static final long SMALL_BYTES = 12 << 20;
    private static final long LARGE_BYTES = 1L << 30;

    private final Jobs[] machines = new Jobs[3];
    private HandDrivenCluster cluster;
    private int jobCount = 40;
    private int rowBytes = 900;
    private int firstRowBytes;

    @AfterEach
    void close() {
        cluster.close();
    }

    /** On large volumes, the state fills first. */
    private void start(final int level, final long... volumeBytes) {
        cluster = new HandDrivenCluster(Path.of("/cluster"), volumeBytes.length, volumeBytes.length);
        cluster.set("state.memory.max", volumeBytes[volumeBytes.length - 1] == SMALL_BYTES ? "64m" : "8m");
        for (int id = 0; id < volumeBytes.length; id++) {
            cluster.disk(id, new SimulatedStorageIo(id).seedIds(id).capacityBytes(volumeBytes[id]));
            cluster.advertise(id, level);
            launch(id);
        }
        cluster.lead(0);
        cluster.driveUntil("the level is raised", () -> EngineInternals.positions(cluster.member(0)).stateFeatureLevel.get() == level);
    }

    private void launch(final int id) {
        cluster.machine("jobs", () -> {
            machines[id] = new Jobs();
            return machines[id];
        }).launch(id);
    }

    private Jobs leading() {
        return machines[cluster.leader()];
    }

    private boolean areWaiting() {
        return EngineInternals.positions(cluster.member(cluster.leader())).space.areTimersWaiting();
    }

    private void send(final byte command) {
        cluster.command(new byte[] {command});
    }

    private void fillByJobs() {
        send(START_JOBS);
        cluster.driveUntil("timers wait", this::areWaiting);
        final long rows = leading().rows.size();
        assertTrue(fillByCommands() < 1.2 * rows, "timers waited at " + rows + " rows, and commands stored " + leading().rows.size());
    }

    private long fillByCommands() {
        final int[] last = {ApplyStatus.OK};
        try (AsyncKeyValue client = cluster.member(cluster.leader()).newClient()) {
            while (last[0] == ApplyStatus.OK) {
                client.command(new UnsafeBuffer(new byte[] {STORE}), 0, 1);
                cluster.driveUntil("a reply",
                    () -> client.inFlight() == 0 || client.poll((id, status, index, body, offset, length) -> last[0] = status, 1) > 0);
            }
        }
        return leading().rows.size();
    }

    private void deleteAndRunAgain() {
        send(DELETE_ALL);
        cluster.driveFor(1_000);
        assertFalse(areWaiting());
        send(START_JOBS);
        cluster.driveUntil("the jobs run", () -> leading().rows.size() > 10L * jobCount);
    }

    @ParameterizedTest
    @ValueSource(longs = {SMALL_BYTES, LARGE_BYTES})
    void shouldHoldJobsThroughSessionsAndARestartUntilThereIsRoom(final long volumeBytes) {
        start(FeatureLevel.CURRENT, volumeBytes);
        fillByJobs();
        final long rows = leading().rows.size();
        for (int i = 0; i < 50; i++) {
            cluster.closeSession(cluster.openSession("client"));
            cluster.driveFor(10);
        }
        final long timeMs = cluster.query(0, new byte[1]);
        cluster.driveFor(400);
        assertTrue(cluster.query(0, new byte[1]) >= timeMs + 250, "log time stands still");
        cluster.stop(0);
        launch(0);
        cluster.driveUntil("timers wait again", this::areWaiting);
        assertTrue(leading().rows.size() < rows + 1_300, rows + " rows became " + leading().rows.size());
        deleteAndRunAgain();
    }

    @ParameterizedTest
    @ValueSource(longs = {SMALL_BYTES, LARGE_BYTES})
    void shouldKeepTheRoomForDeletesThroughManyRestarts(final long volumeBytes) {
        jobCount = 4;
        start(FeatureLevel.CURRENT, volumeBytes);
        fillByJobs();
        for (int life = 0; life < 8; life++) {
            cluster.stop(0);
            launch(0);
            cluster.driveUntil("timers wait again", this::areWaiting);
        }
        deleteAndRunAgain();
    }

    @Test
    void shouldHoldJobsForAFullFollowerOfTheLastRelease() {
        start(FeatureLevel.LARGE_BATCHES, LARGE_BYTES, SMALL_BYTES);
        fillByJobs();
        final long rows = leading().rows.size();
        cluster.driveFor(8_000);
        assertTrue(leading().rows.size() <= rows + 5 * 32, rows + " rows became " + leading().rows.size());

        final long runs = leading().runs;
        cluster.openSession("client");
        assertTrue(leading().runs > runs, "below the level, every entry without a command fires timers");
        deleteAndRunAgain();
    }

    @Test
    void shouldNotTryJobsThatWouldTakeTheRoomForDeletes() {
        rowBytes = 8_000;
        start(FeatureLevel.CURRENT, LARGE_BYTES);
        fillByJobs();
        final long runs = leading().runs;
        cluster.driveFor(8_000);
        assertTrue(leading().runs <= runs + 8, runs + " runs became " + leading().runs);
        send(DELETE_ALL);
    }

    @ParameterizedTest
    @ValueSource(longs = {SMALL_BYTES, LARGE_BYTES})
    void shouldFireOnTimeWhatNeedsNoRoom(final long volumeBytes) {
        start(FeatureLevel.CURRENT, volumeBytes);
        send(START_HEARTBEAT);
        fillByCommands();
        final long runs = leading().runs;
        send(EXPIRE_LATER);
        cluster.driveFor(EXPIRY_MS - 100);
        assertFalse(areWaiting());
        assertTrue(leading().runs - runs > 40, leading().runs - runs + " heartbeats");
        cluster.driveFor(1_000);
        assertEquals(0, leading().rows.size());
        send(STORE);
    }

    @Test
    void shouldReachExpiryBehindJobsThatWait() {
        jobCount = 16;
        start(FeatureLevel.CURRENT, SMALL_BYTES);
        fillByJobs();
        final long rows = leading().rows.size();
        send(EXPIRE_LATER);
        cluster.driveUntil("rows expire", () -> leading().rows.size() < rows / 2);
        assertFalse(areWaiting());
    }

    /** The notes take new pages long before the first page of rows is empty. */
    @ParameterizedTest
    @ValueSource(ints = {0, 60_000})
    void shouldFreeAFullDiskByExpiryThatLeavesNotes(final int unrelatedRowBytes) {
        firstRowBytes = unrelatedRowBytes;
        start(FeatureLevel.CURRENT, SMALL_BYTES);
        send(RUN_ONCE);
        cluster.driveUntil("the unrelated timers have run", () -> leading().runs == jobCount);
        final long rows = fillByCommands();
        send(ARCHIVE_ALL);
        cluster.driveFor(3_000);
        assertEquals(0, leading().rows.size(), () -> rows + " rows at first; " + EngineAccess.describeSpace(cluster.member(0)));
        assertEquals(rows, leading().notes.size());
        cluster.driveFor(1_000);
        send(STORE);
    }

    @Test
    void shouldReserveNothingForTimersThatAreDueTomorrow() {
        start(FeatureLevel.CURRENT, LARGE_BYTES);
        send(SET_FOR_TOMORROW);
        fillByCommands();
        final int pages = EngineAccess.tables(cluster.member(0)).arena().livePages();
        assertTrue(pages > 0.88 * 2_048, pages + " pages");
        assertEquals(256, leading().timerPagesBound());
    }

    /** Each run of a job stores a row, and the machine does not declare that. */
    private final class Jobs implements TimedStateMachine {
        private static final long EXPIRY = -1;
        private static final long HEARTBEAT = -2;
        private static final long ARCHIVE = -3;
        private static final long ONCE = 1_000_000;

        private final UnsafeBuffer key = new UnsafeBuffer(new byte[Long.BYTES]);
        private Timers timers;
        private final List<Long> stored = new ArrayList<>();
        private BTree rows;
        private BTree notes;
        private long runs;

        @Override
        public void open(final StateMachineContext context) {
            timers = new Timers(context);
            rows = context.tables().table("$rows") == null ? context.tables().create("$rows") : context.tables().table("$rows");
            notes = context.tables().table("$notes") == null ? context.tables().create("$notes") : context.tables().table("$notes");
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
        public int pagesBound(final DirectBuffer command, final int offset, final int length) {
            final byte kind = command.getByte(offset);
            return kind == DELETE_ALL || kind == EXPIRE_LATER || kind == ARCHIVE_ALL ? -16 : 32;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            final byte command = entry.buffer().getByte(entry.offset());
            for (int id = 0; id < (command == SET_FOR_TOMORROW ? 1_066 : jobCount); id++) {
                switch (command) {
                    case START_JOBS -> timers.schedule(id, entry.timestampMs());
                    case STORE -> store(entry, id);
                    case EXPIRE_LATER -> timers.schedule(EXPIRY, entry.timestampMs() + EXPIRY_MS);
                    case RUN_ONCE -> timers.schedule(ONCE + id, entry.timestampMs());
                    case ARCHIVE_ALL -> timers.schedule(ARCHIVE, entry.timestampMs());
                    case START_HEARTBEAT -> timers.schedule(HEARTBEAT, entry.timestampMs());
                    case SET_FOR_TOMORROW -> timers.schedule(id, entry.timestampMs() + 86_400_000);
                    default -> {
                        timers.cancel(id);
                        rows.clear();
                    }
                }
            }
        }

        @Override
        public void onTimer(final LogEntry entry, final long timerId, final long deadlineMs) {
            runs++;
            if (timerId == HEARTBEAT) {
                timers.schedule(HEARTBEAT, entry.timestampMs() + 100);
            } else if (timerId >= ONCE) {
                put(rows, timerId, firstRowBytes);
            } else if (timerId == ARCHIVE) {
                archiveSome(entry);
            } else if (timerId != EXPIRY) {
                store(entry, timerId);
                timers.schedule(timerId, entry.timestampMs() + 5);
            } else if (rows.removeRange(key, 0, 0, null, 0, 0, 200) == 200) {
                timers.schedule(EXPIRY, entry.timestampMs());
            }
        }

        private void store(final LogEntry entry, final long job) {
            put(rows, entry.index() * jobCount + job, rowBytes);
        }

        private void put(final BTree table, final long number, final int length) {
            final byte[] row = new byte[length];
            key.putLong(0, number, ByteOrder.BIG_ENDIAN);
            new SplittableRandom(key.getLong(0)).nextBytes(row);
            table.put(key, 0, Long.BYTES, new UnsafeBuffer(row), 0, row.length);
            if (table == rows) {
                stored.add(number);
            }
        }

        /** Replaces scattered rows by short notes. The unrelated rows come first in the list, and go last. */
        private void archiveSome(final LogEntry entry) {
            for (int i = 0; i < 16 && !stored.isEmpty(); i++) {
                final int first = stored.size() > jobCount ? jobCount : 0;
                final long number = stored.remove(new SplittableRandom(stored.size()).nextInt(first, stored.size()));
                key.putLong(0, number, ByteOrder.BIG_ENDIAN);
                rows.remove(key, 0, Long.BYTES);
                put(notes, notes.size(), 150);
            }
            if (!stored.isEmpty()) {
                timers.schedule(ARCHIVE, entry.timestampMs() + 1);
            }
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.appendLong(logTimeMs);
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }
}
