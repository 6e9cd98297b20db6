package io.cairn.engine.config;

import org.agrona.SystemUtil;

import java.util.ArrayList;
import java.util.List;

import static io.cairn.engine.config.ConfigKeys.CLIENT_INFLIGHT_MAX;
import static io.cairn.engine.config.ConfigKeys.CLUSTER_DRIVER;
import static io.cairn.engine.config.ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MAX;
import static io.cairn.engine.config.ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MIN;
import static io.cairn.engine.config.ConfigKeys.CLUSTER_HEARTBEAT;
import static io.cairn.engine.config.ConfigKeys.CLUSTER_LOG_TERM;
import static io.cairn.engine.config.ConfigKeys.CLUSTER_MTU;
import static io.cairn.engine.config.ConfigKeys.CLUSTER_PREFERRED_LEADERS;
import static io.cairn.engine.config.ConfigKeys.DURABILITY;
import static io.cairn.engine.config.ConfigKeys.DURABILITY_GATHER;
import static io.cairn.engine.config.ConfigKeys.DURABILITY_INTERVAL;
import static io.cairn.engine.config.ConfigKeys.IDLE_APPLIER;
import static io.cairn.engine.config.ConfigKeys.IDLE_DRIVER;
import static io.cairn.engine.config.ConfigKeys.INGRESS_RING_SIZE;
import static io.cairn.engine.config.ConfigKeys.REPLY_RING_SIZE;
import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_CHAIN_MAX;
import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_INCREMENTAL;
import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_TRIGGER_BYTES;
import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_TRIGGER_ENTRIES;
import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_TRIGGER_INTERVAL;
import static io.cairn.engine.config.ConfigKeys.SNAPSHOT_TRIGGER_RATIO;
import static io.cairn.engine.config.ConfigKeys.STATE_CACHE_SIZE;
import static io.cairn.engine.config.ConfigKeys.STATE_EXTENT_SIZE;
import static io.cairn.engine.config.ConfigKeys.STATE_MEMORY_MAX;
import static io.cairn.engine.config.ConfigKeys.STATE_PAGE_SIZE;
import static io.cairn.engine.config.ConfigKeys.SYNCER_THREAD;
import static io.cairn.engine.config.ConfigKeys.THREADING_MODE;
import static io.cairn.engine.config.ConfigKeys.WAL_RECORD_MAX;
import static io.cairn.engine.config.ConfigKeys.WAL_SEGMENT_SIZE;

/** Checks the constraints between configuration keys. Each value has already been validated individually. */
final class ConfigValidator {
    /** A generous bound on a segment's overhead: its header page, record headers, footer and sparse index. */
    private static final long SEGMENT_OVERHEAD_BYTES = 16 * 1024;
    /** An Agrona ring buffer accepts messages of up to an eighth of its capacity. */
    private static final long RING_MESSAGES_MIN = 8;
    /** The allowance for the headers of a command or reply in a ring buffer. */
    private static final long RING_FRAME_BYTES = 1024;
    /** The space that a small reply takes in a ring buffer. */
    private static final long REPLY_SLOT_BYTES = 128;

    private static final long KIB = 1024;
    /** Aeron's maximum message length, regardless of the term length. */
    private static final long MESSAGE_BYTES_CAP = 16 * KIB * KIB;
    private static final long MTU_UNIT = 32;
    private static final long MTU_MIN = 512;

    private ConfigValidator() {
    }

    static long segmentBytesMin(final long recordBytesMax) {
        return 2 * recordBytesMax + SEGMENT_OVERHEAD_BYTES;
    }

    /** Returns the minimum size of a ring buffer or Aeron term buffer that can carry the largest record. */
    static long ringBytesMin(final long recordBytesMax) {
        return RING_MESSAGES_MIN * (recordBytesMax + RING_FRAME_BYTES);
    }

