package io.cairn.fsm.page;

import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;

/**
 * Chooses the position at which a full page is split. Positions include the entry being inserted, and entries before the split point stay in the left
 * page. Owned by the writer thread.
 *
 * <p>Keys often form groups with a common prefix, such as a tenant id. A page that spans two groups has a short prefix and many equal heads, which
 * forces searches to compare key tails. Such a page is split at the group boundary if that is near its middle (Bayer and Unterauer, <i>Prefix
 * B-Trees</i>, 1977).
 */
final class SplitPoint {
    private static final int LARGER_HALF_PERCENT_MAX = 75;

    private final int pageSize;
    private long page;
    private int index;
    private int pendingLength;
    private long pendingHead;
    private int pendingSuffixLength;

    SplitPoint(final int pageSize) {
        this.pageSize = pageSize;
    }

    /**
     * Returns the split point for inserting a key into a full page. A key that lacks the page prefix sorts before or after all others, and gets a
     * page of its own.
     *
     * @param isAscending true if the next keys will probably follow this one directly, as at the right edge of the tree. The page is then split next
     *     to the key, so that the left page is filled and the higher keys are out of the way.
     */
    int choose(final long fullPage, final boolean isAscending, final int pendingIndex, final KeyBuffer key, final int inlineBytes) {
        page = fullPage;
        index = pendingIndex;
        final int first = SlottedPage.firstKey(page);
        final int count = SlottedPage.count(page);
        final int prefix = SlottedPage.prefixLength(page);
        if (!key.startsWith(SlottedPage.prefixAddress(page), prefix)) {
            PageStateException.check(index == first || index == count, "a key without the page's prefix is not at its edge");
            return index == count ? count : 1;
        }
        if (index == count && isAscending) {
            return first == 0 || count < 4 ? count : count - 1;
        }

        pendingLength = PageEditor.neededBytes(key.length, prefix, inlineBytes);
        pendingHead = key.head(prefix);
        pendingSuffixLength = key.length - prefix;
        final int roomLength = pageSize - HEADER_LENGTH - prefix;
        if (isAscending && length(0, index + 1) <= roomLength) {
            return index + 1;
        }
        if (isAscending && length(index, count + 1) <= roomLength) {
            return index;
        }
        final int margin = first == 0 || count < 3 ? 1 : 2;
        return best(margin, count + 1 - margin, roomLength);
    }

    private int length(final int from, final int to) {
        int total = 0;
        for (int entry = from; entry < to; entry++) {
            total += length(entry);
        }
        return total;
    }

    private int best(final int from, final int to, final int roomLength) {
        final int total = length(0, SlottedPage.count(page) + 1);
        final int largerMax = Math.min(roomLength, total * LARGER_HALF_PERCENT_MAX / 100);

        int best = from;
        int bestCost = Integer.MAX_VALUE;
        int left = 0;
        for (int point = 1; point <= to; point++) {
            left += length(point - 1);
            final int larger = Math.max(left, total - left);
            final int cost = larger <= largerMax && hasShortSeparator(point) ? larger : larger + total;
            if (point >= from && cost < bestCost) {
                best = point;
                bestCost = cost;
            }
        }
        return best;
    }

    /** Returns true if splitting at this point yields a separator that fits in a slot's eight-byte head. */
    private boolean hasShortSeparator(final int point) {
        if (SlottedPage.isLeaf(page)) {
            return head(point - 1) != head(point);
        }
        return (point == index ? pendingSuffixLength : SlottedPage.suffixLength(slot(point))) <= Long.BYTES;
    }

    private long head(final int entry) {
        return entry == index ? pendingHead : SlottedPage.head(slot(entry));
    }

    private int length(final int entry) {
        return entry == index ? pendingLength : SLOT_LENGTH + SlottedPage.entryLength(slot(entry), SlottedPage.isLeaf(page));
    }

    private long slot(final int entry) {
        return SlottedPage.slot(page, entry < index ? entry : entry - 1);
    }
}
