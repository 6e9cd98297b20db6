package io.cairn.engine.status;

import java.util.Locale;

/**
 * The counters of a node. Other processes identify a counter by its type id, whose meaning never changes. Unless a constant says otherwise, each
 * counter has a single writer: the agent that owns the quantity.
 */
public enum EngineCounter {
    /** {@link #STATE_STARTING}, {@link #STATE_RUNNING}, {@link #STATE_FAILED} or {@link #STATE_CLOSED}. */
    NODE_STATE(1000, Kind.GAUGE, Unit.NONE, "State of the node: 0 starting, 1 running, 2 failed, 3 closed."),
    /** Current term. */
    TERM(1001, Kind.GAUGE, Unit.NONE, "Current term."),
    /** Role: 0 follower, 1 candidate, 2 leader, 3 learner. */
    ROLE(1002, Kind.GAUGE, Unit.NONE, "Role: 0 follower, 1 candidate, 2 leader, 3 learner."),

    /** Log time minus wall clock. */
    CLOCK_OFFSET(1003, Kind.GAUGE, Unit.NANOSECONDS, "Log time, by which keys and sessions expire, minus the wall clock of this machine."),

    /** The threading mode in effect, as an ordinal of {@link io.cairn.engine.config.ThreadingMode}. */
    THREADING(1004, Kind.GAUGE, Unit.NONE, "Threads that run the agents: 0 dedicated, 1 shared, 2 single, 3 invoker, 5 callers."),
    /** The number of cores that the process may use, which determines the default threading mode. */
    CORES(1005, Kind.GAUGE, Unit.NONE, "Cores that the process may use."),
    /** The Unix time at which this member last became leader; 0 if it has not since startup. */
    LEADER_SINCE(1008, Kind.GAUGE, Unit.NANOSECONDS, "Unix time at which this member last became leader, 0 if it has not since it started."),
    /** The id of the leader known to this member; -1 for none. */
    LEADER(1006, Kind.GAUGE, Unit.NONE, "Id of the leader known to this member, -1 for none."),

    /** Lowest index still in the log. */
    FIRST_INDEX(1010, Kind.GAUGE, Unit.NONE, "Lowest index in the log."),
    /** Highest index appended. */
    APPENDED_INDEX(1011, Kind.GAUGE, Unit.NONE, "Highest index appended to the log."),
    /** Highest index fsynced. */
    DURABLE_INDEX(1012, Kind.GAUGE, Unit.NONE, "Highest index fsynced to disk."),
    /** Highest index committed. */
    COMMITTED_INDEX(1013, Kind.GAUGE, Unit.NONE, "Highest index committed."),
    /** Highest index applied. */
    APPLIED_INDEX(1014, Kind.GAUGE, Unit.NONE, "Highest index applied to the state."),

    /** Bytes waiting in the ingress ring. */
    INGRESS_QUEUE_BYTES(1020, Kind.GAUGE, Unit.BYTES, "Bytes waiting in the ingress ring."),
    /** Bytes waiting in the reply rings of all clients. */
    REPLY_QUEUE_BYTES(1021, Kind.GAUGE, Unit.BYTES, "Bytes waiting in the reply rings of all clients."),
    /** Entries appended and not yet fsynced. */
    SYNC_QUEUE_ENTRIES(1022, Kind.GAUGE, Unit.NONE, "Entries appended and not yet fsynced."),
    /** Entries committed and not yet applied. */
    APPLY_QUEUE_ENTRIES(1023, Kind.GAUGE, Unit.NONE, "Entries committed and not yet applied."),
    /** Clients connected. */
    CLIENTS(1024, Kind.GAUGE, Unit.NONE, "Clients connected."),
    /** Bytes of queries waiting for the Applier. */
    QUERY_QUEUE_BYTES(1025, Kind.GAUGE, Unit.BYTES, "Bytes of queries waiting for the Applier."),