    /**
     * Rejects combinations of values that cannot work.
     *
     * @throws ConfigException for the first conflict found.
     */
    static void validate(final EffectiveConfiguration configuration) {
        final long recordBytesMax = configuration.sizeBytes(WAL_RECORD_MAX);
        final long segmentBytesMin = segmentBytesMin(recordBytesMax);
        if (configuration.sizeBytes(WAL_SEGMENT_SIZE) < segmentBytesMin) {
            throw contradiction(configuration, WAL_RECORD_MAX, WAL_SEGMENT_SIZE,
                "a segment must hold two of the longest records, at least " + roundUp(segmentBytesMin));
        }
        validateCluster(configuration);
        for (final ConfigKey ring : List.of(INGRESS_RING_SIZE, REPLY_RING_SIZE)) {
            final long ringBytesMin = ringBytesMin(recordBytesMax);
            if (configuration.sizeBytes(ring) < ringBytesMin) {
                throw contradiction(configuration, WAL_RECORD_MAX, ring,
                    "a ring must hold eight of the longest records, at least " + roundUp(ringBytesMin));
            }
        }
        final long repliesBytesMin = 2 * REPLY_SLOT_BYTES * configuration.integer(CLIENT_INFLIGHT_MAX);
        if (configuration.sizeBytes(REPLY_RING_SIZE) < repliesBytesMin) {
            throw contradiction(configuration, CLIENT_INFLIGHT_MAX, REPLY_RING_SIZE,
                "half of the ring is kept for the small replies of a full window, at least " + SystemUtil.formatSize(repliesBytesMin));
        }
        if (configuration.sizeBytes(STATE_EXTENT_SIZE) < configuration.sizeBytes(STATE_PAGE_SIZE)) {
            throw contradiction(configuration, STATE_EXTENT_SIZE, STATE_PAGE_SIZE, "an extent must hold at least one page");
        }
        EffectiveConfiguration.chosenCacheBudgetBytes();
        if (configuration.sizeBytes(STATE_MEMORY_MAX) < 2 * configuration.sizeBytes(STATE_EXTENT_SIZE)) {
            throw contradiction(configuration, STATE_MEMORY_MAX, STATE_EXTENT_SIZE, "the state must have room for two extents");
        }
        if (configuration.bool(SNAPSHOT_INCREMENTAL) && configuration.integer(SNAPSHOT_CHAIN_MAX) == 0) {
            throw contradiction(configuration, SNAPSHOT_INCREMENTAL, SNAPSHOT_CHAIN_MAX,
                "allow at least one incremental snapshot, or set snapshot.incremental=false");
        }
    }

    /** Returns one warning for each setting that is valid but probably unintended. */
    static List<String> warnings(final EffectiveConfiguration configuration) {
        final List<String> warnings = new ArrayList<>();
        final ProcessLimits limits = configuration.limits();
        ThreadChoice.of(configuration, false, true).warning()
            .or(() -> ThreadChoice.of(configuration, true, true).warning().map(warning -> "on a cluster member, " + warning))
            .ifPresent(warnings::add);
        final Durability durability = configuration.choice(DURABILITY, Durability.class);
        if (durability != Durability.GROUP && isSetByUser(configuration, DURABILITY_GATHER)) {
            warnings.add(describeSetting(configuration, DURABILITY_GATHER) + " has no effect while durability=" + configuration.text(DURABILITY));
        }
        if (durability != Durability.INTERVAL && isSetByUser(configuration, DURABILITY_INTERVAL)) {
            warnings.add(describeSetting(configuration, DURABILITY_INTERVAL) + " has no effect while durability=" + configuration.text(DURABILITY));
        }
        if (configuration.choice(THREADING_MODE, ThreadingMode.class) != ThreadingMode.DEDICATED && isSetByUser(configuration, IDLE_APPLIER)) {
            warnings.add(describeSetting(configuration, IDLE_APPLIER) + " has no effect while threading.mode=" + configuration.text(THREADING_MODE));
        }
        if (!hasDriverThreads(configuration) && isSetByUser(configuration, IDLE_DRIVER)) {
            warnings.add(describeSetting(configuration, IDLE_DRIVER) + " has no effect while cluster.driver=" + configuration.text(CLUSTER_DRIVER));
        }
        final ThreadingMode mode = configuration.choice(THREADING_MODE, ThreadingMode.class);
        final boolean syncsInline = mode != ThreadingMode.DEDICATED && mode != ThreadingMode.SHARED && durability == Durability.GROUP;
        if (!syncsInline && configuration.bool(SYNCER_THREAD)) {
            warnings.add(describeSetting(configuration, SYNCER_THREAD) +
                " has no effect but with threading.mode=invoker, single, callers or auto and durability=group: elsewhere the Syncer has a thread " +
                "anyway");
        }
        if (isSetByUser(configuration, STATE_CACHE_SIZE) && configuration.sizeBytes(STATE_CACHE_SIZE) > limits.memoryBytes()) {
            warnings.add(describeSetting(configuration, STATE_CACHE_SIZE) + " is more than the memory limit of this process, " +
                AutoValues.formatSize(limits.memoryBytes()) + ": the system would throttle or kill it before the cache is full");
        }
        final boolean neverSnapshots = configuration.integer(SNAPSHOT_TRIGGER_ENTRIES) == 0 && configuration.sizeBytes(SNAPSHOT_TRIGGER_BYTES) == 0 &&
            configuration.decimal(SNAPSHOT_TRIGGER_RATIO) == 0 && configuration.durationNs(SNAPSHOT_TRIGGER_INTERVAL) == 0;
        if (neverSnapshots) {
            warnings.add("every snapshot.trigger is off: the log grows until a snapshot is taken on demand");
        }
        return warnings;
    }

