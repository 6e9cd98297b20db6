package io.cairn.bench.workload;

import io.cairn.bench.load.KeyBytes;

import java.nio.charset.StandardCharsets;

/**
 * Generates text keys of a chosen length: a prefix that all keys share, twelve hexadecimal digits, and padding for keys above the minimum length.
 * Keys too short for that have up to six binary digits of a byte each. The leading bits of the digits name the series, if there are several.
 * Each thread needs its own instance.
 */
final class SizedKeys {
    static final int BYTES_MIN = 4;
    static final int BYTES_MAX = 1_024;

    private static final int TEXT_DIGITS = 12;
    private static final int BINARY_DIGITS_MAX = 6;
    /** An odd multiplier, so that distinct numbers have distinct digits. */
    private static final long SCATTER = 0x9E3779B97F4BL;

    private final int minBytes;
    private final boolean isAscending;
    private final boolean isText;
    private final int digits;
    private final int digitBits;
    private final int series;
    /** The bits that number the keys within a series. */
    private final int pointBits;
    /** One key for each length, created when it is first needed. */
    private final byte[][] keys;

    SizedKeys(final int minBytes, final int maxBytes, final boolean isAscending, final int series) {
        this.series = series;
        isText = minBytes >= TEXT_DIGITS;
        digits = isText ? TEXT_DIGITS : Math.min(minBytes, BINARY_DIGITS_MAX);
        digitBits = isText ? 4 : Byte.SIZE;
        pointBits = digits * digitBits - (Integer.SIZE - Integer.numberOfLeadingZeros(series - 1));
        this.minBytes = minBytes;
        this.isAscending = isAscending;
        keys = new byte[maxBytes - minBytes + 1][];
    }

    /** Returns the number of distinct keys. */
    long count() {
        return (long) series << pointBits;
    }

    /** Returns the key for a number, in an array that is valid until the next call. */
    byte[] key(final long number) {
        final int extraBytes = (int) ((KeyBytes.mix(number) >>> 1) % keys.length);
        if (keys[extraBytes] == null) {
            keys[extraBytes] = "k".repeat(minBytes + extraBytes).getBytes(StandardCharsets.US_ASCII);
        }
        final long id = isAscending ? (number % series << pointBits) + number / series : number * SCATTER;
        for (int i = 0; i < digits; i++) {
            final int digit = (int) (id >>> digitBits * i);
            keys[extraBytes][minBytes - 1 - i] = (byte) (isText ? Character.forDigit(digit & 15, 16) : digit);
        }
        return keys[extraBytes];
    }

    /** Returns the number of an ascending key. */
    long number(final byte[] key) {
        long id = 0;
        for (int i = minBytes - digits; i < minBytes; i++) {
            id = id << digitBits | (isText ? Character.digit(key[i], 16) : key[i] & 0xFF);
        }
        return (id & (1L << pointBits) - 1) * series + (id >>> pointBits);
    }
}