    /** Commands taken from the ingress ring. */
    COMMANDS(1030, Kind.COUNTER, Unit.NONE, "Commands taken from the ingress ring."),
    /** Entries applied. */
    APPLIED_ENTRIES(1031, Kind.COUNTER, Unit.NONE, "Entries applied to the state."),
    /** Queries answered, by the pipeline or on callers' threads. */
    QUERIES(1032, Kind.COUNTER, Unit.NONE, "Queries answered, by the pipeline or on callers' threads."),
    /** Commands refused before they were logged. */
    REFUSED(1033, Kind.COUNTER, Unit.NONE, "Commands refused before they were logged."),
    /** Commands answered from the session table without being applied again. */
    DUPLICATES(1034, Kind.COUNTER, Unit.NONE, "Commands answered from the session table without being applied again."),
    /** Time spent applying entries, estimated by sampling. */
    APPLY_TIME(1035, Kind.COUNTER, Unit.NANOSECONDS, "Time spent applying entries, partly estimated by sampling."),
    /** Longest time taken to apply a sampled batch of entries. */
    APPLY_TIME_MAX(1036, Kind.GAUGE, Unit.NANOSECONDS, "Longest time one batch of entries took to apply, of those that were timed."),

    /** Offers refused because the ingress ring was full; written by the clients' threads. */
    INGRESS_BACK_PRESSURE(1040, Kind.COUNTER, Unit.NONE, "Offers refused because the ingress ring was full."),
    /** Times that a reply found its ring full. */
    REPLY_BACK_PRESSURE(1041, Kind.COUNTER, Unit.NONE, "Times a reply found its ring full."),
    /** Times that an append found no preallocated segment. */
    LOG_BACK_PRESSURE(1042, Kind.COUNTER, Unit.NONE, "Times an append found no segment ready."),

    /** Ranges of damaged log entries that await repair from peers. */
    FAULTY_RANGES(1043, Kind.GAUGE, Unit.NONE, "Ranges of damaged entries in the log that are to be repaired from other members."),
    /** Damaged log records repaired from peers. */
    REPAIRED_RECORDS(1044, Kind.COUNTER, Unit.NONE, "Damaged records of the log repaired from other members."),

    /** Fsyncs of the log. */
    FORCES(1050, Kind.COUNTER, Unit.NONE, "Fsyncs of the log."),
    /** Entries made durable by fsyncs of the log. */
    FORCED_ENTRIES(1051, Kind.COUNTER, Unit.NONE, "Entries made durable by fsyncs of the log."),
    /** Time spent in fsyncs of the log. */
    FORCE_TIME(1052, Kind.COUNTER, Unit.NANOSECONDS, "Time spent in fsyncs of the log."),
    /** Duration of the longest fsync of the log. */
    FORCE_TIME_MAX(1053, Kind.GAUGE, Unit.NANOSECONDS, "Duration of the longest fsync of the log."),

    /** Longest duty cycle; one per agent. */
    DUTY_CYCLE_MAX(1060, Kind.GAUGE, Unit.NANOSECONDS, "Longest duty cycle of an agent."),

    /** Snapshots published. */
    SNAPSHOTS(1070, Kind.COUNTER, Unit.NONE, "Snapshots published."),
    /** Incremental snapshots published, a subset of {@link #SNAPSHOTS}. */
    SNAPSHOTS_INCREMENTAL(1071, Kind.COUNTER, Unit.NONE, "Incremental snapshots published."),
    /** Snapshots that failed. */
    SNAPSHOT_FAILURES(1072, Kind.COUNTER, Unit.NONE, "Snapshots that failed and will be tried again."),
    /** Size of the newest snapshot, excluding the older files that it depends on. */
    SNAPSHOT_SIZE(1073, Kind.GAUGE, Unit.BYTES, "Size of the newest snapshot, without the older files that it needs."),
    /** Time taken to write the newest snapshot. */
    SNAPSHOT_DURATION(1074, Kind.GAUGE, Unit.NANOSECONDS, "Time the newest snapshot took to write."),
    /** Last index included in the newest snapshot. */
    SNAPSHOT_INDEX(1075, Kind.GAUGE, Unit.NONE, "Last index included in the newest snapshot."),
    /** 1 while a snapshot is being written. */
    SNAPSHOT_RUNNING(1076, Kind.GAUGE, Unit.NONE, "1 while a snapshot is being written."),
    /** Size of all snapshots on disk. */
    SNAPSHOT_DISK(1077, Kind.GAUGE, Unit.BYTES, "Size of the snapshot directory on disk, unfinished and damaged snapshots included."),

