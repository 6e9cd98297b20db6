package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.space.EntryCost;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;

/**
 * Logs the entries that forget the names of ended sessions. Each carries this leader's retention, so the settings of the other members do not matter.
 * They are logged only while a pass over the names is due, so an idle store logs nothing for the names that it keeps.
 *
 * <p>An entry needs the room of a delete. It never waits for that, and at most one is unapplied, so no command waits behind more than one. The
 * progress is in the state, where the next leader finds it. Owner: the Sequencer.
 */
final class ForgettingEntries {
    private final UnsafeBuffer payload = new UnsafeBuffer(new byte[EntryDescriptor.FORGET_LENGTH]);
    private final RaftCore core;
    private final PipelinePositions positions;
    private final LogTail tail;
    private final WriteGate gate;
    private final TickSchedule ticks;
    private final CommandNeeds needs;
    private final long retentionMs;
    /** The last term in which this member has led, or 0, and the entry of it that must be applied before the next is logged. */
    private long term;
    private long awaitedIndex;

    ForgettingEntries(
        final NodeSettings settings, final MemberCore member, final CommandPath path, final LogTail tail, final WriteGate gate,
        final TickSchedule ticks) {
        this.tail = tail;
        this.gate = gate;
        this.ticks = ticks;
        core = member.core;
        positions = path.positions();
        needs = new CommandNeeds(path.admission(), new EntryCost(positions.space, member.storage.state()));
        retentionMs = TimeUnit.NANOSECONDS.toMillis(settings.configuration().durationNs(ConfigKeys.SESSION_NAME_RETENTION));
        payload.putLong(0, retentionMs);
    }

    /** Returns the number of entries appended. */
    int appendDue() {
        if (!core.acceptsCommands()) {
            return 0;
        }
        if (term != core.term()) {
            // Until the earlier terms are applied, the state may show a pass that they have finished.
            term = core.term();
            awaitedIndex = tail.lastIndex();
        }
        // The Applier publishes the time before its index.
        final boolean isDue = positions.applied.get() >= awaitedIndex && positions.namesEndedSinceMs.get() <= tail.timestampMs() - retentionMs;
        if (!isDue || positions.isClosing || !hasRoom()) {
            return 0;
        }
        final int appended = tail.appendControl(RecordDescriptor.SESSION, EntryDescriptor.FLAG_FORGET, payload, EntryDescriptor.FORGET_LENGTH);
        if (appended > 0) {
            awaitedIndex = tail.lastIndex();
            gate.onLogged(needs);
        }
        return appended;
    }

    /** Room that a command is waiting for goes to that command. */
    private boolean hasRoom() {
        if (gate.waiting.blocksOthers()) {
            return false;
        }
        needs.ofForgetting(ticks.isTimerDue(tail.timestampMs()));
        final Verdict verdict = gate.check(needs);
        if (verdict == Verdict.AWAIT_CENSUS) {
            positions.space.requestCensus();
        }
        return verdict == Verdict.FITS;
    }
}
