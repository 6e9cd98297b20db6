package io.cairn.streams;

import com.sun.management.OperatingSystemMXBean;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.streams.StreamsConfig;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Map;

/**
 * What an application's configuration says of its stores, beside what Kafka Streams has names for.
 *
 * @param memoryBytes           of the page cache that all stores of the process share.
 * @param snapshotIntervalMs    after so long a committed change is in a snapshot.
 * @param snapshotChangedBytes  so many changed bytes are written earlier.
 * @param snapshotBytesPerSecond that snapshots may write; 0 for no limit.
 * @param isTransactional       whether Kafka Streams was told that its stores keep what is committed.
 * @param isExactlyOnce         whether uncommitted writes may belong to a transaction that is aborted.
 * @param isUpgrading           whether {@code upgrade.from} is set.
 */
record StreamsSettings(
    long memoryBytes,
    long snapshotIntervalMs,
    long snapshotChangedBytes,
    long snapshotBytesPerSecond,
    boolean isTransactional,
    boolean isExactlyOnce,
    boolean isUpgrading) {
    static final String MEMORY = "cairn.memory.max.bytes";
    static final String INTERVAL = "cairn.snapshot.interval.ms";
    static final String CHANGED = "cairn.snapshot.changed.bytes";
    static final String RATE = "cairn.snapshot.bytes.per.second";
    static final long MEMORY_MIN = 16L << 20;

    private static final long INTERVAL_MS = 60_000;
    private static final long CHANGED_BYTES = 64L << 20;
    private static final long BYTES_PER_SECOND = 128L << 20;
    /** Read once, because a process may open thousands of stores. */
    private static final long GROUP_BYTES = ControlGroup.memoryBytes(Path.of("/"));

    static StreamsSettings of(final Map<String, Object> configuration) {
        return new StreamsSettings(
            number(configuration, MEMORY, defaultMemoryBytes(), MEMORY_MIN),
            number(configuration, INTERVAL, INTERVAL_MS, 1),
            number(configuration, CHANGED, CHANGED_BYTES, 1),
            number(configuration, RATE, BYTES_PER_SECOND, 0),
            KafkaRuntime.HAS_TRANSACTIONS &&
                StreamsConfig.InternalConfig.getBoolean(configuration, StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, false),
            String.valueOf(configuration.get(StreamsConfig.PROCESSING_GUARANTEE_CONFIG)).strip().startsWith("exactly_once"),
            configuration.get(StreamsConfig.UPGRADE_FROM_CONFIG) != null);
    }

    /** Half of what the machine, or its container, has beside the heap. */
    private static long defaultMemoryBytes() {
        final OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        return Math.max(MEMORY_MIN, (Math.min(system.getTotalMemorySize(), GROUP_BYTES) - Runtime.getRuntime().maxMemory()) / 2);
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
            // Said below.
        }
        throw new ConfigException(key, value, "give a whole number from " + least + " on");
    }
}