    /** Full snapshots sent to peers and installed there. */
    SNAPSHOTS_SENT(1120, Kind.COUNTER, Unit.NONE, "Full snapshots that another member has installed."),
    /** Bytes of full snapshots sent to peers. */
    SNAPSHOT_SENT_BYTES(1121, Kind.COUNTER, Unit.BYTES, "Bytes of full snapshots sent to other members."),
    /** Full snapshots received from peers and installed. */
    SNAPSHOTS_INSTALLED(1122, Kind.COUNTER, Unit.NONE, "Full snapshots of other members installed here."),
    /** Bytes of full snapshots received from peers. */
    SNAPSHOT_RECEIVED_BYTES(1123, Kind.COUNTER, Unit.BYTES, "Bytes of full snapshots received from other members."),
    /** Snapshot transfer messages dropped as foreign, damaged or invalid. */
    TRANSFER_DROPPED(1124, Kind.COUNTER, Unit.NONE, "Snapshot transfer messages dropped as foreign, damaged or invalid."),

    /** Incremental snapshots sent to peers and installed there. */
    INCREMENTS_SENT(1125, Kind.COUNTER, Unit.NONE, "Incremental snapshots that another member has installed."),
    /** Bytes of incremental snapshots sent to peers. */
    INCREMENT_SENT_BYTES(1126, Kind.COUNTER, Unit.BYTES, "Bytes of incremental snapshots sent to other members."),
    /** Incremental snapshots received from peers and installed. */
    INCREMENTS_INSTALLED(1127, Kind.COUNTER, Unit.NONE, "Incremental snapshots of other members installed here."),
    /** Bytes of incremental snapshots received from peers. */
    INCREMENT_RECEIVED_BYTES(1128, Kind.COUNTER, Unit.BYTES, "Bytes of incremental snapshots received from other members."),

    /** Connections of remote clients, including standby connections. */
    REMOTE_CLIENTS(1130, Kind.GAUGE, Unit.NONE, "Connections of clients in other processes, standby connections included."),
    /** Client messages dropped as damaged, foreign or from an unknown connection. */
    CLIENT_MESSAGES_DROPPED(1131, Kind.COUNTER, Unit.NONE, "Client messages dropped: damaged, foreign, or from an unknown connection."),
    /** Client connections rejected, or closed for a protocol violation. */
    CLIENT_CONNECTIONS_REFUSED(1132, Kind.COUNTER, Unit.NONE, "Client connections rejected, or closed for a protocol violation."),
    /** Peer messages dropped because they failed authentication or were replayed. */
    MEMBER_MESSAGES_REFUSED(1133, Kind.COUNTER, Unit.NONE, "Messages dropped because they failed member authentication."),
    /** Datagrams from unauthenticated peers that were dropped before reaching the media driver. */
    DATAGRAMS_REFUSED(1134, Kind.COUNTER, Unit.NONE,
        "Datagrams from unauthenticated peers dropped: no free stream slot, malformed, or for another peer's stream."),