    private static boolean hasDriverThreads(final EffectiveConfiguration configuration) {
        return switch (configuration.choice(CLUSTER_DRIVER, DriverMode.class)) {
            case SHARED, DEDICATED, AUTO -> true;
            case INVOKER, EXTERNAL -> false;
        };
    }

    private static boolean isSetByUser(final EffectiveConfiguration configuration, final ConfigKey key) {
        return configuration.setting(key).isSetByUser();
    }

    private static void validateCluster(final EffectiveConfiguration configuration) {
        final long minNs = configuration.durationNs(CLUSTER_ELECTION_TIMEOUT_MIN);
        if (configuration.durationNs(CLUSTER_ELECTION_TIMEOUT_MAX) < minNs) {
            throw contradiction(configuration, CLUSTER_ELECTION_TIMEOUT_MAX, CLUSTER_ELECTION_TIMEOUT_MIN,
                "the longest election timeout must be at least the shortest");
        }
        if (configuration.durationNs(CLUSTER_HEARTBEAT) >= minNs) {
            throw contradiction(configuration, CLUSTER_HEARTBEAT, CLUSTER_ELECTION_TIMEOUT_MIN,
                "several heartbeats must fit into the shortest election timeout");
        }
        final long messageBytesMin = configuration.sizeBytes(WAL_RECORD_MAX) + RING_FRAME_BYTES;
        if (configuration.sizeBytes(CLUSTER_LOG_TERM) / RING_MESSAGES_MIN < messageBytesMin) {
            throw contradiction(configuration, WAL_RECORD_MAX, CLUSTER_LOG_TERM,
                "an eighth of the term must hold the longest record, so it must be at least " + roundUp(RING_MESSAGES_MIN * messageBytesMin));
        }
    }

    /**
     * Rejects values that work on a single node but not in a cluster.
     *
     * @throws ConfigException for the first such value; the message suggests a fix.
     */
    static void validateForMember(final EffectiveConfiguration configuration) {
        MemberIds.mask(configuration, CLUSTER_PREFERRED_LEADERS);
        if (configuration.sizeBytes(WAL_RECORD_MAX) + RING_FRAME_BYTES > MESSAGE_BYTES_CAP) {
            throw new ConfigException(describeSetting(configuration, WAL_RECORD_MAX) + " is more than members can send each other: at most " +
                (MESSAGE_BYTES_CAP - RING_FRAME_BYTES) / KIB + "k, whatever cluster.log.term is");
        }
        final long mtu = configuration.integer(CLUSTER_MTU);
        if (mtu != 0 && mtu < MTU_MIN) {
            throw new ConfigException(describeSetting(configuration, CLUSTER_MTU) + " is too short for a datagram: use " + MTU_MIN +
                " or more, or 0 for the default");
        }
        if (mtu % MTU_UNIT != 0) {
            throw new ConfigException(describeSetting(configuration, CLUSTER_MTU) + " is no multiple of " + MTU_UNIT + ": " +
                mtu / MTU_UNIT * MTU_UNIT + " is");
        }
    }

    private static ConfigException contradiction(
        final EffectiveConfiguration configuration, final ConfigKey left, final ConfigKey right, final String wayOut) {
        return new ConfigException(describeSetting(configuration, left) + " contradicts " + describeSetting(configuration, right) + ": " + wayOut);
    }

    private static String describeSetting(final EffectiveConfiguration configuration, final ConfigKey key) {
        return key.name() + "=" + configuration.text(key) + " (" + configuration.setting(key).origin() + ")";
    }

    private static String roundUp(final long bytes) {
        return SystemUtil.formatSize(Long.highestOneBit(bytes - 1) << 1);
    }
}
