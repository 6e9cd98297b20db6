package io.cairn.bench.workload;

import io.cairn.bench.load.KeyBytes;

import java.nio.charset.StandardCharsets;

/**
 * Generates text keys of a chosen length: a prefix that all keys share, twelve hexadecimal digits, and padding for keys above the minimum length.
 * Each thread needs its own instance.
 */
final class SizedKeys {
    static final int DIGITS = 12;
    static final int BYTES_MAX = 1_024;
    /** The number of distinct keys. */
    static final long COUNT = 1L << 4 * DIGITS;

    /** An odd multiplier, so that distinct numbers have distinct digits. */
    private static final long SCATTER = 0x9E3779B97F4BL;

    private final int minBytes;
    private final boolean isAscending;
    /** One key for each length, created when it is first needed. */
    private final byte[][] keys;

    SizedKeys(final int minBytes, final int maxBytes, final boolean isAscending) {
        this.minBytes = minBytes;
        this.isAscending = isAscending;
        keys = new byte[maxBytes - minBytes + 1][];
    }

    /** Returns the key for a number, in an array that is valid until the next call. */
    byte[] key(final long number) {
        final int extraBytes = (int) ((KeyBytes.mix(number) >>> 1) % keys.length);
        if (keys[extraBytes] == null) {
            keys[extraBytes] = "k".repeat(minBytes + extraBytes).getBytes(StandardCharsets.US_ASCII);
        }
        final long id = isAscending ? number : number * SCATTER;
        for (int i = 0; i < DIGITS; i++) {
            keys[extraBytes][minBytes - 1 - i] = (byte) Character.forDigit((int) (id >>> 4 * i) & 15, 16);
        }
        return keys[extraBytes];
    }

    /** Returns the number of an ascending key. */
    long number(final byte[] key) {
        return Long.parseLong(new String(key, minBytes - DIGITS, DIGITS, StandardCharsets.US_ASCII), 16);
    }
}
