package io.cairn.engine.pipeline.stall;

import org.agrona.concurrent.NanoClock;

/** The record of all waits of writes, from which the counters, the log messages and the JFR events come. Any thread may read it. */
public final class WriteStalls {
    /** The waits of committed entries. Writer: Applier. */
    public final StallTimer applying = new StallTimer();
    /** The waits of commands that are not logged yet. Writer: Sequencer. */
    private final StallTimer logging = new StallTimer();

    /**
     * Records why a command is not logged, or null if none waits. While the Applier is paused, commands queue up behind it. That time belongs to
     * the Applier's cause, and is not counted again. Sequencer only.
     */
    public void onLogging(final StallCause cause, final NanoClock clock) {
        logging.update(applying.isStalled() ? null : cause, clock);
    }

    /** Records that the command has not been waiting since it was last reported. Sequencer only. */
    public void onAbandoned(final NanoClock clock) {
        logging.cancel(clock);
    }

    public long totalNs(final StallCause cause) {
        return applying.totalNs(cause) + logging.totalNs(cause);
    }

    public long totalNs() {
        return applying.totalNs() + logging.totalNs();
    }
}
