package io.cairn.snapshot.plan;

/** Why a snapshot or a compaction is due, or why writers are slowed. The ordinal is published as a counter: only append. */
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
    RETRY("the last snapshot has failed");

    private final String text;

    Reason(final String text) {
        this.text = text;
    }

    /** @return a clause for an operator; empty for {@link #NONE}. */
    public String text() {
        return text;
    }
}
