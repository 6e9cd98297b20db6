package io.cairn.fsm.page;

import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;

import static io.cairn.fsm.page.LeafValues.inlineLength;
import static io.cairn.fsm.page.PageDescriptor.COUNT_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.DEAD_BYTES_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.HEAP_TOP_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.PREFIX_LENGTH_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.PREFIX_OFFSET_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;
import static io.cairn.fsm.page.SlottedPage.count;
import static io.cairn.fsm.page.SlottedPage.deadBytes;
import static io.cairn.fsm.page.SlottedPage.entryLength;
import static io.cairn.fsm.page.SlottedPage.firstKey;
import static io.cairn.fsm.page.SlottedPage.head;
import static io.cairn.fsm.page.SlottedPage.heapEnd;
import static io.cairn.fsm.page.SlottedPage.heapOffset;
import static io.cairn.fsm.page.SlottedPage.heapTop;
import static io.cairn.fsm.page.SlottedPage.isLeaf;
import static io.cairn.fsm.page.SlottedPage.prefixLength;
import static io.cairn.fsm.page.SlottedPage.slot;
import static io.cairn.fsm.page.SlottedPage.suffixLength;
import static io.cairn.fsm.page.SlottedPage.tailLength;
import static io.cairn.fsm.page.SlottedPage.usedLength;
import static io.cairn.fsm.page.SlottedPage.value;

/**
 * Modifies the slots and heap of leaves and branches in the current epoch. Long keys are passed in their stored form (see {@link LongKeys}). Each
 * arena has one editor, which holds the scratch page used to rebuild pages. Owned by the writer thread.
 */
final class PageEditor {
    /** The minimum length in bytes at which a common key prefix is worth storing separately. */
    private static final int PREFIX_LENGTH_MIN = 4;

    final PageFormat format = new PageFormat();

    private final int pageSize;
    private final ByteBuffer scratchBuffer;
    private final long scratch;
    private final KeyBuffer firstKey;
    private final KeyBuffer lastKey;

    PageEditor(final int pageSize) {
        this.pageSize = pageSize;
        scratchBuffer = BufferUtil.allocateDirectAligned(pageSize, 64);
        scratch = BufferUtil.address(scratchBuffer);
        firstKey = new KeyBuffer(PageDescriptor.keyLengthMax(pageSize));
        lastKey = new KeyBuffer(PageDescriptor.keyLengthMax(pageSize));
    }

    /**
     * Prepares a page for inserting a key: shortens the page prefix until the key matches it, and compacts the heap if necessary. Returns false if
     * the entry does not fit and the page must be split.
     */
    boolean prepare(final long page, final KeyBuffer key, final int inlineBytes) {
        final int prefix = prefixLength(page);
        if (prefix != 0 && !key.startsWith(SlottedPage.prefixAddress(page), prefix)) {
            final int target = count(page) <= firstKey(page) ? 0 : prefixLengthWith(page, key);
            if (lengthWithPrefix(page, target) + neededBytes(key.length, target, inlineBytes) > pageSize) {
                return false;
            }
            layOut(page, target);
        }
        final int needed = neededBytes(key.length, prefixLength(page), inlineBytes);
        final int contiguous = heapTop(page) - HEADER_LENGTH - count(page) * SLOT_LENGTH;
        if (needed <= contiguous) {
            return true;
        }
        if (needed > contiguous + deadBytes(page)) {
            return false;
        }
        layOut(page, prefixLength(page));
        return true;
    }

