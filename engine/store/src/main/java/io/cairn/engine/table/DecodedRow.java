package io.cairn.engine.table;

import java.util.Arrays;
import java.util.Map;

/**
 * A stored row with its encoded keys in indexes, by their names, so that it need not be decoded again while its bytes are the same. It does not keep
 * the value, which the codec's next call may overwrite.
 */
record DecodedRow(byte[] key, byte[] stored, Map<String, byte[]> indexKeys) {
    /** Returns true if a row, which may be null, was decoded from these bytes. */
    static boolean isOf(final DecodedRow row, final byte[] stored) {
        return row != null && Arrays.equals(row.stored, stored);
    }
}
