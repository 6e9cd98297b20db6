package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.PageBitmap;

/** The slots and checksums of the pages that a chain takes from one element. Stays usable after the chain is closed. One thread at a time. */
public final class PagePlaces {
    /** Told where a page is. */
    @FunctionalInterface
    public interface PlaceConsumer {
        void onPage(int pageId, int slot, int checksum);
    }

    private final PageBitmap assigned;
    private final PageBitmap stored;
    private final int[] checksums;
    private final boolean isDense;
    /** For each word of the bitmaps, the number of stored pages before it; valid up to {@link #rankedWord}. */
    private final int[] ranks;
    private int rankedWord;

    PagePlaces(final PageBitmap assigned, final PageBitmap stored, final int[] checksums, final boolean isDense) {
        this.assigned = assigned;
        this.stored = stored;
        this.checksums = checksums;
        this.isDense = isDense;
        ranks = new int[PageBitmap.wordCount(assigned.pageCount())];
    }

    public int count() {
        return assigned.cardinality();
    }

    /** Gives the pages with ids from {@code from} to below {@code to}, in order. Both are multiples of 64, or beyond the last page. */
    public void forEach(final int from, final int to, final PlaceConsumer consumer) {
        final int end = Math.min(ranks.length, PageBitmap.wordCount(to));
        for (; rankedWord < end - 1; rankedWord++) {
            ranks[rankedWord + 1] = ranks[rankedWord] + Long.bitCount(stored.word(rankedWord));
        }
        for (int word = from / Long.SIZE; word < end; word++) {
            for (long rest = assigned.word(word); rest != 0; rest &= rest - 1) {
                final int pageId = word * Long.SIZE + Long.numberOfTrailingZeros(rest);
                final int rank = ranks[word] + Long.bitCount(stored.word(word) & Long.lowestOneBit(rest) - 1);
                consumer.onPage(pageId, isDense ? rank : pageId, checksums[rank]);
            }
        }
    }
}
