package io.cairn.bench.peers.service;

import io.cairn.bench.workload.ServiceData;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.snapshot.sort.ExternalSort;
import io.cairn.snapshot.sort.RowBuffer;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;

/** The loads that sort their rows first. They are not in {@link StoreWorker}, because earlier releases lack their classes. */
final class BulkLoads {
    private static final int BLOOM_BITS = 10;

    private BulkLoads() {
    }

    /** Loads Cairn with the default options, and returns the bytes of the keys and values. */
    static long load(final StorageEngine engine, final ServiceData data, final int keys) {
        try (KeyValueStore store = engine.keyValueStore(); BulkLoader loader = store.bulkLoader()) {
            final long bytes = generate(data, keys, (key, value) -> loader.put(store, key, value));
            loader.finish();
            return bytes;
        }
    }

    /** Loads RocksDB in its fastest way: the same sort writes one table file, which the database ingests. The sort must need only one merge. */
    static long ingest(final RocksDB db, final Path directory, final ServiceData data, final int keys) throws RocksDBException {
        final String file = directory.resolve("load.ingest").toString();
        try (BloomFilter filter = new BloomFilter(BLOOM_BITS);
            Options options = new Options().setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig().setFilterPolicy(filter));
            EnvOptions environment = new EnvOptions();
            SstFileWriter writer = new SstFileWriter(environment, options);
            IngestExternalFileOptions ingestion = new IngestExternalFileOptions().setMoveFiles(true);
            ExternalSort sort = new ExternalSort(BulkLoader.Options.DEFAULT.memoryBytes(), () -> directory, rows -> write(rows, writer), true)) {
            writer.open(file);
            final long bytes = generate(data, keys, (key, value) -> sort.add(0, key, value, 0));
            sort.flush(() -> { });
            writer.finish();
            db.ingestExternalFile(List.of(file), ingestion);
            return bytes;
        }
    }

    private static void write(final RowBuffer rows, final SstFileWriter writer) {
        try {
            final ByteBuffer key = rows.count() == 0 ? null : rows.bytes().byteBuffer().duplicate();
            final ByteBuffer value = key == null ? null : key.duplicate();
            for (int i = 0; i < rows.count(); i++) {
                final int valueOffset = rows.keyOffset(i) + rows.keyLength(i);
                writer.put(key.clear().position(rows.keyOffset(i)).limit(valueOffset),
                    value.clear().position(valueOffset).limit(valueOffset + rows.valueLength(i)));
            }
        } catch (final RocksDBException ex) {
            throw new IllegalStateException(ex);
        }
    }

    private static long generate(final ServiceData data, final int keys, final BiConsumer<byte[], byte[]> sink) {
        long bytes = 0;
        for (int number = 0; number < keys; number++) {
            final byte[] key = data.key(number);
            final byte[] value = data.value(number);
            sink.accept(key, value);
            bytes += key.length + value.length;
        }
        return bytes;
    }
}
