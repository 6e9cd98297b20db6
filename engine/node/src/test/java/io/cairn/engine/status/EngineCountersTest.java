package io.cairn.engine.status;

import io.cairn.engine.status.layout.HistogramRegion;
import io.cairn.telemetry.LatencyHistogram;
import io.cairn.wal.io.SmallDisk;
import org.agrona.BitUtil;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.errors.ErrorLogReader;
import org.agrona.concurrent.status.CountersReader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

class EngineCountersTest {
    private static final int ERROR_LOG_LENGTH = 16 * 1024;
    private static final int NODE_ID = 7;

    private static final int PROCESS_START_OFFSET = 32;
    private static final int PROCESS_TICKS_OFFSET = 48;

    @TempDir
    private Path dir;

    private EngineCounters create(final Path file) {
        return EngineCounters.create(file, ERROR_LOG_LENGTH, NODE_ID, () -> 1_234L);
    }

    private static long value(final List<CounterSample> samples, final String label) {
        return samples.stream().filter(sample -> sample.label().equals(label)).findFirst().orElseThrow().value();
    }

    @Test
    void shouldShowEveryCounterToAnotherMappingWhenTheNodeCounts() {
        final Path file = dir.resolve("sub").resolve("counters.dat");
        try (EngineCounters counters = create(file); CountersView view = CountersView.open(file)) {
            assertEquals(EngineCounter.values().length - 1 + AgentKind.values().length, view.samples().size());
            assertTrue(view.samples().stream().allMatch(sample -> sample.value() == 0 && sample.nodeId() == NODE_ID));
            assertEquals(NODE_ID, view.nodeId());
            assertEquals(1_234L, view.nodeStartMs());
            assertEquals(ProcessIdentity.current(), view.process());
            assertTrue(view.process().isAlive());

            counters.counter(EngineCounter.APPLIED_INDEX).setRelease(42);
            counters.counter(EngineCounter.FORCES).incrementRelease();
            counters.dutyCycleMax(AgentKind.APPLIER).proposeMaxRelease(5_000);
            counters.dutyCycleMax(AgentKind.APPLIER).proposeMaxRelease(4_000);
            assertEquals(0, value(view.samples(), "applied-index"), "a store into the file itself would stop the JVM if the volume is stuck");
            counters.flush();

            assertEquals(42, value(view.samples(), "applied-index"));
            assertEquals(1, value(view.samples(), "forces"));
            assertEquals(5_000, value(view.samples(), "duty-cycle-max.applier"));
            assertEquals(0, value(view.samples(), "duty-cycle-max.syncer"));
        }
    }

    @Test
    void shouldKeepFurtherCountersWhereOlderReadersIgnoreThem() throws IOException {
        final int errorLogLength = 4_001;
        final int further = EngineCounter.values().length - 1 + AgentKind.values().length - CountersDescriptor.COUNTERS_MAX;
        final int statedLength = CountersDescriptor.statedErrorLogLength(errorLogLength, further);
        final Path file = dir.resolve("counters.dat");
        final UnsafeBuffer bytes = new UnsafeBuffer(IoUtil.mapNewFile(file.toFile(), CountersDescriptor.fileLength(statedLength)));
        try (EngineCounters counters = new EngineCounters(bytes, errorLogLength, further, NODE_ID, () -> 1L);
            CountersView view = CountersView.open(file)) {
            for (int i = 0; i < 100; i++) {
                final Exception error = new IllegalStateException("error " + i);
                error.setStackTrace(new StackTraceElement[0]);
                counters.onError(error);
            }
            Stream.of(EngineCounter.values()).filter(each -> !each.isPerAgent()).forEach(each -> counters.counter(each).setRelease(each.typeId()));

            assertEquals(EngineCounter.values().length - 1 + AgentKind.values().length, view.samples().size());
            assertTrue(view.samples().stream().allMatch(sample -> sample.agent() != null || sample.value() == sample.counter().typeId()));
            assertEquals(view.samples(), counters.status().counters());
            assertEquals(ErrorLogReader.read(counters.errorLog().buffer(), (count, first, last, text) -> { }), view.errors().size());
            // This is all that older releases check.
            assertEquals(List.of(1, 128, statedLength), List.of(bytes.getInt(8), bytes.getInt(12), bytes.getInt(16)));
            assertEquals(BitUtil.align(4_096 + 128 * 640 + statedLength, 4_096), Files.size(file));

            bytes.putInt(56, 1_000);
            assertThrows(StatusException.class, () -> CountersView.open(file));
        }
    }