    /** The TLS mode in effect, with {@code auto} resolved. */
    TLS_MODE(1135, Kind.GAUGE, Unit.NONE, "Use of TLS: 0 off, 1 accept, 2 require."),
    /** Time until this member's certificate or its CA expires; negative after that. */
    TLS_EXPIRY(1136, Kind.GAUGE, Unit.NANOSECONDS, "Time until this member's certificate or its CA expires; 0 without TLS."),
    /** Successful TLS handshakes with members and clients. */
    TLS_HANDSHAKES(1137, Kind.COUNTER, Unit.NONE, "TLS handshakes in which this member authenticated its peer."),
    /** TLS key updates. The JDK replaces a session's key after 128 GiB. */
    TLS_KEY_UPDATES(1138, Kind.COUNTER, Unit.NONE, "Times that a TLS session replaced its keys."),
    /** Members and clients connected without TLS. Must be 0 on every member before switching to {@code tls.mode=require}. */
    CLEAR_TEXT_PEERS(1139, Kind.GAUGE, Unit.NONE, "With tls.mode=accept, the members and client connections that do not use TLS."),
    /** Failed authentications and denied operations. The event log reports their causes, at a limited rate. */
    ACCESS_REFUSALS(1140, Kind.COUNTER, Unit.NONE, "Peers refused for their certificate or secret, and operations denied for lack of a role."),
    /** Size of the log on disk. */
    LOG_DISK(1080, Kind.GAUGE, Unit.BYTES, "Size of the log on disk, prepared and spare segments included."),
    /** Payload bytes appended to the log. */
    LOG_APPENDED(1081, Kind.COUNTER, Unit.BYTES, "Bytes of payload appended to the log."),

    /** Bytes in the state's live pages. */
    STATE_LIVE(1090, Kind.GAUGE, Unit.BYTES, "Bytes in live pages of the state."),
    /** Bytes in all the state's pages, including free ones. */
    STATE_ALLOCATED(1091, Kind.GAUGE, Unit.BYTES, "Bytes in all pages of the state, free ones included, in memory or on disk."),
    /** Open sessions. */
    SESSIONS(1092, Kind.GAUGE, Unit.NONE, "Open sessions."),
    /** Leases, including ended ones whose keys are still being removed. */
    LEASES(1240, Kind.GAUGE, Unit.NONE, "Leases; 'cairn kv leases' lists them and their keys."),
    /** Pins that keep an old version of the state alive. */
    STATE_PINS(1093, Kind.GAUGE, Unit.NONE, "Pins that keep an older version of the state alive."),

    /** Errors observed; written by any thread. */
    ERRORS(1100, Kind.COUNTER, Unit.NONE, "Errors observed; see the distinct error log."),

