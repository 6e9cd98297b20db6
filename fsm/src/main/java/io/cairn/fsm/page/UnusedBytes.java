package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import java.util.BitSet;

/**
 * Zeroes the unused bytes of a page, so that it compresses well and deleted values are not written to disk. All other bytes keep their offsets, so
 * the result is equivalent to the original page. Use it only on copies of pages. Not thread-safe.
 *
 * @hidden
 */
public final class UnusedBytes {
    private final int pageSize;
    private final BitSet used;

    /** Creates an instance for pages of {@code pageSize} bytes. */
    public UnusedBytes(final int pageSize) {
        this.pageSize = pageSize;
        used = new BitSet(pageSize);
    }

    /**
     * Zeroes the free space and the dead heap bytes in the page copy at address {@code page}. A page whose header and slots are inconsistent is left
     * unchanged.
     */
    public void clear(final long page) {
        final int type = PageDescriptor.type(page);
        if (type == PageDescriptor.TYPE_OVERFLOW) {
            final int length = PageDescriptor.overflowLength(page);
            if (length > 0 && length < pageSize) {
                zero(page, PageDescriptor.HEADER_LENGTH + length, pageSize);
            }
        } else if ((type == PageDescriptor.TYPE_LEAF || type == PageDescriptor.TYPE_BRANCH) && markUsed(page)) {
            for (int from = used.nextClearBit(0); from < pageSize; ) {
                final int next = used.nextSetBit(from);
                final int to = next < 0 ? pageSize : next;
                zero(page, from, to);
                from = used.nextClearBit(to);
            }
        }
    }

    private boolean markUsed(final long page) {
        final int count = SlottedPage.count(page);
        used.clear();
        boolean isInside = mark(0, PageDescriptor.HEADER_LENGTH + count * PageDescriptor.SLOT_LENGTH) &&
            mark((int)(SlottedPage.prefixAddress(page) - page), SlottedPage.prefixLength(page));
        for (int i = 0; isInside && i < count; i++) {
            final long slot = SlottedPage.slot(page, i);
            isInside = mark(SlottedPage.heapOffset(slot), SlottedPage.entryLength(slot, SlottedPage.isLeaf(page)));
        }
        return isInside && used.cardinality() == SlottedPage.usedLength(page, pageSize);
    }

    private boolean mark(final int offset, final int length) {
        final boolean isInside = length >= 0 && length <= pageSize - offset;
        if (isInside) {
            used.set(offset, offset + length);
        }
        return isInside || length == 0;
    }

    private static void zero(final long page, final int from, final int to) {
        if (from < to) {
            UnsafeApi.setMemory(page + from, to - from, (byte)0);
        }
    }
}
