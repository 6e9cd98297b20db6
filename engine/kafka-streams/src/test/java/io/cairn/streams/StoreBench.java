package io.cairn.streams;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.processor.internals.ProcessorRecordContext;
import org.apache.kafka.test.InternalMockProcessorContext;
import org.apache.kafka.test.MockRecordCollector;
import org.apache.kafka.test.StreamsTestUtils;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/**
 * A task's surroundings for a store under test.
 */
final class StoreBench {
    static final TopicPartition CHANGELOG = new TopicPartition("changelog", 0);

    private final InternalMockProcessorContext<?, ?> context;

    StoreBench(final Path directory, final Map<String, ?> settings) {
        if (!directory.toFile().isDirectory() && !directory.toFile().mkdirs()) {
            throw new IllegalStateException(directory + " cannot be made");
        }
        final Properties properties = StreamsTestUtils.getStreamsConfig();
        properties.putAll(settings);
        context = new InternalMockProcessorContext<>(
            directory.toFile(), Serdes.ByteArray(), Serdes.ByteArray(), new MockRecordCollector(), null, new StreamsConfig(properties));
    }

    /** Opens a store as a task does. */
    <S extends StateStore> S open(final S store) {
        store.init(context, store);
        return store;
    }

    /** Opens a store whose context says that it has a changelog. */
    <S extends StateStore> S openLogged(final S store) {
        context.addChangelogForStore(store.name(), CHANGELOG.topic());
        return open(store);
    }

    /** A record of the input is processed from now on. */
    void input(final long offset) {
        context.setRecordContext(new ProcessorRecordContext(offset, offset, 0, "input", new RecordHeaders()));
    }

    /** Hands a store one batch of its changelog. */
    void restore(final StateStore store, final List<KeyValue<byte[], byte[]>> batch) {
        context.restore(store.name(), batch);
    }

    static void commit(final StateStore store, final long offset) {
        store.commit(Map.of(CHANGELOG, offset));
    }
}
