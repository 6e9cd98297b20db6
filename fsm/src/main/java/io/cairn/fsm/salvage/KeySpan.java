package io.cairn.fsm.salvage;

import io.cairn.fsm.key.RangeBounds;

import java.util.Arrays;
import java.util.HexFormat;

/**
 * The keys from {@code from} (inclusive) to {@code to} (exclusive).
 *
 * @param to null if there is no upper bound.
 */
public record KeySpan(byte[] from, byte[] to) {
    public static final KeySpan ALL = new KeySpan(new byte[0], null);

    public static KeySpan of(final byte[] key) {
        return new KeySpan(key, RangeBounds.successor(key));
    }

    /** Takes the bounds as commands have them, where an empty one is open. */
    public static KeySpan between(final byte[] from, final byte[] to) {
        return new KeySpan(from, to.length == 0 ? null : to);
    }

    public boolean isEmpty() {
        return !isBelow(from, to);
    }

    public boolean contains(final byte[] key) {
        return !isBelow(key, from) && isBelow(key, to);
    }

    public boolean contains(final KeySpan other) {
        return !isBelow(other.from, from) && !isBelow(to, other.to);
    }

    public KeySpan intersect(final KeySpan other) {
        return startingAt(other.from).before(other.to);
    }

    public KeySpan startingAt(final byte[] key) {
        return isBelow(from, key) ? new KeySpan(key, to) : this;
    }

    public KeySpan after(final byte[] key) {
        return startingAt(RangeBounds.successor(key));
    }

    public KeySpan before(final byte[] key) {
        return isBelow(key, to) ? new KeySpan(from, key) : this;
    }

    private static boolean isBelow(final byte[] one, final byte[] other) {
        if (one == null) {
            return false;
        }
        return other == null || Arrays.compareUnsigned(one, other) < 0;
    }

    @Override
    public String toString() {
        if (Arrays.equals(to, RangeBounds.successor(from))) {
            return "the key '" + text(from) + "'";
        }
        return "the keys from " + (from.length == 0 ? "the start" : "'" + text(from) + "'") +
            (to == null ? " to the end" : " to before '" + text(to) + "'");
    }

    private static String text(final byte[] key) {
        final StringBuilder text = new StringBuilder();
        for (final byte each : key) {
            if (each < ' ' || each > '~' || each == '\\' || each == '\'') {
                text.append("\\x").append(HexFormat.of().toHexDigits(each));
            } else {
                text.append((char)each);
            }
        }
        return text.toString();
    }
}