    /** Bytes in live and pinned pages, which count against {@link #STATE_LIMIT}. */
    STATE_USED(1094, Kind.GAUGE, Unit.BYTES, "Bytes in live pages and in older pages that snapshots or readers still hold."),
    /** The size of the state at which writes are rejected: {@code state.memory.max} minus a reserve. */
    STATE_LIMIT(1095, Kind.GAUGE, Unit.BYTES, "Used bytes of the state at which writes are refused."),
    /** Requests answered with {@code STATE_FULL}. */
    STATE_FULL_REFUSALS(1096, Kind.COUNTER, Unit.NONE, "Requests refused because the state was full."),
    /** The size limit of the page cache: {@code state.cache.size}, or the automatic size if that is 0. */
    CACHE_LIMIT(1160, Kind.GAUGE, Unit.BYTES, "Bound on the memory of the page cache."),
    /** Memory allocated by the page cache. */
    CACHE_USED(1161, Kind.GAUGE, Unit.BYTES, "Memory of the page cache."),
    /** Bytes in dirty pages, which cannot be evicted until a snapshot has written them. */
    CACHE_DIRTY(1162, Kind.GAUGE, Unit.BYTES, "Bytes in changed pages that no snapshot holds yet."),
    /** Page cache hits, approximated as operations minus misses. */
    CACHE_HITS(1163, Kind.COUNTER, Unit.NONE, "Operations on the state that found their pages in memory, approximately."),
    /** Pages read from snapshot files on demand, excluding cache warming. */
    CACHE_MISSES(1164, Kind.COUNTER, Unit.NONE, "Pages that an operation had to read from a snapshot file."),
    /** {@link #CACHE_HITS} as a percentage of hits and misses. */
    CACHE_HIT_PERCENT(1165, Kind.GAUGE, Unit.NONE, "Cache hit ratio in percent, since the start."),
    /** Times that members' custom state machines gave different results. Each is also logged as an error, with the range of entries. */
    DIVERGENCES(1009, Kind.COUNTER, Unit.NONE, "Times that this member saw the custom state machines of members give different results."),
    /** Snapshots found damaged, including those that depend on a damaged one. */
    SNAPSHOTS_DAMAGED(1084, Kind.COUNTER, Unit.NONE, "Snapshots that were found damaged."),
    /** Compaction steps that failed. */
    SNAPSHOT_MERGE_FAILURES(1085, Kind.COUNTER, Unit.NONE, "Steps of a compaction that failed."),
    /** Failed deletions of old snapshots, which are retried later. */
    SNAPSHOT_REMOVAL_FAILURES(1086, Kind.COUNTER, Unit.NONE, "Removals of old snapshots that failed."),
    /** The member's condition, as {@code /ready} reports it; 0 on a single node. */
    MEMBER_CONDITION(1016, Kind.GAUGE, Unit.NONE,
        "0 ready, 1 no leader, 2 joining, 3 catching up, 4 applying slowly, 5 log stalled, 6 log full, 7 snapshots failing, 8 unresponsive, " +
            "9 membership change blocked, 10 not heard by the leader."),
    /** The state machine version in effect. */
    MACHINE_VERSION(1015, Kind.GAUGE, Unit.NONE, "Version of the state machine's rules that is in force."),
    /** The number of native features that are unavailable to this process. */
    FALLBACKS(1101, Kind.GAUGE, Unit.NONE, "Native or memory features that are unavailable; the events name each."),
    /** The cluster id; 0 for none. Exported to Prometheus as a label, because a sample value cannot hold 64 bits exactly. */
    CLUSTER_INFO(1007, Kind.GAUGE, Unit.NONE, "1 with the id of the cluster as a label; 0 on a node that belongs to none."),

