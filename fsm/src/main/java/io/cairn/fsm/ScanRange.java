package io.cairn.fsm;

/**
 * The bounds, direction and limits of a scan. A row must satisfy all bounds, and an empty bound matches every key. The bounds are flyweights over the
 * caller's buffers. Call {@link #clear()} before reusing an instance. Not thread-safe.
 */
public final class ScanRange {
    private final Bytes prefix = new Bytes();
    private final Bytes from = new Bytes();
    private final Bytes to = new Bytes();
    private final Bytes startAfter = new Bytes();
    private boolean reverse;
    private int rowsMax;
    private int bytesMax;

    /** Resets this range to a forward scan of all keys, without limits. */
    public ScanRange clear() {
        prefix.clear();
        from.clear();
        to.clear();
        startAfter.clear();
        reverse = false;
        rowsMax = 0;
        bytesMax = 0;
        return this;
    }

    /** Returns the prefix that every scanned key must start with. */
    public Bytes prefix() {
        return prefix;
    }

    /** Returns the inclusive lower bound. */
    public Bytes from() {
        return from;
    }

    /** Returns the exclusive upper bound. */
    public Bytes to() {
        return to;
    }

    /** Returns the pagination key: the scan resumes after this key, in the scan's direction. Set it to the last key of the previous result. */
    public Bytes startAfter() {
        return startAfter;
    }

    /** Returns true if the scan returns keys in descending order. */
    public boolean isReverse() {
        return reverse;
    }

    /** Sets the direction: true for descending key order, false for ascending. */
    public ScanRange reverse(final boolean reverse) {
        this.reverse = reverse;
        return this;
    }

    /** Returns the maximum number of rows, or 0 for no row limit. */
    public int rowsMax() {
        return rowsMax;
    }

    /** Sets the maximum number of rows, or 0 for no row limit. */
    public ScanRange rowsMax(final int rowsMax) {
        this.rowsMax = rowsMax;
        return this;
    }

    /** Returns the maximum size of the result in bytes, or 0 if only the reply buffer limits it. */
    public int bytesMax() {
        return bytesMax;
    }

    /** Sets the maximum size of the result in bytes, or 0 to limit it only by the reply buffer. */
    public ScanRange bytesMax(final int bytesMax) {
        this.bytesMax = bytesMax;
        return this;
    }
}
