package io.cairn.bench.peers.service;

import io.cairn.bench.workload.ServiceData;
import io.cairn.engine.client.BulkLoader;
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

/** RocksDB's counterpart of {@link BulkLoads}. It is a class of its own, because Cairn's JVM lacks RocksDB's classes. */
final class SstLoad {
    private static final int BLOOM_BITS = 10;

    private SstLoad() {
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
            final long bytes = BulkLoads.generate(data, keys, (key, value) -> sort.add(0, key, value, 0));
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
}
