package io.cairn.engine.node.events;

import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.LogCursor;
import org.slf4j.event.Level;

import java.util.concurrent.TimeUnit;

/**
 * Logs membership changes, based on the committed configuration entries. On the leader it also logs unreachable members. Owned by the monitor thread.
 */
final class MemberWatch {
    /** How long a member must be unresponsive before it is logged as unreachable, so that short pauses go unreported. */
    private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(1);

    private final EventLog log;
    private final Pipeline pipeline;
    private final NodeStorage storage;
    private final int selfId;
    private final long[] silentSinceNs = new long[Membership.MEMBERS_MAX];
    private long silentMembers;
    private long loggedSilent;
    private long configurationIndex;
    private ClusterConfiguration knownConfiguration;

    MemberWatch(final EventLog log, final Pipeline pipeline, final NodeStorage storage, final int selfId) {
        this.log = log;
        this.pipeline = pipeline;
        this.storage = storage;
        this.selfId = selfId;
    }

    void tick(final long nowNs) {
        checkMembership();
        checkReachability(nowNs);
    }

    /** Returns true if the committed configuration lists this member with its current incarnation. */
    boolean isSelfListed() {
        return knownConfiguration != null && knownConfiguration.membership().isMember(selfId) && knownConfiguration.membership().incarnation(
            selfId) == storage.log().incarnation();
    }

    private void checkMembership() {
        final long found = storage.log().configurationAtOrBelow(pipeline.committedIndex());
        if (found > configurationIndex) {
            // A damaged configuration entry reads as null, and is tried again on each poll until it is repaired.
            adopt(found, read(found));
            return;
        }
        final SnapshotManifest restored = storage.state().manifest();
        final boolean isSnapshotNewer = restored != null && restored.index() > configurationIndex;
        if (isSnapshotNewer && (knownConfiguration == null || found < 0)) {
            adopt(restored.index(), ConfigurationCodec.decode(restored.configuration()));
        }
    }

    private ClusterConfiguration read(final long index) {
        try (LogCursor cursor = storage.log().newCursor()) {
            return cursor.seek(index) && cursor.next() && cursor.verifyRecord() ?
                ConfigurationCodec.decode(cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength()) : null;
        }
    }

    private void adopt(final long index, final ClusterConfiguration configuration) {
        if (configuration == null) {
            return;
        }
        configurationIndex = index;
        if (configuration.clusterId() == 0) {
            // This configuration dates from when the directory belonged to a single node.
            return;
        }
        if (knownConfiguration == null) {
            log.emit(EventTopic.MEMBERS, Level.INFO,
                "belongs to cluster " + Long.toHexString(configuration.clusterId()) + ": " + configuration.membership());
        } else {
            logChanges(configuration);
        }
        knownConfiguration = configuration;
    }

    private void logChanges(final ClusterConfiguration next) {
        final Membership before = knownConfiguration.membership();
        final Membership after = next.membership();
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            final String change;
            if (!before.isMember(id) && after.isMember(id)) {
                change = describeEndpoint(next, id) + " was added" + (after.isVoter(id) ? "" : " as a learner");
            } else if (before.isMember(id) && !after.isMember(id)) {
                change = " was removed";
            } else if (before.isVoter(id) != after.isVoter(id)) {
                change = after.isVoter(id) ? " votes now" : " does not vote any more";
            } else {
                change = null;
            }
            if (change != null) {
                log.emit(EventTopic.MEMBERS, Level.INFO, "member " + id + change);
            }
        }
    }

    private static String describeEndpoint(final ClusterConfiguration configuration, final int id) {
        return configuration == null || configuration.endpoint(id) == null ? "" : " at " + configuration.endpoint(id);
    }

    /**
     * Logs the members that have become unreachable or reachable again. A node that stops leading forgets them, because the next leader reports them.
     */
    private void checkReachability(final long nowNs) {
        final long unheard = pipeline.unreachableMembers();
        for (long rest = unheard & ~silentMembers; rest != 0; rest &= rest - 1) {
            silentSinceNs[Long.numberOfTrailingZeros(rest)] = nowNs;
        }
        for (long rest = unheard & silentMembers & ~loggedSilent; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (nowNs - silentSinceNs[id] >= SILENCE_NS) {
                loggedSilent |= 1L << id;
                log.emit(EventTopic.MEMBERS, Level.WARN,
                    "member " + id + describeEndpoint(
                    knownConfiguration, id) + " is unreachable: check that it is running and that the network reaches it");
            }
        }
        final long heard = pipeline.isLeader() ? loggedSilent & ~unheard : 0;
        for (long rest = heard; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (knownConfiguration != null && knownConfiguration.membership().isMember(id)) {
                log.emit(EventTopic.MEMBERS, Level.INFO, "member " + id + " is reachable again");
            }
        }
        silentMembers = unheard;
        loggedSilent &= unheard;
    }
}
