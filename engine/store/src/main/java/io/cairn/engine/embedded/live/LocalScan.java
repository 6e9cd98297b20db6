package io.cairn.engine.embedded.live;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.OptimisticCursor;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.collections.Long2ObjectHashMap;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;

/**
 * Reads one page of a range from one version of a live tree, and after a conflict copies again only the leaves that have changed.
 *
 * <p>Every attempt walks the tree as of its own version, so the order and the set of leaves are those of that version. If it enters a leaf that an
 * earlier attempt copied whole, and the leaf has no stamp above that attempt's version, it has the same rows, and the copies are used. Rows that had
 * expired then are still expired, because the log time never decreases.
 */
public final class LocalScan implements ReadAttempt<LiveReader.IndexedPage> {
    /** A guard pins every cache frame read under it, so a scan opens a new guard after this many rows or reused leaves. */
    private static final int STEPS_PER_GUARD = 32;

    private final KeyRange range;
    private final KeyBounds bounds;
    private final int bytesMax;
    private final boolean withValues;
    private final long[] expiryMs = new long[1];
    /** The rows of {@link #leaves}, which are the leaves copied whole, oldest first. */
    private final List<Row> copies = new ArrayList<>();
    private final List<Leaf> leaves = new ArrayList<>();
    /** The leaves of earlier attempts by their first entries; null until an attempt has failed. */
    private Long2ObjectHashMap<Leaf> reusable;
    /** The first entry of the leaf being copied, or ABSENT in an attempt's first leaf, which it may have entered in the middle. */
    private long leafEntry;
    private int leafStart;
    private boolean refusesLongValues;
    private boolean hasMetLongValue;

    private record Leaf(long firstEntry, long version, int from, int to) {
    }

    private enum Step {
        CONTINUE, DONE, CONFLICT
    }

    public LocalScan(final KeyRange range, final KeyBounds bounds, final int bytesMax, final boolean withValues) {
        this.range = range;
        this.bounds = bounds;
        this.bytesMax = bytesMax;
        this.withValues = withValues;
    }

    /** Returns a scan for a {@linkplain ShortRanges short range}, which gives up rather than copy a long value in vain. */
    static LocalScan ofShortRange(final KeyRange range, final KeyBounds bounds) {
        final LocalScan scan = new LocalScan(range, bounds, ShortRanges.BYTES_MAX, true);
        scan.refusesLongValues = true;
        return scan;
    }

    @Override
    public boolean isHopeless() {
        return hasMetLongValue;
    }

    @Override
    public LiveReader.IndexedPage read(
        final LiveState state, final OptimisticTree tree, final NavigableMap<byte[], byte[]> buffered, final long version, final long timeMs) {
        final PageBuilder page = new PageBuilder(range, buffered, bytesMax, withValues);
        if (scan(tree, version, timeMs, page) == Step.DONE) {
            return new LiveReader.IndexedPage(state.indexOf(version), page.build());
        }
        if (reusable == null) {
            reusable = new Long2ObjectHashMap<>();
        }
        leaves.forEach(leaf -> reusable.put(leaf.firstEntry, leaf));
        leaves.clear();
        return null;
    }

    private Step scan(final OptimisticTree tree, final long version, final long timeMs, final PageBuilder page) {
        final byte[] start = range.isReversed() ? bounds.high() : bounds.low();
        final OptimisticCursor cursor = new OptimisticCursor(tree, version, range.isReversed());
        leafEntry = OptimisticTree.ABSENT;
        long entry = OptimisticTree.ABSENT;
        for (boolean isFirst = true; isFirst || entry >= 0; isFirst = false) {
            tree.memory().awaitFrames();
            final int guard = tree.memory().enter();
            try {
                if (isFirst) {
                    entry = cursor.seek(start.length == 0 ? null : start);
                }
                for (int steps = 0; steps < STEPS_PER_GUARD && entry >= 0; steps++) {
                    final Leaf known = entry == leafEntry && reusable != null ? reusable.get(entry) : null;
                    final boolean isReused = known != null && tree.isLeafUnchanged(known.version, entry);
                    final Step step = isReused ? reuseLeaf(known, cursor, timeMs, page) : copyRow(tree, version, entry, timeMs, page);
                    if (step != Step.CONTINUE) {
                        return step;
                    }
                    entry = cursor.isAtEndOfLeaf() ? nextLeaf(cursor, version, isReused) : cursor.next();
                }
            } finally {
                tree.memory().exit(guard);
            }
        }
        return entry == OptimisticTree.ABSENT ? Step.DONE : Step.CONFLICT;
    }

    private long nextLeaf(final OptimisticCursor cursor, final long version, final boolean wasReused) {
        if (leafEntry >= 0 && !wasReused) {
            leaves.add(new Leaf(leafEntry, version, leafStart, copies.size()));
        }
        leafStart = copies.size();
        leafEntry = cursor.next();
        return leafEntry;
    }

    private Step reuseLeaf(final Leaf leaf, final OptimisticCursor cursor, final long timeMs, final PageBuilder page) {
        for (int i = leaf.from; i < leaf.to; i++) {
            final Row row = copies.get(i);
            if (row.expiryMs() > timeMs && !page.add(row)) {
                return Step.DONE;
            }
        }
        cursor.skipToEndOfLeaf();
        return Step.CONTINUE;
    }

    private Step copyRow(final OptimisticTree tree, final long version, final long entry, final long timeMs, final PageBuilder page) {
        final byte[] key = tree.key(version, entry);
        if (key == null) {
            return Step.CONFLICT;
        }
        if (!(range.isReversed() ? bounds.contains(key) : bounds.isBelowHigh(key))) {
            return Step.DONE;
        }
        if (refusesLongValues && ShortRanges.hasLongValue(tree, version, entry)) {
            hasMetLongValue = true;
            return Step.CONFLICT;
        }
        // The row after the limit only shows that there are more.
        final byte[] value = LiveValues.value(tree, version, entry, timeMs, expiryMs, withValues && !page.hasAllRows());
        if (value == LiveState.CONFLICT) {
            return Step.CONFLICT;
        }
        if (value == null) {
            return Step.CONTINUE;
        }
        final Row row = new Row(key, value, expiryMs[0]);
        if (leafEntry >= 0) {
            copies.add(row);
        }
        return page.add(row) ? Step.CONTINUE : Step.DONE;
    }

    /** Returns how many rows all attempts have copied beyond their first leaves. */
    public int copyCount() {
        return copies.size();
    }
}