    /** Bytes written by snapshots and compactions, including pages copied from older files. */
    SNAPSHOT_WRITTEN(1078, Kind.COUNTER, Unit.BYTES, "Bytes written by snapshots and compactions."),
    /** The estimated time to replay the log after a restart, which {@code snapshot.trigger.replay} bounds. */
    REPLAY_EXPECTED(1079, Kind.GAUGE, Unit.NANOSECONDS, "Estimated time that a restart would spend replaying the log."),
    /** Bytes written to the log and snapshots, as a percentage of the bytes written to the log. */
    WRITE_AMPLIFICATION_PERCENT(1082, Kind.GAUGE, Unit.NONE, "Bytes written to log and snapshots for 100 bytes of log, since the start."),
    /** {@link #DISK_USED} as a percentage of {@link #STATE_LIVE}. */
    SPACE_AMPLIFICATION_PERCENT(1083, Kind.GAUGE, Unit.NONE, "Bytes on disk for 100 bytes of live pages."),
    /** Why the newest snapshot was taken; 0 if none was taken since the start. */
    SNAPSHOT_REASON(1170, Kind.GAUGE, Unit.NONE,
        "Reason of the last snapshot: 0 none, 1 entries, 2 log size, 3 ratio, 4 interval, 5 log full, 6 request, 7 cache, 8 replay, 9 idle, "
            + "10 space, 11 retry, 12 terms."),
    /** The subset of {@link #SNAPSHOTS} triggered by {@code snapshot.trigger.entries}. */
    SNAPSHOTS_BY_ENTRIES(1171, Kind.COUNTER, Unit.NONE, "Snapshots taken because snapshot.trigger.entries was reached."),
    /** The subset of {@link #SNAPSHOTS} triggered by {@code snapshot.trigger.bytes}. */
    SNAPSHOTS_BY_LOG_SIZE(1172, Kind.COUNTER, Unit.NONE, "Snapshots taken because snapshot.trigger.bytes was reached."),
    /** The subset of {@link #SNAPSHOTS} triggered by {@code snapshot.trigger.ratio}. */
    SNAPSHOTS_BY_RATIO(1173, Kind.COUNTER, Unit.NONE, "Snapshots taken because snapshot.trigger.ratio was reached."),
    /** The subset of {@link #SNAPSHOTS} triggered by {@code snapshot.trigger.interval}. */
    SNAPSHOTS_BY_INTERVAL(1174, Kind.COUNTER, Unit.NONE, "Snapshots taken because snapshot.trigger.interval had passed."),
    /** The subset of {@link #SNAPSHOTS} triggered by a full log disk. */
    SNAPSHOTS_BY_LOG_FULL(1175, Kind.COUNTER, Unit.NONE, "Snapshots taken because the disk of the log was full."),
    /** The subset of {@link #SNAPSHOTS} requested by a user, backup, compaction, transfer or shutdown, or after damage. */
    SNAPSHOTS_BY_REQUEST(1176, Kind.COUNTER, Unit.NONE, "Snapshots taken because they were requested."),
    /** The subset of {@link #SNAPSHOTS} triggered by dirty pages in the cache. */
    SNAPSHOTS_BY_CACHE(1177, Kind.COUNTER, Unit.NONE, "Snapshots taken because changed pages filled their share of the cache."),
    /** The subset of {@link #SNAPSHOTS} triggered by {@code snapshot.trigger.replay}. */
    SNAPSHOTS_BY_REPLAY(1178, Kind.COUNTER, Unit.NONE, "Snapshots taken because the replay after a crash approached snapshot.trigger.replay."),
    /** The subset of {@link #SNAPSHOTS} taken because the node was idle. */
    SNAPSHOTS_BY_IDLE(1179, Kind.COUNTER, Unit.NONE, "Snapshots taken because the node was idle."),
    /** The subset of {@link #SNAPSHOTS} triggered by low disk space. */
    SNAPSHOTS_BY_SPACE(1180, Kind.COUNTER, Unit.NONE, "Snapshots taken because the volume was short of space."),
    /** The subset of {@link #SNAPSHOTS} that retried a failed snapshot. */
    SNAPSHOTS_BY_RETRY(1181, Kind.COUNTER, Unit.NONE, "Snapshots taken because the last one had failed."),
    /** {@link #STATE_LIVE} as of the newest snapshot. */
    SNAPSHOT_LIVE(1190, Kind.GAUGE, Unit.BYTES, "Live pages of the newest snapshot, at their size in memory."),
    /** The on-disk size of the newest snapshot's live pages. {@link #SNAPSHOT_LIVE} divided by this is the compression ratio. */
    SNAPSHOT_LIVE_STORED(1191, Kind.GAUGE, Unit.BYTES, "Live pages of the newest snapshot, at their size on disk."),
    /** Obsolete bytes in the files that the newest snapshot depends on, which cleaning has yet to free. */
    SNAPSHOT_DEAD(1192, Kind.GAUGE, Unit.BYTES, "Dead bytes in the files that the newest snapshot needs."),
    /** The part of {@link #SNAPSHOT_WRITTEN} that was copied from older snapshot files. */
    SNAPSHOT_COPIED(1193, Kind.COUNTER, Unit.BYTES, "Bytes that cleaning and compactions have copied from older snapshot files."),
    /** 1 while a fallback snapshot exists. It is 0 on a new node, whose log serves as the fallback. */
    SNAPSHOT_FALLBACK(1194, Kind.GAUGE, Unit.NONE, "1 while there is a fallback snapshot that shares no file with the newest."),
    /** 1 while the fallback snapshot is dropped to save disk space. Never 1 if {@code snapshot.fallback} is set explicitly. */
    SNAPSHOT_FALLBACK_DROPPED(1195, Kind.GAUGE, Unit.NONE, "1 while the fallback is given up because the volume is short of space."),
    /** Bytes of log records applied, with headers. Unlike {@link #LOG_APPENDED}, it also counts on followers and during replay at startup. */
    LOG_WRITTEN(1200, Kind.COUNTER, Unit.BYTES, "Bytes of log records, with their headers, that were applied since the start."),
    /** Total disk usage: {@link #LOG_DISK}, {@link #SNAPSHOT_DISK} and all other files. */
    DISK_USED(1201, Kind.GAUGE, Unit.BYTES, "Size of all of the node's directories on disk, as du reports it."),
    /** The disk space that writes may still add. It is at most 0 while {@link #VOLUME_FULL} is 1. */
    VOLUME_HEADROOM(1202, Kind.GAUGE, Unit.BYTES, "Space that writes may add, beside the reserve for snapshots, cleaning and deletes."),
    /** 1 while writes that add data are rejected for lack of disk space. Deletes and reads continue. */
    VOLUME_FULL(1203, Kind.GAUGE, Unit.NONE, "1 while writes that add data are refused with NO_SPACE."),
    /** Time for which the engine held back writes, for any cause. Writers see it as latency. */
    WRITE_STALL(1210, Kind.COUNTER, Unit.NANOSECONDS, "Time for which writes were held back: the sum of the counters by cause."),
    /** The main cause of the latest write stalls. Below 100, it has the codes of {@link #SNAPSHOT_REASON}. */
    WRITE_STALL_REASON(1211, Kind.GAUGE, Unit.NONE, "Cause of the last write stall: 0 none, 7 cache, 8 replay, 10 space, from 101 others."),
    /** The part of {@link #WRITE_STALL} caused by dirty pages in the cache. */
    WRITE_STALL_BY_CACHE(1212, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because changed pages filled their share of the cache."),
    /** The part of {@link #WRITE_STALL} caused by {@code snapshot.trigger.replay}. */
    WRITE_STALL_BY_REPLAY(1213, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls that kept the replay within snapshot.trigger.replay."),
    /** The part of {@link #WRITE_STALL} caused by low disk space. */
    WRITE_STALL_BY_SPACE(1214, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because the volume was short of space."),

    /** 1 while the certificate files need repair. The event log has the reason. */
    TLS_CERTIFICATE_PROBLEM(1141, Kind.GAUGE, Unit.NONE, "1 while the certificate files are unusable, or peers will refuse the certificate."),
    /** The subset of {@link #SNAPSHOTS} taken to delete log segments that many starts or elections have left nearly empty. */
    SNAPSHOTS_BY_TERMS(1182, Kind.COUNTER, Unit.NONE, "Snapshots taken because many starts or elections had left a log segment nearly empty."),
    /** The part of {@link #LOG_DISK} that is not prepared or spare segments. */
    LOG_SEGMENTS_DISK(1204, Kind.GAUGE, Unit.BYTES, "Size of the segments that hold the log's entries."),
    /** Disk space that is not part of {@link #DISK_USED}, because its files have no names. */
    DISK_HELD_OPEN(1206, Kind.GAUGE, Unit.BYTES, "Size of deleted snapshot files that iterators and backups keep open."),

    /** Points to a faulty network, or to the memory or disk of the sender. */
    RAFT_MESSAGES_DAMAGED(1230, Kind.COUNTER, Unit.NONE, "Raft messages dropped because a length or checksum was wrong."),
    /** Points to another program that sends to a member's ports. */
    RAFT_MESSAGES_MALFORMED(1231, Kind.COUNTER, Unit.NONE, "Raft messages dropped because their format or a field was invalid."),
    /** Points to a wrong member list or data directory. */
    RAFT_MESSAGES_FOREIGN(1232, Kind.COUNTER, Unit.NONE, "Raft messages dropped because they came from another cluster."),
    /** Messages from a replaced data directory, or that contradict this member's term, leader or committed log. */
    RAFT_MESSAGES_REJECTED(1233, Kind.COUNTER, Unit.NONE, "Raft messages dropped because their sender or content was impossible."),

    /** Each file counts once, however often it is read before it is replaced. */
    SNAPSHOT_REPAIRS(1250, Kind.COUNTER, Unit.NONE, "Damaged snapshot files that were repaired from their parity."),
    /** A pass reads the log, the snapshots and their parity. */
    SCRUBS(1251, Kind.COUNTER, Unit.NONE, "Passes of the scrub that have ended."),
    /** Only a node without peers can be in this state. It leaves it once it can read the pages again, or is restarted with intact files. */
    PAGES_LOST(1260, Kind.GAUGE, Unit.NONE, "1 if pages are lost, so that the node refuses writes and the reads that need them."),
    /** Only the leader of a custom machine reports this. */
    TIMERS_WAITING(1290, Kind.GAUGE, Unit.NONE, "1 while timers run late, because they add data and a volume or the state is full."),

    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_EVENTS(1215, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because a state machine's events waited for the disk."),
    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_SPILL(1216, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because changed pages exceeded the memory and went to a file."),
    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_BACKLOG(1217, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because too many entries were not applied yet."),
    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_PAGES(1218, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because the state was short of free pages."),
    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_FOOTPRINT(1219, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because a large batch's pages were being counted."),
    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_SEGMENT(1220, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because no log segment was ready."),
    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_REPLICATION(1221, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because earlier writes were not replicated yet."),
    /** Part of {@link #WRITE_STALL}. */
    WRITE_STALL_BY_UPGRADE(1222, Kind.COUNTER, Unit.NANOSECONDS, "Write stalls because the feature level or the machine's version could rise.");

    /** Value of {@link #NODE_STATE}: recovering. */
    public static final long STATE_STARTING = 0;
    /** Value of {@link #NODE_STATE}: serving. */
    public static final long STATE_RUNNING = 1;
    /** Value of {@link #NODE_STATE}: stopped by an error. */
    public static final long STATE_FAILED = 2;
    /** Value of {@link #NODE_STATE}: shut down cleanly. */
    public static final long STATE_CLOSED = 3;

    private final int typeId;
    private final Kind kind;
    private final Unit unit;
    private final String help;

    EngineCounter(final int typeId, final Kind kind, final Unit unit, final String help) {
        this.typeId = typeId;
        this.kind = kind;
        this.unit = unit;
        this.help = help;
    }

    /** The metric type of a counter. */
    public enum Kind {
        /** Starts at zero and only increases. */
        COUNTER,
        /** May increase and decrease. */
        GAUGE
    }

    /** The unit of a value in the counters file. */
    public enum Unit {
        /** A plain number. */
        NONE,
        /** A size in bytes. */
        BYTES,
        /** A time in nanoseconds, which tools and Prometheus show in seconds. */
        NANOSECONDS
    }

    /** Returns the type id in the counters file, which is at least 1000. */
    public int typeId() {
        return typeId;
    }

    /** Returns whether this is a monotonic counter or a gauge. */
    public Kind kind() {
        return kind;
    }

    /** Returns the unit of the value in the counters file. */
    public Unit unit() {
        return unit;
    }

    /** Returns a one-sentence description. */
    public String help() {
        return help;
    }

    /** Returns true if this counter exists once for each {@link AgentKind}. */
    public boolean isPerAgent() {
        return this == DUTY_CYCLE_MAX;
    }

    /** Returns the display name, in lower case with hyphens. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the Prometheus metric name, with a prefix, the base unit, and {@code _total} for monotonic counters. */
    public String metricName() {
        final String stem = "cairn_" + name().toLowerCase(Locale.ROOT);
        final String inUnit = switch (unit) {
            case NONE -> stem;
            case BYTES -> stem.endsWith("_bytes") ? stem : stem + "_bytes";
            case NANOSECONDS -> stem.endsWith("_max") ? stem.substring(0, stem.length() - 4) + "_max_seconds" : stem + "_seconds";
        };
        return kind == Kind.COUNTER ? inUnit + "_total" : inUnit;
    }

    /** Returns the counter with the given type id, or null if this release does not know it. */
    public static EngineCounter ofTypeId(final int typeId) {
        for (final EngineCounter counter : values()) {
            if (counter.typeId == typeId) {
                return counter;
            }
        }
        return null;
    }
}
