package io.cairn.engine.config;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The registry of all configuration keys, in the order in which they are documented. {@code cairn profile explain} prints each key's whole text. The
 * manual shows only its first clause, which must therefore make sense alone.
 */
public final class ConfigKeys {
    private static final Map<String, ConfigKey> BY_NAME = new LinkedHashMap<>();

    /** Selects which threads run the agents; see {@link ThreadingMode}. */
    public static final ConfigKey THREADING_MODE = register(ConfigKey.choice("threading.mode", ThreadingMode.class, ThreadingMode.AUTO)
        .doc("Which threads run the Sequencer, Syncer and Applier. With invoker the application calls doWork() itself; with callers the threads that "
            + "wait for a result do the work; auto is callers for a single key-value node, and otherwise shared or single.")
        .cost("dedicated takes a core for each busy agent; shared adds the apply time to the write path; single, callers and invoker fsync inline."));

    /** Selects which failures an acknowledged write survives; see {@link Durability}. */
    public static final ConfigKey DURABILITY = register(ConfigKey.choice("durability", Durability.class, Durability.GROUP)
        .doc("What an acknowledged write survives: os a process crash, group a power loss (group commit), interval a power loss except for the last "
            + "durability.interval.")
        .cost("group adds one fsync (about 0.1 ms) to each acknowledgement; os and interval can lose acknowledged writes on power loss."));

    /** The time between fsyncs with {@code durability=interval}. */
    public static final ConfigKey DURABILITY_INTERVAL = register(ConfigKey.duration("durability.interval", "10ms").between("100us", "60s")
        .doc("Time between fsyncs with durability=interval: the window of acknowledged writes that a power loss can lose.")
        .cost("Shorter fsyncs more often and uses more disk bandwidth; longer loses more on power loss."));

    /** The maximum group commit delay if one thread both accepts commands and fsyncs. */
    public static final ConfigKey DURABILITY_GATHER = register(ConfigKey.duration("durability.gather", "300us").between("1us", "100ms").zeroIsOff()
        .doc("How long an fsync may wait for more writes to share it. This group commit delay applies when one thread both accepts commands and "
            + "fsyncs. An fsync waits for as many entries as the previous one covered, but at most this long after it and at most three times the "
            + "duration of an fsync. If eight or more commands queued up during the previous fsync, it waits only until those are appended. "
            + "In callers mode it first waits for callers that the previous fsync answered and that are still waking up.")
        .cost("Longer fsyncs less often and saves CPU; when the load drops, a command waits up to this long, "
            + "or 1 to 2 ms if callers that are waking up get no core."));

    /** Whether the Syncer gets its own thread in the modes that would otherwise fsync inline. */
    public static final ConfigKey SYNCER_THREAD = register(ConfigKey.bool("syncer.thread", "false")
        .doc("Give the Syncer its own thread in invoker, callers and single mode with durability=group, instead of calling fsync inline.")
        .cost("Two thread switches per fsync; without it, members driven by the same thread fsync one after another."));

    /** The Sequencer's idle strategy; see {@link IdleKind}. */
    public static final ConfigKey IDLE_SEQUENCER = register(ConfigKey.choice("idle.sequencer", IdleKind.class, IdleKind.BACKOFF)
        .doc("Idle strategy of the Sequencer; in shared mode, of the thread that runs the Sequencer and the Applier. Under a light load, "
            + "backoff parks immediately.")
        .cost("busy-spin takes a whole core; park adds up to a tenth of a millisecond to a write that finds it idle."));

    /** The Syncer's idle strategy; see {@link IdleKind}. */
    public static final ConfigKey IDLE_SYNCER = register(ConfigKey.choice("idle.syncer", IdleKind.class, IdleKind.BACKOFF)
        .doc("Idle strategy of the Syncer. If no command waits for an fsync, backoff parks immediately.")
        .cost("busy-spin takes a whole core to save a few microseconds of wake-up on an fsync of about 100 microseconds."));

    /** The Applier's idle strategy; see {@link IdleKind}. */
    public static final ConfigKey IDLE_APPLIER = register(ConfigKey.choice("idle.applier", IdleKind.class, IdleKind.BACKOFF)
        .doc("Idle strategy of the Applier; used in dedicated mode only.")
        .cost("busy-spin takes a whole core; park adds up to a tenth of a millisecond to a reply."));

