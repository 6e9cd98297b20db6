package io.cairn.engine.pipeline.clock;

import io.cairn.engine.storage.ClockFile;

/**
 * Keeps log time: the timestamp of entries, by which keys and sessions expire. Log time advances with the monotonic clock, and slews towards the wall
 * clock by at most one part in {@link #CORRECTION}. A step of the wall clock therefore changes a time to live by at most 0.1%.
 *
 * <p>The sources of log time, and their errors:
 * <ol>
 * <li>A leader continues from its own log time, without error.</li>
 * <li>A follower adopts the timestamp of each fresh entry from its leader and advances from there. If it becomes leader, log time loses only the
 * transit time of the last entry, however wrong its wall clock is.</li>
 * <li>After a restart, only the wall clock tells how long the node was down. Log time resumes at wall-clock time plus the stored offset
 * ({@link ClockFile}), so a constant clock error is harmless. Changing the clock while the node is down shifts expiry once, by that amount.</li>
 * <li>A member with a log but no stored offset ignores its wall clock, which could otherwise expire data that the others keep. Its log time lags by
 * the downtime until a leader's first entry arrives.</li>
 * <li>Log time is valid only together with the entries that established it. If those are truncated because another leader bootstrapped the cluster,
 * that leader's entries set log time, however old they are.</li>
 * </ol>
 * Log time is never earlier than an entry in the log. If the log's timestamps lie in the future, log time continues from there in real time.
 *
 * <p>With {@link #resync}, the operator vouches for the wall clock. Log time still never goes back, and within a term runs no faster than otherwise,
 * which is all that leases rely on.
 *
 * <p>Owner: the Sequencer. This class reads no clock; times are passed in.
 */
public final class LogClock {
    /** Log time slews by at most one part in this many. That is twice the worst drift of a hardware clock, and negligible for a time to live. */
    static final int CORRECTION = 1_000;

    private static final int RESYNC_CORRECTION = 2;
    private static final long NS_PER_MS = 1_000_000L;
    private static final long AGREEMENT_MS = 500;
    private static final long CONFIRMATION_NS = 2_000 * NS_PER_MS;

    private final long storedOffsetMs;
    private final boolean isWallTrusted;
    /** The current log time. It goes back only when {@link #onEntry} adopts an entry's timestamp. */
    private long timestampMs;
    /** The timestamp of the newest entry known at startup or received since; 0 after {@link #markUnknown}. */
    private long lastEntryMs;
    /** The fraction of the current millisecond that has elapsed. */
    private long fractionNs;
    /** The wall-clock time and the monotonic time of the last {@link #update}. Valid once {@link #isStarted} is true. */
    private long wallMs;
    private long lastNs;
    private boolean isStarted;
    private boolean isResyncing;
    /** True if log time is established: on a single node, by a stored offset, by leading, or by a fresh entry from the leader. */
    private boolean isKnown;
    /** True while log time has only run on from this node's own log. It may then lag, but is not ahead, so an old entry must not set it back. */
    private boolean isFromOwnLog;
    /** True if log time comes from entries that are known not to have been delayed in transit. */
    private boolean isConfirmed;
    /** The timestamp and arrival time of the first in a series of consistent entries; 0 if there is none. */
    private long sampleMs;
    private long sampleNs;

    /**
     * Creates the clock of a starting node.
     *
     * @param timestampMs the log time of the last entry; 0 for an empty log.
     * @param storedOffsetMs the stored offset (log time minus wall-clock time), or {@link ClockFile#UNKNOWN}.
     * @param isMember true in a cluster, where a leader may set the time.
     */
    public LogClock(final long timestampMs, final long storedOffsetMs, final boolean isMember) {
        this.timestampMs = timestampMs;
        lastEntryMs = timestampMs;
        this.storedOffsetMs = storedOffsetMs == ClockFile.UNKNOWN ? 0 : storedOffsetMs;
        isKnown = !isMember || storedOffsetMs != ClockFile.UNKNOWN;
        isConfirmed = !isMember;
        isWallTrusted = isKnown || timestampMs == 0;
        isFromOwnLog = !isWallTrusted;
    }

    /** Sets whether log time runs at half speed while it is ahead of the wall clock, and catches up in {@link #beginTerm} if it is behind. */
    public void resync(final boolean value) {
        isResyncing = value;
    }

    /** Returns the timestamp for the first entry of this node's term. Only that entry may jump, because it does not advance lease time. */
    public long beginTerm() {
        if (isResyncing) {
            advanceTo(wallMs);
        }
        return timestampMs;
    }

