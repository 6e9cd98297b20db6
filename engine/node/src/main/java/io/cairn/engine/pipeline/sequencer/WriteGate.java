package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.space.FootprintRequest;
import io.cairn.engine.pipeline.space.SpaceDemands;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.pipeline.space.SpaceLedger.Request;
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

    /** Waits that the log or the Raft core imposes are recorded there too. */
    final Waiting waiting;

    private final WriteRule[] rules;
    private final GrowthRule growth;
    private final DiskRule disk;
    private final EarlierEntries earlier;
    private final OldPages oldPages;
    private final Reserved reserved = new Reserved();
    private final LogTail tail;
    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final SpaceDemands demands;
    /** A remote client's buffer can go while its request waits. The ring and a local write stay until the request is decided. */
    private final boolean mustCopy;
    /** The rule that gave the last verdict other than {@link Verdict#FITS}. */
    private WriteRule objector;
    /** How far the snapshot had come when a command last waited for it. */
    private long snapshotSteps;

    WriteGate(
        final NodeSettings settings, final MemberCore member, final CommandPath path, final LogTail tail, final Waiting waiting,
        final PipelineCounts counts) {
        this.waiting = waiting;
        this.tail = tail;
        positions = path.positions();
        ledger = positions.space;
        demands = ledger.demands;
        mustCopy = path.remote() != null;
        disk = new DiskRule(ledger, new PageRoom(settings, member.storage::cache));
        earlier = new EarlierEntries(path, tail, waiting, counts.leases);
        oldPages = new OldPages(ledger, path.admission(), member.storage, earlier);
        growth = new GrowthRule(member.core, tail, positions, member.storage, earlier);
        rules = new WriteRule[] {
            growth,
            new SlotRule(path.pending().capacity()),
            new PageRule(path.admission(), demands, positions, earlier, oldPages, counts.stateFullRefusals),
            disk};
    }

    /** Returns true if a command need not be examined yet, because it is behind one that blocks it, or its own footprint is still to come. */
    boolean holdsBack(final CommandNeeds needs) {
        if (!waiting.blocksOthers()) {
            return false;
        }
        if (!waiting.isFor(needs.id)) {
            return true;
        }
        final FootprintRequest asked = demands.footprintRequest;
        final boolean awaitsFootprint = asked != null && !asked.isAnswered;
        if (awaitsFootprint) {
            waiting.await(needs, Verdict.AWAIT_FOOTPRINT);
        }
        return awaitsFootprint;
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
        if (verdict.cause == null) {
            return verdict == Verdict.FITS ? ADMITTED : refuse(objector, needs);
        }
        if (verdict == Verdict.AWAIT_SPACE && objector == disk) {
            return awaitGrant(needs);
        }
        if (objector == growth) {
            // If the volume filled up while the command waited for a grant, the answer to that request would be outdated by the end of this wait.
            withdrawRequest(needs);
            if (growth.tryHandOver(needs)) {
                waiting.timeLimit.restart();
                return ReplyStatus.NOT_LEADER;
            }
            earlier.await(needs);
        } else if (verdict == Verdict.AWAIT_EARLIER_ENTRIES) {
            earlier.await(needs);
            oldPages.request(needs);
        } else if (verdict == Verdict.AWAIT_CENSUS) {
            ledger.requestCensus();
        } else if (verdict == Verdict.AWAIT_SNAPSHOT) {
            hurrySnapshot();
        } else if (verdict == Verdict.AWAIT_FOOTPRINT) {
            final boolean isRequested = ledger.tryRequestFootprint(buffer, offset, needs.length, mustCopy, tail.lastIndex());
            if (!isRequested) {
                return WAIT;
            }
        }
        final boolean isInTime = waiting.await(needs, verdict);
        return isInTime ? WAIT : objector.refuse(needs, reserved);
    }

    private void hurrySnapshot() {
        demands.pageShortages++;
        final long steps = positions.snapshotSteps;
        if (steps != snapshotSteps) {
            snapshotSteps = steps;
            waiting.timeLimit.restart();
        }
    }

    /** The refusal is read first, because the entries that the Snapshotter had seen by then may have started a backlog, which voids it. */
    private long awaitGrant(final CommandNeeds needs) {
        final Request refused = ledger.grants.refusedRequest;
        if (needs.isCommand() && needs.isGrowth() && earlier.await(needs)) {
            withdrawRequest(needs);
        }
        return awaitSpace(needs, needs.isGrowth(), refused);
    }

    /** Asks the Snapshotter for room, in its grants or in the log. The request outlasts the time limit, so that a later command gets that room. */
    long awaitSpace(final CommandNeeds needs, final boolean isGrowth) {
        return awaitSpace(needs, isGrowth, ledger.grants.refusedRequest);
    }

    private long awaitSpace(final CommandNeeds needs, final boolean isGrowth, final Request refused) {
        final boolean isInTime = waiting.await(needs, Verdict.AWAIT_SPACE);
        if (waiting.isFor(needs.id)) {
            ledger.requestSpace(needs.costBytes, isGrowth, needs.id);
            if (demands.request == refused) {
                return refuseAsFull(needs);
            }
        }
        return isInTime ? WAIT : disk.refuse(needs, reserved);
    }

    long refuseAsFull(final CommandNeeds needs) {
        return refuse(disk, needs);
    }

    private long refuse(final WriteRule rule, final CommandNeeds needs) {
        waiting.timeLimit.restart();
        withdrawRequest(needs);
        return rule.refuse(needs, reserved);
    }

    void onLogged(final CommandNeeds needs) {
        reserved.add(needs);
        withdrawRequest(needs);
        waiting.timeLimit.onLogged(needs);
    }

    /** A command that is decided was not blocked, so any other entry's request is left over from a wait that has timed out. */
    private void withdrawRequest(final CommandNeeds needs) {
        final Request request = demands.request;
        if (request != Request.NONE && (needs.isCommand() || request.entryId() == needs.id)) {
            demands.request = Request.NONE;
        }
    }
}
