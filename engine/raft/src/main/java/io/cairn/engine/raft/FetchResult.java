package io.cairn.engine.raft;

/** The possible results in a {@link Message#FETCH_RESPONSE}, which answers a peer's request for an entry that it needs for a repair. */
public final class FetchResult {
    /** The responder has the entry and includes it in the response. */
    public static final int PRESENT = 1;
    /** The responder does not have the entry and has never acknowledged it. */
    public static final int DO_NOT_HAVE = 2;
    /** The responder has compacted the entry, so only its snapshot includes it. */
    public static final int COMPACTED = 3;
    /** The responder had the entry, or may have had it, but its own record is damaged too. */
    public static final int CORRUPT = 4;
    /** The responder's record is damaged or lost too, and it cannot tell whether it ever acknowledged the entry. */
    public static final int UNDECIDED = 5;
    /** The responder has an entry at that index, but cannot verify that it is the requested one. */
    public static final int UNSURE = 6;

    private FetchResult() {
    }
}
