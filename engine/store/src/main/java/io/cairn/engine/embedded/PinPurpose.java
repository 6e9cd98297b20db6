package io.cairn.engine.embedded;

/**
 * Why {@link TableVersions} pins a version, and what follows from that. The limits and waits concern a remote client, because a member holds only a
 * few versions for each. An engine in this process pins any number at once.
 */
enum PinPurpose {
    /** An attempt of a transaction's body. */
    TRANSACTION(Limit.PERMIT, true, 1),
    /** A transaction that the application keeps open. */
    OPEN_TRANSACTION(Limit.POOL, true, 1),
    /** The same, while it can do without a version. */
    OPEN_TRANSACTION_IF_ROOM(Limit.POOL_IF_ROOM, true, 1),
    /** An export, which may keep its version too long for a permit. */
    EXPORT(Limit.NONE, true, 1),
    /** One call that reads much, such as a count or a large scan. */
    READ(Limit.PERMIT, true, 1),
    /** Such a call of a remote client. If its member is lost it begins again, with a read index that waits for the failover as a get does. */
    BRIEF_READ(Limit.PERMIT, false, 3);

    /** What limits the number of versions that the stores of one client hold. */
    enum Limit {
        NONE,
        /** It waits for one of a few permits, which leave the member room for iterators. */
        PERMIT,
        /** It waits for room in the pool of the open transactions, so that no other call waits for their versions. */
        POOL,
        /** It uses that pool, but gets no version if it is full. */
        POOL_IF_ROOM
    }

    final Limit limit;
    /** False if it waits neither for a member that is lost nor for one that has no room. */
    final boolean waitsForMember;
    /** How often a read begins if it gets no version, or loses it. */
    final int triesMax;

    PinPurpose(final Limit limit, final boolean waitsForMember, final int triesMax) {
        this.limit = limit;
        this.waitsForMember = waitsForMember;
        this.triesMax = triesMax;
    }
}
