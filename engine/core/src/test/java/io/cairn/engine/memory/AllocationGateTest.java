package io.cairn.engine.memory;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.status.FlightEventsTest;
import jdk.jfr.Recording;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * In steady state no agent and no client allocates for puts and gets, not even when the Sequencer moves to the next log segment.
 *
 * <p>Two allocations per segment are not measured: the Syncer's when it renames the segment, and under {@code group} the Sequencer's at its first
 * write to the file.
 */
@Tag("full")
@Tag("c2")
final class AllocationGateTest {
    private static final int KEYS = 10_000;
    private static final int WARM_UP = 30_000;
    private static final int MEASURED = 25_000;
    private static final int ROUNDS = 20;
    private static final int WINDOW = 256;
    /** An invoker fsyncs in each poll, so a poll after every put would make the test wait for the disk most of the time. */
    private static final int PUTS_PER_POLL = 32;

    private final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[16]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[100]);
    private long answers;
    private long failures;
    private final ReplyHandler handler = (correlationId, status, index, buffer, offset, length) -> {
        answers++;
        if (status != ReplyStatus.OK) {
            failures++;
        }
    };

    @ParameterizedTest
    @CsvSource({
        "invoker,os,64m,cairn-syncer",
        "single,group,64m,cairn-engine",
        "callers,group,64m,cairn-engine",
        "callers,os,64m,cairn-engine cairn-syncer",
        "shared,os,64m,cairn-sequencer-applier cairn-syncer",
        "shared,os,4m,cairn-sequencer-applier",
        "shared,group,64m,cairn-sequencer-applier cairn-syncer",
        "dedicated,group,64m,cairn-sequencer cairn-applier cairn-syncer",
        "dedicated,interval,64m,cairn-sequencer cairn-applier cairn-syncer"})
    void shouldAllocateNothingForAPutOrAGetInSteadyState(
        final String mode, final String durability, final String segmentSize, final String agents, @TempDir final Path dir) {
        final List<String> names = agents == null ? List.of() : List.of(agents.split(" "));
        final List<Thread> started = new ArrayList<>();
        final EngineContext context = new EngineContext()
            .dataDirectory(dir)
            .profile("small")
            .set("threading.mode", mode)
            .set("durability", durability)
            .set("wal.segment.size", segmentSize)
            // Where no roll is wanted, even the shortest segment must be longer than a round.
            .set("wal.record.max", segmentSize.equals("64m") ? "4m" : "1m")
            .set("wal.segments.ahead", "4")
            .set("snapshot.trigger.bytes", "0")
            .set("snapshot.trigger.ratio", "0")
            .set("client.inflight.max", Integer.toString(WINDOW))
            .threadFactory(task -> {
                final Thread thread = new Thread(task);
                thread.setDaemon(true);
                started.add(thread);
                return thread;
            });
        try (StorageEngine engine = StorageEngine.launch(context); AsyncKeyValue client = engine.newClient()) {
            run(client, WARM_UP);
            run(client, WARM_UP);
            final List<Thread> measured = new ArrayList<>(started);
            measured.removeIf(thread -> !names.contains(thread.getName()));
            assertEquals(names.size(), measured.size());
            measured.add(Thread.currentThread());
            final long[] least = leastOfRounds(client, measured);
            for (int i = 0; i < least.length; i++) {
                final Thread thread = measured.get(i);
                assertEquals(0, least[i], () -> thread.getName() + " allocated in every round of " + 2 * MEASURED + " operations");
            }
        }
        assertEquals(0, failures);
    }

    /** With a cache of 4m the state does not fit, so reads miss, and puts go to the write buffer. */
    @ParameterizedTest
    @CsvSource({"callers,os,64m", "callers,os,4m", "callers,group,64m", "shared,os,64m", "invoker,os,64m"})
    void shouldAllocateNothingForTheCallsOfATableWithBuffers(
        final String mode, final String durability, final String cacheSize, @TempDir(factory = MemoryDirectory.class) final Path dir) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode)
            .set("durability", durability).set("state.cache.size", cacheSize);
        try (Cairn cairn = Cairn.open(context)) {
            final KeyValueTable table = cairn.createTable("other");
            for (int i = 0; i < 64; i++) {
                table.put(new byte[] {(byte)i}, new byte[100_000]);
            }
            assertEquals(0, leastOfBufferCalls(cairn));
            assertEquals(0, leastOfBufferCalls(table));
        }
    }

    @Test
    void shouldAllocateNothingForAGetIntoWithATimeoutWhenTheStateFitsTheCache(@TempDir(factory = MemoryDirectory.class) final Path dir) {
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("state.cache.size", "64m"))) {
            final KeyValueTable limited = cairn.withTimeout(Duration.ofMinutes(1));
            final UnsafeBuffer message = new UnsafeBuffer(new byte[200]);
            cairn.put(new byte[8], new byte[100]);
            long least = Long.MAX_VALUE;
            for (int round = 0; round < ROUNDS && least > 0; round++) {
                final long before = threads.getCurrentThreadAllocatedBytes();
                for (int i = 0; i < 500; i++) {
                    assertEquals(100, limited.getInto(message, 0, 8, message, 8, 192));
                    assertEquals(-1, limited.getInto(message, 0, 7, message, 8, 192));
                }
                least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
            }
            assertEquals(0, least);
        }
    }

    @Test
    void shouldAllocateNothingForTheCallsOfAMemberWithBuffers(@TempDir(factory = MemoryDirectory.class) final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
                assertEquals(0, leastOfBufferCalls(store));
            }
        }
    }

    /** Returns the fewest bytes that this thread allocated in one round, with keys and values of many lengths. */
    private long leastOfBufferCalls(final KeyValueTable table) {
        final UnsafeBuffer message = new UnsafeBuffer(ByteBuffer.allocateDirect(16_000));
        final Duration day = Duration.ofDays(1);
        final WriteBatch batch = new WriteBatch();
        long least = Long.MAX_VALUE;
        for (int round = 0; round < ROUNDS && least > 0; round++) {
            final long before = threads.getCurrentThreadAllocatedBytes();
            for (int i = 0; i < 500; i++) {
                final int keyLength = 4 + 2 * i;
                final int valueLength = i % 10 == 0 ? 12_000 : i;
                message.putInt(1, i);
                table.put(message, 1, keyLength, message, 2_000, valueLength);
                assertEquals(valueLength, table.getInto(message, 1, keyLength, message, 2_000, 14_000));
                table.put(message, 1, keyLength, message, 2_000, valueLength, day);
                assertEquals(valueLength, table.getInto(message, 1, keyLength, message, 2_000, 0));
                assertTrue(table.deleteKey(message, 1, keyLength));
                assertEquals(-1, table.getInto(message, 1, keyLength, message, 2_000, 14_000));
                batch.clear().put(message, 1, keyLength, message, 2_000, valueLength).delete(message, 1, keyLength);
            }
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
        }
        return least;
    }

    @Test
    void shouldAllocateNothingForOperationsBelowTheThresholdOfARecording(@TempDir final Path dir) {
        try (Recording recording = new Recording()) {
            recording.enable("io.cairn.Fsync").withThreshold(Duration.ofHours(1));
            recording.enable("io.cairn.WriteStall").withThreshold(Duration.ofHours(1));
            recording.start();
            shouldAllocateNothingForAPutOrAGetInSteadyState("invoker", "group", "64m", null, dir);
            assertFalse(FlightEventsTest.details(recording, dir, "Election").isEmpty());
        }
    }

    /**
     * Returns the fewest bytes that each thread allocated in one round, because the JVM may allocate once when it links or recompiles code. Sampling
     * allocates nothing, so no correction is subtracted.
     */
    private long[] leastOfRounds(final AsyncKeyValue client, final List<Thread> measured) {
        final long[] least = new long[measured.size()];
        final long[] before = new long[measured.size()];
        final long[] after = new long[measured.size()];
        Arrays.fill(least, Long.MAX_VALUE);
        for (int round = 0; round < ROUNDS && Arrays.stream(least).anyMatch(bytes -> bytes > 0); round++) {
            sample(measured, before);
            run(client, MEASURED);
            sample(measured, after);
            for (int i = 0; i < least.length; i++) {
                least[i] = Math.min(least[i], after[i] - before[i]);
            }
        }
        return least;
    }

    private void sample(final List<Thread> measured, final long[] bytes) {
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = threads.getThreadAllocatedBytes(measured.get(i).getId());
        }
    }

    private void run(final AsyncKeyValue client, final int operations) {
        final long expected = answers + 2L * operations;
        for (int i = 0; i < operations; i++) {
            key.putLong(8, i % KEYS);
            value.putLong(0, i);
            while (client.put(AsyncKeyValue.DEFAULT_TABLE, key, 0, 16, value, 0, 100) < 0) {
                client.poll(handler, WINDOW, 0);
            }
            while (client.get(AsyncKeyValue.DEFAULT_TABLE, key, 0, 16) < 0) {
                client.poll(handler, WINDOW, 0);
            }
            if (i % PUTS_PER_POLL == 0) {
                client.poll(handler, WINDOW, 0);
            }
        }
        while (answers < expected) {
            client.poll(handler, WINDOW, 0);
        }
    }
}
