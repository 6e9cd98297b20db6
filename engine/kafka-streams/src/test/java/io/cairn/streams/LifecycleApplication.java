package io.cairn.streams;

import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.kstream.GlobalKTable;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.SessionWindows;
import org.apache.kafka.streams.kstream.TimeWindows;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.Stores;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;

/**
 * One release of an application with a global table, which sums events by key, window and session. As a program, ID BROKER DIRECTORY, it runs the
 * first release on Cairn until it is killed.
 *
 * @param id         of the application; its output topic has the same name.
 * @param broker     address.
 * @param isCairn    false for RocksDB.
 * @param isUpgraded whether it has the later value formats and, on Cairn, the longer retention.
 */
record LifecycleApplication(String id, String broker, boolean isCairn, boolean isUpgraded) {
    static final String EVENTS = "events";
    static final String COUNTRIES = "countries";
    static final String TOTALS = "totals";
    /** An event with this value deletes the total of its key. */
    static final String DELETE = "delete";

    public static void main(final String[] arguments) {
        new LifecycleApplication(arguments[0], arguments[1], true, false).create(Path.of(arguments[2]), Duration.ofSeconds(5)).start();
    }

    /** Readers wait for the transaction timeout after a kill. */
    KafkaStreams create(final Path directory, final Duration transactionTimeout) {
        final Properties properties = new Properties();
        properties.put("transaction.timeout.ms", Long.toString(transactionTimeout.toMillis()));
        properties.putAll(Map.of(
            StreamsConfig.APPLICATION_ID_CONFIG, id,
            StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, broker,
            StreamsConfig.STATE_DIR_CONFIG, directory.toString(),
            StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2,
            StreamsConfig.NUM_STANDBY_REPLICAS_CONFIG, "1",
            StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class,
            StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class,
            "session.timeout.ms", "3000",
            "heartbeat.interval.ms", "300",
            StreamsSettings.INTERVAL_KEY, "200"));
        if (isCairn) {
            properties.put(StreamsConfig.DSL_STORE_SUPPLIERS_CLASS_CONFIG, CairnDslStoreSuppliers.class.getName());
        }
        if (KafkaRuntime.HAS_STORE_OFFSETS) {
            // Makes Kafka Streams write .checkpoint files, as it always does before 4.3.
            properties.put(StreamsConfig.UPGRADE_FROM_CONFIG, "3.9");
            properties.put(StreamsConfig.DSL_STORE_FORMAT_CONFIG, isUpgraded ? "HEADERS" : "DEFAULT");
        }
        return new KafkaStreams(topology(), properties);
    }

    private Topology topology() {
        // On 3.9 RocksDB loses its open windows when the retention changes, so it always has the later one. No event is late enough to tell.
        final Duration grace = Duration.ofMinutes(isUpgraded || !isCairn ? 50 : 20);
        final StreamsBuilder builder = new StreamsBuilder();
        final GlobalKTable<String, String> countries = builder.globalTable(COUNTRIES, Materialized.as(COUNTRIES));
        final KStream<String, String> events = builder.<String, String>stream(EVENTS)
            .leftJoin(countries, (key, country) -> country, (country, name) -> country.equals(DELETE) ? DELETE : country + name);
        events.groupByKey()
            .aggregate(() -> "", (key, value, total) -> value.equals(DELETE) ? null : add(total, value), Materialized.as(totals()))
            .toStream().to(id);
        events.groupByKey().windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofMinutes(1), grace))
            .reduce(LifecycleApplication::add, Materialized.as("windows")).toStream((window, sum) -> text("window", window)).to(id);
        events.groupByKey().windowedBy(SessionWindows.ofInactivityGapAndGrace(Duration.ofSeconds(5), grace))
            .reduce(LifecycleApplication::add, Materialized.as("sessions")).toStream((session, sum) -> text("session", session)).to(id);
        return builder.build();
    }

    private KeyValueBytesStoreSupplier totals() {
        if (isCairn) {
            return isUpgraded ? CairnStores.timestampedKeyValueStore(TOTALS) : CairnStores.keyValueStore(TOTALS);
        }
        return isUpgraded ? Stores.persistentTimestampedKeyValueStore(TOTALS) : Stores.persistentKeyValueStore(TOTALS);
    }

    /** Depends on every value and on their order. */
    private static String add(final String total, final String value) {
        return "sum of " + (total + value).hashCode();
    }

    private static String text(final String kind, final Windowed<String> window) {
        return kind + " " + window.key() + " " + window.window().start() + " " + window.window().end();
    }
}
