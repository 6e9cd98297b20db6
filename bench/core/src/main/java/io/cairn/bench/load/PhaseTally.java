package io.cairn.bench.load;

/** The counters of one load phase. Written by the generator thread and read after the phase. */
public final class PhaseTally {
    long startNs;
    long lastCompletionNs;
    /** The operations that the target accepted. */
    long sent;
    long completed;
    /** The operations that had no reply when the phase ended. Any such operation fails the run. */
    long unanswered;
    /** The operations that were back pressured at least once. */
    long backPressured;
    /** The back-pressured submissions, counting every retry. */
    long backPressureRetries;
    /** The longest delay between an operation's intended send time and its acceptance; 0 in a closed loop. */
    long sendDelayNsMax;

    void start(final long nowNs) {
        startNs = nowNs;
        lastCompletionNs = nowNs;
        sent = 0;
        completed = 0;
        unanswered = 0;
        backPressured = 0;
        backPressureRetries = 0;
        sendDelayNsMax = 0;
    }

    /** Returns the number of replies, including errors. */
    public long completed() {
        return completed;
    }

    /** Returns the time from the start of the phase to its last reply. */
    public long elapsedNs() {
        return lastCompletionNs - startNs;
    }
}
