package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.embedded.live.LiveValues;
import io.cairn.engine.embedded.live.ShortRanges;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.jit.StackProbe;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.LongValue;
import io.cairn.fsm.page.OptimisticCursor;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageMemory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Copies the rows of a range out of the pages of a local version, one at a time. It knows the key of the next row, and copies a value only when that
 * row is taken. Not thread-safe.
 *
 * <p>A damaged page, a released version or an error breaks the cursor. Its user then reads what is {@linkplain #unread() unread} by queries, which
 * give the status of the failure, or continue on a rebuilt state.
 */
final class ViewCursor {
    /** A guard keeps every cache frame that is read under it, so a long run of expired rows opens several. */
    private static final int STEPS_PER_GUARD = 32;
    /** As much as a query of a local version returns. */
    private static final int PAGE_BYTES_MAX = 256 << 10;
    private static final int NO_GUARD = Integer.MIN_VALUE;
    private static final byte[] NO_VALUE = new byte[0];

    private final OptimisticTree tree;
    private final PageMemory memory;
    private final OptimisticCursor cursor;
    private final long timeMs;
    private final boolean isReversed;
    private final boolean withValues;
    private final long[] expiryMs = new long[1];
    private KeyBounds bounds;
    /** The key of the next row, or null at the end. Its entry, the length of its value's header and its expiry are valid unless this is broken. */
    private byte[] key;
    private long entry;
    private int header;
    private boolean isBroken;
    private int callCount;

    private ViewCursor(final OptimisticTree tree, final long timeMs, final boolean isReversed, final boolean withValues) {
        this.tree = tree;
        this.timeMs = timeMs;
        this.isReversed = isReversed;
        this.withValues = withValues;
        memory = tree.memory();
        cursor = new OptimisticCursor(tree, OptimisticTree.PINNED, isReversed);
    }

    /** Returns a cursor at the start of the range, whose limit it ignores. Returns null if the range must be read by queries. */
    static ViewCursor open(final Version version, final int tableId, final KeyRange range, final boolean withValues) {
        final ReadView view = version.view();
        final OptimisticTree tree = range.hasValidBounds() ? treeOf(view, tableId) : null;
        if (tree == null) {
            return null;
        }
        final ViewCursor cursor = new ViewCursor(tree, view.logTimeMs(), range.isReversed(), withValues);
        cursor.seek(KeyBounds.of(range));
        return cursor;
    }

    /** Returns null if the table must be read by queries, as it must if the view is null. */
    static OptimisticTree treeOf(final ReadView view, final int tableId) {
        try {
            return view == null ? null : view.tree(tableId);
        } catch (final DamagedPageException damaged) {
            return null;
        }
    }

    void seek(final KeyBounds part) {
        bounds = part;
        key = null;
        step(true);
    }

    boolean isBroken() {
        return isBroken;
    }

    /** Valid unless the cursor is broken. */
    boolean hasNext() {
        return key != null;
    }

    /** Returns the next row, or null if the cursor breaks. */
    Row next() {
        return step(false);
    }

    /** Returns the bounds of the rows that have not been returned. */
    KeyBounds unread() {
        return key == null ? bounds : bounds.beside(key, isReversed, true);
    }

    /** Returns the next rows, or null if the cursor breaks. */
    Page page(final int rowsMax) {
        final List<Row> rows = new ArrayList<>(Math.min(rowsMax, 64));
        take(rows, rowsMax, PAGE_BYTES_MAX);
        return isBroken ? null : new Page(rows, hasNext());
    }

    /**
     * Takes the first rows of a range that may be short. The page has no more only if it is the whole of a short range. Returns null if the range
     * spans too many leaves, and then takes nothing, or if the cursor breaks.
     */
    Page pageIfShort(final int rowsMax) {
        if (isBroken || hasNext() && !mayBeShort()) {
            return null;
        }
        final List<Row> rows = new ArrayList<>();
        final long bytes = take(rows, rowsMax, ShortRanges.BYTES_MAX);
        return isBroken ? null : new Page(rows, hasNext() || bytes > ShortRanges.BYTES_MAX);
    }

    private boolean mayBeShort() {
        try {
            return ShortRanges.mayBeShort(tree, OptimisticTree.PINNED, bounds);
        } catch (final DamagedPageException damaged) {
            isBroken = true;
            return false;
        }
    }

    /** Adds the next rows to a list until it reaches either limit, and returns their size. */
    private long take(final List<Row> rows, final int rowsMax, final int bytesMax) {
        long bytes = 0;
        while (!isBroken && hasNext() && rows.size() < rowsMax && bytes < bytesMax) {
            final Row row = next();
            rows.add(row);
            bytes += row == null ? 0 : KeyValueReplies.ROW_HEADER + row.key().length + row.value().length;
        }
        return bytes;
    }

    /** Takes the current row unless this is a seek, and moves on to the next that has not expired. */
    private Row step(final boolean isSeek) {
        isBroken = true;
        StackProbe.require(1, ++callCount);
        memory.awaitFrames();
        int guard = memory.enter();
        try {
            final LongValue longValue = isSeek || !withValues ? null : tree.longValue(OptimisticTree.PINNED, entry);
            if (longValue != null) {
                memory.exit(guard);
                guard = NO_GUARD;
            }
            final Row row = isSeek ? null : copyRow(longValue);
            if (!isSeek && row == null) {
                return null;
            }
            guard = guard == NO_GUARD ? memory.enter() : guard;
            entry = isSeek ? cursor.seek(orNull(isReversed ? bounds.high() : bounds.low())) : cursor.next();
            for (int steps = 1; !settle(); steps++) {
                if (steps % STEPS_PER_GUARD == 0) {
                    guard = renew(guard);
                }
                entry = cursor.next();
            }
            return isBroken ? null : row;
        } catch (final DamagedPageException damaged) {
            return null;
        } finally {
            if (guard != NO_GUARD) {
                memory.exit(guard);
            }
        }
    }

    private int renew(final int guard) {
        final int next = memory.enter();
        memory.exit(guard);
        return next;
    }

    private static byte[] orNull(final byte[] bound) {
        return bound.length == 0 ? null : bound;
    }

    private Row copyRow(final LongValue longValue) {
        final byte[] value = longValue != null ? longValue.toArray(header) : withValues ? tree.value(OptimisticTree.PINNED, entry, header) : NO_VALUE;
        return value == null ? null : new Row(key, value, expiryMs[0]);
    }

    /** Makes the entry the next row, or the end. Returns false if it has expired. After a conflict the cursor stays broken. */
    private boolean settle() {
        final byte[] found = entry < 0 ? null : tree.key(OptimisticTree.PINNED, entry);
        if (found == null && entry != OptimisticTree.ABSENT) {
            return true;
        }
        final boolean isInRange = found != null && (isReversed ? Arrays.compareUnsigned(found, bounds.low()) >= 0 : bounds.isBelowHigh(found));
        header = isInRange ? LiveValues.headerLength(tree, OptimisticTree.PINNED, entry, timeMs, expiryMs, withValues) : 0;
        if (header >= 0) {
            key = isInRange ? found : null;
            isBroken = false;
        }
        return header != OptimisticTree.ABSENT;
    }
}
