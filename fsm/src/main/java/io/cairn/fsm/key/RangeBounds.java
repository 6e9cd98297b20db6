package io.cairn.fsm.key;

import io.cairn.fsm.Limits;

import java.util.Arrays;

/** Computes the bounds of key ranges. Keys are ordered as unsigned bytes. */
public final class RangeBounds {
    private RangeBounds() {
    }

    /** Returns the smallest byte string that is greater than the key. */
    public static byte[] successor(final byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** Returns the smallest byte string that is greater than all strings with the prefix; empty if there is none. */
    public static byte[] prefixEnd(final byte[] prefix) {
        int length = prefix.length;
        while (length > 0 && prefix[length - 1] == (byte)0xFF) {
            length--;
        }
        final byte[] end = Arrays.copyOf(prefix, length);
        if (length > 0) {
            end[length - 1]++;
        }
        return end;
    }

    /** Checks the limit of a range delete. In a command 0 means no limit, so a computed limit that has reached 0 must not get there. */
    public static void requireDeleteLimit(final int keysMax) {
        if (keysMax < 1) {
            throw new IllegalArgumentException(
                "the limit of a range delete is " + keysMax + "; skip the call to delete nothing, or pass Integer.MAX_VALUE for no limit");
        }
    }

    /** Returns a bound that divides the valid keys in the same place, and that a request can carry; empty if all keys are below it. */
    public static byte[] shortened(final byte[] bound) {
        return bound.length <= Limits.KEY_BYTES_MAX ? bound : prefixEnd(Arrays.copyOf(bound, Limits.KEY_BYTES_MAX));
    }
}
