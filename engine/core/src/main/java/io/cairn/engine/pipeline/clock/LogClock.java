package io.cairn.engine.pipeline.clock;

import io.cairn.engine.node.storage.ClockFile;

/**
 * Log time, by which keys and sessions expire: the timestamp of an entry. It runs on the monotonic clock; the wall clock draws it towards itself by
 * no more than one part in {@link #CORRECTION}, so a step of the wall clock changes how long something lives by a thousandth at most.
 *
 * <p>Where log time is taken from, and what can be wrong then:
 * <ol>
 *   <li>A leader goes on from its own log time. Nothing to be wrong.</li>
 *   <li>A new leader goes on from what it heard: a member that follows takes the time of each entry that its leader has just written, and lets it run
 *       on. So log time loses what the last entry took to get here, and the new leader's wall clock, a day fast or not, has no say.</li>
 *   <li>A start knows neither how long the node was off nor who led meanwhile. The wall clock is the only witness: log time goes on from what it says
 *       now, plus how far log time was from it before ({@link ClockFile}). A clock that is wrong by the same amount before and
 *       after does no harm. One that was set while the node was off makes things live longer, or less long, by as much as it was set and no more than
 *       this once, since from then on log time runs on by itself.</li>
 *   <li>A member that never learned how far its wall clock is from log time does not ask that clock while there is a log to go on from: it could
 *       expire everything that others keep. What it was off for is lost then, and comes back with the first entry of a leader.</li>
 *   <li>What a member said while it led, or heard, counts only with the entries that say so. Once nothing of them is left in its log, since another
 *       leader began the cluster, that one's entries say what log time is, however old they are.</li>
 * </ol>
 * It never goes behind an entry of this log, so a log whose times lie in the future is gone on with from there, at the pace of real time.
 *
 * <p>Owner thread: Sequencer. Time is an argument; this class reads no clock.
 */
public final class LogClock {
    /** One part in so many: twice what the clock of a machine drifts by at worst, and no more than a time to live can bear. */
    static final int CORRECTION = 1_000;

    private static final long NS_PER_MS = 1_000_000L;
    private static final long AGREEMENT_MS = 500;
    private static final long CONFIRMATION_NS = 2_000 * NS_PER_MS;

    private final long keptOffsetMs;
    private final boolean isWallTrusted;
    private long timestampMs;
    /** Of the newest entry in the log or the state. */
    private long lastEntryMs;
    /** Of the millisecond that has begun. */
    private long partNs;
    private long wallMs;
    private long lastNs;
    private boolean isStarted;
    private boolean isKnown;
    /** Whether log time was taken from entries that had not waited on their way here. */
    private boolean isConfirmed;
    /** The first of the entries that have agreed so far, and when it arrived; 0 for none. */
    private long sampleMs;
    private long sampleNs;

    /**
     * @param timestampMs  log time of the last entry, 0 for an empty log.
     * @param keptOffsetMs log time minus wall clock when this node ran last, or {@link ClockFile#UNKNOWN}.
     * @param isMember     whether others may know better.
     */
    public LogClock(final long timestampMs, final long keptOffsetMs, final boolean isMember) {
        this.timestampMs = timestampMs;
        lastEntryMs = timestampMs;
        this.keptOffsetMs = keptOffsetMs == ClockFile.UNKNOWN ? 0 : keptOffsetMs;
        isKnown = !isMember || keptOffsetMs != ClockFile.UNKNOWN;
        isConfirmed = !isMember;
        isWallTrusted = isKnown || timestampMs == 0;
    }

    /** Nothing is left of the entries by which this member knew what log time is. Until the next one its own clocks have to do. */
    public void forget() {
        lastEntryMs = 0;
        isKnown = false;
    }

    /**
     * Look at the clocks.
     *
     * @param epochMs   wall clock.
     * @param nowNs     monotonic clock.
     * @param isLeading whether this node says what log time is.
     * @return log time in milliseconds since the epoch.
     */
    public long update(final long epochMs, final long nowNs, final boolean isLeading) {
        if (isStarted) {
            advance(epochMs, Math.max(0, nowNs - lastNs));
        } else {
            isStarted = true;
            timestampMs = isWallTrusted ? Math.max(timestampMs, epochMs + keptOffsetMs) : timestampMs;
        }
        isKnown |= isLeading;
        isConfirmed |= isLeading;
        wallMs = epochMs;
        lastNs = nowNs;
        return timestampMs;
    }

    private void advance(final long epochMs, final long elapsedNs) {
        final long passedNs = partNs + elapsedNs;
        final long missingMs = epochMs - timestampMs - passedNs / NS_PER_MS;
        final long correctionNs = elapsedNs / CORRECTION;
        final boolean isFar = Math.abs(missingMs) > correctionNs / NS_PER_MS;
        final long correctedNs = passedNs + (isFar ? Long.signum(missingMs) * correctionNs : missingMs * NS_PER_MS);
        timestampMs += correctedNs / NS_PER_MS;
        partNs = correctedNs % NS_PER_MS;
    }

    /**
     * An entry of a leader is in the log now.
     *
     * @param entryMs log time of that entry.
     * @param isNew   whether that leader has just written it, so that this is the time now; else it may be of any time in the past.
     */
    public void onEntry(final long entryMs, final boolean isNew) {
        lastEntryMs = entryMs;
        if (isNew) {
            confirm(entryMs);
        }
        if (isNew || !isKnown) {
            timestampMs = entryMs;
            partNs = 0;
        } else {
            atLeast(entryMs);
        }
        isKnown |= isNew;
    }

    /** An entry that was new when it was sent may have been queued since. Entries from a queue arrive faster than they were written. */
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
     * The state of another member was installed. Where nothing else was heard, it says more than the wall clock here.
     *
     * @param stateMs log time of the last entry that it includes.
     */
    public void onState(final long stateMs) {
        onEntry(Math.max(lastEntryMs, stateMs), false);
    }

    /** Log time does not go back behind what is in the log. */
    public void atLeast(final long entryMs) {
        timestampMs = Math.max(timestampMs, entryMs);
    }

    /** @return the latest log time. */
    public long timestampMs() {
        return timestampMs;
    }

    /** @return the wall clock, when it was looked at last. */
    public long wallMs() {
        return wallMs;
    }

    /** @return how far log time is ahead of the wall clock, or {@link ClockFile#UNKNOWN} while nobody said what log time is. */
    public long offsetMs() {
        return isKnown ? timestampMs - wallMs : ClockFile.UNKNOWN;
    }

    /** @return as {@link #offsetMs}, but unknown while old entries may be the reason why the wall clock seems ahead. */
    public long reportedOffsetMs() {
        return isConfirmed || timestampMs >= wallMs - AGREEMENT_MS ? offsetMs() : ClockFile.UNKNOWN;
    }

    /** @return log time minus the monotonic clock, or {@link ClockFile#UNKNOWN}. */
    public long monotonicOffsetMs() {
        return isKnown && isStarted ? timestampMs - lastNs / NS_PER_MS : ClockFile.UNKNOWN;
    }
}