    /** The Snapshotter's idle strategy; see {@link IdleKind}. */
    public static final ConfigKey IDLE_SNAPSHOTTER = register(ConfigKey.choice("idle.snapshotter", IdleKind.class, IdleKind.PARK)
        .doc("Idle strategy of the Snapshotter.")
        .cost("Anything but park or backoff takes a core from the agents that a client waits for."));

    /** The idle strategy of the embedded media driver's threads; see {@link IdleKind}. */
    public static final ConfigKey IDLE_DRIVER = register(ConfigKey.choice("idle.driver", IdleKind.class, IdleKind.BACKOFF)
        .doc("Idle strategy of the embedded media driver's threads (cluster.driver shared or dedicated).")
        .cost("busy-spin takes a whole core for each thread; backoff parks for up to a tenth of a millisecond, park for up to a millisecond, and a "
            + "message that arrives meanwhile waits that long."));

    /** Directory of the log; empty means {@code wal} under the data directory. */
    public static final ConfigKey WAL_DIR = register(ConfigKey.text("wal.dir", "")
        .doc("Directory of the write-ahead log; empty means wal under the data directory.")
        .cost("A separate device keeps snapshot I/O from slowing down the log's fsyncs."));

    /** The maximum size of a log segment. */
    public static final ConfigKey WAL_SEGMENT_SIZE = register(ConfigKey.size("wal.segment.size", "32m").between("64k", "1g").powerOfTwo()
        .auto().doc("Maximum size of a log segment. Segments are smaller while little is written or the volume is short of space, down to what one "
            + "record of wal.record.max needs, or on a single node to 2m. auto is 32m, or more if wal.record.max needs it.")
        .cost("Larger segments take more disk under load and a longer scan of the tail at start; smaller ones roll more often."));

    /** The number of log segments to preallocate. */
    public static final ConfigKey WAL_SEGMENTS_AHEAD = register(ConfigKey.integer("wal.segments.ahead", "2").between("1", "64")
        .doc("Number of log segments to preallocate. A small log keeps one until half a segment has been written.")
        .cost("Each takes up to wal.segment.size of disk; too few, and a long burst waits for one to be written."));

    /** The system call that makes log records durable; see {@link ForceChoice}. */
    public static final ConfigKey WAL_FORCE_METHOD = register(ConfigKey.choice("wal.force.method", ForceChoice.class, ForceChoice.AUTO)
        .doc("System call that makes a group of records durable; auto uses pwrite with durability=group and msync otherwise, which measured fastest.")
        .cost("They differ by up to a factor of two on one device: measure before choosing."));

    /** The maximum payload size of a log record, which limits the size of a command. */
    public static final ConfigKey WAL_RECORD_MAX = register(ConfigKey.size("wal.record.max", "1570k").between("1k", "64m")
        .auto().doc("Maximum size of a command, for which auto means 64m on a single node. A larger one is rejected before it is logged. A value "
            + "may be 1,280 bytes smaller, and in a cluster at most 8m; key and value together 256 bytes smaller. Use the same setting on every "
            + "member, at most 16383k. In a cluster auto is 1570k, and 1536k at the base feature level.")
        .cost("If it is set, segments, both rings and cluster.log.term grow with it while they are auto; a ring holds eight times as much."));

    /** How many bytes ahead of the write position the log's pages are pre-faulted. */
    public static final ConfigKey WAL_PRETOUCH = register(ConfigKey.size("wal.pretouch", "1m").between("4k", "1g").zeroIsOff()
        .doc("How far ahead of the write position a background thread pre-faults the pages of the log, at most.")
        .cost("0 leaves page faults of 5 to 8 microseconds to the Sequencer; more than a few megabytes gains nothing."));

    /** Directory of snapshots; empty means {@code snapshots} under the data directory. */
    public static final ConfigKey SNAPSHOT_DIR = register(ConfigKey.text("snapshot.dir", "")
        .doc("Directory of the snapshots; empty means snapshots under the data directory.")
        .cost("A separate device keeps snapshot I/O from slowing down the log's fsyncs."));

    /** The most disk space that a node may take. */
    public static final ConfigKey DISK_MAX = register(ConfigKey.size("disk.max", "0").between("1m", "1048576g").zeroIsOff()
        .doc("The most disk space that the node may take; it then behaves as on a volume of this size. Set it under a quota or on a shared volume. "
            + "If the log has its own volume, the limit applies to each. 0 is unlimited.")
        .cost("Near the limit the node gives up any fallback snapshot, copies more, and finally refuses writes that add data."));

