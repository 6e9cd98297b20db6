package io.cairn.streams;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.TestInputTopic;
import org.apache.kafka.streams.TopologyTestDriver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * Kafka's inner foreign-key join can keep a stale result, whatever the store. If a row is deleted and created again before the join has answered the
 * delete, that answer is dropped as outdated. The new row counts as one without a result, so nothing is sent if its foreign key is missing.
 */
@Tag("full")
final class ForeignKeyJoinTest {
    @TempDir
    private Path directory;

    /** @param inputs each holds the changes of one row that are processed before the join answers any of them; "-" is a delete. */
    private List<String> results(final String stores, final String... inputs) {
        final StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream("orders").flatMapValues(changes -> List.of(changes.split(" ")))
            .mapValues(change -> "-".equals(change) ? null : change).toTable()
            .join(builder.<String, String>table("customers"), (final String customer) -> customer, (customer, city) -> city).toStream().to("out");
        final Properties properties = ShopApplication.properties("127.0.0.1:1", directory.resolve(stores + inputs.length).toString(), stores);
        properties.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        properties.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
        properties.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
        try (TopologyTestDriver driver = new TopologyTestDriver(builder.build(properties), properties)) {
            driver.createInputTopic("customers", new StringSerializer(), new StringSerializer()).pipeInput("ada", "London");
            final TestInputTopic<String, String> orders = driver.createInputTopic("orders", new StringSerializer(), new StringSerializer());
            Arrays.stream(inputs).forEach(changes -> orders.pipeInput("order", changes));
            return driver.createOutputTopic("out", new StringDeserializer(), new StringDeserializer()).readValuesToList();
        }
    }

    @Test
    void shouldDependOnTheTimingAndNotOnTheStore() {
        for (final String stores : List.of("rocksdb", ShopApplication.CAIRN)) {
            assertEquals(Arrays.asList("London", null), results(stores, "ada", "-", "nobody"), stores);
            assertEquals(List.of("London"), results(stores, "ada", "- nobody"), stores);
        }
    }
}
