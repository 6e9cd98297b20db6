package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.LocationConsumer;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;

/** The file locations and checksums of the pages that a chain reads from one snapshot. It stays usable after the chain is closed. Not thread-safe. */
public final class StoredLocations implements AutoCloseable {
    /** The number of bitmap words between two checkpoints, called marks, at which an iteration can start. */
    private static final int WORDS_PER_MARK = 8;

    private final PageBitmap assigned;
    private final PageIndex index;
    /** For each mark, the number of stored pages before it and the total length of their records. Computed lazily, up to {@link #lastMark}. */
    private final int[] ranks;
    private final long[] offsets;
    private int lastMark;

    StoredLocations(final PageBitmap assigned, final PageIndex index) {
        this.assigned = assigned;
        this.index = index;
        ranks = new int[PageBitmap.wordCount(assigned.pageCount()) / WORDS_PER_MARK + 1];
        offsets = new long[ranks.length];
    }

    public int count() {
        return assigned.cardinality();
    }

    /** Visits the pages with ids in the range [from, to) in order. Each bound must be a multiple of 512 or beyond the last page. */
    public void forEach(final int from, final int to, final LocationConsumer consumer) {
        if (from >= assigned.pageCount() || count() == 0) {
            return;
        }
        final int mark = from / Long.SIZE / WORDS_PER_MARK;
        for (; lastMark < mark; lastMark++) {
            int rank = ranks[lastMark];
            for (int word = lastMark * WORDS_PER_MARK; word < (lastMark + 1) * WORDS_PER_MARK; word++) {
                rank += Long.bitCount(index.stored().word(word));
            }
            ranks[lastMark + 1] = rank;
            offsets[lastMark + 1] = offsets[lastMark] + index.lengthBytes(ranks[lastMark], rank);
        }
        int rank = ranks[mark];
        long offset = offsets[mark];
        final int end = PageBitmap.wordCount(Math.min(to, assigned.pageCount()));
        for (int word = mark * WORDS_PER_MARK; word < end; word++) {
            for (long rest = index.stored().word(word); rest != 0; rest &= rest - 1, rank++) {
                final int pageId = word * Long.SIZE + Long.numberOfTrailingZeros(rest);
                if ((assigned.word(word) & Long.lowestOneBit(rest)) != 0) {
                    consumer.onPage(pageId, index.location(pageId, rank, offset), index.checksum(rank));
                }
                offset += PageRecord.length(index.entry(rank));
            }
        }
    }

    @Override
    public void close() {
        index.close();
    }
}