    /** The number of entries after which a new snapshot starts. */
    public static final ConfigKey SNAPSHOT_TRIGGER_ENTRIES = register(
        ConfigKey.integer("snapshot.trigger.entries", "50000000").between("1", "1000000000000").zeroIsOff()
            .doc("A snapshot starts after this many entries since the last one.")
            .cost("More entries mean a longer replay at start; fewer mean more snapshot writing."));

    /** The bytes of log after which a new snapshot starts. */
    public static final ConfigKey SNAPSHOT_TRIGGER_BYTES = register(
        ConfigKey.size("snapshot.trigger.bytes", "4g").between("64k", "1024g").zeroIsOff()
            .doc("A snapshot starts after this many bytes of log since the last one.")
            .cost("More bytes mean more disk and a longer replay at start; fewer mean more snapshot writing."));

    /** A snapshot starts when the new log reaches this multiple of the size of the last snapshot's chain. */
    public static final ConfigKey SNAPSHOT_TRIGGER_RATIO = register(
        ConfigKey.decimal("snapshot.trigger.ratio", "4").between("0.1", "1000").zeroIsOff()
            .auto().doc("A snapshot starts when the new log is this many times the size of the snapshot files, or with auto 1.5 "
                + "times the stored state. auto is 4 if that comes first, but it usually does not, so set less than 1.5 to save disk. "
                + "With a fallback, 1.5 becomes 1.35. The new log must be at least 64m. 0 also turns off snapshot.trigger.replay, "
                + "snapshot.trigger.idle and snapshot.close.timeout while they are auto.")
            .cost("Lower keeps the disk in proportion to the state; higher writes fewer snapshots."));

    /** The time after which a new snapshot starts, if anything has changed. */
    public static final ConfigKey SNAPSHOT_TRIGGER_INTERVAL = register(
        ConfigKey.duration("snapshot.trigger.interval", "0").between("1s", "1000000s").zeroIsOff()
            .doc("A snapshot starts this long after the last one if anything changed, also across restarts.")
            .cost("Short intervals write a slowly changing state over and over."));

    /** The limit on the estimated log replay time after a crash, which snapshots keep the node below. */
    public static final ConfigKey SNAPSHOT_TRIGGER_REPLAY = register(
        ConfigKey.duration("snapshot.trigger.replay", "9s").between("10ms", "1000000s").zeroIsOff()
            .auto().doc("Limit on the estimated time to replay the log after a crash. Snapshots start early enough to stay below it, and a leader "
                + "or single node slows writers if they cannot keep up. auto is 9s, or off if snapshot.trigger.ratio is 0.")
            .cost("Shorter writes changed pages more often and lowers the highest write rate; longer delays the start after a crash."));

    /** The time with almost no writes after which the node takes a snapshot and frees disk space. */
    public static final ConfigKey SNAPSHOT_TRIGGER_IDLE = register(
        ConfigKey.duration("snapshot.trigger.idle", "10s").between("10ms", "1000000s").zeroIsOff()
            .auto().doc("After this long with almost no writes the node takes a snapshot (unless there is little to replay), and frees the disk that "
                + "old log and deleted data take. auto is 10s, or off if snapshot.trigger.ratio is 0.")
            .cost("Shorter does background I/O in brief pauses of the load."));

    /** How long closing a node waits for its final snapshot. */
    public static final ConfigKey SNAPSHOT_CLOSE_TIMEOUT = register(
        ConfigKey.duration("snapshot.close.timeout", "55s").between("1ms", "3600s").zeroIsOff()
            .auto().doc("How long close waits for a last snapshot, which it takes if 4m of log or pages are new, and always with a custom state "
                + "machine. If the time runs out, the next start replays the log instead. auto is 55s, or off if snapshot.trigger.ratio is "
                + "0.")
            .cost("Keep it below the time that your service manager allows before it kills the process."));

    /** Whether to keep an older snapshot that shares no file with the newest one. */
    public static final ConfigKey SNAPSHOT_FALLBACK = register(ConfigKey.boolOrAuto("snapshot.fallback", "false")
        .doc("Keep a second snapshot that shares no file with the newest, and the log after it. With false only the newest snapshot is "
            + "kept, unless snapshot.retain is above 2. auto is true, except that a node that is short of disk space gives up the fallback.")
        .cost("About twice the disk. Without it a lost file, or damage beyond its parity, needs another member or a backup."));

