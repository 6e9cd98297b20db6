package io.cairn.engine.raft;

/** The results of {@link RaftCore#onMessage}, which tell the owner of the core what to do next. */
public final class Outcome {
    /** The message was stale, invalid or irrelevant. No action is needed. */
    public static final int IGNORED = 0;
    /** The core is persisting its hard state or truncating the log. Deliver the message again later, or drop it; the sender retries. */
    public static final int BUSY = 1;
    /** The message was processed. No action is needed. */
    public static final int DONE = 2;
    /**
     * The owner must append as many of the message's entries as fit, from {@link LogEvents#appendFrom()} on, then call
     * {@link LogEvents#onEntriesAppended}.
     */
    public static final int APPEND = 3;
    /**
     * The owner must durably truncate the log from {@link LogEvents#truncateFrom()} on, then call {@link LogEvents#onTruncated}. It may then deliver
     * the message again or drop it.
     */
    public static final int TRUNCATE = 4;

    /**
     * The owner must write the message's records over the damaged ones, from {@link Message#logIndex} on and as many as fit, then call
     * {@link Repair#onWritten}.
     */
    public static final int REPAIR = 5;

    /** The message was dropped, because no correct peer could have sent it: a second leader in one term, for example. The owner should report it. */
    public static final int IMPOSSIBLE = 6;

    private Outcome() {
    }
}
