package io.cairn.engine.pipeline.applier;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.storage.MachineVersions;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.rules.ReplayRules;
import io.cairn.fsm.salvage.PartialState;
import io.cairn.fsm.session.SessionTable;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

/**
 * Applies one committed entry to the state machine and the session table. The Applier and offline log replay share this code.
 *
 * <p>Owner: the applying thread, which must call {@link #expireSessions} before each entry.
 */
public final class EntryApplication {
    private final LogEntry entry = new LogEntry();
    private final Bytes sessionName = new Bytes();
    /** With {@link #sessions} and {@link #arena}, the parts of one state; null until {@link #useState}. */
    private StateMachine machine;
    private SessionTable sessions;
    private PageArena arena;
    /** The machine, if it runs on a snapshot that has lost pages; otherwise null. */
    private PartialState partial;
    /** The index that the reply to the last entry reports. */
    private long replyIndex;
    private long duplicateCount;
    /** Whether the last command took effect. Entries of other types leave it unchanged. */
    private boolean tookEffect;
    /** True if the current entry is a tick without flags, the only kind for which a leader reserves room. */
    private boolean isPlainTick;
    /** The pages that all ticks have added, less those they freed, and what the last tick that changed this sum added, or 0. */
    private long tickGrowthPages;
    private long tickStepPages;

    /** Sets the state to which later entries are applied. */
    public void useState(final StateMachine appliedMachine, final SessionTable appliedSessions, final PageArena appliedArena) {
        arena = appliedArena;
        machine = appliedMachine;
        partial = appliedMachine instanceof PartialState state ? state : null;
        sessions = appliedSessions;
        entry.rules(sessions.featureLevel(), sessions.machineVersion());
    }

    /** Closes the sessions that have timed out before an entry. The arguments are those of {@link #apply}. */
    public void expireSessions(
        final long timestampMs, final int type, final int flags, final DirectBuffer payload, final int offset, final int length) {
        sessions.postpone(postponedMs(type, flags, payload, offset, length));
        sessions.expire(timestampMs);
    }

    private static long postponedMs(final int type, final int flags, final DirectBuffer payload, final int offset, final int length) {
        final boolean postpones =
            type == RecordDescriptor.TICK && flags == EntryDescriptor.FLAG_POSTPONE && length == EntryDescriptor.POSTPONE_LENGTH;
        return postpones ? payload.getLong(offset) : 0;
    }

    /**
     * Applies an entry.
     *
     * @param timestampMs the entry's log time.
     * @param payload holds the entry's payload, whose checksum the caller has verified.
     * @param reply receives the result; it must already wrap a buffer.
     */
    public void apply(
        final int type,
        final int flags,
        final long index,
        final long term,
        final long timestampMs,
        final DirectBuffer payload,
        final int offset,
        final int length,
        final Reply reply) {
        replyIndex = index;
        entry.wrap(index, term, timestampMs, null, 0, 0);
        isPlainTick = type == RecordDescriptor.TICK && flags == 0;
        switch (type) {
            case RecordDescriptor.COMMAND -> {
                if ((flags & IngressDescriptor.FLAG_SESSION) == 0) {
                    execute(payload, offset, length, reply);
                } else {
                    applyInSession(payload, offset, length, reply);
                }
            }
            case RecordDescriptor.SESSION -> applySession(flags, payload, offset, length, reply);
            case RecordDescriptor.CONFIGURATION -> applyConfiguration(flags, ConfigurationCodec.decode(payload, offset, length));
            default -> {
                entry.postpone(postponedMs(type, flags, payload, offset, length));
                applyTick(flags, payload, offset, length);
            }
        }
    }

    private void tick() {
        final int pagesBefore = arena.livePages();
        final boolean firesTimers = isPlainTick || ReplayRules.firesTimersInEveryEntry(sessions.featureLevel());
        machine.tick(entry.holdsTimers(!firesTimers));
        final int addedPages = arena.livePages() - pagesBefore;
        if (addedPages != 0) {
            tickGrowthPages += addedPages;
            tickStepPages = Math.max(0, addedPages);
        }
    }

    long tickGrowthPages() {
        return tickGrowthPages;
    }

    long tickStepPages() {
        return tickStepPages;
    }

    private void applyTick(final int flags, final DirectBuffer payload, final int offset, final int length) {
        tick();
        if ((flags & EntryDescriptor.FLAG_RULES) != 0 && length == EntryDescriptor.RULES_LENGTH) {
            raiseVersions(EntryDescriptor.featureLevel(payload, offset), EntryDescriptor.machineVersion(payload, offset));
        }
    }

    private void raiseVersions(final int featureLevel, final int machineVersion) {
        if (featureLevel > FeatureLevel.CURRENT) {
            throw new MachineVersions.TooOldException(
                "entry " + entry.index() + " has feature level " + featureLevel + ", this program knows " + FeatureLevel.CURRENT +
                    "; use a newer program");
        }
        MachineVersions.check(machine, machineVersion, "entry " + entry.index() + " switches the state machine to");
        final int fromVersion = sessions.machineVersion();
        sessions.raiseRules(featureLevel, machineVersion, entry.timestampMs());
        entry.rules(sessions.featureLevel(), sessions.machineVersion());
        if (machineVersion > fromVersion) {
            machine.upgrade(entry, fromVersion);
        }
    }