    /** The number of snapshots to retain. */
    public static final ConfigKey SNAPSHOT_RETAIN = register(ConfigKey.integer("snapshot.retain", "2").between("2", "1000")
        .doc("Keep this many snapshots if it is 3 or more, and otherwise only the newest. With snapshot.fallback, 2 keeps two, and the fallback is "
            + "kept in addition. Each keeps the older files that it needs. A node that is short of disk space keeps only the newest and the "
            + "fallback.")
        .cost("Each takes up to the size of the state on disk, and delays the removal of old files."));

    /** Whether snapshots may be incremental. */
    public static final ConfigKey SNAPSHOT_INCREMENTAL = register(ConfigKey.bool("snapshot.incremental", "true")
        .doc("Write only the pages that changed since the snapshot before, where that is cheaper.")
        .cost("A restart reads the index of each snapshot in the chain, and dead pages take disk space until their file is cleaned."));

    /** The maximum number of older snapshots that an incremental snapshot may depend on. */
    public static final ConfigKey SNAPSHOT_CHAIN_MAX = register(ConfigKey.integer("snapshot.chain.max", "64").between("0", "1000")
        .auto().doc("Maximum number of older snapshots that a snapshot depends on; it copies the live pages of any further ones, if the disk has "
            + "room. With 0 every snapshot is a full one. Dead pages are removed regardless of this setting. auto is 64, or one for each 16m of "
            + "stored state, up to 512 and an eighth of the limit on open files.")
        .cost("Longer chains take longer to open; shorter ones copy a large state more often."));

    /** The rate limit for writing snapshots, in bytes per second. */
    public static final ConfigKey SNAPSHOT_RATE = register(ConfigKey.size("snapshot.rate", "128m").between("64k", "1024g").zeroIsOff()
        .auto().doc("Bytes per second that a snapshot writes at most unless it is late, counted before compression. It writes less while commits "
            + "wait for the disk. A snapshot that nobody waits for takes the time that it has, and so usually goes slower; 0 always writes at full "
            + "speed. A snapshot goes faster if it would not end before the next one is due, when the cache or the disk is nearly full, while a "
            + "write waits for its pages, and at close. auto is 128m. It is exceeded by a requested snapshot while clients are idle, "
            + "and to free memory that old page versions hold, unless "
            + "durability is group or the profile sets a rate.")
        .cost("Higher lets requested snapshots compete with the log's fsyncs; lower keeps old page versions in memory for longer."));

    /** Number of threads that read a snapshot when a node opens. */
    public static final ConfigKey SNAPSHOT_READ_THREADS = register(ConfigKey.integer("snapshot.read.threads", "2").between("1", "16")
        .auto().doc("Threads that read the newest snapshot's pages while the node opens, and ahead of a replay. auto is 2 to open and one per core, "
            + "up to 8, for a replay; less under a lower CPU limit.")
        .cost("One is enough for a device slower than about 1 GB/s; more threads than cores gain nothing. Use 1 on a spinning disk."));

    /** Whether a restore checks the structure of the trees in addition to the page checksums. */
    public static final ConfigKey SNAPSHOT_VERIFY_STRUCTURE = register(ConfigKey.bool("snapshot.verify.structure", "false")
        .doc("Walk every restored tree and check order, fill and links; each page's checksum is always verified.")
        .cost("Adds a walk over all entries to the time to open; detects pages that were written wrongly, which checksums cannot."));

    /** The number of entries kept before the log's compaction point, for slow followers and subscribers. */
    public static final ConfigKey LOG_TRAILING_ENTRIES = register(ConfigKey.integer("log.trailing.entries", "1000000").between("0", "1000000000000")
        .auto().doc("Entries kept although a snapshot covers them, for slow followers and subscribers. auto is 1000000; a number also turns off "
            + "log.trailing.bytes.max while that is auto. If all three log.trailing keys are auto, an idle or closing node keeps the newest "
            + "16 MiB and what a follower or an open subscriber still needs; a compaction that you request keeps only the latter. "
            + "A node that is short of disk space keeps none.")
        .cost("Takes disk."));

    /** The maximum bytes of log that {@link #LOG_TRAILING_ENTRIES} may retain. */
    public static final ConfigKey LOG_TRAILING_BYTES_MAX = register(
        ConfigKey.size("log.trailing.bytes.max", "64m").between("64k", "1024g").zeroIsOff()
            .auto().doc("Maximum bytes of log before the newest snapshot that log.trailing.entries may keep, rounded up to whole segments. auto is "
                + "64m, or off if you set log.trailing.entries to a number.")
            .cost("With large entries, a follower or subscriber that falls further back needs a snapshot."));

