package io.cairn.bench.baseline;

import io.cairn.bench.cluster.InvokedDriver;
import io.cairn.bench.load.JitterMeter;
import io.cairn.bench.load.KeyChooser;
import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class BaselineTest {
    @TempDir
    Path directory;

    @Test
    void shouldChargeEveryMomentInsideAGapWhenTheMachinePauses() {
        final long[] now = {0};
        final JitterMeter meter = new JitterMeter(() -> {
            final long before = now[0];
            now[0] += before >= 500_000 && before < 500_100 ? 200_000 : 100;
            return now[0];
        });

        meter.measure(1_000_000);

        assertEquals(1_000, meter.histogram().getTotalCount(), 5);
        assertEquals(200_000, meter.histogram().getMaxValue(), 2_000);
        assertEquals(100_000, meter.histogram().getValueAtPercentile(90), 5_000);
        assertTrue(meter.histogram().getValueAtPercentile(70) <= 100);
        assertEquals(1_000, meter.hiccupsPerSecond(), 10);
    }

    @Test
    void shouldCountOnlyWhatPassesWhileThereIsNothingToDo() {
        final long[] now = {0};
        final JitterMeter meter = new JitterMeter(() -> now[0]);
        meter.onWork();
        now[0] += 300_000;
        meter.onWork();
        assertEquals(0, meter.histogram().getTotalCount());
        now[0] += 150_000;
        meter.onIdle();
        assertEquals(150, meter.histogram().getTotalCount());
        assertEquals(1e9 / 150_000, meter.hiccupsPerSecond(), 1);
        meter.reset();
        assertEquals(0, meter.hiccupsPerSecond());
    }

    @Test
    void shouldCopyValuesOfMoreKeysThanItHasPlacesFor() {
        try (MemoryBaseline memory = new MemoryBaseline(1_000, 1 << 20)) {
            memory.measure(KeyChooser.draw(KeyChooser.Distribution.UNIFORM, 1_000, 1), 20_000_000);
            assertTrue(memory.histogram().getTotalCount() > 0);
            assertTrue(memory.histogram().getMinValue() > 0);
        }
    }

    @Test
    void shouldMeasureEveryMethodAndLeaveNothingBehind() throws IOException {
        try (FsyncBaseline floor = new FsyncBaseline(directory, 160)) {
            floor.measure(30);
            for (final FsyncBaseline.Method method : FsyncBaseline.Method.values()) {
                assertEquals(30, floor.histogram(method).getTotalCount());
            }
            final long fastest = floor.histogram(floor.fastest()).getValueAtPercentile(50);
            for (final FsyncBaseline.Method method : FsyncBaseline.Method.values()) {
                assertTrue(floor.histogram(method).getValueAtPercentile(50) >= fastest);
            }
        }
        try (Stream<Path> left = Files.list(directory)) {
            assertEquals(0, left.count());
        }
    }

    @Test
    void shouldForceTogetherAndLeaveNothingBehind() throws IOException {
        try (ConcurrentFsync floor = new ConcurrentFsync(directory, 160, 3)) {
            floor.measure(FsyncBaseline.Method.PWRITE_FDATASYNC, 10);
            assertEquals(3, floor.threads());
            assertEquals(10, floor.histogram().getTotalCount());
            assertTrue(floor.histogram().getMinValue() > 0);
        }
        try (Stream<Path> left = Files.list(directory)) {
            assertEquals(0, left.count());
        }
    }

    @Test
    void shouldRefuseARecordThatDoesNotFit() {
        assertThrows(IllegalArgumentException.class, () -> new FsyncBaseline(directory, 1 << 20));
        assertThrows(IllegalArgumentException.class, () -> new FsyncBaseline(directory, 0));
    }

    @Test
    void shouldComeBackWithARoundTripFromTheOtherThread() {
        final RingBaseline floor = new RingBaseline(64);
        floor.measure(TimeUnit.MILLISECONDS.toNanos(200));
        assertTrue(floor.histogram().getTotalCount() > 0);
        assertTrue(floor.histogram().getMinValue() > 0);
    }

    @Test
    void shouldMeasureTheRoundTripOfAeron() {
        final Histogram roundTrips = LatencyRecorder.newHistogram();
        try (InvokedDriver driver = new InvokedDriver();
            AeronBaseline floor = new AeronBaseline(driver.invoker(), driver.directory(), "aeron:ipc", "aeron:ipc", 64, roundTrips)) {
            floor.measure(TimeUnit.MILLISECONDS.toNanos(50));
            assertTrue(roundTrips.getTotalCount() > 0);
        }
    }

    @Test
    @Timeout(60)
    void shouldFailRatherThanWaitWhenAeronEndedItsClient() {
        final long livenessNs = TimeUnit.MILLISECONDS.toNanos(1_100);
        System.setProperty("aeron.client.liveness.timeout", livenessNs + "ns");
        try (InvokedDriver driver = new InvokedDriver();
            AeronBaseline floor =
                new AeronBaseline(driver.invoker(), driver.directory(), "aeron:ipc", "aeron:ipc", 64, LatencyRecorder.newHistogram())) {
            final long startNs = System.nanoTime();
            while (System.nanoTime() - startNs < 2 * livenessNs) {
                LockSupport.parkNanos(livenessNs);
            }
            assertThrows(RuntimeException.class, () -> floor.measure(TimeUnit.MILLISECONDS.toNanos(50)));
        } finally {
            System.clearProperty("aeron.client.liveness.timeout");
        }
    }

    @Test
    void shouldMeasureASequentialWriteAndLeaveNothingBehind() throws IOException {
        assertTrue(DiskBaseline.sequentialWriteBytesPerSecond(directory, 4 << 20, 2 << 20) > 0);
        try (Stream<Path> left = Files.list(directory)) {
            assertEquals(0, left.count());
        }
    }
}
