package io.cairn.engine;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.StoredMachine;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.LogCursor;
import io.cairn.wal.LogFormat;
import io.cairn.wal.LogIncarnation;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

/**
 * Recovers from the permanent loss of a majority, by making one stopped member the only voter of a new cluster. Writes that other members
 * acknowledged but this member never received are lost, so an operator must accept the recovery explicitly.
 *
 * <p>The new cluster gets a new id and the directory a new incarnation. If the old members come back, they and the new cluster ignore each other.
 * They must rejoin with empty directories.
 *
 * <p>Crash safety. Recovery (1) renews the incarnation, (2) stores a new term in the hard state, (3) appends and fsyncs the configuration entry, and
 * (4) writes the new cluster id to the {@code founding} file, in case that entry is damaged later. After a crash before (3), the configuration names
 * the old incarnation, so the member neither votes nor campaigns, and the recovery must be repeated. After a crash before (4), the entry supplies the
 * cluster id.
 */
public final class ClusterRecovery {
    private static final int ATTEMPTS_MAX = 10_000;
    private static final int NONE = -1;

    private final NodeSettings settings;
    private final int selfId;
    private final int ownerId;
    private final ClusterConfiguration oldConfiguration;
    private final long lastIndex;
    private final long lastTerm;
    private final long appliedIndex;

    private ClusterRecovery(final NodeSettings settings, final int wantedId) {
        this.settings = settings;
        try (NodeStorage storage = NodeStorage.open(settings)) {
            oldConfiguration = configuration(storage);
            ownerId = findOwnerId(oldConfiguration.membership(), storage.log().incarnation());
            selfId = wantedId < 0 ? ownerId : wantedId;
            lastIndex = storage.log().lastIndex();
            lastTerm = storage.log().lastTerm();
            appliedIndex = storage.appliedIndex();
            check(storage);
        }
    }

    /**
     * Examines the data directory of a stopped member, in preparation for {@link #accept()}.
     *
     * @param context the directory and its log settings; the state machine may be omitted. Cannot be reused.
     * @param memberId the member's id in the new cluster; −1 to keep the id recorded in the directory.
     * @throws EngineException if the directory is not a member's, or its log is damaged.
     */
    public static ClusterRecovery examine(final EngineContext context, final int memberId) {
        JvmFlags.check();
        final ClusterContext cluster = new ClusterContext().memberId(Math.max(0, memberId)).member(Math.max(0, memberId), "127.0.0.1:1");
        final NodeSettings settings = context.cluster(cluster).conclude();
        checkStoreExists(settings);
        return new ClusterRecovery(withStoredMachine(settings), memberId);
    }

    /** Opening the storage would create one. If a used directory has lost its log, the open explains that. */
    private static void checkStoreExists(final NodeSettings settings) {
        final Path dir = settings.dataDirectory();
        final Path wal = NodeStorage.walDirectory(settings);
        if (!settings.storageIo().exists(dir.resolve(MachineIdentity.FILE_NAME)) && LogFormat.isBlank(settings.storageIo(), wal)) {
            throw new EngineException(dir + ": there is no store to recover; name the data directory of a stopped member");
        }
    }

    /** Substitutes a placeholder for a custom state machine. Recovery applies no entries, so it needs only the name stored in the directory. */
    private static NodeSettings withStoredMachine(final NodeSettings given) {
        final String name = StoredMachine.nameOf(given.storageIo(), given.dataDirectory(), NodeStorage.snapshotDirectory(given));
        if (name == null || name.equals(given.stateMachineName()) || given.stateMachineSupplier() != NodeSettings.KEY_VALUE_MACHINE) {
            return given;
        }
        return new NodeSettings(
            given.dataDirectory(), given.configuration(), name, StoredMachine::placeholder, given.storageIo(), given.epochClock(), given.nanoClock(),
            given.hooks(), given.threadFactory(), given.failureHandler(), given.backgroundThreads(), given.scheduleSeed(), given.slowAgent(),
            given.newClusterId(), given.member(), given.memberId(), given.shortLived());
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
        final byte[] founding = storage.bootstrapFile().read();
        final ClusterConfiguration found = storage.snapshotConfiguration()
            .filter(ofSnapshot -> ofSnapshot.clusterId() != 0)
            .orElse(founding == null ? null : ConfigurationCodec.decode(founding));
        if (found == null || found.clusterId() == 0) {
            throw new EngineException("the directory belongs to no cluster: there is nothing to recover");
        }
        return found;
    }