    /** The bytes of log kept before the log's compaction point, for slow followers and subscribers. */
    public static final ConfigKey LOG_TRAILING_BYTES = register(ConfigKey.size("log.trailing.bytes", "0").between("64k", "1024g").zeroIsOff()
        .auto().doc("Bytes of log, in whole segments, kept although a snapshot covers them, for slow followers and subscribers. Size it for the "
            + "writes that a member misses while it is down. Whichever of this and log.trailing.entries keeps more applies; 0 uses "
            + "log.trailing.entries alone. auto is 0.")
        .cost("Takes disk."));

    /** The page size of the state's B-trees. */
    public static final ConfigKey STATE_PAGE_SIZE = register(ConfigKey.size("state.page.size", "4k").between("512", "32k").powerOfTwo()
        .doc("Size of a page of the state, fixed when the data directory is created. Up to a quarter of a page, at most 1,024 bytes, of a "
            + "key is stored inline; the rest of a longer key goes to overflow pages.")
        .cost("Larger pages suit large values and scans, and make each copy-on-write more expensive."));

    /** The maximum size of the state, in memory and on disk together. */
    public static final ConfigKey STATE_MEMORY_MAX = register(ConfigKey.size("state.memory.max", "4096g").between("1m", "8192g")
        .doc("Maximum size of the state's pages, in memory and on disk together. Commands that add data are rejected before it is reached; entries "
            + "already in the log are still applied.")
        .cost("The heap needs about 16 MiB for each GiB of state; while a snapshot is written, changed pages count twice."));

    /** The size of the page cache; 0 shares the budget of the process. */
    public static final ConfigKey STATE_CACHE_SIZE = register(ConfigKey.size("state.cache.size", "0").between("0", "8192g")
        .auto().doc("Size of the page cache; other pages are read from the snapshot files on demand. auto and 0 share one budget with the "
            + "process's other stores: -Dio.cairn.cacheBudget, or half of the memory that remains after the heap and 256 MiB.")
        .cost("A smaller cache reads from the disk more often, and takes snapshots more often to make room for changed pages."));

    /** Whether the page cache is filled before the node starts serving. */
    public static final ConfigKey STATE_PRELOAD = register(ConfigKey.bool("state.preload", "false")
        .doc("Fill the cache before the node serves, instead of in the background.")
        .cost("The time to open grows with the state; without it the first use of a page may wait for the disk."));

    /** The size of the extents in which page cache memory is allocated. */
    public static final ConfigKey STATE_EXTENT_SIZE = register(ConfigKey.size("state.extent.size", "16m").between("64k", "1g").powerOfTwo()
        .doc("Size of the extents in which page memory is allocated.")
        .cost("Larger extents take longer to map and zero, and waste more in a small state."));

    /** Whether to request huge pages for the page cache. */
    public static final ConfigKey STATE_HUGE_PAGES = register(ConfigKey.bool("state.huge.pages", "true")
        .doc("Advise the system to back the page cache with huge pages.")
        .cost("Reads are faster; memory is taken 2 MiB at a time, and a write may wait while the kernel compacts memory."));

    /** The capacity in bytes of the ring buffer from clients to the Sequencer. */
    public static final ConfigKey INGRESS_RING_SIZE = register(ConfigKey.size("ingress.ring.size", "16m").between("16k", "1g").powerOfTwo()
        .auto().doc("Capacity of the ring from clients to the Sequencer, at least eight of the longest commands (wal.record.max); a full ring "
            + "causes back pressure. auto is 16m, or more if wal.record.max needs it.")
        .cost("Larger rings hide bursts and lengthen the queue behind them; a ring beyond the processor's cache is slower."));

    /** The capacity in bytes of each client's reply ring buffer. */
    public static final ConfigKey REPLY_RING_SIZE = register(ConfigKey.size("reply.ring.size", "16m").between("16k", "1g").powerOfTwo()
        .auto().doc("Capacity of the ring from the Applier to a client, at least eight of the longest commands (wal.record.max); while it is full, "
            + "no more requests of that client are accepted. auto is 16m, or more if wal.record.max needs it.")
        .cost("Each client takes this much memory once its ring has wrapped around; an embedded one that keeps up uses only about 16m."));

    /** The maximum number of commands in flight per client. */
    public static final ConfigKey CLIENT_INFLIGHT_MAX = register(ConfigKey.integer("client.inflight.max", "8192").between("1", "1048576").powerOfTwo()
        .doc("Maximum number of commands in flight per client.")
        .cost("More raises throughput under group durability until the device is busy, and latency with it."));