    /**
     * Inserts a key at a slot index, after {@link #prepare} has made room. Returns the address at which the caller must write the value's inline
     * bytes.
     */
    long insertAt(final long page, final int index, final KeyBuffer key, final int value, final int inlineBytes) {
        final int prefix = prefixLength(page);
        final int suffix = key.length - prefix;
        final int tail = tailLength(suffix);
        final int top = heapTop(page) - tail - inlineBytes;
        final int count = count(page);
        PageStateException.check(HEADER_LENGTH + (count + 1) * SLOT_LENGTH <= top && index <= count, "no room was prepared");
        final long slot = slot(page, index);
        if (index < count) {
            UnsafeApi.copyMemory(slot, slot + SLOT_LENGTH, (count - index) << 4);
        }
        writeSlot(slot, key.head(prefix), top, suffix, value);
        Bytes.copy(key.bytes, Bytes.ARRAY_BASE + prefix + 8, null, page + top, tail);
        header(page, count + 1, top, deadBytes(page));
        return page + top + tail;
    }

    /**
     * Replaces a separator key in a branch in place. Returns false, without modifying the page, if the new key needs more space or lacks the page
     * prefix.
     */
    boolean replaceKey(final long page, final int index, final KeyBuffer key) {
        final int prefix = prefixLength(page);
        final long slot = slot(page, index);
        final int tail = tailLength(key.length - prefix);
        final int freed = tailLength(suffixLength(slot)) - tail;
        if (freed < 0 || !key.startsWith(SlottedPage.prefixAddress(page), prefix)) {
            return false;
        }
        writeSlot(slot, key.head(prefix), heapOffset(slot), key.length - prefix, value(slot));
        Bytes.copy(key.bytes, Bytes.ARRAY_BASE + prefix + 8, null, page + heapOffset(slot), tail);
        addDead(page, freed);
        return true;
    }

    /** Inserts the first slot of an empty branch, which has a child but no key. */
    void insertFirstChild(final long page, final int child) {
        PageStateException.check(count(page) == 0, "the first child comes first");
        writeSlot(slot(page, 0), 0L, heapTop(page), 0, child);
        header(page, 1, heapTop(page), deadBytes(page));
    }

    /** Removes {@code removed} slots, starting at {@code index}. If a branch loses slot 0, the key of its new first slot is discarded. */
    void remove(final long page, final int index, final int removed) {
        final boolean leaf = isLeaf(page);
        final int count = count(page);
        PageStateException.check(index >= 0 && removed > 0 && index + removed <= count, "slots to remove are out of range");
        int dead = deadBytes(page);
        final long from = slot(page, index);
        for (int i = 0; i < removed; i++) {
            dead += entryLength(from + ((long)i << 4), leaf);
        }
        final int moved = (count - index - removed) << 4;
        if (moved > 0) {
            UnsafeApi.copyMemory(from + ((long)removed << 4), from, moved);
        }
        final int remaining = count - removed;
        if (!leaf && index == 0 && remaining > 0) {
            dead += entryLength(from, false);
            writeSlot(from, 0L, heapTop(page), 0, value(from));
        }
        if (remaining == 0) {
            clear(page);
        } else {
            header(page, remaining, heapTop(page), dead);
        }
    }

    /** Records that {@code length} more bytes of the page's heap are unused and can be reclaimed by compaction. */
    void addDead(final long page, final int length) {
        header(page, count(page), heapTop(page), deadBytes(page) + length);
    }

    /**
     * Appends a range of entries from {@code source} to {@code target}. The pages may have different prefixes, but every appended key must start with
     * the target's prefix.
     */
    void append(final long source, final int from, final int to, final long target) {
        final boolean leaf = isLeaf(source);
        if (prefixLength(source) == prefixLength(target)) {
            appendSamePrefix(source, from, to, leaf, target);
            return;
        }
        for (int i = from; i < to; i++) {
            final long slot = slot(source, i);
            if (!leaf && i == 0) {
                insertFirstChild(target, value(slot));
            } else {
                SlottedPage.copyKey(source, i, lastKey);
                final int inlineBytes = leaf ? inlineLength(value(slot)) : 0;
                final long inline = insertAt(target, count(target), lastKey, value(slot), inlineBytes);
                Bytes.copy(null, SlottedPage.valueAddress(source, slot), null, inline, inlineBytes);
            }
        }
    }

