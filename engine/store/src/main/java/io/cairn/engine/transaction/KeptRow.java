package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueTable.Row;

import java.util.Arrays;

/** A value in the {@link TransactionMemory} of an attempt. In a row of a {@link ScannedRange}, the key precedes it. The bytes never change. */
final class KeptRow {
    static final long NEVER = Long.MAX_VALUE;
    /** Stands for a key that is absent or deleted. Never modified. */
    static final KeptRow ABSENT = new KeptRow(null, 0, 0, 0, NEVER);

    final byte[] array;
    final int offset;
    final int keyLength;
    final int valueLength;
    final long expiryMs;
    /** True if the application has seen the expiry of this stored row. Otherwise the commit checks only the value. */
    boolean isExpiryRead;

    KeptRow(final byte[] array, final int offset, final int keyLength, final int valueLength, final long expiryMs) {
        this.array = array;
        this.offset = offset;
        this.keyLength = keyLength;
        this.valueLength = valueLength;
        this.expiryMs = expiryMs;
    }

    boolean isAbsent() {
        return this == ABSENT;
    }

    int valueOffset() {
        return offset + keyLength;
    }

    byte[] copyKey() {
        return Arrays.copyOfRange(array, offset, valueOffset());
    }

    /** Returns null if it is absent. */
    byte[] copyValue() {
        return isAbsent() ? null : Arrays.copyOfRange(array, valueOffset(), valueOffset() + valueLength);
    }

    /** Returns null if it is absent. */
    Row toRow(final byte[] key) {
        return isAbsent() ? null : new Row(key, copyValue(), expiryMs);
    }

    /** Returns true if a read that finds this row, or null, gives what the application has seen. */
    boolean matches(final Row now) {
        if (isAbsent() || now == null) {
            return isAbsent() && now == null;
        }
        return (!isExpiryRead || expiryMs == now.expiryMs()) &&
            Arrays.equals(array, valueOffset(), valueOffset() + valueLength, now.value(), 0, now.value().length);
    }
}
