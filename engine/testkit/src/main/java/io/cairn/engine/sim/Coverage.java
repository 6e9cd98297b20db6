package io.cairn.engine.sim;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Counts how often each kind of fault and event occurred, to reveal those that a test run never exercised. Single-threaded. */
final class Coverage {
    /** The injected faults and notable code paths that the simulator counts. */
    enum Event {
        MESSAGE_LOST,
        MESSAGE_DUPLICATED,
        MESSAGE_DELAYED,
        MESSAGE_WAITED_IN_ITS_STREAM,
        SLOW_PATH_CHECKED,
        MESSAGE_CORRUPTED,
        SEND_REFUSED,
        LINK_CUT_ONE_WAY,
        LEADER_CUT_OFF,
        PARTITION,
        BRIDGE,
        PROCESS_CRASH,
        CRASH_IN_AN_OPERATION,
        POWER_LOSS,
        RESTART,
        PAUSE,
        CLOCK_STEP,
        CLOCK_DRIFT,
        CLOCK_NEARLY_STOPS,
        CLOCKS_DAYS_APART,
        CLOCK_STEP_OF_DAYS,
        WALL_CLOCK_DRIFT,
        CLOCK_SET_BACK_WHILE_OFF,
        LOG_TIME_HANDED_ON,
        KEY_FOUND_ALIVE,
        KEY_FOUND_EXPIRED,
        ORDERLY_CLOSE,
        FORCE_FAILED,
        WRITE_FAILED,
        DISK_FULL,
        DISK_LOST,
        DISK_REPLACED,
        BYTES_FLIPPED,
        BIT_OF_THE_LOG_FLIPPED,
        FILE_LOST,
        FILE_CUT_SHORT,
        FILE_ZEROED,
        FILES_SWAPPED,
        DAMAGE_STOPPED_A_MEMBER,
        POWER_LOSS_OF_THE_UNFORCED,
        WALL_CLOCK_STANDS,
        SNAPSHOT_DEMANDED,
        SNAPSHOT_MESSAGE,
        INTRODUCTION,
        LEADERSHIP_TRANSFER,
        MEMBER_ADDED,
        MEMBER_REMOVED,
        MEMBER_PROMOTED,
        CHANGE_ABANDONED,
        QUORUM_ALONE_HEALED,
        ELECTION_WON,
        TWO_LEADERS,
        DEATH_AFTER_A_VOTE,
        DEATH_AFTER_AN_ACKNOWLEDGEMENT,
        DEATH_OF_A_YOUNG_LEADER,
        CUT_OF_A_YOUNG_LEADER,
        BLACKOUT,
        FLOOD,
        RING_FULL,
        SLOW_DISK,
        SLOW_APPLY,
        ROT_WHILE_RUNNING,
        PAGE_EVICTED,
        PAGE_READ_AHEAD,
        PAGE_FLIPPED,
        PAGE_UNREADABLE,
        STATE_REBUILT,
        START_OVER_DAMAGE,
        RECORDS_REPAIRED,
        LOST_WRITE,
        MISDIRECTED_WRITE,
        RENAME_FAILED,
        NO_SPACE_ON_WRITE,
        NO_SPACE_ON_FORCE,
        NO_SPACE_ON_RENAME,
        LEARNER_ADDED,
        MEMBERS_EXCHANGED,
        SNAPSHOT_BESIDE_A_CHANGE,
        SNAPSHOT_BESIDE_A_TRANSFER,
        SNAPSHOT_BESIDE_AN_INSTALLATION,
        CLIENT_CRASH,
        DIGESTS_COMPARED,
        VIEW_HELD,
        READER_LEFT_BEHIND,
        OPERATION_ACKNOWLEDGED,
        OPERATION_RETRIED,
        OPERATION_UNKNOWN,
        SESSION_EXPIRED,
        BATCH_APPLIED,
        CONDITION_FAILED,
        WRITE_FOUND,
        MIRROR_COMPARED,
        MIRROR_RESUMED,
        MIRROR_RELOADED,
        UNDONE_WATCH_REFUSED,
        MIRROR_SAW_EXPIRY,
        MIRROR_SAW_RANGE,
        MIRROR_SAW_DROP,
        REMOTE_MIRROR_COMPARED,
        SUBSCRIBER_REPORTED_TO_LEADER,
        BATCH_PUSHED,
        BATCH_PUSHED_ON_A_FULL_VOLUME,
        PUSHED_BATCH_LOST,
        PUSH_MET_A_FULL_STREAM,
        EVENT_DELIVERED,
        EVENT_GAP_REPORTED,
        SLOW_MACHINE_SNAPSHOT,
        PAGES_SPILLED,
        EXPIRY_BURST,
        BACKUP_VERIFIED,
        BACKUP_OF_A_FOLLOWER,
        BACKUP_FAILED,
        BACKUP_POWER_LOSS,
        BACKUP_OVER_DAMAGE,
        BACKUP_OF_OTHER_HISTORY_REFUSED,
        POINT_IN_TIME_RESTORE,
        CLUSTER_RESTORED,
        WRITE_ROLLED_BACK,
        OLD_SESSION_REFUSED,
        OLD_WATCH_REFUSED,
        SINGLE_NODE_STARTED,
        SNAPSHOT_BY_ENTRIES,
        SNAPSHOT_BY_BYTES,
        SNAPSHOT_BY_RATIO,
        SNAPSHOT_BY_INTERVAL,
        SNAPSHOT_BY_DIRTY_PAGES,
        SNAPSHOT_BY_REPLAY_OR_IDLENESS,
        SNAPSHOT_BY_SPACE,
        CHAIN_CLEANED,
        FILE_CLEANED_IN_PART,
        CRASH_DURING_CLEANING,
        PAGE_DAMAGED_AHEAD_OF_CLEANING,
        COMPRESSED_PAGE_FLIPPED,
        UNCOMPRESSED_PAGE_FLIPPED,
        STOP_WITH_COMPRESSED_PAGES,
        DAMAGE_BESIDE_A_FALLBACK,
        DAMAGE_WITHIN_PARITY,
        START_WITHOUT_PARITY,
        FALLBACK_GIVEN_UP,
        VOLUME_FULL,
        CRASH_ON_A_FULL_VOLUME,
        POWER_LOSS_ON_A_FULL_VOLUME,
        DAMAGE_ON_A_FULL_VOLUME,
        DELETE_ON_A_FULL_VOLUME,
        FULL_VOLUME_EMPTIED,
        BATCH_BOUNDED_BY_ITS_LEAVES,
        SESSION_NAMES_SWEPT,
        WRITABLE_AFTER_DELETES,
        VOLUME_ENLARGED,
        PAGE_EVICTED_BY_2Q,
        CALLER_THREAD_READ,
        CALLER_THREAD_WRITE,
        CALLER_THREAD_WRITE_CHECKED,
        READ_AFTER_ASYNC_WRITE,
        READ_FROM_A_DEPOSED_LEADER,
        ROW_READ_BACK,
        TRANSACTION_COMMITTED,
        TRANSACTION_RETRIED,
        VALUE_DIGEST_MATCHED,
        VALUE_DIGEST_DIFFERED,
        RANGE_DIGEST_MATCHED,
        RANGE_DIGEST_DIFFERED,
        NO_DESCRIPTORS,
        PERMISSION_DENIED,
        TRANSIENT_IO_ERROR,
        START_DURING_ERRORS,
        RESTART_AFTER_ERRORS,
        RESTART_NEEDED_AFTER_ERRORS,
        PAGES_LOST_WITHOUT_A_REBOOT,
        PROGRESS_BESIDE_A_HANGING_DISK,
        PROGRESS_BESIDE_A_FULL_SNAPSHOT_DISK,
        SICK_LEADER_REPLACED,
        WATCH_LEFT_A_SICK_MEMBER,
        SICK_LEARNER_NOT_PROMOTED,
        BLOCKED_CHANGE_ABANDONED,
        MEMBER_MOVED,
        MOVED_LEADER_MET_A_MEMBER_BEHIND,
        RESTORED_AT_NEW_ADDRESSES,
        SENT_TO_AN_OLD_ADDRESS,
        MACHINE_UPGRADED,
        LOCK_ACQUIRED,
        CRASH_BESIDE_A_LOCK,
        PARTITION_BESIDE_A_LOCK,
        FORMER_HOLDER_REFUSED,
        BROKEN_LOCK_REPORTED,
        LOCK_HELD_BY_EVERY_USER,
        CACHED_WRITE_CHECKED,
        COPY_COMPARED,
        COPY_WARNED,
        COPY_REFUSED,
        COPY_READ_BY_EVERY_READER,
        LONG_VALUE_CHECKED,
        LEFT_TO_A_PERSON,
        HEALED
    }

