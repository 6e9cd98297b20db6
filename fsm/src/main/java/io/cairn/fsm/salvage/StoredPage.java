package io.cairn.fsm.salvage;

import io.cairn.fsm.page.PageDescriptor;

import java.nio.ByteBuffer;
import java.util.Arrays;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * A leaf or branch on the heap, with its keys decoded; docs/formats/pages.md has the layout. The readers in {@code fsm.page} need an arena, which
 * cannot be restored without the roots and the page index. Immutable.
 */
final class StoredPage {
    private static final int TYPE_OFFSET = 12;
    private static final int LEVEL_OFFSET = 13;
    private static final int COUNT_OFFSET = 16;
    private static final int PREFIX_LENGTH_OFFSET = 18;
    private static final int TREE_SIZE_OFFSET = 24;
    private static final int PIECE_LENGTH_OFFSET = 16;
    private static final int NEXT_OFFSET = 20;
    private static final int SLOT_LENGTH = 16;
    private static final int SLOT_ENTRY_OFFSET = 8;
    private static final int SLOT_SUFFIX_LENGTH_OFFSET = 10;
    private static final int SLOT_VALUE_OFFSET = 12;
    private static final int SECOND_HALF = 1 << 17;
    private static final int SPLIT_MAX = Integer.MIN_VALUE | 0x3FFFF;

    final int id;
    /** A key is null in a branch's first slot, and if the end of a long key is lost. */
    final byte[][] keys;
    private final ByteBuffer page;
    private final PageSource source;

    private StoredPage(final int id, final byte[] bytes, final PageSource source) {
        this.id = id;
        this.source = source;
        page = wrap(bytes);
        keys = new byte[page.getChar(COUNT_OFFSET)][];
        for (int i = level() == 0 ? 0 : 1; i < keys.length; i++) {
            keys[i] = decodeKey(slot(i));
        }
    }

    /** Returns null for a lost page or an overflow page. */
    static StoredPage of(final int id, final byte[] bytes, final PageSource source) {
        return bytes == null || bytes[TYPE_OFFSET] == PageDescriptor.TYPE_OVERFLOW ? null : new StoredPage(id, bytes, source);
    }

    int level() {
        return page.get(LEVEL_OFFSET);
    }

    long treeSize() {
        return page.getLong(TREE_SIZE_OFFSET);
    }

    int child(final int index) {
        return page.getInt(slot(index) + SLOT_VALUE_OFFSET);
    }

    /** Returns the last slot whose key is at most the given one, or 0. Returns {@code ifUnknown} if a lost key leaves that open. */
    int floorSlot(final byte[] key, final int ifUnknown) {
        int low = 0;
        int high = keys.length - 1;
        while (low < high) {
            final int middle = (low + high + 1) >>> 1;
            if (keys[middle] == null) {
                return ifUnknown;
            }
            if (Arrays.compareUnsigned(keys[middle], key) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Narrows the page's range to that of a branch's child, or of a leaf's unknown key, by the nearest keys that are known. */
    KeySpan boundsOf(final int index, final KeySpan own) {
        int lower = index;
        while (lower >= 0 && keys[lower] == null) {
            lower--;
        }
        int upper = index + 1;
        while (upper < keys.length && keys[upper] == null) {
            upper++;
        }
        final KeySpan below = upper == keys.length ? own : own.before(keys[upper]);
        if (lower < 0) {
            return below;
        }
        return level() == 0 ? below.after(keys[lower]) : below.startingAt(keys[lower]);
    }

    /** Returns a leaf's value, or null if one of its pages is lost. */
    byte[] value(final int index) {
        final int slot = slot(index);
        final int form = page.getInt(slot + SLOT_VALUE_OFFSET);
        final int at = page.getChar(slot + SLOT_ENTRY_OFFSET) + Math.max(0, page.getChar(slot + SLOT_SUFFIX_LENGTH_OFFSET) - Long.BYTES);
        if (form >= 0) {
            return form == 0 ? new byte[0] : Arrays.copyOfRange(page.array(), at, at + form);
        }
        if (form > SPLIT_MAX) {
            return readChain(page.getInt(at), 0, new byte[~form], 0, ~form);
        }
        final int pagedLength = page.getInt(at + Integer.BYTES);
        final byte[] value = new byte[pagedLength + (form & 0xFFFF) - Long.BYTES];
        page.get(at + Long.BYTES, value, pagedLength, value.length - pagedLength);
        final int skipped = (form & SECOND_HALF) == 0 ? 0 : (page.capacity() - PageDescriptor.HEADER_LENGTH) / 2;
        return readChain(page.getInt(at), skipped, value, 0, pagedLength);
    }

    private byte[] decodeKey(final int slot) {
        final int prefix = page.getChar(PREFIX_LENGTH_OFFSET);
        final int suffix = page.getChar(slot + SLOT_SUFFIX_LENGTH_OFFSET);
        final byte[] key = new byte[prefix + suffix];
        page.get(page.capacity() - prefix, key, 0, prefix);
        for (int i = 0; i < Math.min(suffix, Long.BYTES); i++) {
            key[prefix + i] = page.get(slot + Long.BYTES - 1 - i);
        }
        if (suffix > Long.BYTES) {
            page.get(page.getChar(slot + SLOT_ENTRY_OFFSET), key, prefix + Long.BYTES, suffix - Long.BYTES);
        }
        final int shortMax = PageDescriptor.keyLengthMax(page.capacity());
        if (key.length <= shortMax) {
            return key;
        }
        final int length = shortMax + wrap(key).getInt(shortMax + Integer.BYTES);
        return readChain(wrap(key).getInt(shortMax), 0, Arrays.copyOf(key, length), shortMax, length);
    }

    /** Fills a part of the target from overflow pages, and returns it; null if a page is lost. */
    private byte[] readChain(final int firstId, final int skipped, final byte[] target, final int from, final int to) {
        int pageId = firstId;
        int filled = from;
        while (filled < to) {
            final byte[] bytes = source.read(pageId);
            final int length = bytes == null ? 0 : Math.min(to - filled, wrap(bytes).getInt(PIECE_LENGTH_OFFSET) - skipped);
            if (length <= 0) {
                return null;
            }
            System.arraycopy(bytes, PageDescriptor.HEADER_LENGTH + skipped, target, filled, length);
            filled += length;
            pageId = wrap(bytes).getInt(NEXT_OFFSET);
        }
        return target;
    }

    private static int slot(final int index) {
        return PageDescriptor.HEADER_LENGTH + index * SLOT_LENGTH;
    }

    static ByteBuffer wrap(final byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(LITTLE_ENDIAN);
    }
}