    private void appendSamePrefix(final long source, final int from, final int to, final boolean leaf, final long target) {
        int count = count(target);
        int top = heapTop(target);
        for (int i = from; i < to; i++) {
            final long slot = slot(source, i);
            final int entryLength = entryLength(slot, leaf);
            top -= entryLength;
            PageStateException.check(HEADER_LENGTH + (count + 1) * SLOT_LENGTH <= top, "a page overflows while it is laid out");
            writeSlot(slot(target, count), head(slot), top, suffixLength(slot), value(slot));
            Bytes.copy(null, source + heapOffset(slot), null, target + top, entryLength);
            count++;
        }
        header(target, count, top, deadBytes(target));
    }

    /** Removes all but the first {@code count} slots and compacts the heap. */
    void truncate(final long page, final int count) {
        copyToScratch(page);
        clear(page);
        append(scratch, 0, count, page);
    }

    /** Copies the key prefix of {@code source} to an empty page. */
    void inheritPrefix(final long page, final long source) {
        PageStateException.check(count(page) == 0, "the prefix of a page with slots cannot be set");
        final int prefix = prefixLength(source);
        Bytes.copy(null, SlottedPage.prefixAddress(source), null, page + pageSize - prefix, prefix);
        prefixAtEnd(page, prefix);
    }

    /**
     * Extends the page prefix to the longest one that the page's keys share with {@code key}. Returns false, without modifying the page, if the
     * prefix would grow too little or the page would need more space.
     */
    boolean adoptPrefix(final long page, final KeyBuffer key) {
        final int first = firstKey(page);
        final int count = count(page);
        if (count - first < 2) {
            return false;
        }
        SlottedPage.copyKey(page, first, firstKey);
        SlottedPage.copyKey(page, count - 1, lastKey);
        final int common = Math.min(firstKey.commonPrefixLength(lastKey), firstKey.commonPrefixLength(key));
        final int prefix = prefixLength(page);
        if (common < prefix + PREFIX_LENGTH_MIN || lengthWithPrefix(page, common) > lengthWithPrefix(page, prefix)) {
            return false;
        }
        layOut(page, common);
        return true;
    }

    /** Shortens the page prefix to {@code prefix} bytes. The caller must check with {@link #lengthWithPrefix} that the entries will still fit. */
    void shortenPrefix(final long page, final int prefix) {
        if (prefix < prefixLength(page)) {
            layOut(page, prefix);
        }
    }

    /** Returns the number of bytes that two adjacent siblings would occupy if they were merged into one page. */
    int mergedLength(final long left, final long right, final KeyBuffer separator) {
        final int prefix = mergedPrefix(left, right, separator);
        final int separatorNeed = isLeaf(left) ? 0 : tailLength(separator.length - prefix);
        return lengthWithPrefix(left, prefix) + lengthWithPrefix(right, prefix) - HEADER_LENGTH - prefix + separatorNeed;
    }

    /**
     * Appends all entries of the right page to the left page. When merging branches, the parent's separator becomes the key of the right page's first
     * child.
     */
    void merge(final long left, final long right, final KeyBuffer separator) {
        final int prefix = mergedPrefix(left, right, separator);
        final int leftCount = count(left);
        copyToScratch(left);
        setPrefix(left, firstKey, prefix);
        append(scratch, 0, leftCount, left);
        if (isLeaf(left)) {
            append(right, 0, count(right), left);
        } else {
            insertAt(left, count(left), separator, SlottedPage.child(right, 0), 0);
            append(right, 1, count(right), left);
        }
    }

    private int mergedPrefix(final long left, final long right, final KeyBuffer separator) {
        boundingKey(left, firstKey(left), separator, firstKey);
        boundingKey(right, count(right) - 1, separator, lastKey);
        return usefulPrefixLength(firstKey.commonPrefixLength(lastKey));
    }

