package com.example.orders;

import io.cairn.fsm.page.BTree;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;

/** A table with one number for each trader; 0 for a trader without a row. */
final class Totals {
    private final BTree table;
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[Integer.BYTES]);
    private final UnsafeBuffer value = new UnsafeBuffer(new byte[Long.BYTES]);

    Totals(final BTree table) {
        this.table = table;
    }

    long get(final int trader) {
        key.putInt(0, trader, BIG_ENDIAN);
        return table.get(key, 0, Integer.BYTES, value, 0, Long.BYTES) < 0 ? 0 : value.getLong(0, BIG_ENDIAN);
    }

    void add(final int trader, final long amount) {
        set(trader, get(trader) + amount);
    }

    void set(final int trader, final long number) {
        key.putInt(0, trader, BIG_ENDIAN);
        value.putLong(0, number, BIG_ENDIAN);
        table.put(key, 0, Integer.BYTES, value, 0, Long.BYTES);
    }
}
