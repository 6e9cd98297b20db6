package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.space.FootprintRequest;
import io.cairn.engine.pipeline.space.SpaceDemands;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.space.SpaceLedger.Request;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.PageRoom;
import io.cairn.fsm.ApplyStatus;
import org.agrona.DirectBuffer;

/**
 * Decides whether there is room to log an entry. It asks its {@linkplain WriteRule rules} in order, and the first that is not satisfied delays or
 * refuses the entry. It keeps the one account of what is {@link Reserved}, and the one record of what is {@link Waiting}. Nothing here is stored.
 * See docs/decisions/write-gate.md. Owner: the Sequencer.
 *
 * <p>An outcome is {@link #ADMITTED}, {@link #WAIT}, or the status with which the entry is refused.
 */
final class WriteGate {
    static final long ADMITTED = ApplyStatus.OK;
    /** The entry must be offered again. It is no {@code int}, because a state machine may refuse with any status. */
    static final long WAIT = Long.MIN_VALUE;

    private final WriteRule[] rules;
    private final DiskRule disk;
    private final Reserved reserved = new Reserved();
    private final Waiting waiting;
    private final RaftCore core;
    private final LogTail tail;
    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final SpaceDemands demands;
    /** A remote client's buffer can go while its request waits. The ring and a local write stay until the request is decided. */
    private final boolean mustCopy;
    /** The term to which {@link #waiting} belongs. */
    private long term;
    /** The rule that gave the last verdict other than {@link Verdict#FITS}. */
    private WriteRule objector;

    WriteGate(
        final NodeSettings settings, final MemberCore member, final CommandPath path, final LogTail tail, final Waiting waiting,
        final PipelineCounts counts) {
        this.waiting = waiting;
        this.tail = tail;
        core = member.core;
        positions = path.positions();
        ledger = positions.space;
        demands = ledger.demands;
        mustCopy = path.remote() != null;
        disk = new DiskRule(ledger);
        rules = new WriteRule[] {
            new GrowthRule(core, tail, positions, member.storage),
            new SlotRule(path.pending().capacity()),
            new PageRule(path.admission(), counts.stateFullRefusals),
            disk,
            new SpillRule(new PageRoom(settings, member.storage::cache), demands)};
    }

    /** Call this about every millisecond. */
    void poll() {
        endWaitOfFormerLeader();
        waiting.poll();
    }

    /** Another leader may have changed the state, which voids a footprint. */
    private void endWaitOfFormerLeader() {
        if (term != core.term() || !core.acceptsCommands()) {
            term = core.term();
            waiting.abandon();
        }
    }

    /** Returns true if a command need not be examined yet, because it is behind one that blocks it, or its own footprint is still to come. */
    boolean holdsBack(final CommandNeeds needs) {
        if (waiting.blocksOthers()) {
            endWaitOfFormerLeader();
        }
        if (!waiting.blocksOthers()) {
            return false;
        }
        final FootprintRequest asked = demands.footprintRequest;
        return !waiting.isFor(needs.id) || asked != null && !asked.isAnswered && await(needs, Verdict.AWAIT_FOOTPRINT);
    }

    /** Returns the answered request for the footprint of the command that has passed {@link #holdsBack}, or null. */
    FootprintRequest located() {
        return demands.footprintRequest;
    }

    /** Returns what the first rule that objects says about an entry. It starts no wait. */
    Verdict check(final CommandNeeds needs) {
        reserved.update(positions.applied.get(), tail.lastIndex());
        for (final WriteRule rule : rules) {
            final Verdict verdict = rule.check(needs, reserved);
            if (verdict != Verdict.FITS) {
                objector = rule;
                return verdict;
            }
        }
        return Verdict.FITS;
    }

    /** Returns the outcome for an entry, whose command starts at this offset. If it must wait, asks the agent that can help. */
    long admit(final CommandNeeds needs, final DirectBuffer buffer, final int offset) {
        final Verdict verdict = check(needs);
        switch (verdict) {
            case FITS:
                return ADMITTED;
            case REFUSE:
                return refuse(objector, needs);
            case AWAIT_SPACE:
                return awaitSpace(needs, needs.isGrowth());
            case AWAIT_CENSUS:
                ledger.requestCensus();
                break;
            case AWAIT_FOOTPRINT:
                if (!ledger.tryRequestFootprint(buffer, offset, needs.length, mustCopy, tail.lastIndex())) {
                    return WAIT;
                }
                break;
            default:
                break;
        }
        return await(needs, verdict) ? WAIT : objector.refuse(needs, reserved);
    }

    /** Asks the Snapshotter for room, in its grants or in the log. The request outlasts the time limit, so that a later command gets that room. */
    long awaitSpace(final CommandNeeds needs, final boolean isGrowth) {
        final boolean isInTime = await(needs, Verdict.AWAIT_SPACE);
        if (waiting.isFor(needs.id)) {
            ledger.requestSpace(needs.costBytes, isGrowth, needs.id);
            if (demands.request == ledger.grants.refusedRequest) {
                return refuseAsFull(needs);
            }
        }
        return isInTime ? WAIT : disk.refuse(needs, reserved);
    }

    long refuseAsFull(final CommandNeeds needs) {
        return refuse(disk, needs);
    }

    private long refuse(final WriteRule rule, final CommandNeeds needs) {
        waiting.restartTimeLimit();
        withdrawRequest(needs);
        return rule.refuse(needs, reserved);
    }

    /** Records a wait, also one that the log or the Raft core imposes. Returns false if it has reached its time limit. */
    boolean await(final CommandNeeds needs, final Verdict verdict) {
        return await(needs.id, needs.isGrowth(), verdict);
    }

    private boolean await(final long id, final boolean isGrowth, final Verdict verdict) {
        if (waiting.verdict() == null) {
            term = core.term();
        }
        return waiting.await(id, isGrowth, verdict);
    }

    /** Records whether a client waits for the {@link CommitWindow}. That is asked before its command is read, so the client identifies the wait. */
    void onTurn(final int clientId, final boolean mustWait) {
        // The id of an entry has its length in the lower half, so never this bit.
        final long id = (long)clientId << Integer.SIZE | 1L << Integer.SIZE - 1;
        if (mustWait) {
            await(id, false, Verdict.AWAIT_TURN);
        } else if (waiting.isFor(id)) {
            waiting.end();
        }
    }

    void onLogged(final CommandNeeds needs) {
        reserved.add(needs);
        withdrawRequest(needs);
        if (needs.isCommand()) {
            waiting.onCommandLogged(needs);
        }
    }

    /** A command that is decided was not blocked, so any other entry's request is left over from a wait that has timed out. */
    private void withdrawRequest(final CommandNeeds needs) {
        final Request request = demands.request;
        if (request != Request.NONE && (needs.isCommand() || request.entryId() == needs.id)) {
            demands.request = Request.NONE;
        }
    }

    /** Call this when an entry has been logged or refused, for whatever reason, or is no longer wanted. */
    void endWait(final CommandNeeds needs) {
        if (waiting.isFor(needs.id)) {
            waiting.end();
        }
    }

    /** Ends any wait, because the state to which it refers is gone. */
    void abandonWait() {
        waiting.abandon();
    }
}
