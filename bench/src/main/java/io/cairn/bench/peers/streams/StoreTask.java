package io.cairn.bench.peers.streams;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.processor.CommitCallback;
import org.apache.kafka.streams.processor.StateRestoreCallback;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.StateStoreContext;
import org.apache.kafka.streams.processor.TaskId;
import org.apache.kafka.streams.processor.api.MockProcessorContext;
import org.apache.kafka.streams.processor.internals.RecordBatchingStateRestoreCallback;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/**
 * A stand-in for the context of a Kafka Streams task, which hosts a single store without a broker. It keeps the store's restore callback, so that the
 * benchmark can feed it changelog records.
 */
final class StoreTask extends MockProcessorContext<Object, Object> implements StateStoreContext {
    private StateRestoreCallback restore;

    StoreTask(final Path directory, final boolean isTransactional) {
        super(properties(directory, isTransactional), new TaskId(0, 0), directory.toFile());
    }

    private static Properties properties(final Path directory, final boolean isTransactional) {
        final Properties properties = new Properties();
        properties.put(StreamsConfig.APPLICATION_ID_CONFIG, "bench");
        properties.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, "127.0.0.1:1");
        properties.put(StreamsConfig.STATE_DIR_CONFIG, directory.toString());
        properties.put(StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, Boolean.toString(isTransactional));
        return properties;
    }

    <S extends StateStore> S open(final S store) {
        store.init(this, store);
        return store;
    }

    /** Sets the offset of the input record being processed. Stores record it as their position on each put. */
    void input(final long offset) {
        setRecordMetadata("input", 0, offset);
    }

    /** Passes a batch of changelog records to the store's restore callback, as the restore consumer would. */
    void restore(final List<KeyValue<byte[], byte[]>> batch, final long lastOffset) {
        final List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>(batch.size());
        for (final KeyValue<byte[], byte[]> entry : batch) {
            records.add(new ConsumerRecord<>("changelog", 0, lastOffset - batch.size() + records.size(), entry.key, entry.value));
        }
        ((RecordBatchingStateRestoreCallback) restore).restoreBatch(records);
    }

    @Override
    public void register(final StateStore store, final StateRestoreCallback callback) {
        restore = callback;
    }

    @Override
    public void register(final StateStore store, final StateRestoreCallback callback, final CommitCallback onCommit) {
        restore = callback;
    }
}
