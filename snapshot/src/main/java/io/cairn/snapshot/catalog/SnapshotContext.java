package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.chain.ChainSource;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.Lz4Classes;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Configures a {@link io.cairn.snapshot.store.SnapshotStore}. Set the values that differ from the defaults, then call {@link #conclude()} to validate
 * them.
 */
public final class SnapshotContext {
    private static final long UNTHROTTLED_SYNC_BYTES = 8L << 20;
    /** The fsync interval of an unthrottled snapshot if no commit waits for an fsync on the same disk. */
    private static final long UNCONTENDED_SYNC_BYTES = 32L << 20;

    /** What the readers of this directory have repaired. */
    public final Repairs repairs = new Repairs();

    private Path dir;
    private StorageIo storageIo;
    private long clusterId;
    private boolean anyCluster;
    private int writerId;
    private int writerCount = 1;
    private String machineName = "key-value";
    private int machineVersion = 1;
    private int retain = 2;
    private int chainMax = 8;
    private LongSupplier quotaRoomBytes = () -> Long.MAX_VALUE;
    private int incrementPercentMax = 50;
    private long rateBytesPerSecond;
    private int sliceBytes = 1 << 20;
    private long forceBytes = 8L << 20;
    private IoBudget budget;
    private GradualRemoval removal;
    private long spaceReserveBytes = 64L << 20;
    private long trailingEntries;
    private int readThreads = 1;
    private boolean linkAdopted;
    private boolean verifyStructure;
    private boolean fallback = true;
    private boolean fallbackUntilProtected;
    private long smallStateBytes = 64L << 20;
    private LongUnaryOperator releasableLogBytes = index -> 0;
    private boolean isUnthrottled;
    private long preloadBytes = 16L << 20;
    private long memoryBytes = Long.MAX_VALUE;
    private long cacheBytes;
    private LongSupplier severalStatesBytes = () -> 0;
    private LongSupplier durableIndex = () -> Long.MAX_VALUE;

    /** Creates a context with the defaults: two retained snapshots, chains of up to eight incremental snapshots, and no rate limit. */
    public SnapshotContext() {
    }

    /**
     * Validates all values. Call it once, before the context is used.
     *
     * @throws IllegalArgumentException if a value is invalid; the message names the setting and the valid values.
     */
    public SnapshotContext conclude() {
        check(dir != null, "dir", dir, "give the snapshot directory");
        check(durableIndex != null, "durableIndex", durableIndex, "give a supplier, or leave the default");
        check(storageIo != null, "storageIo", storageIo, "give the port to the file system");
        check(SnapshotNames.isFileName(machineName) && machineName.indexOf('/') < 0, "machineName", machineName, "use letters, digits and . _ -");
        check(retain >= 2, "retain", retain, "keep at least 2, so that a damaged one has one to fall back to");
        check(chainMax >= 0, "chainMax", chainMax, "give 0 for full snapshots only, or the maximum number of incremental snapshots on a full one");
        check(incrementPercentMax >= 0 && incrementPercentMax <= 100, "incrementPercentMax", incrementPercentMax, "give 0 to 100");
        check(rateBytesPerSecond >= 0, "rateBytesPerSecond", rateBytesPerSecond, "give 0 for no limit");
        check(sliceBytes >= 64 << 10 && sliceBytes <= 64 << 20, "sliceBytes", sliceBytes, "give 64k to 64m");
        check(forceBytes >= sliceBytes, "forceBytes", forceBytes, "give at least sliceBytes=" + sliceBytes);
        check(spaceReserveBytes >= 0, "spaceReserveBytes", spaceReserveBytes, "give 0 or more");
        check(trailingEntries >= 0, "trailingEntries", trailingEntries, "give 0 or more");
        check(readThreads >= 1 && readThreads <= 16, "readThreads", readThreads, "give 1 to 16");
        return this;
    }

    private static void check(final boolean holds, final String key, final Object value, final String remedy) {
        if (!holds) {
            throw new IllegalArgumentException("snapshot " + key + "=" + value + ": " + remedy);
        }
    }

    /** Returns the snapshot directory. */
    public Path dir() {
        return dir;
    }

    /** Sets the snapshot directory, which is created if it is missing. Only one store may use it, and the caller is responsible for locking it. */
    public SnapshotContext dir(final Path value) {
        dir = value;
        return this;
    }

    /** Returns the file system interface used for all file access. */
    public StorageIo storageIo() {
        return storageIo;
    }

    /** Sets the file system interface used for all file access. */
    public SnapshotContext storageIo(final StorageIo value) {
        storageIo = value;
        return this;
    }

    /** Returns the id of the cluster that the state belongs to. */
    public long clusterId() {
        return clusterId;
    }

    /** Sets the cluster id that is written into every manifest. A snapshot with another id is rejected, unless {@link #anyCluster()} is set. */
    public SnapshotContext clusterId(final long value) {
        clusterId = value;
        return this;
    }

    /** Returns true if a restore ignores the cluster id in the manifest. The default is false. */
    public boolean anyCluster() {
        return anyCluster;
    }

    /**
     * Sets whether a restore ignores the cluster id. Cluster members need this: a member that started as a single node writes a different id from
     * those that joined later, yet they exchange snapshots.
     */
    public SnapshotContext anyCluster(final boolean value) {
        anyCluster = value;
        return this;
    }

    /**
     * Sets which of several stores that exchange snapshots this is. Two of them may write different bytes for one entry in one millisecond, and a
     * store cannot receive a snapshot under the name of its own. So each uses only the times that leave its id when divided by the count.
     */
    public SnapshotContext writer(final int id, final int count) {
        writerId = id;
        writerCount = count;
        return this;
    }

    /** Returns the first time from this one on that this store may put into a snapshot's name. */
    public long ownCreatedMs(final long fromMs) {
        return fromMs + Math.floorMod(writerId - fromMs, writerCount);
    }

    /** Returns the state machine's name. */
    public String machineName() {
        return machineName;
    }

    /** Sets the state machine's name, which may contain letters, digits and {@code . _ -}. A snapshot of another state machine is never restored. */
    public SnapshotContext machineName(final String value) {
        machineName = value;
        return this;
    }

    /** Returns the version of the state machine's data. */
    public int machineVersion() {
        return machineVersion;
    }

    /** Sets the version of the state machine's data, which is written into the manifest. A snapshot with a higher version is never restored. */
    public SnapshotContext machineVersion(final int value) {
        machineVersion = value;
        return this;
    }

    /** Returns how many of the newest snapshots are retained. */
    public int retain() {
        return retain;
    }

    /** Sets how many of the newest snapshots are retained together with their chains; at least 2. The fallback snapshot is retained in addition. */
    public SnapshotContext retain(final int value) {
        retain = value;
        return this;
    }

    /** Returns the maximum number of older snapshots that a snapshot may depend on; 0 means full snapshots only. */
    public int chainMax() {
        return chainMax;
    }

    /**
     * Sets the maximum number of older snapshots that a snapshot may depend on; it copies the live pages of any others. 0 means full snapshots only.
     */
    public SnapshotContext chainMax(final int value) {
        chainMax = value;
        return this;
    }

    /** Returns the percentage of the live pages above which a full snapshot is written instead of an incremental one. */
    public int incrementPercentMax() {
        return incrementPercentMax;
    }

    /** Sets the percentage of the live pages above which a full snapshot is written instead of an incremental one. */
    public SnapshotContext incrementPercentMax(final int value) {
        incrementPercentMax = value;
        return this;
    }

    /** Returns the write rate limit, counted before compression; 0 means unlimited. */
    public long rateBytesPerSecond() {
        return rateBytesPerSecond;
    }

    /** Sets the write rate limit, counted before compression; 0 means unlimited. */
    public SnapshotContext rateBytesPerSecond(final long value) {
        rateBytesPerSecond = value;
        return this;
    }

    /** Returns the maximum number of bytes written in one duty cycle. */
    public int sliceBytes() {
        return sliceBytes;
    }

    /** Sets the maximum number of bytes written in one duty cycle, from 64 KiB to 64 MiB. This is also the size of the store's write buffer. */
    public SnapshotContext sliceBytes(final int value) {
        sliceBytes = value;
        return this;
    }

    /** Returns how many bytes are written between two fsyncs of a snapshot file. */
    public long forceBytes() {
        return forceBytes;
    }

    /**
     * Sets how many bytes are written between two fsyncs; at least {@link #sliceBytes()}. This bounds the dirty data that can delay a log fsync on
     * the same device.
     */
    public SnapshotContext forceBytes(final long value) {
        forceBytes = value;
        return this;
    }

    public GradualRemoval removal() {
        return removal;
    }

    /**
     * Deletes snapshot files gradually, so that deletions do not stall a log on the same device. The caller drives and closes {@code value}. With
     * null, the default, files are deleted at once.
     */
    public SnapshotContext removal(final GradualRemoval value) {
        removal = value;
        return this;
    }

    /** Returns how much disk space a snapshot must leave free. */
    public long spaceReserveBytes() {
        return spaceReserveBytes;
    }

    /** Sets how much disk space a snapshot must leave free for the log. A snapshot that does not fit fails before it writes anything. */
    public SnapshotContext spaceReserveBytes(final long value) {
        spaceReserveBytes = value;
        return this;
    }

    /** Returns how many log entries are kept before the log's compaction point. */
    public long trailingEntries() {
        return trailingEntries;
    }

    /** Sets how many log entries are kept before the log's compaction point, for lagging followers and subscribers. */
    public SnapshotContext trailingEntries(final long value) {
        trailingEntries = value;
        return this;
    }

    /** Returns how many threads read pages during a restore, including the caller's. */
    public int readThreads() {
        return readThreads;
    }

    /** Sets how many threads read pages during a restore, including the caller's. More than 1 requires a thread-safe {@link StorageIo}. */
    public SnapshotContext readThreads(final int value) {
        readThreads = value;
        return this;
    }

    /** Returns true if a state machine's files are adopted in place, and false if they are copied. */
    public boolean linkAdopted() {
        return linkAdopted;
    }

    /**
     * Sets whether a state machine's files, such as a checkpoint, are adopted in place instead of copied. They may be hard links shared with the live
     * state and other snapshots, so one bad sector can damage several snapshots. The log is then retained back to a snapshot that shares none of
     * them.
     */
    public SnapshotContext linkAdopted(final boolean value) {
        linkAdopted = value;
        return this;
    }

    /** Returns the supplier of the log's durable index, which is checked before a snapshot is published. */
    public LongSupplier durableIndex() {
        return durableIndex;
    }

    /**
     * Sets the supplier of the log's durable index. A snapshot is not published until its index is durable in the log. The Snapshotter calls the
     * supplier. By default every index counts as durable.
     */
    public SnapshotContext durableIndex(final LongSupplier value) {
        durableIndex = value;
        return this;
    }

    /** Returns true if a restore checks the tree structure, and false if it checks only checksums, page ids and epochs. */
    public boolean verifyStructure() {
        return verifyStructure;
    }

    /**
     * Sets whether a restore also checks the tree structure, key by key. Checksums already detect disk errors, so this finds bugs in the program that
     * wrote the snapshot. It roughly doubles the restore time.
     */
    public SnapshotContext verifyStructure(final boolean value) {
        verifyStructure = value;
        return this;
    }

    /** Returns true, the default, if a fallback snapshot that shares no file with the newest one is retained. */
    public boolean fallback() {
        return fallback;
    }

    /**
     * Sets whether a fallback snapshot that shares no file with the newest one is retained, along with the log after it. If false, the log can be
     * compacted up to the newest snapshot, and only that snapshot is retained unless {@link #retain()} is above 2.
     */
    public SnapshotContext fallback(final boolean value) {
        fallback = value;
        return this;
    }

    public boolean fallbackUntilProtected() {
        return fallbackUntilProtected;
    }

    /** Sets whether a store without {@link #fallback()} keeps one all the same, until the chain that it opens with is verified and has parity. */
    public SnapshotContext fallbackUntilProtected(final boolean value) {
        fallbackUntilProtected = value;
        return this;
    }

    public ChainSource chainSource() {
        return new ChainSource(storageIo, dir, repairs);
    }

    public RepairingFile.Origin origin(final String snapshot, final String file) {
        return new RepairingFile.Origin(storageIo, dir.resolve(snapshot), snapshot, file, repairs);
    }

    /** Returns the disk space of a snapshot with its parity. */
    public long diskBytes(final SnapshotManifest manifest) {
        return manifest.storedBytes() + SnapshotParity.bytes(storageIo, manifest);
    }

    public LongUnaryOperator releasableLogBytes() {
        return releasableLogBytes;
    }

    /**
     * Lets cleaning account for the log that is retained for the fallback.
     *
     * @param value returns the bytes of log that could be deleted if recovery started at a given index. The Snapshotter calls it.
     */
    public SnapshotContext releasableLogBytes(final LongUnaryOperator value) {
        releasableLogBytes = value;
        return this;
    }

    /** Returns the unit of cleaning. A step copies four times this much, and an idle store tolerates a quarter of it as dead space. */
    public long smallStateBytes() {
        return smallStateBytes;
    }

    /**
     * Sets the size of a state that is cheap to rewrite. A compaction step copies four times this much, or a sixteenth of the state if that is more.
     */
    public SnapshotContext smallStateBytes(final long value) {
        smallStateBytes = value;
        return this;
    }

    /** Returns true while the rate limit is suspended. */
    public boolean isUnthrottled() {
        return isUnthrottled;
    }

    public void unthrottled(final boolean value) {
        isUnthrottled = value;
    }

    /** Returns the size up to which a restore loads the whole state into the {@link io.cairn.snapshot.store.PageCache} immediately. */
    public long preloadBytes() {
        return preloadBytes;
    }

    /**
     * Sets the size up to which a restore loads the whole state into the {@link io.cairn.snapshot.store.PageCache} immediately, if it fits. The
     * default is 16 MiB. {@link Long#MAX_VALUE} also fills the cache with part of a state that does not fit.
     */
    public SnapshotContext preloadBytes(final long value) {
        preloadBytes = value;
        return this;
    }

    /**
     * Sets the memory sizes that decide whether page files bypass the OS page cache. By default they never do.
     *
     * @param totalBytes the memory available to the process.
     * @param stateBytes how much of that memory the state's {@link io.cairn.snapshot.store.PageCache} may use.
     */
    public SnapshotContext memory(final long totalBytes, final long stateBytes) {
        memoryBytes = totalBytes;
        cacheBytes = stateBytes;
        return this;
    }

    /**
     * Sets a reader of the size of all states that compete for that memory. It returns 0 while this one is alone.
     *
     * @hidden
     */
    public SnapshotContext severalStatesBytes(final LongSupplier value) {
        severalStatesBytes = value;
        return this;
    }

    /**
     * Returns the size of all states in the process, given that of this one.
     *
     * @hidden
     */
    public long allStatesBytes(final long liveBytes) {
        return Math.max(liveBytes, severalStatesBytes.getAsLong());
    }

    public long memoryBytes() {
        return memoryBytes;
    }

    public long cacheBytes() {
        return cacheBytes;
    }

    public IoBudget budget() {
        return budget;
    }

    public void budget(final IoBudget value) {
        budget = value;
    }

    /**
     * Returns the bytes written between two fsyncs: {@link #forceBytes()}, reduced if a log shares the disk, or raised while the rate limit is
     * suspended.
     */
    public long syncIntervalBytes() {
        if (isUnthrottled) {
            return Math.max(forceBytes, budget == null ? UNCONTENDED_SYNC_BYTES : UNTHROTTLED_SYNC_BYTES);
        }
        return budget == null ? forceBytes : Math.min(forceBytes, budget.sliceBytes());
    }

    /** Returns one line with cause and remedy if the classes that compress pages are missing, or null. */
    public static String compressionProblem() {
        return Lz4Classes.problem();
    }

    public void limitSpace(final LongSupplier roomBytes) {
        quotaRoomBytes = roomBytes;
    }

    /** Returns the bytes that can still be written to the directory, within any quota. */
    public long usableBytes() {
        return usableBytes(0);
    }

    /** Returns the same if the volume had this much more free space. */
    public long usableBytes(final long freedBytes) {
        final long freeBytes = Math.min(storageIo().usableSpaceBytes(dir()), Long.MAX_VALUE - freedBytes);
        return Math.min(quotaRoomBytes.getAsLong(), freeBytes + freedBytes);
    }
}
