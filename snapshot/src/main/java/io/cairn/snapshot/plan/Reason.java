package io.cairn.snapshot.plan;

/**
 * The reason why a snapshot or compaction is due. The ordinal is published in a counter, so add new constants only at the end.
 */
public enum Reason {
    NONE(""),
    ENTRIES("snapshot.trigger.entries was reached"),
    BYTES("snapshot.trigger.bytes was reached"),
    RATIO("snapshot.trigger.ratio was reached"),
    TIME("snapshot.trigger.interval has passed"),
    LOG_FULL("the disk of the log is full"),
    ON_DEMAND("it was requested"),
    DIRTY("changed pages fill their share of the cache"),
    REPLAY("the replay after a crash approaches snapshot.trigger.replay"),
    IDLE("the node is idle"),
    SPACE("the volume is short of space"),
    RETRY("the last snapshot has failed"),
    TERMS("many starts or elections have left a log segment nearly empty");

    private final String text;

    Reason(final String text) {
        this.text = text;
    }

    /** Returns the reason as a clause for operator messages, or an empty string for {@link #NONE}. */
    public String text() {
        return text;
    }
}
