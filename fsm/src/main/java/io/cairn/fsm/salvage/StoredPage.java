package io.cairn.fsm.salvage;

import java.util.Arrays;

/** A leaf or branch with its keys decoded, some of which may be lost. Immutable. */
final class StoredPage {
    final int id;
    /** A key is null in a branch's first slot, and if the end of a long key is lost. */
    final byte[][] keys;
    private final PageImage page;

    private StoredPage(final int id, final byte[] bytes, final PageSource source) {
        this.id = id;
        page = new PageImage(bytes, source::read);
        keys = new byte[page.count()][];
        for (int i = level() == 0 ? 0 : 1; i < keys.length; i++) {
            keys[i] = page.key(i);
        }
    }

    /** Returns null for a lost page or an overflow page. */
    static StoredPage of(final int id, final byte[] bytes, final PageSource source) {
        return bytes == null || PageImage.isOverflow(bytes) ? null : new StoredPage(id, bytes, source);
    }

    int level() {
        return page.level();
    }

    long treeSize() {
        return page.treeSize();
    }

    int child(final int index) {
        return page.child(index);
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
        return page.value(index);
    }
}
