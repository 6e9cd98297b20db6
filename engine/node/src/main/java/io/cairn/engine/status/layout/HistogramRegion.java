package io.cairn.engine.status.layout;

import io.cairn.telemetry.LatencyHistogram;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersReader;

/**
 * The latency histograms in the header of the counters file. Older releases leave these bytes zero and ignore them. The buckets are not stored as
 * counters, because those releases reject a file of any other length.
 *
 * <pre>
 *   offset  length
 *      256       8  magic; must change if the buckets change
 *      264       8  number of histograms, at most 6
 *      272     584  histogram 0: the sum in ns as a double, then the count of each of the 72 buckets of {@link LatencyHistogram}
 *      856     584  histogram 1, and so on
 * </pre>
 *
 * <p>Only the monitor writes this region. Each value is read and written atomically, but a whole histogram is not.
 */
public final class HistogramRegion {
    /** The length of the counters file's header, which is followed by the counter metadata. */
    public static final int HEADER_LENGTH = 4096;

    private static final long MAGIC = 0x31_54_53_49_48_4e_52_43L;
    private static final int MAGIC_OFFSET = 256;
    private static final int COUNT_OFFSET = 264;
    private static final int FIRST_OFFSET = 272;
    private static final int HISTOGRAM_LENGTH = (1 + LatencyHistogram.BUCKETS) * Long.BYTES;
    private static final int HISTOGRAMS_MAX = (HEADER_LENGTH - FIRST_OFFSET) / HISTOGRAM_LENGTH;

    private final AtomicBuffer header;

    private HistogramRegion(final AtomicBuffer header) {
        this.header = header;
    }

    /** Initialises the region. Call before the file is published. */
    public static void format(final AtomicBuffer file, final int histograms) {
        if (histograms > HISTOGRAMS_MAX) {
            throw new IllegalArgumentException(histograms + " histograms do not fit the header of the counters file");
        }
        file.putLong(MAGIC_OFFSET, MAGIC);
        file.putLong(COUNT_OFFSET, histograms);
    }

    /** Returns the region that precedes the reader's counters, valid while they are mapped. It has no histograms unless the counters are a node's. */
    public static HistogramRegion of(final CountersReader reader) {
        final AtomicBuffer metaData = reader.metaDataBuffer();
        final boolean hasHeader = metaData.byteBuffer() != null && metaData.wrapAdjustment() == HEADER_LENGTH;
        return new HistogramRegion(hasHeader ? new UnsafeBuffer(metaData.byteBuffer(), 0, HEADER_LENGTH) : new UnsafeBuffer(new byte[FIRST_OFFSET]));
    }

    /** Returns true if the file has this histogram. Files of older releases have none. */
    public boolean has(final int id) {
        return header.getLong(MAGIC_OFFSET) == MAGIC && id < Math.min(HISTOGRAMS_MAX, header.getLong(COUNT_OFFSET));
    }

    public void write(final int id, final LatencyHistogram histogram) {
        for (int bucket = 0; bucket < LatencyHistogram.BUCKETS; bucket++) {
            writeIfChanged(countOffset(id, bucket), histogram.count(bucket));
        }
        writeIfChanged(sumOffset(id), Double.doubleToRawLongBits(histogram.sumNs()));
    }

    private void writeIfChanged(final int offset, final long value) {
        if (header.getLong(offset) != value) {
            header.putLongRelease(offset, value);
        }
    }

    public long count(final int id, final int bucket) {
        return header.getLongVolatile(countOffset(id, bucket));
    }

    public double sumNs(final int id) {
        return Double.longBitsToDouble(header.getLongVolatile(sumOffset(id)));
    }

    private static int sumOffset(final int id) {
        return FIRST_OFFSET + id * HISTOGRAM_LENGTH;
    }

    private static int countOffset(final int id, final int bucket) {
        return sumOffset(id) + (1 + bucket) * Long.BYTES;
    }
}
