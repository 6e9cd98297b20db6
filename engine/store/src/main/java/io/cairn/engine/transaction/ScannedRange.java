package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;
import io.cairn.fsm.command.RowDigest;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A range that a transaction has read or counted, and the stored rows that it held. It is one condition: that the range has exactly these rows.
 *
 * <p>The latest rows are kept, and are digested only when a batch needs that, so a transaction that only reads seldom pays for it. Earlier rows may
 * be {@linkplain #dropRows dropped}, after which only the digest stands for them.
 */
final class ScannedRange {
    /** Equal ranges have the same condition, if they have the same rows. */
    static final Comparator<ScannedRange> BY_CONDITION = (left, right) -> {
        int order = KeyBounds.ORDER.compare(left.covered.low(), right.covered.low());
        order = order != 0 ? order : KeyBounds.ORDER.compare(left.covered.high(), right.covered.high());
        order = order != 0 ? order : Long.compare(left.rowCount, right.rowCount);
        return order != 0 ? order : left.kind.compareTo(right.kind);
    };

    final KeyBounds requested;
    /** The {@link ReadSet} owns these two: how many of the kept rows it has indexed by key, and whether the range has stopped growing. */
    int indexedCount;
    boolean isFinished;

    private final OptimisticTransaction transaction;
    private final Table table;
    private final Kind kind;
    private List<KeptRow> kept = new ArrayList<>();
    private KeyBounds covered = KeyBounds.NONE;
    private long rowCount;
    private long rowBytes;
    /** Of the dropped rows, and the first {@link #digestedCount} of the kept ones. Null until it is needed. */
    private RowDigest.Range digest;
    private int digestedCount;

    /** What the application has seen of the rows. */
    enum Kind { COUNT, VALUES, VALUES_AND_EXPIRIES }

    ScannedRange(final OptimisticTransaction transaction, final Table table, final KeyBounds requested, final Kind kind) {
        this.transaction = transaction;
        this.table = table;
        this.requested = requested;
        this.kind = kind;
    }

    Kind kind() {
        return kind;
    }

    boolean isCounted() {
        return kind == Kind.COUNT;
    }

    KeyBounds covered() {
        return covered;
    }

    void cover(final KeyBounds nowCovered) {
        covered = nowCovered.shortened();
    }

    long rowCount() {
        return rowCount;
    }

    long rowBytes() {
        return rowBytes;
    }

    List<KeptRow> kept() {
        return kept;
    }

    void setCount(final long count) {
        rowCount = count;
    }

    void add(final Row row) {
        final KeptRow copy = transaction.memory().keepWithKey(row);
        copy.isExpiryRead = kind == Kind.VALUES_AND_EXPIRIES;
        kept.add(copy);
        rowCount++;
        rowBytes += copy.keyLength + copy.valueLength;
    }

    void dropRows() {
        if (!kept.isEmpty()) {
            digest();
            kept = new ArrayList<>();
            digestedCount = 0;
            indexedCount = 0;
        }
    }

    private RowDigest.Range digest() {
        if (digest == null) {
            digest = newDigest();
        }
        final RowDigest digests = transaction.digests();
        for (; digestedCount < kept.size(); digestedCount++) {
            final KeptRow row = kept.get(digestedCount);
            final long ofValue = digests.ofValue(row.array, row.valueOffset(), row.valueLength);
            digest.add(digests, row.array, row.offset, row.keyLength, ofValue, row.valueLength, row.expiryMs);
        }
        return digest;
    }

    private RowDigest.Range newDigest() {
        return new RowDigest.Range().clear(kind == Kind.VALUES_AND_EXPIRIES);
    }

    /** @param other a range of the same attempt that is equal {@link #BY_CONDITION}. */
    boolean hasSameRows(final ScannedRange other) {
        return isCounted() || rowCount == 0 || digest().matches(other.digest());
    }

    /** Reads the range again, and returns true if it has not changed. Unless it was counted, its rows are passed on in ascending order. */
    boolean holdsIn(final Reads stored, final Consumer<Row> onRow) {
        KeyRange rest = covered.toRange(false);
        if (isCounted()) {
            return stored.count(table, rest) == rowCount;
        }
        final RowDigest digests = transaction.digests();
        final RowDigest.Range now = newDigest();
        while (true) {
            final Page page = stored.page(table, rest.atMost((int)Math.min(Integer.MAX_VALUE, rowCount - now.rows() + 1)));
            for (final Row row : page.rows()) {
                add(digests, row, now);
                onRow.accept(row);
            }
            if (now.rows() > rowCount || !page.hasMore()) {
                return now.matches(digest());
            }
            rest = rest.after(page.rows().get(page.rows().size() - 1).key());
        }
    }

    /**
     * Reads the union of some scans, and returns its condition. Returns null if one of them has changed.
     *
     * @param parts of this kind and table, in the order of their lower bounds.
     */
    ScannedRange readUnion(final List<ScannedRange> parts, final KeyBounds bounds) {
        final RowDigest digests = transaction.digests();
        final ScannedRange union = new ScannedRange(transaction, table, bounds, kind);
        union.cover(bounds);
        union.digest = newDigest();
        final List<ScannedRange> found = parts.stream().map(ScannedRange::withoutRows).toList();
        final List<ScannedRange> open = new ArrayList<>();
        final RowDigest.Range single = newDigest();
        final Iterator<Row> rows = PagedIterator.ofRows(bounds.toRange(false), rest -> new LiveReads().page(table, rest));
        // The bound ends the read while others append rows.
        final long rowsMax = parts.stream().mapToLong(ScannedRange::rowCount).sum();
        for (int next = 0; union.rowCount <= rowsMax && rows.hasNext(); union.rowCount++) {
            final Row row = rows.next();
            for (; next < found.size() && KeyBounds.ORDER.compare(found.get(next).covered.low(), row.key()) <= 0; next++) {
                open.add(found.get(next));
            }
            open.removeIf(part -> !part.covered.isBelowHigh(row.key()));
            add(digests, row, single.clear(single.coversExpiries()));
            open.forEach(part -> part.digest.addAll(single));
            union.digest.addAll(single);
        }
        return IntStream.range(0, parts.size()).allMatch(i -> found.get(i).digest.matches(parts.get(i).digest())) ? union : null;
    }

    private ScannedRange withoutRows() {
        final ScannedRange empty = new ScannedRange(transaction, table, requested, kind);
        empty.covered = covered;
        empty.digest = newDigest();
        return empty;
    }

    private static void add(final RowDigest digests, final Row row, final RowDigest.Range to) {
        final long ofValue = digests.ofValue(row.value(), 0, row.value().length);
        to.add(digests, row.key(), 0, row.key().length, ofValue, row.value().length, row.expiryMs());
    }

    /** Passes on each row that was read, and reads the dropped ones again. Returns false if those have changed. */
    boolean forEachRow(final Consumer<KeptRow> action) {
        if (isCounted() || kept.size() == rowCount) {
            kept.forEach(action);
            return true;
        }
        return holdsIn(new LiveReads(), row -> {
            final KeptRow copy = transaction.memory().keepWithKey(row);
            copy.isExpiryRead = kind == Kind.VALUES_AND_EXPIRIES;
            action.accept(copy);
        });
    }

    /** @param hasDigest false if each row is a condition too. If those hold and the count is the same, no key was inserted. */
    void addCondition(final WriteBatch batch, final boolean hasDigest) {
        if (hasDigest && !isCounted() && rowCount > 0) {
            batch.ifRange(table.id(), covered.low(), covered.high(), transaction.digests(), digest());
        } else {
            batch.ifCount(table.id(), covered.low(), covered.high(), rowCount);
        }
    }
}
