package io.cairn.engine.status;

import io.cairn.engine.status.layout.HistogramRegion;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersReader;

import java.nio.ByteOrder;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The layout of the counters file. It uses native byte order, because the writer and readers run on the same machine.
 *
 * <pre>
 *   offset  length
 *        0       8  magic, written last
 *        8       4  version
 *       12       4  maximum number of counters
 *       16       4  capacity of the error log, in bytes
 *       20       4  node id
 *       24       8  process id
 *       32       8  process start time, ms since the epoch
 *       40       8  node start time, ms since the epoch
 *       48       8  process start time, kernel ticks since boot; 0 if unknown, as in files of older releases
 *       56       4  number of further counters
 *      256          latency histograms, see {@link HistogramRegion}
 *     4096          counter metadata, as in Agrona's CountersReader (512 bytes each)
 *      ...          counter values (128 bytes each)
 *      ...          distinct error log, as in Agrona's DistinctErrorLog
 *      ...          metadata and values of the further counters, which end with the file
 * </pre>
 *
 * <p>Older releases refuse a file with more than {@value #COUNTERS_MAX} counters before the error log, or with bytes after it. The capacity in the
 * header therefore includes any further counters. The error log never fills that part, and its readers stop at the zeros before it.
 *
 * <p>A counter's key is {@code i32 node id | i32 agent}. The agent is the ordinal of an {@link AgentKind}, or -1 for none.
 */
final class CountersDescriptor {
    static final long MAGIC = 0x31_53_52_54_43_4e_52_43L;
    static final int VERSION = 1;
    static final int COUNTERS_MAX = 128;
    static final int HEADER_LENGTH = HistogramRegion.HEADER_LENGTH;
    static final int NO_AGENT = -1;

    private static final int MAGIC_OFFSET = 0;
    private static final int VERSION_OFFSET = 8;
    private static final int COUNTERS_MAX_OFFSET = 12;
    private static final int ERROR_LOG_LENGTH_OFFSET = 16;
    private static final int NODE_ID_OFFSET = 20;
    private static final int PID_OFFSET = 24;
    private static final int PROCESS_START_OFFSET = 32;
    private static final int NODE_START_OFFSET = 40;
    private static final int PROCESS_TICKS_OFFSET = 48;
    private static final int FURTHER_COUNTERS_OFFSET = 56;
    private static final int BYTES_PER_COUNTER = CountersReader.METADATA_LENGTH + CountersReader.COUNTER_LENGTH;
    private static final int ZEROS_AFTER_ERRORS = 16;

    private CountersDescriptor() {
    }

    static int fileLength(final int errorLogLength) {
        return BitUtil.align(HEADER_LENGTH + COUNTERS_MAX * BYTES_PER_COUNTER + errorLogLength, HEADER_LENGTH);
    }

    /** Returns the capacity to state in the header, for an error log that is followed by so many counters. */
    static int statedErrorLogLength(final int errorLogLength, final int furtherCounters) {
        return errorLogLength + (furtherCounters == 0 ? 0 : ZEROS_AFTER_ERRORS + furtherCounters * BYTES_PER_COUNTER);
    }

    static void furtherCounters(final AtomicBuffer file, final int count) {
        file.putInt(FURTHER_COUNTERS_OFFSET, count);
    }

    static boolean hasRoomForFurtherCounters(final DirectBuffer file) {
        return Integer.toUnsignedLong(file.getInt(FURTHER_COUNTERS_OFFSET)) * BYTES_PER_COUNTER <= errorLogLength(file);
    }

    /** Wraps the metadata and the values of the counters after the error log, or returns null if there are none. */
    static <T> T furtherCounters(final DirectBuffer file, final BiFunction<AtomicBuffer, AtomicBuffer, T> wrapper) {
        final int count = file.getInt(FURTHER_COUNTERS_OFFSET);
        final int valuesLength = count * CountersReader.COUNTER_LENGTH;
        return count == 0 ? null : wrapper.apply(
            new UnsafeBuffer(file, file.capacity() - count * BYTES_PER_COUNTER, count * CountersReader.METADATA_LENGTH),
            new UnsafeBuffer(file, file.capacity() - valuesLength, valuesLength));
    }

    /** Returns a reader of the further counters in the file that holds {@code first}, or null if there are none or it is not a node's. */
    static CountersReader furtherCounters(final CountersReader first) {
        final AtomicBuffer metaData = first.metaDataBuffer();
        final boolean hasHeader = metaData.byteBuffer() != null && metaData.wrapAdjustment() == HEADER_LENGTH;
        final UnsafeBuffer file = hasHeader ? new UnsafeBuffer(metaData.byteBuffer()) : null;
        return file != null && isPublished(file) ? furtherCounters(file, CountersReader::new) : null;
    }

    static void writeHeader(
        final AtomicBuffer file, final int errorLogLength, final int nodeId, final ProcessIdentity process, final long nodeStartMs) {
        file.putInt(VERSION_OFFSET, VERSION);
        file.putInt(COUNTERS_MAX_OFFSET, COUNTERS_MAX);
        file.putInt(ERROR_LOG_LENGTH_OFFSET, errorLogLength);
        file.putInt(NODE_ID_OFFSET, nodeId);
        file.putLong(PID_OFFSET, process.pid());
        file.putLong(PROCESS_START_OFFSET, process.startMs());
        file.putLong(NODE_START_OFFSET, nodeStartMs);
        file.putLong(PROCESS_TICKS_OFFSET, process.startTicks());
        HistogramRegion.format(file, EngineHistogram.values().length);
    }

    static void publish(final AtomicBuffer file) {
        file.putLongRelease(MAGIC_OFFSET, MAGIC);
    }

    static boolean isPublished(final AtomicBuffer file) {
        return file.getLongVolatile(MAGIC_OFFSET) == MAGIC;
    }

    static int version(final DirectBuffer file) {
        return file.getInt(VERSION_OFFSET);
    }

    static int countersMax(final DirectBuffer file) {
        return file.getInt(COUNTERS_MAX_OFFSET);
    }

    static int errorLogLength(final DirectBuffer file) {
        return file.getInt(ERROR_LOG_LENGTH_OFFSET);
    }

    static int nodeId(final DirectBuffer file) {
        return file.getInt(NODE_ID_OFFSET);
    }

    static ProcessIdentity process(final DirectBuffer file) {
        return new ProcessIdentity(file.getLong(PID_OFFSET), file.getLong(PROCESS_START_OFFSET), file.getLong(PROCESS_TICKS_OFFSET));
    }

    static long nodeStartMs(final DirectBuffer file) {
        return file.getLong(NODE_START_OFFSET);
    }

    static UnsafeBuffer metaData(final DirectBuffer file, final int countersMax) {
        return new UnsafeBuffer(file, HEADER_LENGTH, countersMax * CountersReader.METADATA_LENGTH);
    }

    static UnsafeBuffer values(final DirectBuffer file, final int countersMax) {
        return new UnsafeBuffer(file, HEADER_LENGTH + countersMax * CountersReader.METADATA_LENGTH, countersMax * CountersReader.COUNTER_LENGTH);
    }

    static UnsafeBuffer errorLog(final DirectBuffer file, final int countersMax, final int errorLogLength) {
        final int offset = HEADER_LENGTH + countersMax * BYTES_PER_COUNTER;
        return new UnsafeBuffer(file, offset, errorLogLength);
    }

    static Consumer<MutableDirectBuffer> key(final int nodeId, final int agent) {
        return key -> {
            key.putInt(0, nodeId, ByteOrder.nativeOrder());
            key.putInt(4, agent, ByteOrder.nativeOrder());
        };
    }

    static AgentKind agent(final DirectBuffer key) {
        final int agent = key.getInt(4, ByteOrder.nativeOrder());
        return agent >= 0 && agent < AgentKind.values().length ? AgentKind.values()[agent] : null;
    }
}
