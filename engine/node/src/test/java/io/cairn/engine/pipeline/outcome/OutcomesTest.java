package io.cairn.engine.pipeline.outcome;

import io.cairn.wal.io.MappedStorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

class OutcomesTest {
    private final UnsafeBuffer details = new UnsafeBuffer(new byte[100_000]);
    private final List<Throwable> errors = new ArrayList<>();

    @TempDir
    private Path dir;
    private Outcomes outcomes;
    private OutcomeWriter writer;

    @AfterEach
    void close() {
        CloseHelper.close(writer);
    }

    private void start(final long snapshotIndex) {
        close();
        outcomes = new Outcomes(snapshotIndex);
        writer = new OutcomeWriter(new MappedStorageIo(), dir, outcomes, errors::add);
    }

    private static boolean tookEffect(final long index) {
        return index % 5 != 0 && index % 63 != 0;
    }

    private static int detailsLength(final long index) {
        return index % 100_000 == 0 ? 100_000 : index % 97 == 0 ? 8 : 0;
    }

    private void recordUpTo(final long last) {
        for (long index = outcomes.lastIndex() + 1; index <= last; index++) {
            details.putLong(0, index);
            outcomes.record(index, tookEffect(index), details, detailsLength(index));
        }
    }

    private static void assertOutcome(final OutcomeCursor cursor, final long index) {
        assertEquals(tookEffect(index), cursor.tookEffect());
        assertEquals(detailsLength(index), cursor.details().length());
        assertTrue(cursor.details().isEmpty() || cursor.details().buffer().getLong(cursor.details().offset()) == index);
    }

    /** Checks every outcome that is known. @return how many are. */
    private long known(final long first, final long last) {
        final OutcomeCursor cursor = new OutcomeCursor(outcomes);
        long count = 0;
        for (long index = first; index <= last; index++) {
            if (cursor.moveTo(index)) {
                assertOutcome(cursor, index);
                count++;
            }
        }
        return count;
    }

    @Test
    @Tag("full")
    void shouldKnowTheNewestEntriesAndForgetOlderOnes() {
        start(99);
        recordUpTo(2_500_000);
        writer.doWork(1);
        assertEquals(2_500_000 - 99, known(1, 2_500_000));
        writer.sync();
        start(2_500_000);
        assertEquals(2_500_000 - 99, known(1, 2_500_000));

        while (writer.doWork(2_000_000) > 0) {
            assertEquals(0, known(100, 200), "compacted with the log");
        }
        assertEquals(0, known(1_000_000, 1_000_000));
        assertEquals(500_001, known(2_000_000, 2_500_000));
    }

    @Test
    void shouldKnowNothingOfWhatAnotherStateBrought() {
        start(0);
        recordUpTo(5);
        outcomes.skipTo(10);
        outcomes.skipTo(12);
        recordUpTo(20);
        assertEquals(0, known(6, 12));
        assertEquals(13, known(1, 20));
        writer.sync();
        start(20);
        assertEquals(0, known(6, 12));
        assertEquals(13, known(1, 20));
    }

    @Test
    void shouldDiscardOutcomesOfEntriesThatTheLogLost() {
        start(0);
        recordUpTo(10);
        writer.sync();
        for (long index = 11; index <= 20; index++) {
            outcomes.record(index, !tookEffect(index), details, 0);
        }
        writer.sync();
        start(10);
        recordUpTo(30);
        writer.sync();
        start(30);
        assertEquals(30, known(1, 30));
    }

    @Test
    void shouldReportUnknownWhenAnyByteIsDamagedOrMissing() throws IOException {
        start(0);
        recordUpTo(12);
        writer.sync();
        start(12);
        final Path file = dir.resolve("outcomes/1-12.outcomes");
        final byte[] intact = Files.readAllBytes(file);
        for (int i = 0; i < intact.length; i++) {
            final byte[] damaged = intact.clone();
            damaged[i] ^= 1;
            Files.write(file, damaged);
            assertEquals(0, known(1, 12));
            Files.write(file, Arrays.copyOf(intact, i));
            assertEquals(0, known(1, 12));
        }
    }

    @Test
    void shouldReportOnceAndGoOnWhenTheDiskRefuses() throws IOException {
        start(0);
        final Path obstacle = Files.createFile(dir.resolve("outcomes"));
        recordUpTo(60_000);
        writer.sync();
        writer.sync();
        assertEquals(1, errors.size());
        Files.delete(obstacle);
        writer.sync();
        start(60_000);
        assertEquals(0, known(1, 100));
        assertEquals(100, known(59_901, 60_000));
    }

    @Test
    void shouldDropOutcomesWhenTheDiskFallsTooFarBehind() {
        start(0);
        final int last = Outcomes.BUFFERED_BYTES_MAX / details.capacity() + 10;
        for (int index = 1; index <= last; index++) {
            outcomes.record(index, true, details, details.capacity());
        }
        recordUpTo(last + 10);
        writer.doWork(1);
        recordUpTo(last + 20);
        assertEquals(0, known(last, last + 10));
        assertEquals(10, known(last + 11, last + 20));
    }

    @Test
    @Timeout(60)
    void shouldServeAReaderWhileBlocksMoveToDisk() {
        start(0);
        final int last = 1_000_000;
        final CompletableFuture<Void> reader = CompletableFuture.runAsync(() -> {
            final OutcomeCursor cursor = new OutcomeCursor(outcomes);
            for (long index = 1; index <= last; index++) {
                while (outcomes.lastIndex() < index) {
                    outcomes.await(index, TimeUnit.MINUTES.toNanos(1));
                }
                assertTrue(cursor.moveTo(index));
                assertOutcome(cursor, index);
            }
        });
        for (int index = 100; index <= last; index += 100) {
            recordUpTo(index);
            outcomes.signal();
            writer.doWork(1);
        }
        reader.join();
    }
}
