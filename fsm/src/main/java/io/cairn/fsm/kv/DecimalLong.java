package io.cairn.fsm.kv;

import org.agrona.DirectBuffer;

/**
 * Parses and formats a 64-bit integer as decimal ASCII: an optional minus sign and 1 to 19 digits. Counters are stored in this form so that a get
 * returns a human-readable value.
 */
final class DecimalLong {
    /** The maximum encoded length in bytes, including the sign. */
    static final int LENGTH_MAX = 20;

    private long value;

    /** Parses a number into {@link #value()}. If the bytes are not a valid number, returns false and leaves the value unchanged. */
    boolean parse(final DirectBuffer buffer, final int offset, final int length) {
        if (length == 0 || length > LENGTH_MAX) {
            return false;
        }
        final boolean negative = buffer.getByte(offset) == '-';
        final int first = negative ? 1 : 0;
        final int digits = length - first;
        if (digits == 0 || digits > LENGTH_MAX - 1) {
            return false;
        }
        long magnitude = 0;
        for (int i = first; i < length; i++) {
            final int digit = buffer.getByte(offset + i) - '0';
            if (digit < 0 || digit > 9) {
                return false;
            }
            magnitude = magnitude * 10 - digit;
        }
        // The digits are accumulated as a negative number, so a 19-digit magnitude above 2^63 has overflowed to a positive one.
        if (magnitude > 0 || !negative && magnitude == Long.MIN_VALUE) {
            return false;
        }
        value = negative ? magnitude : -magnitude;
        return true;
    }

    long value() {
        return value;
    }
}
