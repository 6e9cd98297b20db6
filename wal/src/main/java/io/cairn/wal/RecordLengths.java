package io.cairn.wal;

/**
 * Decides whether the log's records are so long that preparing pages for them costs more than it saves. Preparing costs by the byte, and a page that
 * is not prepared costs by the record, so the mean length decides. The {@link SegmentAllocator}'s thread derives it from the published positions,
 * which costs an append nothing. The answer affects only speed.
 */
final class RecordLengths {
    /** From this mean length on, a {@code pwrite} for each record is cheaper than zeroing and mapping its pages. */
    static final int LONG_BYTES = 32 << 10;
    /** The same if commits wait for fsyncs, each of which also writes metadata unless its blocks were zeroed. */
    static final int LONG_SYNCED_BYTES = 256 << 10;

    private final boolean isEnabled;
    private final int longBytes;
    private final long surplusOnBytes;
    private final long surplusMaxBytes;
    private long bytes;
    private long index;
    /** The sum of each record's length less {@link #longBytes}, kept within plus and minus {@link #surplusMaxBytes}. */
    private long surplusBytes;
    private long meanBytes;
    private volatile boolean areLong;

    RecordLengths(final WalContext context) {
        isEnabled = context.adaptsToLongRecords();
        longBytes = context.acknowledgesUnforced() ? LONG_BYTES : LONG_SYNCED_BYTES;
        surplusOnBytes = context.segmentBytesMin() / 2;
        surplusMaxBytes = context.segmentBytes();
    }

    void start(final long publishedBytes, final long publishedIndex) {
        bytes = publishedBytes;
        index = publishedIndex;
    }

    /** Between two changes of the answer to true lies at least a full segment of long records, so a mixed load does not make it flap. */
    void update(final long publishedBytes, final long publishedIndex) {
        final long addedBytes = Math.max(0, publishedBytes - bytes);
        final long count = Math.max(0, publishedIndex - index);
        start(publishedBytes, publishedIndex);
        meanBytes = count == 0 ? meanBytes : addedBytes / count;
        surplusBytes = Math.max(-surplusMaxBytes, Math.min(surplusMaxBytes, surplusBytes + addedBytes - count * longBytes));
        if (areLong ? surplusBytes == -surplusMaxBytes : isEnabled && surplusBytes >= surplusOnBytes) {
            areLong = !areLong;
        }
    }

    /** Any thread may call this. */
    boolean areLong() {
        return areLong;
    }

    /** Returns the mean length of the latest records while they {@linkplain #areLong are long}, and otherwise 0. */
    long longMeanBytes() {
        return areLong ? meanBytes : 0;
    }

    /** Returns true if so many records of so many bytes count as long, so that an earlier run may not have zeroed their segment. */
    boolean areLong(final long totalBytes, final long count) {
        return isEnabled && count > 0 && totalBytes >= count * longBytes;
    }
}
