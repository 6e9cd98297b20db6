package io.cairn.bench.load;

/** The counters of one load phase. Written by the generator thread and read after the phase. */
public final class PhaseTally {
    long startNs;
    long lastCompletionNs;
    long sent;
    long completed;
    long unanswered;
    long backPressured;
    long backPressureRetries;
    long sendDelayNsMax;

    PhaseTally() {
    }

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

    /** Returns the number of operations that the target accepted. */
    public long sent() {
        return sent;
    }

    /** Returns the number of replies, including errors. */
    public long completed() {
        return completed;
    }

    /** Returns the number of operations that had no reply when the phase ended. A non-zero count fails the run. */
    public long unanswered() {
        return unanswered;
    }

    /** Returns the number of operations that were back pressured at least once. */
    public long backPressured() {
        return backPressured;
    }

    /** Returns the number of back-pressured submissions, counting every retry. */
    public long backPressureRetries() {
        return backPressureRetries;
    }

    /** Returns the longest delay between an operation's intended send time and its acceptance; 0 in a closed loop. */
    public long sendDelayNsMax() {
        return sendDelayNsMax;
    }

    /** Returns the time from the start of the phase to its last reply. */
    public long elapsedNs() {
        return lastCompletionNs - startNs;
    }

    /** Returns the replies per second over {@link #elapsedNs}. */
    public double achievedRate() {
        return elapsedNs() <= 0 ? 0 : completed * 1e9 / elapsedNs();
    }
}