    /** Possible consequences of faults or of a machine. They are counted, but a campaign is not required to reach them. */
    private static final Set<Event> CONSEQUENCES = EnumSet.of(
        Event.SLOW_MACHINE_SNAPSHOT, Event.PAGES_SPILLED, Event.BATCH_PUSHED_ON_A_FULL_VOLUME,
        Event.DAMAGE_STOPPED_A_MEMBER, Event.LEFT_TO_A_PERSON, Event.START_OVER_DAMAGE, Event.RECORDS_REPAIRED, Event.STATE_REBUILT,
        Event.RESTART_NEEDED_AFTER_ERRORS, Event.BLOCKED_CHANGE_ABANDONED, Event.VOLUME_ENLARGED, Event.EVENT_DELIVERED, Event.EVENT_GAP_REPORTED);

    private final long[] counts = new long[Event.values().length];
    private final Map<Event, Long> runs = new EnumMap<>(Event.class);

    void add(final Event event) {
        counts[event.ordinal()]++;
    }

    long count(final Event event) {
        return counts[event.ordinal()];
    }

    void add(final Event event, final long count) {
        counts[event.ordinal()] += count;
    }

    /** Returns the required events that never occurred. */
    List<Event> missing() {
        return Arrays.stream(Event.values()).filter(event -> count(event) == 0 && !CONSEQUENCES.contains(event)).toList();
    }

    /** Adds the counts of a single run to these totals. */
    void addAll(final Coverage other) {
        for (final Event event : Event.values()) {
            add(event, other.count(event));
            runs.merge(event, other.count(event) > 0 ? 1L : 0L, Long::sum);
        }
    }

    /** Lists each event's count and, if runs were merged with {@link #addAll}, the number of runs in which it occurred. */
    @Override
    public String toString() {
        final StringBuilder text = new StringBuilder();
        for (final Event event : Event.values()) {
            text.append(text.isEmpty() ? "" : " ").append(event).append('=').append(count(event));
            if (!runs.isEmpty()) {
                text.append('/').append(runs.getOrDefault(event, 0L));
            }
        }
        return text.toString();
    }
}