    private void applyConfiguration(final int flags, final ClusterConfiguration configuration) {
        final boolean isNewHistory = (flags & ConfigurationCodec.FLAG_NEW_HISTORY) != 0;
        if (isNewHistory) {
            entry.startHistory();
        }
        tick();
        if (ReplayRules.upgradesPageFormat(configuration.featureLevel())) {
            PageFormat.upgrade(arena);
        }
        if (ReplayRules.tiesSessionIdsToHistory(configuration.featureLevel()) && configuration.clusterId() != 0) {
            sessions.enterHistory(configuration.clusterId(), entry.index(), isNewHistory);
        }
        if (configuration.featureLevel() >= FeatureLevel.RULES) {
            raiseVersions(configuration.featureLevel(), 0);
        }
    }

    private void applyInSession(final DirectBuffer payload, final int offset, final int length, final Reply reply) {
        tookEffect = false;
        if (length < EntryDescriptor.SESSION_HEADER_LENGTH) {
            reply.only(ApplyStatus.BAD_COMMAND);
            return;
        }
        if (partial != null && partial.doubtsSessionCommand()) {
            execute(payload, offset + EntryDescriptor.SESSION_HEADER_LENGTH, length - EntryDescriptor.SESSION_HEADER_LENGTH, reply);
            return;
        }

        final long sessionId = EntryDescriptor.sessionId(payload, offset);
        final long serial = EntryDescriptor.sequenceNumber(payload, offset);
        final long acknowledged = EntryDescriptor.acknowledgedSequenceNumber(payload, offset);
        final int commandOffset = offset + EntryDescriptor.SESSION_HEADER_LENGTH;
        final int commandLength = length - EntryDescriptor.SESSION_HEADER_LENGTH;
        final long checksum = sessions.comparesCommands(sessionId) ? Crc32c.compute(payload, commandOffset, commandLength) : SessionTable.NO_CHECKSUM;
        final int verdict = sessions.check(sessionId, serial, acknowledged, checksum, reply);
        if (verdict == SessionTable.NEW) {
            execute(payload, commandOffset, commandLength, reply);
            sessions.record(sessionId, serial, acknowledged, checksum, entry.index(), entry.timestampMs(), reply);
        } else {
            tick();
            if (verdict == SessionTable.DUPLICATE) {
                replyIndex = sessions.duplicateIndex();
                duplicateCount++;
            }
        }
    }

    private void execute(final DirectBuffer command, final int offset, final int length, final Reply reply) {
        entry.wrap(entry.index(), entry.term(), entry.timestampMs(), command, offset, length);
        machine.apply(entry, reply);
        tookEffect = reply.status() == ApplyStatus.OK || reply.status() >= ApplyStatus.USER_FIRST;
        if (reply.hasOverflowed()) {
            reply.only(tookEffect ? ApplyStatus.RESULT_TOO_LONG : ApplyStatus.REPLY_TOO_LONG);
        }
        if (partial != null) {
            reply.only(ReplyStatus.UNKNOWN);
        }
    }

    boolean isPartial() {
        return partial != null;
    }

    private void applySession(final int flags, final DirectBuffer payload, final int offset, final int length, final Reply reply) {
        final long index = entry.index();
        final long timestampMs = entry.timestampMs();
        tick();
        if (!EntryDescriptor.isValidSessionChange(flags, length)) {
            reply.only(ApplyStatus.BAD_COMMAND);
        } else if (flags == EntryDescriptor.FLAG_OPEN) {
            sessionName.wrap(payload, offset + EntryDescriptor.OPEN_HEADER_LENGTH, length - EntryDescriptor.OPEN_HEADER_LENGTH);
            final long sessionId = sessions.open(
                sessions.newKey(index, entry.term()), timestampMs, sessionName, payload.getLong(offset), payload.getInt(offset + 8), reply);
            if (sessionId != SessionTable.UNKNOWN && !sessionName.isEmpty() && partial != null && !partial.hasSessions()) {
                // Logged before the loss was known. With too low a number, the client's next commands would count as retries after a recovery.
                reply.only(ReplyStatus.UNKNOWN);
            }
        } else if (flags == EntryDescriptor.FLAG_KEEP_ALIVE) {
            reply.only(sessions.keepAlive(EntryDescriptor.sessionId(payload, offset), 0, timestampMs));
        } else if (flags == EntryDescriptor.FLAG_FORGET) {
            sessions.forgetNames(timestampMs, payload.getLong(offset));
        } else {
            reply.only(sessions.close(EntryDescriptor.sessionId(payload, offset), timestampMs));
        }
    }

    /** Returns the index to report in the last entry's reply. For a retried command it is the index of the original entry. */
    public long replyIndex() {
        return replyIndex;
    }

    /** Returns false if the last command changed nothing, because it failed or its session rejected it. */
    public boolean tookEffect() {
        return tookEffect;
    }

    /** Returns the effects of the last entry that cannot be derived from its command. */
    public ChangeDetails details() {
        return entry.details();
    }

    /** Returns the number of leases, which is 0 for a custom state machine. */
    public long leaseCount() {
        return machine instanceof KeyValueStateMachine keyValue ? keyValue.leaseCount() : 0;
    }

    /** Returns the number of retried commands that were deduplicated. */
    public long duplicateCount() {
        return duplicateCount;
    }
}
