package io.cairn.streams;

import org.apache.kafka.common.TopicPartition;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** The metadata table, which records the changelog offsets and input position of a store's state. Guarded by the lock of the {@link StorePages}. */
final class StoreMeta {
    static final String TABLE = "meta";

    private static final String OFFSET = "offset/";
    private static final byte[] POSITION = bytes("position");
    private static final byte[] OPEN_TRANSACTION = bytes("open-transaction");

    private final Table table;
    private final Map<TopicPartition, Long> offsets = new HashMap<>();

    StoreMeta(final Table table) {
        this.table = table;
        final TreeScan scan = new TreeScan(table.cursor(), null, null, true);
        while (scan.next()) {
            final String key = new String(scan.key(), StandardCharsets.UTF_8);
            if (key.startsWith(OFFSET)) {
                final int dash = key.lastIndexOf('-');
                offsets.put(new TopicPartition(key.substring(OFFSET.length(), dash), Integer.parseInt(key.substring(dash + 1))),
                    ByteBuffer.wrap(scan.value()).getLong());
            }
        }
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    Map<TopicPartition, Long> offsets() {
        return Map.copyOf(offsets);
    }

    /** Returns the serialized input position, or null before the first commit. */
    byte[] position() {
        return table.get(POSITION);
    }

    /** Returns true if the state contains writes of a Kafka transaction that may have been aborted. */
    boolean hasOpenTransaction() {
        return table.get(OPEN_TRANSACTION) != null;
    }

    void markOpenTransaction() {
        table.put(OPEN_TRANSACTION, new byte[0]);
    }

    /**
     * Records the changelog offsets and input position of a commit.
     *
     * @param committed the offset for each partition. A null offset clears that partition, and an empty map clears all offsets.
     * @return true if the table changed.
     */
    boolean commit(final Map<TopicPartition, Long> committed, final byte[] position) {
        boolean isChanged = put(POSITION, position) | put(OPEN_TRANSACTION, null);
        for (final TopicPartition partition : committed.isEmpty() ? offsets().keySet() : committed.keySet()) {
            final Long offset = committed.get(partition);
            offsets.compute(partition, (key, before) -> offset);
            isChanged |= put(bytes(OFFSET + partition), offset == null ? null : ByteBuffer.allocate(Long.BYTES).putLong(offset).array());
        }
        return isChanged;
    }

    private boolean put(final byte[] key, final byte[] value) {
        if (Arrays.equals(table.get(key), value)) {
            return false;
        }
        table.put(key, value);
        return true;
    }
}
