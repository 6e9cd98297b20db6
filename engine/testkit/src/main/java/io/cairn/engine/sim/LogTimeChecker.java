package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Role;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WriteAheadLog;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;

/**
 * Checks log time, by which keys and sessions expire, against true simulated time, regardless of the members' wall clocks. A leader's log time must
 * advance at the rate of its monotonic clock, and a new leader must continue from its predecessor's log time. A new leader may lag by the time that
 * the last entry took to reach it, including pauses and partitions. Beyond that it may differ only by the error of a restart. Single-threaded.
 */
final class LogTimeChecker {
    private static final long NS_PER_MS = 1_000_000L;
    /**
     * The tolerated rate error: the wall clock may adjust log time by 0.1%. {@code ROUNDING_MS} also allows for rounding and for half a millisecond
     * between clock reads.
     */
    private static final double RATE_TOLERANCE = 0.001;
    private static final double ROUNDING_MS = 3;
    /** The tolerated jump at a leader change, which covers the uncertainty of a restart and any earlier lag of log time. */
    private static final double JUMP_MAX_MS = 300;
    /** The tolerated jump if monotonic clocks drift, because a member that has not heard from the leader for a while accumulates that drift. */
    private static final double DRIFT_JUMP_MAX_MS = 60_000;

    private final double jumpMaxMs;
    private final double roundingMs;
    private final Coverage coverage;
    /** The position (generation and index) of each member's last log entry. {@code lastAppendMs} holds the time at which the member appended it. */
    private final long[] lastPositions;
    private final double[] lastAppendMs;
    /** Log time minus true time when each member's wall clock was last set for a restart; infinite once the member has appended an entry. */
    private final double[] restartOffsetMs;
    /** The term of each member's last log entry. */
    private final long[] seenTerm;
    /** The appends that are not checked yet, oldest first. A store's caller may append an entry that is published only in a later step. */
    private final Queue<Append> appends = new ArrayDeque<>();
    private final boolean isSingleNode;
    /** On a single node, the last entry that was put into {@link #appends}, or that was logged during startup. */
    private long notedIndex;
    private long term;
    private double leaderOffsetMs;
    private double leaderStartMs;
    private double offsetMs;
    private double latestMs;
    private boolean isTimeCommitted;

    /** The true time and the member's monotonic time at which an entry was appended. */
    private record Append(long index, double realMs, double ownMs) {
    }

    LogTimeChecker(final FaultMix mix, final Coverage coverage) {
        this.coverage = coverage;
        jumpMaxMs = mix.isClockDrifting() ? DRIFT_JUMP_MAX_MS : JUMP_MAX_MS;
        isSingleNode = mix.variant().isSingleNode();
        // Double the tolerance on a single node. It reads its monotonic clock once per wall-clock millisecond, which may span almost three monotonic
        // milliseconds.
        roundingMs = isSingleNode ? 2 * ROUNDING_MS : ROUNDING_MS;
        lastPositions = new long[mix.members() + mix.spares()];
        lastAppendMs = new double[lastPositions.length];
        restartOffsetMs = new double[lastPositions.length];
        Arrays.fill(restartOffsetMs, Double.POSITIVE_INFINITY);
        seenTerm = new long[lastPositions.length];
    }

