package io.cairn.engine.status.layout;

import io.cairn.telemetry.LatencyHistogram;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersReader;

/**
 * The histograms in the header of the counters file. Earlier versions leave these bytes zero and do not read them. They refuse a file of any other
 * length, which is why the buckets are not counters.
 * <pre>
 *   offset  length
 *      256       8  magic; other buckets would need another one
 *      264       8  number of histograms, at most 6
 *      272     584  histogram 0: the sum in ns as a double, then the count of each of the 72 buckets of {@link LatencyHistogram}
 *      856     584  histogram 1, and so on
 * </pre>
 * Writer: the monitor. Values are written and read one by one.
 */
public final class HistogramRegion {
    /** Of the header of the counters file, which the counters' metadata follows. */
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

    /** Before the file is published. */
    public static void format(final AtomicBuffer file, final int histograms) {
        if (histograms > HISTOGRAMS_MAX) {
            throw new IllegalArgumentException(histograms + " histograms do not fit the header of the counters file");
        }
        file.putLong(MAGIC_OFFSET, MAGIC);
        file.putLong(COUNT_OFFSET, histograms);
    }

    /** @return the region before the reader's counters, valid as long as they are; it has no histograms if they are not those of a node. */
    public static HistogramRegion of(final CountersReader reader) {
        final AtomicBuffer metaData = reader.metaDataBuffer();
        final boolean hasHeader = metaData.byteBuffer() != null && metaData.wrapAdjustment() == HEADER_LENGTH;
        return new HistogramRegion(hasHeader ? new UnsafeBuffer(metaData.byteBuffer(), 0, HEADER_LENGTH) : new UnsafeBuffer(new byte[FIRST_OFFSET]));
    }

    /** @return false also in a file of an earlier version. */
    public boolean has(final int id) {
        return header.getLong(MAGIC_OFFSET) == MAGIC && id < Math.min(HISTOGRAMS_MAX, header.getLong(COUNT_OFFSET));
    }

    public void write(final int id, final LatencyHistogram histogram) {
        for (int bucket = 0; bucket < LatencyHistogram.BUCKETS; bucket++) {
            header.putLongRelease(countOffset(id, bucket), histogram.count(bucket));
        }
        header.putLongRelease(sumOffset(id), Double.doubleToRawLongBits(histogram.sumNs()));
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
