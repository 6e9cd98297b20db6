package io.cairn.engine.large;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.RowIterator;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.zip.CRC32C;

import static java.nio.charset.StandardCharsets.US_ASCII;

/** Rows as a map from their keys to the lengths and checksums of their values. A key's first letter tells its table. */
final class ModelRows {
    static final String INDEXED = "indexed";

    /** Stands for a value. */
    record Sum(int length, long crc) {
        static Sum of(final byte[] value) {
            final CRC32C crc = new CRC32C();
            crc.update(value);
            return new Sum(value.length, crc.getValue());
        }
    }

    private ModelRows() {
    }

    /** Returns random bytes, of which a part may compress. */
    static byte[] value(final int length, final SplittableRandom random) {
        final ByteBuffer value = ByteBuffer.allocate(length);
        final long mask = random.nextBoolean() ? -1 : 0x3;
        while (value.remaining() >= Long.BYTES) {
            value.putLong(random.nextLong() & (value.position() < length / 2 ? -1 : mask));
        }
        while (value.hasRemaining()) {
            value.put((byte)random.nextInt());
        }
        return value.array();
    }

    static byte[] bytes(final String key) {
        return key.getBytes(US_ASCII);
    }

    static String text(final byte[] key) {
        return new String(key, US_ASCII);
    }

    static boolean isIndexed(final String key) {
        return key.startsWith("i");
    }

    static KeyValueTable tableOf(final KeyValueStore store, final String key) {
        return isIndexed(key) ? store.table(INDEXED) : store;
    }

    static Map<String, Sum> read(final KeyValueStore store, final KeyRange range) {
        final Map<String, Sum> rows = new TreeMap<>();
        for (final KeyValueTable table : new KeyValueTable[] {store, store.table(INDEXED)}) {
            try (RowIterator iterator = table.iterate(range)) {
                iterator.forEachRemaining(row -> rows.put(text(row.key()), Sum.of(row.value())));
            }
        }
        return rows;
    }

    /** Reads all rows, and closes the store. */
    static Map<String, Sum> drain(final KeyValueStore store) {
        try (store) {
            return read(store, KeyRange.all());
        }
    }
}
