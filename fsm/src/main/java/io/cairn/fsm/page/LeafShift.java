package io.cairn.fsm.page;

/**
 * Makes room in a full leaf by moving entries to a sibling, as in a B*-tree. With splits alone, leaves are 69 % full on average, and less with large
 * entries. Entry positions in this class include the entry being inserted. Owned by the writer thread.
 */
final class LeafShift {
    /**
     * Splits alone fill leaves well enough if they hold more entries than this. For out-of-order inserts, such a leaf is shifted only if its sibling
     * is nearly half empty.
     */
    private static final int FEW_ENTRIES_MAX = 24;
    /**
     * The maximum number of bytes by which a shift may shorten the sibling's key prefix. A larger loss suggests that the sibling holds a different
     * group of keys (see {@link SplitPoint}).
     */
    private static final int PREFIX_LOSS_MAX = 5;

    private final PageEditor editor;
    private final int pageSize;
    private final KeyBuffer moved;
    private int siblingPrefix;

    LeafShift(final PageEditor editor, final int pageSize) {
        this.editor = editor;
        this.pageSize = pageSize;
        moved = new KeyBuffer(PageDescriptor.keyLengthMax(pageSize));
    }

    /** Returns the number of entries to move to the sibling to balance the two leaves, or 0 if the sibling cannot take enough. */
    int plan(final long leaf, final long sibling, final boolean isLeftward, final int index, final KeyBuffer key, final int inlineBytes) {
        final int count = SlottedPage.count(leaf);
        if (pageSize - SlottedPage.usedLength(sibling, pageSize) < freeBytesMin(pageSize, count, index == (isLeftward ? count : 0))) {
            return 0;
        }
        SlottedPage.copyKey(leaf, isLeftward ? count - 1 : 0, moved);
        siblingPrefix = Math.min(PageEditor.prefixLengthWith(sibling, moved), PageEditor.prefixLengthWith(sibling, key));
        if (SlottedPage.prefixLength(sibling) - siblingPrefix > PREFIX_LOSS_MAX) {
            return 0;
        }
        final int leafPrefix = PageEditor.prefixLengthWith(leaf, key);
        int siblingLength = editor.lengthWithPrefix(sibling, siblingPrefix);
        int leafLength = editor.lengthWithPrefix(leaf, leafPrefix) + PageEditor.neededBytes(key.length, leafPrefix, inlineBytes);
        int best = 0;
        int bestLength = pageSize + 1;
        for (int moves = 1; moves <= count && siblingLength < leafLength; moves++) {
            final int at = isLeftward ? moves - 1 : count + 1 - moves;
            final int slot = at < index ? at : at - 1;
            final int keyLength = at == index ? key.length : SlottedPage.keyLength(leaf, slot);
            final int inline = at == index ? inlineBytes : LeafValues.inlineLength(SlottedPage.value(SlottedPage.slot(leaf, slot)));
            siblingLength += PageEditor.neededBytes(keyLength, siblingPrefix, inline);
            leafLength -= PageEditor.neededBytes(keyLength, leafPrefix, inline);
            if (Math.max(siblingLength, leafLength) < bestLength) {
                bestLength = Math.max(siblingLength, leafLength);
                best = moves;
            }
        }
        return best;
    }

    /**
     * Returns the free bytes that a sibling needs for a shift to be worthwhile, given that a shift costs as much as a split. The threshold is lower
     * for sequential inserts, which would otherwise never use the sibling's free space.
     */
    static int freeBytesMin(final int pageSize, final int count, final boolean isInOrder) {
        return pageSize / 32 * (isInOrder ? 6 : count <= FEW_ENTRIES_MAX ? 12 : 15);
    }

    /**
     * Moves the entries that the last {@link #plan} chose, and inserts the new entry. Both leaves must be in the current epoch, and
     * {@link PageArena#beforeChange} must have been called for them.
     */
    void move(
        final long leaf,
        final long sibling,
        final boolean isLeftward,
        final int moves,
        final int index,
        final KeyBuffer key,
        final PendingValue value) {
        final int count = SlottedPage.count(leaf);
        final boolean isPendingMoved = isLeftward ? index < moves : index > count - moves;
        final int slots = isPendingMoved ? moves - 1 : moves;
        final int from = isLeftward ? 0 : count - slots;
        final int to = isLeftward ? SlottedPage.count(sibling) : 0;
        editor.shortenPrefix(sibling, siblingPrefix);
        for (int i = 0; i < slots; i++) {
            final long slot = SlottedPage.slot(leaf, from + i);
            final int field = SlottedPage.value(slot);
            final int inline = LeafValues.inlineLength(field);
            SlottedPage.copyKey(leaf, from + i, moved);
            PageStateException.check(editor.prepare(sibling, moved, inline), "a sibling has no room for the entries planned for it");
            Bytes.copy(null, SlottedPage.valueAddress(leaf, slot), null, editor.insertAt(sibling, to + i, moved, field, inline), inline);
        }
        if (slots > 0) {
            editor.remove(leaf, from, slots);
        }
        final long target = isPendingMoved ? sibling : leaf;
        final int targetIndex = isPendingMoved ? to + index - from : isLeftward ? index - slots : index;
        PageStateException.check(editor.prepare(target, key, value.inlineLength), "a shift made no room for the entry");
        value.fill(editor.insertAt(target, targetIndex, key, value.field, value.inlineLength));
    }
}
