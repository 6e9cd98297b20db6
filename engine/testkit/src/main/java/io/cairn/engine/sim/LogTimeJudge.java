package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.pipeline.link.MemberStatus;
import io.cairn.engine.raft.Role;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WriteAheadLog;

/**
 * Log time, by which keys and sessions expire, against the time that really passes, whatever the members' wall clocks say: a leader's log time keeps
 * the pace of its monotonic clock, and a new leader goes on from the one before. It is late by what the last entry took to reach it, which is as long
 * as it was paused or cut off with that entry on its way, and otherwise early or late by what a start may be wrong by. Owner: one thread.
 */
final class LogTimeJudge {
    private static final long NS_PER_MS = 1_000_000L;
    /** A thousandth is what the wall clock may change; the rest are roundings, and the half millisecond between two looks at the clocks. */
    private static final double PACE = 0.001;
    private static final double PACE_MS = 3;
    /** What a start does not know, and what log time had been late by before. */
    private static final double START_MS = 300;
    /** Where the monotonic clocks of members run at rates of their own, a member that has not heard the leader for a while is wrong by as much. */
    private static final double DRIFTING_MS = 60_000;

    private final double wrongMaxMs;
    private final double paceMs;
    private final Coverage coverage;
    /** Generation and index of the last entry of each member, and when it got there: its own, or of a leader whose log time it goes on with. */
    private final long[] seen;
    private final double[] seenMs;
    /** Term of that entry. */
    private final long[] seenTerm;
    private long term;
    private double ownOffsetMs;
    private double ownStartMs;
    private double offsetMs;
    private double latestMs;
    private boolean isKept;

    /**
     * @param mix      of the run.
     * @param coverage counts.
     */
    LogTimeJudge(final FaultMix mix, final Coverage coverage) {
        this.coverage = coverage;
        wrongMaxMs = mix.isClockDrifting() ? DRIFTING_MS : START_MS;
        // A single node reads its monotonic clock once per millisecond of its wall clock, which may be almost three of its own.
        paceMs = mix.variant().isSingleNode() ? 2 * PACE_MS : PACE_MS;
        seen = new long[mix.members() + mix.spares()];
        seenMs = new double[seen.length];
        seenTerm = new long[seen.length];
    }

    /**
     * A member did a step of work.
     *
     * @param member      that did.
     * @param nowNs       real time.
     * @param isCommitted whether anything was ever committed: until then a member may begin anew.
     */
    void onWork(final SimulatedMember member, final long nowNs, final boolean isCommitted) {
        final StorageEngine engine = member.engine();
        final int id = member.id();
        if (engine == null || !engine.isServing()) {
            return;
        }
        final WriteAheadLog log = EngineAccess.log(engine);
        final long heard = seen[id];
        final double heardMs = seenMs[id];
        final double realMs = (double)nowNs / NS_PER_MS;
        if (log.appendedPosition() == heard) {
            return;
        }
        seen[id] = log.appendedPosition();
        seenMs[id] = realMs;
        seenTerm[id] = log.lastTerm();
        final MemberStatus status = EngineAccess.control(engine).status();
        if (status.role() != Role.LEADER || status.term() < term) {
            return;
        }
        if (log.lastIndex() != engine.appendedIndex() || log.lastTerm() != status.term()) {
            return;
        }
        try (LogCursor entry = log.newCursor()) {
            final double heardOffsetMs = status.term() != term && entry.seek(WriteAheadLog.index(heard)) && entry.next() ?
                logMs(entry) - heardMs : offsetMs;
            if (entry.seek(log.lastIndex()) && entry.next()) {
                judge(id, status.term(), logMs(entry), realMs, (double)member.clocks().nanoTime() / NS_PER_MS, Math.min(offsetMs, heardOffsetMs));
                isKept |= isCommitted;
            }
        }
    }

    /** Time has passed while a single node started, so the entries that it has logged meanwhile cannot be judged. */
    void onStartedAlone(final SimulatedMember member) {
        seen[member.id()] = EngineAccess.log(member.engine()).appendedPosition();
    }

    /** A member starts and cannot know for how long it was off: it goes on from its last entry as if that had just arrived. */
    void onTimeOffLost(final int id, final long nowNs) {
        seenMs[id] = (double)nowNs / NS_PER_MS;
    }

    private static double logMs(final LogCursor entry) {
        return entry.timestampMs() - MemberClocks.EPOCH_MS;
    }

    /** @param heardOffsetMs log time less real time of the last entry that a new leader had heard, when that arrived. */
    private void judge(
        final int id, final long newTerm, final double logMs, final double realMs, final double ownMs, final double heardOffsetMs) {
        if (newTerm == term) {
            final double wrongMs = logMs - ownMs - ownOffsetMs;
            if (Math.abs(wrongMs) > PACE * (ownMs - ownStartMs) + paceMs) {
                throw new AssertionError("log time: member " + id + " leads term " + term + " for " + Math.round(ownMs - ownStartMs) +
                    " ms, and its log time went on by " + Math.round(wrongMs) + " ms more than that");
            }
        } else {
            if (isKept) {
                coverage.add(Coverage.Event.LOG_TIME_HANDED_ON);
                if (logMs - realMs > latestMs + wrongMaxMs || logMs - realMs < heardOffsetMs - wrongMaxMs) {
                    throw new AssertionError("log time: member " + id + " begins to lead term " + newTerm + " with a log time that is " +
                        Math.round(logMs - realMs - offsetMs) + " ms from where the leader before it would be, and the last entry reached it " +
                        Math.round(offsetMs - heardOffsetMs) + " ms late");
                }
            }
            term = newTerm;
            ownOffsetMs = logMs - ownMs;
            ownStartMs = ownMs;
            latestMs = isKept ? latestMs : logMs - realMs;
        }
        offsetMs = logMs - realMs;
        latestMs = Math.max(latestMs, offsetMs);
    }

    /** @return what log time is now, as far as anybody said. */
    long nowMs(final long nowNs) {
        return MemberClocks.EPOCH_MS + Math.round(offsetMs + (double)nowNs / NS_PER_MS);
    }

    /**
     * @param id of a member.
     * @return whether it goes on with the log time of now: one that every later leader has to go on with, or that it heard of the present one, whose
     *     entries may still be committed.
     */
    boolean isKeptBy(final int id) {
        return isKept || term != 0 && seenTerm[id] == term;
    }
}