    /** The time after which an idle session expires, measured by the timestamps in the log. */
    public static final ConfigKey SESSION_TIMEOUT = register(ConfigKey.duration("session.timeout", "3600s").between("1s", "10000000s")
        .doc("Log time after which an idle session expires, and its cached results are discarded.")
        .cost("Longer keeps the cached results of dead clients in the state."));

    /** How long the name of an ended session keeps its last sequence number, measured by the timestamps in the log. */
    public static final ConfigKey SESSION_NAME_RETENTION = register(ConfigKey.duration("session.name.retention", "7d").between("1s", "36500d")
        .doc("Log time for which the name of an ended session keeps its last serial; then it starts at 1 again. The leader's value applies.")
        .cost("Longer keeps a row for each name in the state; shorter lets a late retry of serial 1 take effect again."));

    /** How often an idle node logs the time while sessions or keys with a time to live exist. */
    public static final ConfigKey LOG_TICK_INTERVAL = register(ConfigKey.duration("log.tick.interval", "1s").between("10ms", "3600s")
        .doc("How often an idle node logs the time while keys with a time to live or sessions exist, and whenever one of them is due.")
        .cost("Shorter lets an idle log grow; longer delays the time updates that a custom state machine sees."));

    /** Whether log time returns quickly to the wall clock. */
    public static final ConfigKey LOG_TIME_RESYNC = register(ConfigKey.bool("log.time.resync", "false")
        .doc("Return log time to the wall clock after a wrong clock has shifted it. If it is ahead, it runs at half speed until they meet. If it "
            + "is behind, it jumps when this node becomes leader. Set it only while all clocks are right.")
        .cost("At half speed, times to live, timers and leases last twice as long. A jump ends keys, timers and sessions early."));

    /** The time between background checksum scans of the log and the snapshots. */
    public static final ConfigKey SCRUB_INTERVAL = register(ConfigKey.duration("scrub.interval", "604800s").between("1s", "10000000s").zeroIsOff()
        .doc("Time between background checks of the sealed log, the snapshots and their parity. Damaged snapshot files are "
            + "replaced. After a start it counts from the oldest snapshot file.")
        .cost("Reads everything on disk once per interval."));

    /** Whether all log records and snapshots are verified at startup. */
    public static final ConfigKey VERIFY_ON_OPEN = register(ConfigKey.bool("verify.on.open", "false")
        .doc("Verify every log record and every retained snapshot at startup, not only those that recovery reads.")
        .cost("Startup reads the whole data directory."));

    /** Directory of the counters file; empty means the data directory. */
    public static final ConfigKey COUNTERS_DIR = register(ConfigKey.text("counters.dir", "")
        .doc("Directory of the counters file; empty means the data directory.")
        .cost("On a disk, write-back of the file can stall a counter; a memory file system such as /dev/shm cannot."));

    /** Name of the counters file. */
    public static final ConfigKey COUNTERS_FILE = register(ConfigKey.text("counters.file", "counters.dat")
        .doc("Name of the counters file.")
        .cost("None."));

    /** The capacity in bytes of the log of distinct errors in the counters file. */
    public static final ConfigKey ERROR_LOG_SIZE = register(ConfigKey.size("error.log.size", "256k").between("16k", "64m")
        .doc("Capacity of the log of distinct errors in the counters file.")
        .cost("Takes that much of the counters file; when it is full, new kinds of error are only counted."));

    /** Port of the Prometheus endpoint. */
    public static final ConfigKey PROMETHEUS_PORT = register(ConfigKey.integer("prometheus.port", "0").between("1", "65535").zeroIsOff()
        .doc("Port of the Prometheus text endpoint (/metrics).")
        .cost("One more thread, idle between scrapes."));

    /** Address the Prometheus endpoint listens on. */
    public static final ConfigKey PROMETHEUS_BIND = register(ConfigKey.text("prometheus.bind", "127.0.0.1")
        .doc("Address the Prometheus endpoint listens on.")
        .cost("Anything but loopback shows the counters to the network, without a password."));

    /** The lower bound of the randomized election timeout. */
    public static final ConfigKey CLUSTER_ELECTION_TIMEOUT_MIN = register(
        ConfigKey.duration("cluster.election.timeout.min", "300ms").between("5ms", "60s")
            .doc("Minimum time without a leader before a member starts an election; also how long it rejects vote requests after hearing from a "
                + "leader.")
            .cost("Shorter fails over faster, but can mistake a paused process or a slow disk for a dead leader."));

