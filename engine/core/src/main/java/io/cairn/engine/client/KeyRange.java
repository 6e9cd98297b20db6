package io.cairn.engine.client;

/**
 * The bounds, direction and row limit of a scan. A key must satisfy all bounds. Immutable: each modifier returns a new range.
 *
 * <pre>{@code
 * store.scan(KeyRange.prefix(user).reversed().limit(10));      // the last ten
 * store.scan(KeyRange.between(from, to));                      // from inclusive, to exclusive
 * store.page(KeyRange.all().limit(100).after(lastKeyOfThePageBefore));
 * }</pre>
 */
public final class KeyRange {
    /** The value of {@link #limit()} that means no limit. */
    public static final int UNLIMITED = 0;

    private static final byte[] OPEN = new byte[0];
    private static final KeyRange ALL = new KeyRange(OPEN, OPEN, OPEN, OPEN, false, UNLIMITED);

    private final byte[] prefix;
    private final byte[] from;
    private final byte[] to;
    private final byte[] after;
    private final boolean reversed;
    private final int limit;

    private KeyRange(
        final byte[] prefix, final byte[] from, final byte[] to, final byte[] after, final boolean reversed, final int limit) {
        this.prefix = prefix;
        this.from = from;
        this.to = to;
        this.after = after;
        this.reversed = reversed;
        this.limit = limit;
    }

    /** Returns the range of all keys, in ascending order. */
    public static KeyRange all() {
        return ALL;
    }

    /** Returns the range of keys with the given prefix, in ascending order. An empty prefix matches all keys. */
    public static KeyRange prefix(final byte[] prefix) {
        return new KeyRange(prefix.clone(), OPEN, OPEN, OPEN, false, UNLIMITED);
    }

    /** Returns the range from {@code from}, inclusive, to {@code to}, exclusive, in ascending order. An empty array means no bound. */
    public static KeyRange between(final byte[] from, final byte[] to) {
        return new KeyRange(OPEN, from.clone(), to.clone(), OPEN, false, UNLIMITED);
    }

    /** Returns a copy with the given inclusive lower bound; empty for none. */
    public KeyRange from(final byte[] key) {
        return new KeyRange(prefix, key.clone(), to, after, reversed, limit);
    }

    /** Returns a copy with the given exclusive upper bound; empty for none. */
    public KeyRange to(final byte[] key) {
        return new KeyRange(prefix, from, key.clone(), after, reversed, limit);
    }

    /** Returns a copy that starts after the given key in the direction of the scan. Pass the last key of the previous page. */
    public KeyRange after(final byte[] key) {
        return new KeyRange(prefix, from, to, key.clone(), reversed, limit);
    }

    /** Returns a copy with the opposite direction and the same bounds. */
    public KeyRange reversed() {
        return new KeyRange(prefix, from, to, after, !reversed, limit);
    }

    /** Returns a copy with the given maximum number of rows: at least 1, or {@link #UNLIMITED}. */
    public KeyRange limit(final int rows) {
        if (rows < 0) {
            throw new IllegalArgumentException("a scan gives at least one row, not " + rows + "; 0 for no limit");
        }
        return new KeyRange(prefix, from, to, after, reversed, rows);
    }

    /** Returns the prefix that keys must have; empty for none. */
    public byte[] prefix() {
        return prefix.clone();
    }

    /** Returns the inclusive lower bound; empty for none. */
    public byte[] from() {
        return from.clone();
    }

    /** Returns the exclusive upper bound; empty for none. */
    public byte[] to() {
        return to.clone();
    }

    /** Returns the key after which the scan starts; empty for none. */
    public byte[] after() {
        return after.clone();
    }

    /** Returns true if the scan is in descending order. */
    public boolean isReversed() {
        return reversed;
    }

    /** Returns the maximum number of rows, or {@link #UNLIMITED}. */
    public int limit() {
        return limit;
    }

    @Override
    public String toString() {
        return "KeyRange[prefix=" + prefix.length + " bytes, from=" + from.length + " bytes, to=" + to.length + " bytes, after=" + after.length +
            " bytes" + (reversed ? ", reversed" : "") + (limit == UNLIMITED ? "" : ", limit=" + limit) + "]";
    }

}
