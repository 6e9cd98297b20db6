package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.node.storage.History;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.node.storage.StoredMachine;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.engine.raft.Membership;
import io.cairn.wal.LogCursor;
import io.cairn.wal.LogIncarnation;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * The only way out of a majority that is lost for good: one member that is stopped becomes the sole voter of a new cluster, with what its log has.
 * What other members had acknowledged and this one never received is lost; a person has to accept that.
 *
 * <p>The new cluster has another identity and the directory another incarnation: the members that are gone do not hear it should they come back,
 * and it does not hear them. They join again with empty directories.
 *
 * <p>Crash argument: (1) the incarnation is renewed, (2) a promise of a new term is stored, (3) the configuration entry is logged and forced, (4) the
 * file {@code founding} names the new cluster, so that it is known even where that entry is damaged one day. After a crash before (3) the directory
 * neither votes nor stands, as its configuration names another incarnation, and the recovery is done again; after one before (4) the entry says it.
 */
public final class ClusterRecovery {
    private static final int ATTEMPTS_MAX = 10_000;
    private static final int NONE = -1;

    private final NodeSettings settings;
    private final int selfId;
    private final int ownerId;
    private final ClusterConfiguration before;
    private final long lastIndex;
    private final long lastTerm;
    private final long appliedIndex;

    private ClusterRecovery(final NodeSettings settings, final int wantedId) {
        this.settings = settings;
        try (NodeStorage storage = NodeStorage.open(settings)) {
            before = configuration(storage);
            ownerId = owner(before.membership(), storage.log().incarnation());
            selfId = wantedId < 0 ? ownerId : wantedId;
            lastIndex = storage.log().lastIndex();
            lastTerm = storage.log().lastTerm();
            appliedIndex = storage.appliedIndex();
            check(storage);
        }
    }

    /**
     * Look at a directory that nobody runs.
     *
     * @param context  where it is and how its log is laid out; it need not name the state machine. Used up by this call.
     * @param memberId that it is to have from now on; −1 for the one it had, where the directory knows.
     * @return what may be done with it.
     * @throws EngineException when it is no member's, or its log is damaged.
     */
    public static ClusterRecovery examine(final EngineContext context, final int memberId) {
        JvmFlags.check();
        final ClusterContext cluster = new ClusterContext().memberId(Math.max(0, memberId)).member(Math.max(0, memberId), "127.0.0.1:1");
        return new ClusterRecovery(withStoredMachine(context.cluster(cluster).conclude()), memberId);
    }

    /** A recovery applies no entry, so it needs only the name of a custom machine, which the directory has. */
    private static NodeSettings withStoredMachine(final NodeSettings given) {
        final String name = StoredMachine.nameOf(given.storageIo(), given.dataDirectory(), NodeStorage.snapshotDirectory(given));
        if (name == null || name.equals(given.stateMachineName()) || given.stateMachineSupplier() != NodeSettings.KEY_VALUE_MACHINE) {
            return given;
        }
        return new NodeSettings(
            given.dataDirectory(), given.configuration(), name, StoredMachine::placeholder, given.storageIo(), given.epochClock(), given.nanoClock(),
            given.threadFactory(), given.failureHandler(), given.backgroundThreads(), given.scheduleSeed(), given.slowAgent(), given.newClusterId(),
            given.member());
    }

    private static ClusterConfiguration configuration(final NodeStorage storage) {
        final WriteAheadLog log = storage.log();
        final long index = log.configurationAtOrBelow(log.lastIndex());
        if (index > storage.appliedIndex()) {
            try (LogCursor cursor = log.newCursor()) {
                if (cursor.seek(index) && cursor.next() && cursor.verifyPayload()) {
                    return ConfigurationCodec.decode(cursor.buffer(), cursor.payloadOffset(), cursor.payloadLength());
                }
                throw new EngineException("configuration entry " + index + " cannot be read: recover another member, whose log is intact");
            }
        }
        final byte[] founding = storage.founding().read();
        final ClusterConfiguration found = storage.restoreReport().loaded()
            .map(loaded -> ConfigurationCodec.decode(loaded.manifest().configuration()))
            .filter(ofSnapshot -> ofSnapshot.clusterId() != 0)
            .orElse(founding == null ? null : ConfigurationCodec.decode(founding));
        if (found == null || found.clusterId() == 0) {
            throw new EngineException("the directory belongs to no cluster: there is nothing to recover");
        }
        return found;
    }