    /** The upper bound of the randomized election timeout. */
    public static final ConfigKey CLUSTER_ELECTION_TIMEOUT_MAX = register(
        ConfigKey.duration("cluster.election.timeout.max", "600ms").between("5ms", "120s")
            .doc("Maximum time without a leader before a member starts an election; each picks a random timeout between the minimum and this. A "
                + "leader that does not hear from a quorum for this long steps down (CheckQuorum).")
            .cost("A narrow range causes more split votes; a wide one delays failover."));

    /** The time between a leader's heartbeats. */
    public static final ConfigKey CLUSTER_HEARTBEAT = register(ConfigKey.duration("cluster.heartbeat", "50ms").between("1ms", "10s")
        .doc("Time between the heartbeats of a leader that has nothing to send; well below the shortest election timeout.")
        .cost("Shorter sends more small messages; longer finds lost messages and dead members later."));

    /** Whether members use Raft's PreVote before starting an election. */
    public static final ConfigKey CLUSTER_PREVOTE = register(ConfigKey.bool("cluster.prevote", "true")
        .doc("Use Raft's PreVote, on all members or on none: a member checks that it could win before it starts an election.")
        .cost("One more round trip per election; without it, a member that rejoins after a partition forces the leader to step down."));

    /** The ids of the members to which leadership is transferred when possible. */
    public static final ConfigKey CLUSTER_PREFERRED_LEADERS = register(ConfigKey.text("cluster.preferred.leaders", "")
        .doc("Ids of the preferred leaders, such as 0,1, equal on all members. Any other leader transfers leadership to one of them once it has "
            + "caught up. Empty: no preference.")
        .cost("One extra election each time a preferred member comes back."));

    /** The length of the Aeron term buffer that carries log entries to a member. */
    public static final ConfigKey CLUSTER_LOG_TERM = register(ConfigKey.size("cluster.log.term", "16m").between("64k", "1g").powerOfTwo()
        .auto().doc("Length of the Aeron term buffer that carries entries to a member; the largest message is an eighth of it, at most 16m. auto "
            + "is 16m, or more if wal.record.max needs it.")
        .cost("Each pair of members uses three such buffers on each side."));

    /** The maximum UDP payload that a member sends. */
    public static final ConfigKey CLUSTER_MTU = register(ConfigKey.integer("cluster.mtu", "0").between("0", "65504")
        .auto().doc("Longest UDP payload that this member sends, a multiple of 32 from 512 on; auto and 0 mean 8192 on the loopback and elsewhere "
            + "1216, which fits a path MTU of 1280. Term buffers grow to hold eight datagrams.")
        .cost("Longer datagrams raise throughput (1440 fits plain Ethernet), but replication stalls on a path that drops them."));

    /** The local address that a member listens on, if it differs from its address in the member list. */
    public static final ConfigKey CLUSTER_BIND = register(ConfigKey.text("cluster.bind", "")
        .doc("Local HOST or HOST:PORT to listen on, such as 0.0.0.0, where the member's address in the member list is a published port or a " +
            "cloud address. Empty: the address in the list.")
        .cost("The four UDP ports from the listed one on must be forwarded to the four from this one on."));

    /** Selects how the Aeron media driver is run; see {@link DriverMode}. */
    public static final ConfigKey CLUSTER_DRIVER = register(ConfigKey.choice("cluster.driver", DriverMode.class, DriverMode.AUTO)
        .doc("Which Aeron media driver does a member's network I/O. It is an embedded one on the Sequencer's thread (invoker), on one thread "
            + "(shared) or on three (dedicated), or one that is already running (external). auto means shared with threading.mode=invoker, or with "
            + "threading.mode=dedicated on four or more cores; otherwise invoker.")
        .cost("invoker saves a thread switch but uses the Sequencer's time; dedicated needs three cores."));

    /** The maximum number of remote client connections per member. */
    public static final ConfigKey CLIENTS_MAX = register(ConfigKey.integer("clients.max", "128").between("1", "200")
        .doc("Maximum number of client connections per member, standby connections included; the TLS role admin may open eight more.")
        .cost("Each takes a reply ring (reply.ring.size) and 6 MiB of the media driver's files; clients for which these have no room are refused."));

