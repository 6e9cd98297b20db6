package io.cairn.streams;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.KTable;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.SessionWindows;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.processor.StateRestoreListener;

import java.time.Duration;
import java.util.Properties;

/**
 * Orders of customers: totals by their regions, counts by minute and by session. A program of its own, to be killed: BROKER STATE_DIR NAME.
 */
final class ShopApplication {
    static final String CUSTOMERS = "customers";
    static final String ORDERS = "orders";
    static final String TOTALS = "totals-";
    static final String MINUTES = "minutes-";
    static final String SESSIONS = "sessions-";
    /** Applications with this name keep their state in Cairn, others in RocksDB. */
    static final String CAIRN = "cairn";

    private ShopApplication() {
    }

    static Topology topology(final String name) {
        final StreamsBuilder builder = new StreamsBuilder();
        final KTable<String, String> regions = builder.table(CUSTOMERS, Consumed.with(Serdes.String(), Serdes.String()));
        final KStream<String, Long> orders = builder.stream(ORDERS, Consumed.with(Serdes.String(), Serdes.Long()));
        orders.join(regions, (amount, region) -> KeyValue.pair(region, amount))
            .map((customer, order) -> order)
            .groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
            .reduce(Long::sum)
            .toStream().to(TOTALS + name, Produced.with(Serdes.String(), Serdes.Long()));
        orders.groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
            .windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), Duration.ofMinutes(10)))
            .count()
            .toStream((window, count) -> text(window)).to(MINUTES + name, Produced.with(Serdes.String(), Serdes.Long()));
        orders.groupByKey(Grouped.with(Serdes.String(), Serdes.Long()))
            .windowedBy(SessionWindows.ofInactivityGapAndGrace(Duration.ofSeconds(5), Duration.ofMinutes(10)))
            .count()
            .toStream((window, count) -> text(window)).to(SESSIONS + name, Produced.with(Serdes.String(), Serdes.Long()));
        return builder.build();
    }

    private static String text(final Windowed<String> window) {
        return window.key() + " " + window.window().start() + " " + window.window().end();
    }

    static Properties properties(final String broker, final String stateDirectory, final String name) {
        final Properties properties = new Properties();
        properties.put(StreamsConfig.APPLICATION_ID_CONFIG, "shop-" + name);
        properties.put(StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, broker);
        properties.put(StreamsConfig.STATE_DIR_CONFIG, stateDirectory);
        properties.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
        properties.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, "100");
        properties.put("session.timeout.ms", "3000");
        properties.put("heartbeat.interval.ms", "500");
        if (name.equals(CAIRN)) {
            properties.put(StreamsConfig.DSL_STORE_SUPPLIERS_CLASS_CONFIG, CairnDslStoreSuppliers.class.getName());
            properties.put(StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, "true");
            properties.put(StreamsSettings.INTERVAL_KEY, "300");
        }
        return properties;
    }

    /** Says what is restored from where. */
    private static final class Restored implements StateRestoreListener {
        @Override
        public void onRestoreStart(final TopicPartition partition, final String store, final long from, final long to) {
            System.out.println("RESTORE " + store + ' ' + partition.partition() + ' ' + from + ' ' + to);
        }

        @Override
        public void onBatchRestored(final TopicPartition partition, final String store, final long end, final long count) {
            // The beginning is what counts.
        }

        @Override
        public void onRestoreEnd(final TopicPartition partition, final String store, final long total) {
            // The beginning is what counts.
        }
    }

    public static void main(final String[] arguments) {
        final KafkaStreams streams = new KafkaStreams(topology(arguments[2]), properties(arguments[0], arguments[1], arguments[2]));
        streams.setGlobalStateRestoreListener(new Restored());
        Runtime.getRuntime().addShutdownHook(new Thread(() -> streams.close(Duration.ofSeconds(20))));
        streams.start();
    }
}
