package io.cairn.engine.client;

import io.cairn.fsm.Limits;
import io.cairn.fsm.key.RangeBounds;

import java.util.Arrays;
import java.util.stream.Stream;

/**
 * The bounds, direction and row limit of a scan. A key must satisfy all bounds. Immutable: each modifier returns a new range.
 *
 * <pre>{@code
 * store.scan(KeyRange.prefix(user).reversed().atMost(10));     // the last ten
 * store.scan(KeyRange.between(from, to));                      // from inclusive, to exclusive
 * store.page(KeyRange.all().atMost(100).after(lastKeyOfThePageBefore));
 * }</pre>
 */
public final class KeyRange {
    /** The value of {@link #limit()} that means no limit. */
    public static final int UNLIMITED = 0;

    /** The stored limit of a range without rows. Requests have no such limit, so the accessors give equal bounds instead. */
    private static final int NO_ROWS = -1;
    private static final byte[] OPEN = new byte[0];
    private static final KeyRange ALL = new KeyRange(OPEN, OPEN, OPEN, OPEN, false, UNLIMITED, null);

    private final byte[] prefix;
    private final byte[] from;
    private final byte[] to;
    private final byte[] after;
    private final boolean reversed;
    private final int limit;
    /** Null for a range of raw bytes. */
    private final RangeEncoding encoding;

    private KeyRange(
        final byte[] prefix,
        final byte[] from,
        final byte[] to,
        final byte[] after,
        final boolean reversed,
        final int limit,
        final RangeEncoding encoding) {
        this.prefix = prefix;
        this.from = from;
        this.to = to;
        this.after = after;
        this.reversed = reversed;
        this.limit = limit;
        this.encoding = encoding;
    }

    /** Returns the range of all keys, in ascending order. */
    public static KeyRange all() {
        return ALL;
    }

    /** Returns the range of keys with the given prefix, in ascending order. An empty prefix matches all keys. */
    public static KeyRange prefix(final byte[] prefix) {
        return new KeyRange(copy(prefix), OPEN, OPEN, OPEN, false, UNLIMITED, null);
    }

    /** Returns the range from {@code from}, inclusive, to {@code to}, exclusive, in ascending order. An empty array means no bound. */
    public static KeyRange between(final byte[] from, final byte[] to) {
        return new KeyRange(OPEN, copy(from), copy(to), OPEN, false, UNLIMITED, null);
    }

    /** Returns a copy with the given inclusive lower bound; empty for none. */
    public KeyRange from(final byte[] key) {
        return new KeyRange(prefix, copy(key), to, after, reversed, limit, encoding);
    }

    /** Returns a copy with the given exclusive upper bound; empty for none. */
    public KeyRange to(final byte[] key) {
        return new KeyRange(prefix, from, copy(key), after, reversed, limit, encoding);
    }

    /** Returns a copy with the given inclusive upper bound, in place of that of {@link #to}; empty for none. */
    public KeyRange through(final byte[] key) {
        return to(key.length == 0 ? OPEN : RangeBounds.shortened(RangeBounds.successor(key)));
    }

    /** Returns a copy that starts after the given key in the direction of the scan. Pass the last key of the previous page. */
    public KeyRange after(final byte[] key) {
        return new KeyRange(prefix, from, to, copy(key), reversed, limit, encoding);
    }

    /** Returns a copy with the opposite direction and the same bounds. */
    public KeyRange reversed() {
        return new KeyRange(prefix, from, to, after, !reversed, limit, encoding);
    }

    /** Returns a copy with the given maximum number of rows. With 0 the range is empty, and so is every range derived from it. */
    public KeyRange atMost(final int rows) {
        if (rows < 0) {
            throw new IllegalArgumentException("the maximum number of rows is " + rows + "; it takes 0 or more");
        }
        return withLimit(rows == 0 ? NO_ROWS : rows);
    }

    /**
     * Sets the stored limit, where 0 means none.
     *
     * @hidden
     */
    public KeyRange withLimit(final int rows) {
        return new KeyRange(prefix, from, to, after, reversed, limit == NO_ROWS ? NO_ROWS : rows, encoding);
    }

    /** Returns the prefix that keys must have; empty for none. */
    public byte[] prefix() {
        return copy(prefix);
    }