    /** Returns true if nothing has been logged since {@link #accept}, which means that all other members will join with empty directories. */
    static boolean isRecoveryLastEntry(final NodeStorage storage, final int id) {
        final WriteAheadLog log = storage.log();
        final byte[] stored = storage.bootstrapFile().read();
        if (stored == null || log.lastIndex() == 0 || log.configurationAtOrBelow(log.lastIndex()) != log.lastIndex() || log.repairs().count() > 0) {
            return false;
        }
        final ClusterConfiguration founding = ConfigurationCodec.decode(stored);
        return founding.clusterId() != 0 && founding.membership().members() == 1L << id && founding.membership().incarnation(id) == 0 &&
            configuration(storage).membership().members() == 1L << id;
    }

    private static int findOwnerId(final Membership membership, final long incarnation) {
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
            throw new EngineException("the directory matches the incarnation of no member of " + oldConfiguration.membership() +
                ": choose its member id with --id N");
        }
        if (storage.log().repairs().count() > 0 || storage.needsSnapshot() || storage.state().hasLostPages()) {
            throw new EngineException(
                "entries are missing or damaged in this directory: recover the member with the longest intact log (check with 'cairn wal verify "
                    + "DIR')");
        }
        if (oldConfiguration.clusterId() == 0 && settings.isKeyValue()) {
            // A member's checkpoint, which may have run as a single node since.
            LongValueCheck.run(settings);
        }
    }

    /** Describes for the operator what the recovery will do and which writes will be lost. */
    public String loss() {
        final String owner = ownerId == NONE ? "a member" : "member " + ownerId;
        final String renamed = selfId == ownerId ? "" : ", as member " + selfId + ",";
        return owner + " of cluster " + Long.toHexString(
            oldConfiguration.clusterId()) + " (" + oldConfiguration.membership() + ") has entries up to " + lastIndex +
            " of term " + lastTerm + ", the newest snapshot at " + appliedIndex + ". It becomes the only member of a new cluster" + renamed +
            " with exactly these. Everything that other members acknowledged after entry " + lastIndex + " is lost. Their directories cannot join "
                + "the new cluster: add members with empty directories.";
    }

    /** Returns the member's id in the new cluster. */
    public int memberId() {
        return selfId;
    }

    /** Performs the recovery and returns the id of the new cluster. */
    public long accept() {
        return accept(History.randomId());
    }

    /**
     * Like {@link #accept()}, with a given cluster id so that simulations are reproducible.
     *
     * @param clusterId the id of the new cluster and of its history; must be positive and never used before.
     * @return the given id.
     */
    public long accept(final long clusterId) {
        if (clusterId <= 0 || clusterId == oldConfiguration.clusterId()) {
            throw new IllegalArgumentException("the id of the new cluster must be positive and differ from the old one: " + clusterId);
        }
        LogIncarnation.renew(settings.storageIo(), NodeStorage.walDirectory(settings));
        try (NodeStorage storage = NodeStorage.open(settings)) {
            final WriteAheadLog log = storage.log();
            final long term = Math.max(log.stableStore().term(), Math.max(log.lastTerm(), lastTerm)) + 1;
            log.stableStore().store(term, selfId);
            final ClusterConfiguration alone = oldConfiguration.withClusterId(clusterId)
                .withFeatureLevel(Math.max(FeatureLevel.CURRENT, oldConfiguration.featureLevel()))
                .withMembership(Membership.of(selfId).withIncarnation(selfId, log.incarnation()));
            append(log, term, storage.lastTimestampMs(), new UnsafeBuffer(ConfigurationCodec.encode(alone)));
            storage.bootstrapFile().write(ConfigurationCodec.encode(alone.withMembership(Membership.of(selfId))));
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
            final StorageException cause = log.allocator().spaceFailure();
            throw new EngineException("the log takes no entry (" + (cause == null ? "result " + result : cause.getMessage()) +
                "): check its disk, then recover again", cause);
        }
        log.publish();
        log.force();
    }
}