    /**
     * Checks the timestamp of a leader's newest entry. Call it before time advances, whenever the member or a store's caller has worked.
     *
     * @param nowNs the true simulated time.
     * @param isCommitted whether any entry was ever committed. Until then, log time may start over.
     */
    void onWork(final SimulatedMember member, final long nowNs, final boolean isCommitted) {
        final StorageEngine engine = member.engine();
        final int id = member.id();
        if (engine == null || !engine.isServing()) {
            return;
        }
        final WriteAheadLog log = EngineAccess.log(engine);
        final long heard = lastPositions[id];
        final double heardMs = lastAppendMs[id];
        final double restartedOffsetMs = restartOffsetMs[id];
        final double realMs = (double)nowNs / NS_PER_MS;
        final double ownMs = (double)member.clocks().nanoTime() / NS_PER_MS;
        if (isSingleNode && EngineAccess.lastAssignedIndex(engine) > notedIndex) {
            notedIndex = EngineAccess.lastAssignedIndex(engine);
            appends.add(new Append(notedIndex, realMs, ownMs));
        }
        if (log.appendedPosition() == heard) {
            return;
        }
        lastPositions[id] = log.appendedPosition();
        lastAppendMs[id] = realMs;
        restartOffsetMs[id] = Double.POSITIVE_INFINITY;
        seenTerm[id] = log.lastTerm();
        if (!isSingleNode) {
            appends.clear();
            appends.add(new Append(log.lastIndex(), realMs, ownMs));
        }
        final MemberStatus status = EngineAccess.control(engine).status();
        if (status.role() != Role.LEADER || status.term() < term) {
            return;
        }
        if (log.lastIndex() != engine.appendedIndex() || log.lastTerm() != status.term()) {
            return;
        }
        try (LogCursor entry = log.newCursor()) {
            final double heardOffsetMs = status.term() != term && entry.seek(WriteAheadLog.index(heard)) && entry.next() ?
                Math.min(logMs(entry) - heardMs, restartedOffsetMs) : offsetMs;
            while (!appends.isEmpty() && appends.peek().index() <= log.lastIndex()) {
                final Append append = appends.remove();
                if (entry.seek(append.index()) && entry.next()) {
                    check(id, status.term(), logMs(entry), append.realMs(), append.ownMs(), Math.min(offsetMs, heardOffsetMs));
                    isTimeCommitted |= isCommitted;
                }
            }
        }
    }

    /** Skips the entries that a single node logged during startup, because the times at which they were appended are unknown. */
    void onStartedAlone(final SimulatedMember member) {
        appends.clear();
        notedIndex = EngineAccess.lastAssignedIndex(member.engine());
        lastPositions[member.id()] = EngineAccess.log(member.engine()).appendedPosition();
    }

    /**
     * Records that a restarting member's wall clock was set to give {@link #nowMs}. That is the time of the latest leader, which may lag and be cut
     * off, so the member may later be behind a leader that it has not heard from.
     */
    void onClockSet(final int id) {
        restartOffsetMs[id] = offsetMs;
    }

    /** Records that a restarting member cannot tell how long it was down, so it continues as if its last entry had just arrived. */
    void onDowntimeUnknown(final int id, final long nowNs) {
        lastAppendMs[id] = (double)nowNs / NS_PER_MS;
    }

    private static double logMs(final LogCursor entry) {
        return entry.timestampMs() - MemberClocks.EPOCH_MS;
    }

    /**
     * Checks the rate of log time within a term, and its continuity across a leader change.
     *
     * @param heardOffsetMs log time minus true time for the last entry that the new leader received, measured at its arrival.
     */
    private void check(
        final int id, final long newTerm, final double logMs, final double realMs, final double ownMs, final double heardOffsetMs) {
        if (newTerm == term) {
            final double errorMs = logMs - ownMs - leaderOffsetMs;
            if (Math.abs(errorMs) > RATE_TOLERANCE * (ownMs - leaderStartMs) + roundingMs) {
                throw new AssertionError("log time: member " + id + " leads term " + term + " for " + Math.round(ownMs - leaderStartMs) +
                    " ms, and its log time went on by " + Math.round(errorMs) + " ms more than that");
            }
        } else {
            if (isTimeCommitted) {
                coverage.add(Coverage.Event.LOG_TIME_HANDED_ON);
                if (logMs - realMs > latestMs + jumpMaxMs || logMs - realMs < heardOffsetMs - jumpMaxMs) {
                    throw new AssertionError("log time: member " + id + " begins to lead term " + newTerm + " with a log time that is " +
                        Math.round(logMs - realMs - offsetMs) + " ms from where the leader before it would be, and the last entry reached it " +
                        Math.round(offsetMs - heardOffsetMs) + " ms late");
                }
            }
            term = newTerm;
            leaderOffsetMs = logMs - ownMs;
            leaderStartMs = ownMs;
            latestMs = isTimeCommitted ? latestMs : logMs - realMs;
        }
        offsetMs = logMs - realMs;
        latestMs = Math.max(latestMs, offsetMs);
    }

    /** Returns the current log time, extrapolated from the last entry that was checked. */
    long nowMs(final long nowNs) {
        return MemberClocks.EPOCH_MS + Math.round(offsetMs + (double)nowNs / NS_PER_MS);
    }

    /**
     * Returns true if the member must continue the current log time. That holds once an entry was committed, or if the member has entries from the
     * current leader, which may still be committed.
     */
    boolean mustContinueTime(final int id) {
        return isTimeCommitted || term != 0 && seenTerm[id] == term;
    }
}
