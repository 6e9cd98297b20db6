package io.cairn.fsm.page;

/**
 * Makes room in a full leaf by moving entries to a sibling, as in a B*-tree. Splits alone leave leaves 69 % full on average, and less where an entry
 * is a large part of a page. Entries are counted with the pending one at its index. Owner: the writer thread.
 */
final class LeafShift {
    /** Splits alone fill leaves of more entries well enough, unless the keys come in a pattern that leaves half-empty siblings behind. */
    private static final int FEW_ENTRIES_MAX = 24;
    /** A sibling that would lose more of its prefix holds another group of keys: see {@link SplitPoint}. */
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

    /** @return how many entries to move so that both leaves are as equally full as possible; 0 if the sibling cannot take enough. */
    int plan(final long leaf, final long sibling, final boolean isLeftward, final int index, final KeyBuffer key, final int inlineBytes) {
        final int count = SlottedPage.count(leaf);
        if (pageSize - SlottedPage.usedLength(sibling, pageSize) < roomMin(count, index == (isLeftward ? count : 0))) {
            return 0;
        }
        SlottedPage.copyKey(leaf, isLeftward ? count - 1 : 0, moved);
        siblingPrefix = Math.min(PageEditor.prefixWith(sibling, moved), PageEditor.prefixWith(sibling, key));
        if (SlottedPage.prefixLength(sibling) - siblingPrefix > PREFIX_LOSS_MAX) {
            return 0;
        }
        final int leafPrefix = PageEditor.prefixWith(leaf, key);
        int siblingLength = editor.lengthUnder(sibling, siblingPrefix);
        int leafLength = editor.lengthUnder(leaf, leafPrefix) + PageEditor.needed(key.length, leafPrefix, inlineBytes);
        int best = 0;
        int bestLength = pageSize + 1;
        for (int moves = 1; moves <= count && siblingLength < leafLength; moves++) {
            final int at = isLeftward ? moves - 1 : count + 1 - moves;
            final int slot = at < index ? at : at - 1;
            final int keyLength = at == index ? key.length : SlottedPage.keyLength(leaf, slot);
            final int inline = at == index ? inlineBytes : LeafValues.inlineLength(SlottedPage.value(SlottedPage.slot(leaf, slot)));
            siblingLength += PageEditor.needed(keyLength, siblingPrefix, inline);
            leafLength -= PageEditor.needed(keyLength, leafPrefix, inline);
            if (Math.max(siblingLength, leafLength) < bestLength) {
                bestLength = Math.max(siblingLength, leafLength);
                best = moves;
            }
        }
        return best;
    }

    /** A shift costs as much as a split, so it must gain much. But keys that come in order will not return to the sibling to use its room. */
    private int roomMin(final int count, final boolean isInOrder) {
        return pageSize / 32 * (isInOrder ? 6 : count <= FEW_ENTRIES_MAX ? 12 : 15);
    }

    /** Carries out the last plan and inserts the pending entry. Both leaves are of the current epoch and stamped. */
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
            Bytes.copy(null, SlottedPage.valueAddress(leaf, slot), null, editor.place(sibling, to + i, moved, field, inline), inline);
        }
        if (slots > 0) {
            editor.remove(leaf, from, slots);
        }
        final long target = isPendingMoved ? sibling : leaf;
        final int targetIndex = isPendingMoved ? to + index - from : isLeftward ? index - slots : index;
        PageStateException.check(editor.prepare(target, key, value.inlineLength), "a shift made no room for the entry");
        value.fill(editor.place(target, targetIndex, key, value.field, value.inlineLength));
    }
}
