package io.cairn.streams;

import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.streams.StreamsConfig;

import java.util.Map;

/**
 * The settings of Cairn's stores, read from the application's Kafka Streams configuration.
 *
 * @param memoryBytes the capacity of the page cache that all stores of the process share; 0 to take it from the budget of the process.
 * @param snapshotIntervalMs the time after which committed changes trigger a snapshot.
 * @param snapshotChangedBytes the number of changed bytes that triggers a snapshot before that time.
 * @param snapshotBytesPerSecond the rate limit of background snapshots; 0 for no limit.
 * @param isTransactional whether {@code enable.transactional.statestores} is set and supported.
 * @param isExactlyOnce whether processing is exactly-once, so that uncommitted writes may be aborted.
 * @param isUpgrading whether {@code upgrade.from} is set.
 */
record StreamsSettings(
    long memoryBytes,
    long snapshotIntervalMs,
    long snapshotChangedBytes,
    long snapshotBytesPerSecond,
    boolean isTransactional,
    boolean isExactlyOnce,
    boolean isUpgrading) {
    static final String MEMORY_KEY = "cairn.memory.max.bytes";
    static final String INTERVAL_KEY = "cairn.snapshot.interval.ms";
    static final String CHANGED_BYTES_KEY = "cairn.snapshot.changed.bytes";
    static final String RATE_KEY = "cairn.snapshot.bytes.per.second";
    static final long MEMORY_MIN = 16L << 20;

    private static final long INTERVAL_MS = 60_000;
    private static final long CHANGED_BYTES = 64L << 20;
    private static final long BYTES_PER_SECOND = 128L << 20;

    static StreamsSettings fromConfig(final Map<String, Object> configuration) {
        return new StreamsSettings(
            number(configuration, MEMORY_KEY, 0, MEMORY_MIN),
            number(configuration, INTERVAL_KEY, INTERVAL_MS, 1),
            number(configuration, CHANGED_BYTES_KEY, CHANGED_BYTES, 1),
            number(configuration, RATE_KEY, BYTES_PER_SECOND, 0),
            KafkaRuntime.HAS_TRANSACTIONS &&
                StreamsConfig.InternalConfig.getBoolean(configuration, StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, false),
            String.valueOf(configuration.get(StreamsConfig.PROCESSING_GUARANTEE_CONFIG)).strip().startsWith("exactly_once"),
            configuration.get(StreamsConfig.UPGRADE_FROM_CONFIG) != null);
    }

    private static long number(final Map<String, Object> configuration, final String key, final long otherwise, final long least) {
        final Object value = configuration.get(key);
        if (value == null) {
            return otherwise;
        }
        try {
            final long number = Long.parseLong(value.toString().strip());
            if (number >= least) {
                return number;
            }
        } catch (final NumberFormatException ignore) {
            // Fall through to the ConfigException.
        }
        throw new ConfigException(key, value, "give a whole number from " + least + " on");
    }
}
