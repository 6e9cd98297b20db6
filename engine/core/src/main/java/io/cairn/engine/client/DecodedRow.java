package io.cairn.engine.client;

import java.util.Arrays;

/** A stored row with its value, which need not be decoded again while its bytes are the same. */
record DecodedRow<V>(byte[] key, byte[] stored, V value) {
    /** Returns true if a row, which may be null, was decoded from these bytes. */
    static boolean isOf(final DecodedRow<?> row, final byte[] stored) {
        return row != null && Arrays.equals(row.stored, stored);
    }
}
