package io.cairn.wal;

import io.cairn.wal.io.MappedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A {@link LogStore} on real files, with several threads. */
@Tag("full")
@Timeout(120)
final class LogStoreThreadsTest {
    private static final int THREADS = 4;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    @TempDir
    private Path dir;

    @AfterEach
    void stopThreads() {
        threads.shutdownNow();
    }

    private LogStore open(final boolean syncsAppends) {
        return LogStore.open(dir, new LogStore.Options().syncAppends(syncsAppends).segmentBytes(64 << 10));
    }

    private static byte[] filled(final int value) {
        final byte[] bytes = new byte[100 + (value & 0xFF) * 7];
        Arrays.fill(bytes, (byte)value);
        return bytes;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldGiveAFollowerEveryEntryOfConcurrentWriters(final boolean syncsAppends) throws InterruptedException, ExecutionException {
        final int count = 300;
        try (LogStore store = open(syncsAppends)) {
            final List<Future<?>> writers = new ArrayList<>();
            for (int i = 0; i < THREADS; i++) {
                final int writer = i;
                writers.add(threads.submit(() -> {
                    for (int n = 0; n < count; n++) {
                        assertTrue(store.append(ByteBuffer.allocate(500).putInt(writer).putInt(n).array()) <= store.lastIndex());
                    }
                }));
            }
            final int[] seen = new int[THREADS];
            for (long next = 1; next <= THREADS * count; store.deleteBefore(next)) {
                assertTrue(store.await(next, Duration.ofMinutes(1)));
                for (final byte[] entry : store.read(next, 50)) {
                    assertEquals(seen[ByteBuffer.wrap(entry).getInt(0)]++, ByteBuffer.wrap(entry).getInt(4));
                    next++;
                }
            }
            for (final Future<?> writer : writers) {
                writer.get();
            }
        }
        assertEquals(List.of(), WalVerifier.verify(new MappedStorageIo(), dir).findings());
    }

    @Test
    void shouldShareOneFsyncAmongTheCallersThatWaitForIt() throws InterruptedException, ExecutionException {
        final AtomicInteger fsyncs = new AtomicInteger();
        final LogFixture fixture = new LogFixture(dir);
        try (WriteAheadLog log = fixture.open()) {
            final GroupSync syncs = new GroupSync(log, fsyncs::incrementAndGet);
            final List<Future<?>> callers = new ArrayList<>();
            syncs.asSyncer(() -> {
                for (long index = 1; index <= THREADS; index++) {
                    fixture.appendAll(index, index, 1);
                    final long batch = syncs.onPublished();
                    callers.add(threads.submit(() -> syncs.awaitDurable(batch)));
                }
            });
            for (final Future<?> caller : callers) {
                caller.get();
            }
            assertEquals(THREADS, WriteAheadLog.index(log.durablePosition()));
            assertEquals(1, fsyncs.get());
        }
    }

    @Test
    void shouldNeverMixEntriesBesideDeletionsAndClose() throws InterruptedException {
        final List<Future<?>> readers = new ArrayList<>();
        try (LogStore store = open(false)) {
            for (int i = 0; i < 2; i++) {
                readers.add(threads.submit(() -> readUntilClosed(store)));
            }
            final SplittableRandom random = new SplittableRandom(1);
            for (int round = 1; round <= 120; round++) {
                store.append(Collections.nCopies(60, filled(round)));
                final long inside = random.nextLong(store.firstIndex(), store.lastIndex() + 1);
                switch (random.nextInt(8)) {
                    case 0 -> store.reset(1 + random.nextInt(100));
                    case 1, 2 -> store.deleteBefore(inside);
                    default -> store.deleteFrom(inside);
                }
            }
        }
        for (final Future<?> reader : readers) {
            final Throwable end = assertThrows(ExecutionException.class, reader::get).getCause();
            assertTrue(end instanceof WalException && end.getMessage().contains("the store is closed"), end::toString);
        }
    }

    private static void readUntilClosed(final LogStore store) {
        while (!Thread.currentThread().isInterrupted()) {
            final long from = (store.firstIndex() + store.lastIndex() + 1) / 2;
            try {
                int round = 0;
                for (final byte[] entry : store.read(from, 80)) {
                    assertArrayEquals(filled(entry[0]), entry);
                    assertTrue(entry[0] >= round);
                    round = entry[0];
                }
            } catch (final WalException deleted) {
                assertEquals(WalException.Kind.USAGE, deleted.kind(), deleted::getMessage);
            }
        }
    }

    @Test
    void shouldEndAWaitAtCloseAndSurviveInterrupts() {
        final Future<Boolean> waiting;
        try (LogStore store = open(true)) {
            waiting = threads.submit(() -> store.await(1_000, Duration.ofDays(1)));
            Thread.currentThread().interrupt();
            store.append(Collections.nCopies(200, filled(100)));
            store.putValue("v", filled(1));
            store.deleteFrom(100);
            assertArrayEquals(filled(100), store.get(5));
            assertThrows(InterruptedException.class, () -> store.await(1_000, Duration.ofDays(1)));
        }
        assertEquals(WalException.Kind.USAGE, ((WalException)assertThrows(ExecutionException.class, waiting::get).getCause()).kind());
    }

    @Test
    void shouldSleepWhileIdleAndEndItsThreadAtClose() throws InterruptedException {
        final Thread upkeep;
        try (LogStore store = LogStore.open(dir, new LogStore.Options().idleNs(1_000_000))) {
            store.append(filled(1));
            upkeep = Thread.getAllStackTraces().keySet().stream().filter(thread -> "cairn-timer".equals(thread.getName())).findAny()
                .orElseThrow();
            // The timer waits without a timeout only if no task has asked to run again.
            while (upkeep.getState() != Thread.State.WAITING) {
                upkeep.join(50);
            }
        }
        assertFalse(upkeep.isAlive());
    }
}