    /** Returns the inclusive lower bound; empty for none. */
    public byte[] from() {
        return limit == NO_ROWS ? new byte[1] : copy(from);
    }

    /** Returns the exclusive upper bound; empty for none. */
    public byte[] to() {
        return limit == NO_ROWS ? new byte[1] : copy(to);
    }

    /** Returns the key after which the scan starts; empty for none. */
    public byte[] after() {
        return copy(after);
    }

    /** Returns true if the scan is in descending order. */
    public boolean isReversed() {
        return reversed;
    }

    /** Returns the maximum number of rows, or {@link #UNLIMITED}. After {@code atMost(0)} it is 1, and the bounds are equal. */
    public int limit() {
        return limit == NO_ROWS ? 1 : limit;
    }

    /**
     * Like {@link #limit()}, but returns {@link Integer#MAX_VALUE} for no limit.
     *
     * @hidden
     */
    public int rowsMax() {
        return limit() == UNLIMITED ? Integer.MAX_VALUE : limit();
    }

    /**
     * Returns false if a bound is longer than a key can be.
     *
     * @hidden
     */
    public boolean hasValidBounds() {
        return Math.max(Math.max(prefix.length, after.length), Math.max(from.length, to.length)) <= Limits.KEY_BYTES_MAX;
    }

    private static byte[] copy(final byte[] bound) {
        return bound.length == 0 ? OPEN : bound.clone();
    }

    RangeEncoding encoding() {
        return encoding;
    }

    KeyRange encodedAs(final RangeEncoding madeBy) {
        return new KeyRange(prefix, from, to, after, reversed, limit, madeBy);
    }

    /**
     * Returns the part of this range above a key of any length.
     *
     * @hidden
     */
    public KeyRange above(final byte[] key, final boolean isInclusive) {
        final byte[] bound = RangeBounds.shortened(isInclusive ? key : RangeBounds.successor(key));
        if (bound.length == 0 && key.length > 0) {
            return atMost(0);
        }
        return Arrays.compareUnsigned(bound, from) > 0 ? from(bound) : this;
    }

    /**
     * Returns the part of this range below a key of any length.
     *
     * @hidden
     */
    public KeyRange below(final byte[] key, final boolean isInclusive) {
        if (key.length == 0) {
            return atMost(0);
        }
        final byte[] bound = RangeBounds.shortened(isInclusive ? RangeBounds.successor(key) : key);
        return bound.length > 0 && (to.length == 0 || Arrays.compareUnsigned(bound, to) < 0) ? to(bound) : this;
    }

    KeyRange requireDeletable() {
        if (reversed && limit() != UNLIMITED) {
            throw new IllegalArgumentException("a range delete with a limit begins at the lowest key; scan and delete in a transaction instead");
        }
        return this;
    }

    /**
     * Returns true if a key is within all bounds.
     *
     * @hidden
     */
    public boolean contains(final byte[] key) {
        final byte[] end = end();
        return Arrays.compareUnsigned(key, lowerBound()) >= 0 && (end.length == 0 || Arrays.compareUnsigned(key, end) < 0);
    }

    /**
     * Returns the tightest inclusive lower bound; empty for none.
     *
     * @hidden
     */
    public byte[] lowerBound() {
        final byte[] next = reversed || after.length == 0 ? OPEN : RangeBounds.successor(after);
        return Stream.of(prefix, from(), next).max(Arrays::compareUnsigned).orElseThrow();
    }

    /**
     * Returns the tightest exclusive upper bound; empty for none.
     *
     * @hidden
     */
    public byte[] end() {
        return Stream.of(RangeBounds.prefixEnd(prefix), to(), reversed ? after : OPEN).filter(bound -> bound.length > 0)
            .min(Arrays::compareUnsigned).orElse(OPEN);
    }

    @Override
    public String toString() {
        return "KeyRange[prefix=" + prefix.length + " bytes, from=" + from.length + " bytes, to=" + to.length + " bytes, after=" + after.length +
            " bytes" + (reversed ? ", reversed" : "") + (limit() == UNLIMITED ? "" : ", limit=" + Math.max(0, limit)) + "]";
    }
}
