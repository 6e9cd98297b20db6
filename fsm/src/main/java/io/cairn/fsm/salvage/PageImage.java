package io.cairn.fsm.salvage;

import io.cairn.fsm.page.PageDescriptor;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;

import static io.cairn.fsm.page.PageDescriptor.CATALOG_NAME_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.CATALOG_NEXT_ID_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.CATALOG_ROOT_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.COUNT_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.LEVEL_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.OVERFLOW_LENGTH_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.OVERFLOW_NEXT_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.PREFIX_LENGTH_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.SLOT_HEAP_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.SLOT_SUFFIX_LENGTH_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.SLOT_VALUE_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.SPLIT_HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.TREE_SIZE_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.TYPE_OFFSET;
import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;

/** Decodes a leaf or branch on the heap. The readers in {@code fsm.page} need an arena, which cannot be restored if pages are lost. Immutable. */
final class PageImage {
    private final ByteBuffer page;
    private final IntFunction<byte[]> pages;

    /**
     * A row of the catalog.
     *
     * @param nextTableId a lower bound on the id of the next new table.
     */
    record CatalogRow(int tableId, String name, int rootId, int nextTableId) {
        /** Decodes a row. That with the id 0 is not a table. */
        static CatalogRow of(final byte[] key, final byte[] value) {
            final int id = ByteBuffer.wrap(key).getInt();
            return new CatalogRow(
                id, new String(value, CATALOG_NAME_OFFSET, value.length - CATALOG_NAME_OFFSET, UTF_8),
                wrap(value).getInt(CATALOG_ROOT_OFFSET), id == 0 ? wrap(value).getInt(CATALOG_NEXT_ID_OFFSET) : id + 1);
        }
    }

    /** @param pages returns an overflow page by its id, or null if it is lost. */
    PageImage(final byte[] bytes, final IntFunction<byte[]> pages) {
        this.pages = pages;
        page = wrap(bytes);
    }

    /** Returns true for a page that is neither a leaf nor a branch. */
    static boolean isOverflow(final byte[] bytes) {
        return bytes[TYPE_OFFSET] == PageDescriptor.TYPE_OVERFLOW;
    }

    int count() {
        return page.getChar(COUNT_OFFSET);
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

    /** Returns a leaf's value, or null if one of its pages is lost. */
    byte[] value(final int index) {
        final int slot = slot(index);
        final int form = page.getInt(slot + SLOT_VALUE_OFFSET);
        final int at = page.getChar(slot + SLOT_HEAP_OFFSET) + Math.max(0, page.getChar(slot + SLOT_SUFFIX_LENGTH_OFFSET) - Long.BYTES);
        if (form >= 0) {
            return form == 0 ? new byte[0] : Arrays.copyOfRange(page.array(), at, at + form);
        }
        if (!PageDescriptor.isSplitValue(form)) {
            return readChain(page.getInt(at), 0, new byte[~form], 0, ~form);
        }
        final int pagedLength = page.getInt(at + Integer.BYTES);
        final byte[] value = new byte[pagedLength + PageDescriptor.valueTailLength(form)];
        page.get(at + SPLIT_HEADER_LENGTH, value, pagedLength, value.length - pagedLength);
        final int skipped = PageDescriptor.valuePagedOffset(form, page.capacity());
        return readChain(page.getInt(at), skipped, value, 0, pagedLength);
    }

    /** Returns a slot's key, or null if the end of a long key is lost. */
    byte[] key(final int index) {
        final int slot = slot(index);
        final int prefix = page.getChar(PREFIX_LENGTH_OFFSET);
        final int suffix = page.getChar(slot + SLOT_SUFFIX_LENGTH_OFFSET);
        final byte[] key = new byte[prefix + suffix];
        page.get(page.capacity() - prefix, key, 0, prefix);
        for (int i = 0; i < Math.min(suffix, Long.BYTES); i++) {
            key[prefix + i] = page.get(slot + Long.BYTES - 1 - i);
        }
        if (suffix > Long.BYTES) {
            page.get(page.getChar(slot + SLOT_HEAP_OFFSET), key, prefix + Long.BYTES, suffix - Long.BYTES);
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
            final byte[] bytes = pages.apply(pageId);
            final int length = bytes == null ? 0 : Math.min(to - filled, wrap(bytes).getInt(OVERFLOW_LENGTH_OFFSET) - skipped);
            if (length <= 0) {
                return null;
            }
            System.arraycopy(bytes, PageDescriptor.HEADER_LENGTH + skipped, target, filled, length);
            filled += length;
            pageId = wrap(bytes).getInt(OVERFLOW_NEXT_OFFSET);
        }
        return target;
    }

    private static int slot(final int index) {
        return PageDescriptor.HEADER_LENGTH + index * SLOT_LENGTH;
    }

    private static ByteBuffer wrap(final byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(LITTLE_ENDIAN);
    }
}