    /** Marks log time as unknown, because the entries that established it are gone. The local clocks advance it until the next entry arrives. */
    public void markUnknown() {
        lastEntryMs = 0;
        isKnown = false;
        isFromOwnLog = false;
    }

    /**
     * Advances log time and returns it, in milliseconds since the epoch.
     *
     * @param epochMs the wall-clock time.
     * @param nowNs the monotonic time.
     * @param isLeading true if this node is the leader, and so defines log time.
     */
    public long update(final long epochMs, final long nowNs, final boolean isLeading) {
        if (isStarted) {
            advance(epochMs, Math.max(0, nowNs - lastNs));
        } else {
            isStarted = true;
            timestampMs = isWallTrusted ? Math.max(timestampMs, epochMs + storedOffsetMs) : timestampMs;
        }
        isKnown |= isLeading;
        isConfirmed |= isLeading;
        wallMs = epochMs;
        lastNs = nowNs;
        return timestampMs;
    }

    private void advance(final long epochMs, final long elapsedNs) {
        final long passedNs = fractionNs + elapsedNs;
        final long missingMs = epochMs - timestampMs - passedNs / NS_PER_MS;
        final long correctionNs = isResyncing && missingMs < 0 ? elapsedNs / RESYNC_CORRECTION : elapsedNs / CORRECTION;
        final boolean isFar = Math.abs(missingMs) > correctionNs / NS_PER_MS;
        final long correctedNs = passedNs + (isFar ? Long.signum(missingMs) * correctionNs : missingMs * NS_PER_MS);
        timestampMs += correctedNs / NS_PER_MS;
        fractionNs = correctedNs % NS_PER_MS;
    }

    /**
     * Adjusts log time to an entry that was received from the leader.
     *
     * @param isNew true if the leader has just written the entry, so that its timestamp is current. Otherwise it may be of any age.
     */
    public void onEntry(final long entryMs, final boolean isNew) {
        lastEntryMs = entryMs;
        if (isNew) {
            confirm(entryMs);
        }
        if (isNew || !isKnown && !isFromOwnLog) {
            timestampMs = entryMs;
            fractionNs = 0;
        } else {
            advanceTo(entryMs);
        }
        isKnown |= isNew;
    }

    /**
     * Confirms log time once entries have kept pace with the local clock for a while. An entry that was fresh when sent may have been queued since,
     * and queued entries arrive faster than they were written.
     */
    private void confirm(final long entryMs) {
        if (isConfirmed && Math.abs(entryMs - timestampMs) <= AGREEMENT_MS) {
            return;
        }
        final boolean agrees = sampleMs != 0 && Math.abs(entryMs - sampleMs - (lastNs - sampleNs) / NS_PER_MS) <= AGREEMENT_MS;
        isConfirmed = agrees && lastNs - sampleNs >= CONFIRMATION_NS;
        if (!agrees) {
            sampleMs = entryMs;
            sampleNs = lastNs;
        }
    }

    /**
     * Adjusts log time to an installed snapshot. If log time is unknown, the snapshot takes precedence over the local wall clock.
     *
     * @param stateMs the log time of the snapshot's last entry.
     */
    public void onSnapshotInstalled(final long stateMs) {
        onEntry(Math.max(lastEntryMs, stateMs), false);
    }

    /** Raises log time to an entry's timestamp, if that is later. */
    public void advanceTo(final long entryMs) {
        timestampMs = Math.max(timestampMs, entryMs);
    }

    public long timestampMs() {
        return timestampMs;
    }

    /** Returns how long after the last {@link #update} log time reaches its next millisecond, at the slowest rate of its usual slew. */
    public long untilNextMsNs() {
        final long leftNs = NS_PER_MS - fractionNs;
        return leftNs + leftNs / (CORRECTION - 1) + 1;
    }

    /** Returns the wall-clock time of the last update. */
    public long wallMs() {
        return wallMs;
    }

    /** Returns log time minus wall-clock time, or {@link ClockFile#UNKNOWN} until log time is established. */
    public long offsetMs() {
        return isKnown ? timestampMs - wallMs : ClockFile.UNKNOWN;
    }

    /** Like {@link #offsetMs}, but returns unknown while delayed entries could explain why the wall clock seems ahead. */
    public long reportedOffsetMs() {
        return isConfirmed || timestampMs >= wallMs - AGREEMENT_MS ? offsetMs() : ClockFile.UNKNOWN;
    }

    /** Returns log time minus monotonic time, or {@link ClockFile#UNKNOWN}. */
    public long monotonicOffsetMs() {
        return isKnown && isStarted ? timestampMs - lastNs / NS_PER_MS : ClockFile.UNKNOWN;
    }
}
