package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.divergence.HashVote;
import io.cairn.engine.divergence.OwnHashes;
import io.cairn.engine.divergence.RangeHash;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.replication.Configurations;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.raft.RaftCore;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;

/**
 * The Sequencer's part of the {@linkplain io.cairn.engine.divergence check for divergence}. Every member reports hash mismatches. The leader logs the
 * marks that end each range of entries, and the majority's hash of each range. An idle cluster logs neither. Owner: the Sequencer.
 */
final class DivergenceEntries {
    private static final long MARK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    /** The interval while entries have no effect on the leader. They may still have one on a member that has diverged. */
    private static final long QUIET_MARK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);
    /** How long to wait for all members' hashes. It is shorter than the interval between marks, so that a member that is down causes no backlog. */
    private static final long REPORT_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(750);

    private final RaftCore core;
    private final Configurations configurations;
    private final HashVote vote;
    private final OwnHashes ownHashes;
    private final PipelinePositions positions;
    private final LogTail tail;
    private final AgentReports reports;
    private final UnsafeBuffer payload = new UnsafeBuffer(new byte[RangeHash.LENGTH]);
    /**
     * The term to which {@link #markIndex}, {@link #markNs} and {@link #settledMarkIndex} belong. They are reset in a new term, because older
     * entries may have been truncated.
     */
    private long term;
    /** The last mark that this leader logged, or 0, and when it did so. */
    private long markIndex;
    private long markNs;
    /** The last entry that needs no further mark: the last mark, or a majority's hash that directly follows it. */
    private long coveredIndex;
    /** The last mark for which this leader logged the majority's hash, or 0. */
    private long settledMarkIndex;
    /** The last mark for which a majority's hash was found, and since when the leader has waited for the other members' hashes. */
    private long awaitedMarkIndex;
    private long awaitedSinceNs;

    DivergenceEntries(
        final MemberCore member, final HashVote vote, final PipelinePositions positions, final LogTail tail, final AgentReports reports) {
        this.vote = vote;
        this.positions = positions;
        this.tail = tail;
        this.reports = reports;
        core = member.core;
        ownHashes = positions.hashes;
        configurations = member.configurations;
    }

    /** Reports mismatches and appends the entries that are due. Returns the number of entries appended. */
    int onTime(final long nowNs) {
        final String finding = vote.pollFinding(nowNs);
        if (finding != null) {
            final Position divergences = reports.counts().divergences;
            divergences.set(divergences.getPlain() + 1);
            reports.statistics().onError(new EngineException(finding));
        }
        if (!core.acceptsCommands() || !core.servesReads() || configurations.current().featureLevel() < FeatureLevel.RULES) {
            return 0;
        }
        if (positions.space.areTimersWaiting() && positions.stateFeatureLevel.get() < FeatureLevel.ADMITTED_TIMERS) {
            // These entries would fire the timers, whose effects would call for the next mark.
            return 0;
        }
        if (term != core.term()) {
            term = core.term();
            markIndex = 0;
            coveredIndex = 0;
            markNs = nowNs - MARK_INTERVAL_NS;
            settledMarkIndex = 0;
        }
        return appendMajority(nowNs) + appendMark(nowNs);
    }

    private int appendMajority(final long nowNs) {
        final RangeHash majority = vote.majorityAfter(Math.max(settledMarkIndex, ownHashes.agreedMarkIndex()));
        if (majority == null || awaitsReports(majority, nowNs)) {
            return 0;
        }
        majority.encode(payload, 0);
        final int appended = tail.appendControl(RecordDescriptor.TICK, EntryDescriptor.FLAG_MAJORITY, payload, RangeHash.LENGTH);
        if (appended > 0) {
            settledMarkIndex = majority.markIndex();
            coveredIndex += coveredIndex == tail.lastIndex() - 1 ? 1 : 0;
        }
        return appended;
    }

    /**
     * Returns true while the leader should wait for more members' hashes. Logging the majority's hash stops a diverged member, and unless that member
     * has reported its own hash first, the others never learn why it stopped.
     */
    private boolean awaitsReports(final RangeHash majority, final long nowNs) {
        if (awaitedMarkIndex != majority.markIndex()) {
            awaitedMarkIndex = majority.markIndex();
            awaitedSinceNs = nowNs;
        }
        return nowNs - awaitedSinceNs < REPORT_WAIT_NS && !vote.isReportedByAll(majority, configurations.current().membership());
    }

    private int appendMark(final long nowNs) {
        // The last logged mark covers all earlier effects, even if this member has not applied that mark yet.
        final boolean hasEffects = ownHashes.firstUnmarkedIndex() > markIndex;
        final boolean hasEntries = ownHashes.isActive() && tail.lastIndex() > coveredIndex;
        final boolean isDue = hasEffects ? nowNs - markNs >= MARK_INTERVAL_NS : hasEntries && nowNs - markNs >= QUIET_MARK_INTERVAL_NS;
        if (!isDue || !core.acceptsCommands() || tail.appendControl(RecordDescriptor.TICK, EntryDescriptor.FLAG_MARK) == 0) {
            return 0;
        }
        markIndex = tail.lastIndex();
        coveredIndex = markIndex;
        markNs = nowNs;
        return 1;
    }
}