    /** Whether nothing was logged since {@link #accept}: every other member of this cluster will come with an empty directory. */
    static boolean isLastStep(final NodeStorage storage, final int id) {
        final WriteAheadLog log = storage.log();
        final byte[] stored = storage.founding().read();
        if (stored == null || log.lastIndex() == 0 || log.configurationAtOrBelow(log.lastIndex()) != log.lastIndex() || log.repairs().count() > 0) {
            return false;
        }
        final ClusterConfiguration founding = ConfigurationCodec.decode(stored);
        return founding.clusterId() != 0 && founding.membership().members() == 1L << id && founding.membership().incarnation(id) == 0 &&
            configuration(storage).membership().members() == 1L << id;
    }

    private static int owner(final Membership membership, final long incarnation) {
        for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (membership.incarnation(id) == incarnation) {
                return id;
            }
        }
        return NONE;
    }

    private void check(final NodeStorage storage) {
        if (selfId == NONE) {
            throw new EngineException("the directory matches the incarnation of no member of " + before.membership() +
                ": choose its member id with --id N");
        }
        if (storage.log().repairs().count() > 0 || storage.needsSnapshot()) {
            throw new EngineException(
                "entries are missing or damaged in this directory: recover the member with the longest intact log (check with 'cairn wal verify "
                    + "DIR')");
        }
    }

    /** @return what will be lost and what will be done, for a person. */
    public String loss() {
        final String owner = ownerId == NONE ? "a member" : "member " + ownerId;
        final String renamed = selfId == ownerId ? "" : ", as member " + selfId + ",";
        return owner + " of cluster " + Long.toHexString(before.clusterId()) + " (" + before.membership() + ") has entries up to " + lastIndex +
            " of term " + lastTerm + ", the newest snapshot at " + appliedIndex + ". It becomes the only member of a new cluster" + renamed +
            " with exactly these. Everything that other members acknowledged after entry " + lastIndex + " is lost. Their directories must not be "
                + "used again: delete them, start the members with empty directories and add them.";
    }

    /** @return the member. */
    public int memberId() {
        return selfId;
    }

    /**
     * Do it.
     *
     * @return identity of the new cluster.
     */
    public long accept() {
        return accept(History.draw());
    }

    /**
     * As {@link #accept()}, for a simulation that must be repeatable.
     *
     * @param clusterId of the new cluster and its history: positive, and never used before.
     * @return the same.
     */
    public long accept(final long clusterId) {
        if (clusterId <= 0 || clusterId == before.clusterId()) {
            throw new IllegalArgumentException("the id of the new cluster must be positive and differ from the old one: " + clusterId);
        }
        LogIncarnation.renew(settings.storageIo(), NodeStorage.walDirectory(settings));
        try (NodeStorage storage = NodeStorage.open(settings)) {
            final WriteAheadLog log = storage.log();
            final long term = Math.max(log.stableStore().term(), Math.max(log.lastTerm(), lastTerm)) + 1;
            log.stableStore().store(term, selfId);
            final ClusterConfiguration alone = before.withClusterId(clusterId).withFeatureLevel(FeatureLevel.CURRENT)
                .withMembership(Membership.of(selfId).withIncarnation(selfId, log.incarnation()));
            append(log, term, storage.lastTimestampMs(), new UnsafeBuffer(ConfigurationCodec.encode(alone)));
            storage.founding().write(ConfigurationCodec.encode(alone.withMembership(Membership.of(selfId))));
        }
        return clusterId;
    }

    private static void append(final WriteAheadLog log, final long term, final long timestampMs, final UnsafeBuffer payload) {
        final long index = log.lastIndex() + 1;
        final int crc = Crc32c.compute(payload, 0, payload.capacity());
        long result = WriteAheadLog.NOT_READY;
        for (int i = 0; i < ATTEMPTS_MAX && result == WriteAheadLog.NOT_READY; i++) {
            log.allocator().doWork();
            result = log.append(
                RecordDescriptor.CONFIGURATION, ConfigurationCodec.FLAG_NEW_HISTORY, index, term, timestampMs, crc, payload, 0, payload.capacity());
        }
        if (index != result) {
            throw new EngineException("the log takes no entry (" + result + "): free some space, then recover again");
        }
        log.publish();
        log.force();
    }
}
