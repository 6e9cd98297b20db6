package io.cairn.engine.pipeline.replication;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WriteAheadLog;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks the current cluster configuration: the newest configuration entry in the log, or the snapshot's configuration if the log has none. Owned by
 * the Sequencer's thread.
 *
 * <p>Recent configurations are also kept in memory. If a truncation removes the newest configuration entry, the previous one applies again, but the
 * log may have compacted that entry after a local snapshot. Falling back to the snapshot loaded at startup instead would count long-removed members
 * as voters, and they could elect a second leader.
 *
 * <p><b>Cluster id.</b> A member that joined with an empty directory keeps the id of the cluster that added it, and ignores the id in configuration
 * entries. A cluster that was recovered after losing its majority has a new id, but its early log entries still carry the old one. A new member
 * replaying that log would otherwise switch to the old id halfway, and lose contact with its leader.
 */
public final class Configurations {
    /**
     * The number of recent configurations kept in memory. Two would suffice, because only uncommitted entries are truncated and at most one
     * configuration entry is uncommitted.
     */
    private static final int RECENT_MAX = 16;

    private final WriteAheadLog log;
    /** The recent configurations in log order, newest last. */
    private final Deque<IndexedConfiguration> recent = new ArrayDeque<>();
    /** The configuration as of {@link #snapshotIndex}. It applies if no configuration entry follows that index. */
    private ClusterConfiguration snapshotConfiguration;
    private long snapshotIndex;
    /** The configuration in effect, committed or not; never null. It carries {@link #clusterId} unless that is 0. */
    private ClusterConfiguration current;
    /** The entry that holds {@link #current}, or {@link #snapshotIndex} if it comes from the snapshot. */
    private long index;
    /** The id of the cluster that added this member, or 0 if the configurations supply the id. */
    private long clusterId;
    /** True from {@link #onGap} until a snapshot from a peer has closed the gap. */
    private boolean hasGap;

    /**
     * @param snapshotConfiguration the configuration in the restored snapshot, or the initial one if there is no snapshot.
     * @param snapshotIndex the last index of that snapshot, or 0 for the initial configuration.
     */
    Configurations(final WriteAheadLog log, final ClusterConfiguration snapshotConfiguration, final long snapshotIndex) {
        this.log = log;
        this.snapshotConfiguration = snapshotConfiguration;
        this.snapshotIndex = snapshotIndex;
        onTruncated(log.lastIndex());
    }

    /** Sets the id of the cluster that added this member. From now on it overrides the cluster id in configuration entries. */
    void joinCluster(final long id) {
        clusterId = id;
        adopt(index, current);
    }

    /** Returns the id of the cluster that added this member, or 0 if the id comes from the configuration entries. */
    long joinedClusterId() {
        return clusterId;
    }

    void adopt(final long entryIndex, final ClusterConfiguration configuration) {
        index = entryIndex;
        current = clusterId == 0 ? configuration : configuration.withClusterId(clusterId);
        if (recent.isEmpty() || recent.peekLast().index() < entryIndex) {
            recent.addLast(new IndexedConfiguration(entryIndex, configuration));
        }
        if (recent.size() > RECENT_MAX) {
            recent.removeFirst();
        }
    }

    void onSnapshotInstalled(final long entryIndex, final ClusterConfiguration configuration) {
        snapshotConfiguration = configuration;
        snapshotIndex = entryIndex;
        hasGap = false;
        recent.clear();
        onTruncated(log.lastIndex());
    }

    /** Records that entries between the snapshot and the start of the log are missing. Any of them may have changed the membership. */
    void onGap() {
        hasGap = true;
    }

    /** Returns false while the newest configuration entry may be among the missing entries between the snapshot and the log. */
    boolean isKnown() {
        return !hasGap || index > snapshotIndex;
    }

    /**
     * Called after a received snapshot of entries already known to be committed has replaced the state, which closes any gap before the log.
     *
     * @return true if the snapshot's configuration has become the current one.
     */
    boolean closeGap(final long entryIndex, final ClusterConfiguration configuration) {
        if (!isKnown()) {
            onSnapshotInstalled(entryIndex, configuration);
            return true;
        }
        if (hasGap) {
            hasGap = false;
            snapshotConfiguration = configuration;
            snapshotIndex = entryIndex;
        }
        return false;
    }

    /** Adopts the first configuration of a newly bootstrapped cluster. The log has no configuration entry yet. */
    void onBootstrapped(final ClusterConfiguration configuration) {
        snapshotConfiguration = configuration;
        recent.clear();
        onTruncated(log.lastIndex());
    }

    /**
     * Recomputes the current configuration for a log that ends at {@code lastIndex}. It is the newest configuration entry up to that index, whether
     * still in the log or already compacted.
     */
    void onTruncated(final long lastIndex) {
        while (!recent.isEmpty() && recent.peekLast().index() > lastIndex) {
            recent.removeLast();
        }
        readNewest(lastIndex);
        if (!recent.isEmpty() && recent.peekLast().index() > index) {
            index = recent.peekLast().index();
            current = recent.peekLast().configuration();
        }
        adopt(index, current);
    }

    private void readNewest(final long lastIndex) {
        long found = log.configurationAtOrBelow(lastIndex);
        try (LogCursor cursor = log.newCursor()) {
            while (found > snapshotIndex && !tryRead(cursor, found)) {
                found = log.configurationAtOrBelow(found - 1);
            }
            if (found <= snapshotIndex) {
                index = snapshotIndex;
                current = snapshotConfiguration;
                return;
            }
            index = found;
            current = ConfigurationCodec.decode(cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength());
        }
    }

    /** Reads a configuration entry, and returns false if it is damaged. The previous configuration then applies until the entry is repaired. */
    private static boolean tryRead(final LogCursor cursor, final long found) {
        // A repair may finish between the failed read and the check for damage. The second attempt then finds the entry intact.
        for (int attempt = 0; attempt < 2; attempt++) {
            if (isIntact(cursor, found)) {
                return true;
            }
            if (cursor.isFaulty()) {
                return false;
            }
        }
        throw new EngineException("configuration entry " + found + " cannot be read from the log: run 'cairn wal verify' on the data directory");
    }

    private static boolean isIntact(final LogCursor cursor, final long found) {
        final boolean isRead = cursor.seek(found) && cursor.next();
        if (isRead && cursor.verifyRecord()) {
            return true;
        }
        if (isRead && cursor.isOfMember()) {
            cursor.suspect();
        }
        return false;
    }

    private record IndexedConfiguration(long index, ClusterConfiguration configuration) {
    }

    public ClusterConfiguration current() {
        return current;
    }

    public long index() {
        return index;
    }
}
