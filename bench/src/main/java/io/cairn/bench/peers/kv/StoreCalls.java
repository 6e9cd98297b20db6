package io.cairn.bench.peers.kv;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.peers.store.PeerStore;
import io.cairn.engine.client.KeyValueTable.Row;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Makes the calls of a load on one client of another product, and validates every read. Not thread-safe. */
final class StoreCalls implements AutoCloseable {
    private static final int LOAD_BATCH = 1_000;
    private static final int STRIDE = 7_919;

    private final PeerStore.PeerClient client;
    private final KeyBytes bytes;
    private final int keys;
    private final int batchSize;
    /** The rows of one batch, whose arrays are filled again for each. */
    private final List<Row> rows;
    private long valueVersion;
    /** A sum over the scanned rows, which is kept so that the JIT cannot eliminate the scans. */
    private long mixed;

    StoreCalls(final PeerStore.PeerClient client, final KeyBytes bytes, final int keys, final int batchSize) {
        this.client = client;
        this.bytes = bytes;
        this.keys = keys;
        this.batchSize = batchSize;
        rows = Stream.generate(() -> new Row(new byte[bytes.keyBytes()], new byte[bytes.valueBytes()]))
            .limit(Math.max(Math.min(LOAD_BATCH, keys), batchSize)).toList();
    }

    void load() throws Exception {
        for (int first = 0; first < keys; first += LOAD_BATCH) {
            putAll(first, Math.min(LOAD_BATCH, keys - first), 1);
        }
    }

    /** Like {@link #load}, in the order of the keys' first bytes, which takes an LSM tree much less time. */
    void loadInKeyOrder() throws Exception {
        // Keys sort as unsigned numbers. The lower half holds the key's number.
        final long[] order =
            IntStream.range(0, keys).mapToLong(number -> (KeyBytes.mix(number) ^ Long.MIN_VALUE) & -1L << Integer.SIZE | number).sorted().toArray();
        for (int first = 0; first < keys; first += LOAD_BATCH) {
            final int count = Math.min(LOAD_BATCH, keys - first);
            for (int i = 0; i < count; i++) {
                fill(rows.get(i), (int) order[first + i]);
            }
            client.putAll(rows.subList(0, count));
        }
    }

    /** Warms the store's caches with a full scan, because Cairn has its state in memory after opening. */
    void warmCaches() throws Exception {
        mixed += client.sum(new byte[bytes.keyBytes()], keys, bytes.valueBytes());
    }

    void pin() {
        client.pin();
    }

    boolean single(final int operation, final int number) throws Exception {
        return switch (operation) {
            case LoadOperation.PUT -> {
                client.put(key(number), value(number));
                yield true;
            }
            case LoadOperation.GET -> client.firstLong(key(number), bytes.valueBytes()) == number;
            case LoadOperation.SCAN -> {
                final long read = client.sum(key(number), KvSuite.SCAN_ROWS, bytes.valueBytes());
                mixed += read;
                yield read != PeerStore.ABSENT;
            }
            default -> throw new IllegalArgumentException("unknown operation " + operation);
        };
    }

    boolean batch(final int operation, final int first) throws Exception {
        putAll(first, batchSize, STRIDE);
        return operation == LoadOperation.PUT;
    }

    private void putAll(final int first, final int count, final int stride) throws Exception {
        for (int i = 0; i < count; i++) {
            fill(rows.get(i), (int) ((first + (long) i * stride) % keys));
        }
        client.putAll(rows.subList(0, count));
    }

    private void fill(final Row row, final int number) {
        System.arraycopy(key(number), 0, row.key(), 0, bytes.keyBytes());
        System.arraycopy(value(number), 0, row.value(), 0, bytes.valueBytes());
    }

    private byte[] key(final int number) {
        return bytes.key(number).byteArray();
    }

    private byte[] value(final int number) {
        return bytes.value(number, ++valueVersion).byteArray();
    }

    @Override
    public void close() {
        client.close();
    }
}