    /** The maximum number of connections per member with one certificate subject. */
    public static final ConfigKey CLIENTS_IDENTITY_MAX = register(ConfigKey.integer("clients.identity.max", "0").between("0", "200")
        .doc("Maximum number of connections per member whose certificates have the same subject, or 0 for no limit.")
        .cost("Keeps one service from taking all of clients.max, but counts all processes that share a certificate."));

    /** The time without a message after which a remote client is considered dead. */
    public static final ConfigKey CLIENT_TIMEOUT = register(ConfigKey.duration("client.timeout", "10s").between("500ms", "3600s")
        .doc("Time without a message after which a member considers a remote client dead and frees its connection; a client that reads no replies "
            + "for half this time is disconnected too.")
        .cost("Shorter can disconnect a client that paused briefly; longer holds a dead client's connection and buffers."));

    /** Whether a member may listen on a non-loopback address without a secret or required TLS. */
    public static final ConfigKey CLUSTER_INSECURE = register(ConfigKey.bool("cluster.insecure", "false")
        .doc("Let a member listen on an address that is not loopback without a secret or required TLS.")
        .cost("Anyone who can reach its ports can read and write all data."));

    /** Whether members authenticate each other; see {@link MembersProof}. */
    public static final ConfigKey CLUSTER_MEMBERS_PROOF = register(ConfigKey.choice("cluster.members.proof", MembersProof.class, MembersProof.AUTO)
        .doc("Whether members with a secret authenticate each other. require ignores unauthenticated peers, accept allows them too (for a rolling "
            + "upgrade), off disables authentication. auto means require, but a data directory that was created without a secret accepts all "
            + "peers until every member authenticates. A member that was once started with require keeps it under auto.")
        .cost("A MAC on each message; without it, anyone who can reach a member's ports can impersonate another member."));

    /** Files with additional secrets that are accepted while the cluster's secret is being rotated. */
    public static final ConfigKey CLUSTER_SECRETS_ACCEPTED = register(ConfigKey.text("cluster.secrets.accepted", "")
        .doc("Comma-separated files with additional secrets that this member accepts from clients and members while the cluster's secret is rotated.")
        .cost("Anyone who knows one of them has access."));

    /** Whether a member requires, accepts or disables TLS; see {@link TlsMode}. */
    public static final ConfigKey TLS_MODE = register(ConfigKey.choice("tls.mode", TlsMode.class, TlsMode.AUTO)
        .doc("Whether members and clients must use TLS. require accepts only TLS, accept allows clear text too (for a migration), off disables TLS. "
            + "auto means off without certificates, and require with them. If that differs from the member's last start, it refuses to start "
            + "until another mode is set.")
        .cost("A few microseconds and about 1.3 KB of garbage for each message that is sent or received."));

    /** The rate limit for sending a snapshot to another member, in bytes per second. */
    public static final ConfigKey CLUSTER_SNAPSHOT_RATE = register(
        ConfigKey.size("cluster.snapshot.rate", "64m").between("64k", "1024g").zeroIsOff()
            .doc("Bytes per second at which a snapshot is sent to another member. A new member catches up on log entries at a quarter of this rate, "
                + "doubled in each further round. 0 removes both limits.")
            .cost("Higher takes CPU, network and disk from client commands; lower leaves the cluster one member short for longer."));

    /** Whether a lagging member is sent only the changes since its newest snapshot, instead of the full state. */
    public static final ConfigKey CLUSTER_SNAPSHOT_INCREMENTS = register(ConfigKey.bool("cluster.snapshot.increments", "true")
        .doc("Send a member that needs compacted entries only the changes since its newest snapshot, if they are known, instead of the full state.")
        .cost("The member writes a snapshot first and builds the new state from it, and both sides read their whole state once to compare digests."));

    private ConfigKeys() {
    }

    private static ConfigKey register(final ConfigKey key) {
        final String problem = key.validate(key.defaultValue());
        if (problem != null || BY_NAME.put(key.name(), key) != null) {
            throw new IllegalStateException(key.name() + ": " + problem);
        }
        return key;
    }

    /** Returns all keys in the order in which they are documented. */
    public static Collection<ConfigKey> all() {
        return Collections.unmodifiableCollection(BY_NAME.values());
    }

    /**
     * Returns the key with the given name.
     *
     * @throws ConfigException if there is no such key.
     */
    public static ConfigKey named(final String name) {
        final ConfigKey key = BY_NAME.get(name);
        if (key == null) {
            throw new ConfigException("unknown key '" + name + "'" + Spelling.suggestion(name, BY_NAME.keySet()));
        }
        return key;
    }
}