    @Test
    void shouldKeepDistinctErrorsOnceWithTheirCountWhenTheyRepeat() {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = create(file); CountersView view = CountersView.open(file)) {
            assertEquals(List.of(), view.errors());
            for (int i = 0; i < 3; i++) {
                counters.onError(new IllegalStateException("the disk is full"));
            }
            counters.flush();
            assertEquals(3, value(view.samples(), "errors"));
            assertEquals(1, view.errors().size());
            assertEquals(3, view.errors().get(0).count());
            assertEquals(1_234L, view.errors().get(0).lastMs());
            assertTrue(view.errors().get(0).trace().contains("the disk is full"));
        }
    }

    @Test
    void shouldOnlyCountNewKindsOfErrorWhenTheLogIsFull() {
        try (EngineCounters counters = EngineCounters.inMemory(ERROR_LOG_LENGTH, NODE_ID, () -> 0L)) {
            final String longText = "x".repeat(1_000);
            for (int i = 0; i < 100; i++) {
                counters.onError(new IllegalStateException(i + longText));
            }
            assertEquals(100, counters.counter(EngineCounter.ERRORS).get());
        }
    }

    @Test
    void shouldReadTheLastValuesWhenTheNodeHasClosed() {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = create(file)) {
            counters.counter(EngineCounter.NODE_STATE).setRelease(EngineCounter.STATE_CLOSED);
        }
        try (CountersView view = CountersView.open(file)) {
            assertEquals(EngineCounter.STATE_CLOSED, value(view.samples(), "node-state"));
        }
    }

    @Test
    void shouldReplaceTheFileWhenAnEarlierRunLeftOne() {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = create(file)) {
            counters.counter(EngineCounter.TERM).setRelease(9);
        }
        try (EngineCounters counters = create(file); CountersView view = CountersView.open(file)) {
            assertEquals(0, value(view.samples(), "term"));
            assertEquals(0, counters.counter(EngineCounter.TERM).get());
        }
    }

    @Test
    void shouldRoundPercentilesUpToTheBoundOfTheirBucket() {
        final Path file = dir.resolve("counters.dat");
        try (EngineCounters counters = create(file); CountersView view = CountersView.open(file)) {
            assertEquals(Double.NaN, view.histograms().get(0).percentileNs(50));
            final LatencyHistogram histogram = new LatencyHistogram();
            histogram.record(-5, 500);
            histogram.record(1_001, 490);
            histogram.record(10_000_000_000L, 9);
            histogram.record(10_000_000_001L, 1);
            HistogramRegion.of(counters.reader()).write(0, histogram);
            counters.flush();

            final HistogramSample sample = view.histograms().get(0);
            assertEquals(1_000, sample.count());
            assertEquals(100_000_490_491.0, sample.sumNs());
            assertEquals(List.of(1e3, 1e3, 1.2e3, 1.2e3, 1e10, Double.POSITIVE_INFINITY),
                DoubleStream.of(0, 50, 50.01, 99, 99.9, 100).map(sample::percentileNs).boxed().toList());
            assertEquals(0, view.histograms().get(1).count());
            assertThrows(IllegalArgumentException.class, () -> sample.percentileNs(Double.NaN));
            assertThrows(IllegalArgumentException.class, () -> sample.since(view.histograms().get(1)));
        }
    }

    /** Released readers refuse any other version or number of counters, and a length other than the one that the header implies. */
    @Test
    void shouldKeepTheLayoutOfVersionsWithoutHistograms() throws IOException {
        final Path file = dir.resolve("counters.dat");
        create(file).close();
        final ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        final int impliedLength = BitUtil.align(4096 + 128 * 640 + bytes.getInt(16), 4096);
        assertEquals(List.of(1, 128, impliedLength), List.of(bytes.getInt(8), bytes.getInt(12), bytes.capacity()));

        Files.write(file, bytes.put(56, new byte[4096 - 56]).array());
        try (CountersView view = CountersView.open(file)) {
            assertEquals(List.of(), view.histograms());
            assertFalse(view.samples().isEmpty());
        }
    }

    @Test
    void shouldFindNoHistogramsBesideCountersThatAreNotOfANode() {
        final CountersReader reader = new CountersReader(new UnsafeBuffer(ByteBuffer.allocateDirect(512)), new UnsafeBuffer(new byte[128]));
        assertEquals(List.of(), HistogramSample.all(reader));
    }

    @Test
    void shouldCloseTwiceWithoutHarm() {
        final EngineCounters counters = create(dir.resolve("counters.dat"));
        counters.close();
        counters.close();
    }

    @Test
    void shouldSayWhatToDoWhenTheFileCannotBeMade() throws IOException {
        final Path plain = Files.writeString(dir.resolve("plain"), "x");
        final String message = assertThrows(StatusException.class, () -> create(plain.resolve("counters.dat"))).getMessage();
        assertTrue(message.startsWith("counters file " + plain.resolve("counters.dat") + " cannot be created: "), message);
        assertTrue(message.endsWith("; set counters.dir to a directory that can be written"), message);
    }

    @Test
    void shouldSayThatTheDiskIsFullAndLeaveNothingBehind() throws IOException {
        try (SmallDisk disk = new SmallDisk(dir.resolve("disk"), 64 << 10)) {
            final Path file = dir.resolve("disk").resolve("counters.dat");
            final StatusException full = assertThrows(StatusException.class, () -> create(file));
            assertTrue(full.isNoSpace(), full.getMessage());
            assertTrue(full.getMessage().startsWith("counters file " + file + " cannot be created: "), full.getMessage());
            assertFalse(Files.exists(file));
            assertTrue(Files.exists(disk.fill()));
        }
    }

    @Test
    void shouldRefuseToReadWhatIsNoCountersFile() throws IOException {
        final Path missing = dir.resolve("none");
        assertTrue(assertThrows(StatusException.class, () -> CountersView.open(missing)).getMessage().startsWith("no counters file " + missing));

        for (final byte[] content : new byte[][] {{}, new byte[100], new byte[100_000]}) {
            final Path file = Files.write(dir.resolve("other"), content);
            assertEquals(file + " is not a counters file, or its node is just starting",
                assertThrows(StatusException.class, () -> CountersView.open(file)).getMessage());
        }
    }

    @Test
    void shouldRefuseAnotherVersionAndADamagedHeader() throws IOException {
        final Path file = dir.resolve("counters.dat");
        create(file).close();
        try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
            raw.seek(8);
            raw.write(99);
            assertEquals(file + " is a counters file of version 99; this program reads version 1",
                assertThrows(StatusException.class, () -> CountersView.open(file)).getMessage());
            raw.seek(8);
            raw.write(1);
            raw.setLength(raw.length() - 4096);
            assertEquals(file + " is a damaged counters file: its length and its header disagree",
                assertThrows(StatusException.class, () -> CountersView.open(file)).getMessage());
        }
    }

    /** The lengths are those of another process, or of a file that rotted: none of them says how much memory is taken. */
    @Test
    void shouldTakeNoMemoryForLengthsThatADamagedFileSays() throws IOException {
        final Path file = dir.resolve("counters.dat");
        final EngineCounters counters = create(file);
        counters.onError(new IllegalStateException("once"));
        counters.close();
        final int errors = CountersDescriptor.HEADER_LENGTH + CountersDescriptor.COUNTERS_MAX * (512 + 128);
        try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
            for (int counter = 0; counter < 3; counter++) {
                raw.seek(CountersDescriptor.HEADER_LENGTH + 512 * counter + CountersReader.LABEL_OFFSET);
                raw.write(new byte[] {-1, -1, -1, 127});
            }
            try (CountersView view = CountersView.open(file)) {
                assertFalse(view.samples().isEmpty());
                assertEquals(1, view.errors().size());
            }
            for (final byte[] length : new byte[][] {{-1, -1, -1, 127}, {-1, -1, -1, -1}, {4, 0, 0, 0}}) {
                raw.seek(errors);
                raw.write(length);
                try (CountersView view = CountersView.open(file)) {
                    assertTrue(assertThrows(StatusException.class, view::errors).getMessage().startsWith(file + " is a damaged counters file"));
                }
            }
        }
    }

    @Test
    void shouldTellADeadProcessFromALivingOne() {
        final ProcessIdentity current = ProcessIdentity.current();
        assertTrue(current.isAlive());
        assertFalse(new ProcessIdentity(current.pid(), current.startMs() + 60_000, 0).isAlive());
        assertFalse(new ProcessIdentity(Integer.MAX_VALUE, 0, 0).isAlive());
    }

    @Test
    void shouldKnowALivingProcessWhenTheWallClockWasSetSinceItStarted() throws IOException {
        final ProcessIdentity current = ProcessIdentity.current();
        final Path file = dir.resolve("stepped.dat");
        create(file).close();
        overwrite(file, PROCESS_START_OFFSET, current.startMs() - 3_600_000);
        assertTrue(process(file).isAlive());
        overwrite(file, PROCESS_TICKS_OFFSET, current.startTicks() + 1);
        assertFalse(process(file).isAlive(), "another process of that id");
    }

    @Test
    void shouldGoByTheWallClockInAFileOfAnEarlierVersion() throws IOException {
        final Path file = dir.resolve("earlier.dat");
        create(file).close();
        overwrite(file, PROCESS_TICKS_OFFSET, 0);
        assertTrue(process(file).isAlive());
        overwrite(file, PROCESS_START_OFFSET, ProcessIdentity.current().startMs() - 3_600_000);
        assertFalse(process(file).isAlive());
    }

    private static ProcessIdentity process(final Path file) {
        try (CountersView view = CountersView.open(file)) {
            return view.process();
        }
    }

    private static void overwrite(final Path file, final int offset, final long value) throws IOException {
        try (RandomAccessFile raw = new RandomAccessFile(file.toFile(), "rw")) {
            raw.seek(offset);
            raw.writeLong(Long.reverseBytes(value));
        }
    }

    @Test
    void shouldGiveEveryCounterItsOwnTypeIdAndMetricName() {
        final Set<Integer> typeIds = new HashSet<>();
        final Set<String> names = new HashSet<>();
        for (final EngineCounter counter : EngineCounter.values()) {
            assertTrue(counter.typeId() >= 1000, counter.label());
            assertTrue(typeIds.add(counter.typeId()), counter.label());
            assertTrue(names.add(counter.metricName()), counter.label());
            assertTrue(counter.metricName().matches("cairn_[a-z_]+"), counter.metricName());
            assertEquals(counter.kind() == EngineCounter.Kind.COUNTER, counter.metricName().endsWith("_total"), counter.metricName());
            assertEquals(counter, EngineCounter.ofTypeId(counter.typeId()));
        }
        assertNull(EngineCounter.ofTypeId(999));
    }

    @Test
    void shouldRefuseToLookUpACounterThatExistsPerAgent() {
        try (EngineCounters counters = EngineCounters.inMemory(ERROR_LOG_LENGTH, NODE_ID, () -> 0L)) {
            assertThrows(IllegalArgumentException.class, () -> counters.counter(EngineCounter.DUTY_CYCLE_MAX));
        }
    }
}