    /** Copies a slot's key into {@code key}. Uses the separator instead if the slot has no key, as in an empty leaf or a branch with one child. */
    private static void boundingKey(final long page, final int index, final KeyBuffer separator, final KeyBuffer key) {
        if (index < count(page) && index >= firstKey(page)) {
            SlottedPage.copyKey(page, index, key);
        } else {
            key.set(separator, separator.length);
        }
    }

    /** Returns the number of bytes, including the header, that a page would occupy with a prefix of the given length. */
    int lengthWithPrefix(final long page, final int prefix) {
        final int current = prefixLength(page);
        if (prefix == current) {
            return usedLength(page, pageSize);
        }
        final boolean leaf = isLeaf(page);
        int length = HEADER_LENGTH + prefix;
        for (int i = 0, count = count(page); i < count; i++) {
            final long slot = slot(page, i);
            final int suffix = leaf || i > 0 ? suffixLength(slot) + current - prefix : 0;
            length += SLOT_LENGTH + tailLength(suffix) + (leaf ? inlineLength(value(slot)) : 0);
        }
        return length;
    }

    /** Rebuilds a page with a compacted heap and a prefix of the given length, which all its keys must share. */
    private void layOut(final long page, final int prefix) {
        final int count = count(page);
        copyToScratch(page);
        if (prefix == prefixLength(page)) {
            clear(page);
        } else {
            final int first = firstKey(page);
            if (count > first) {
                SlottedPage.copyKey(scratch, first, firstKey);
            }
            setPrefix(page, firstKey, count > first ? prefix : 0);
        }
        append(scratch, 0, count, page);
    }

    private void setPrefix(final long page, final KeyBuffer key, final int prefix) {
        Bytes.copy(key.bytes, Bytes.ARRAY_BASE, null, page + pageSize - prefix, prefix);
        prefixAtEnd(page, prefix);
    }

    /** Empties the page and records that its last {@code prefix} bytes hold its key prefix. */
    private void prefixAtEnd(final long page, final int prefix) {
        UnsafeApi.putShort(page + PREFIX_LENGTH_OFFSET, (short)prefix);
        UnsafeApi.putShort(page + PREFIX_OFFSET_OFFSET, (short)(prefix == 0 ? 0 : pageSize - prefix));
        clear(page);
    }

    private void clear(final long page) {
        header(page, 0, heapEnd(page, pageSize), 0);
    }

    private void copyToScratch(final long page) {
        UnsafeApi.copyMemory(page, scratch, scratchBuffer.capacity());
    }

    /** Returns the length of the prefix that a page can keep if {@code key} is inserted, or 0 if that prefix would be too short to be worthwhile. */
    static int prefixLengthWith(final long page, final KeyBuffer key) {
        final long prefixAddress = SlottedPage.prefixAddress(page);
        final int length = Math.min(prefixLength(page), key.length);
        int i = 0;
        while (i < length && UnsafeApi.getByte(prefixAddress + i) == key.bytes[i]) {
            i++;
        }
        return usefulPrefixLength(i);
    }

    private static int usefulPrefixLength(final int common) {
        return common >= PREFIX_LENGTH_MIN ? common : 0;
    }

    /** Returns the slot and heap bytes that an entry needs in a page with the given prefix length. */
    static int neededBytes(final int keyLength, final int prefix, final int inlineBytes) {
        return SLOT_LENGTH + tailLength(keyLength - prefix) + inlineBytes;
    }

    private static void writeSlot(final long slot, final long head, final int heapOffset, final int suffixLength, final int value) {
        UnsafeApi.putLong(slot, head);
        UnsafeApi.putLong(slot + 8, heapOffset | (long)suffixLength << 16 | (long)value << 32);
    }

    private static void header(final long page, final int count, final int heapTop, final int deadBytes) {
        UnsafeApi.putShort(page + COUNT_OFFSET, (short)count);
        UnsafeApi.putShort(page + HEAP_TOP_OFFSET, (short)heapTop);
        UnsafeApi.putShort(page + DEAD_BYTES_OFFSET, (short)deadBytes);
    }
}
