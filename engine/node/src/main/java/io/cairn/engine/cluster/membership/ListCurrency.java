package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.peer.Hello;

/**
 * Decides whether a member's list of endpoints is current, or a peer may have moved without its knowledge. A list becomes current when the member
 * leads, or its leader reports no {@linkplain NewerConfigurations newer} configuration. After that, only a listed peer's report of a newer one casts
 * doubt on it. Silence does not, since an attacker can wait for that. Not thread-safe.
 */
public final class ListCurrency {
    private boolean wasCurrent;
    /** A bit mask of the peers whose last Hello reported a configuration entry that this member lacks. */
    private long peersAhead;

    /**
     * Handles a Hello from this member's cluster.
     *
     * @param logTerm the term of this member's last entry.
     * @param index the index of this member's configuration.
     */
    public void onHello(final Hello hello, final boolean isFromLeader, final long logTerm, final long index) {
        final boolean isOtherEntry = hello.configurationIndex > 0 && hello.configurationIndex != index;
        final boolean isNewer = hello.logTerm == logTerm ? hello.configurationIndex > index : hello.logTerm > logTerm;
        if (isOtherEntry && isNewer) {
            peersAhead |= 1L << hello.from;
        } else if (isFromLeader) {
            confirm();
        } else {
            peersAhead &= ~(1L << hello.from);
        }
    }

    /** Records that this member has the leader's configuration. */
    public void confirm() {
        wasCurrent = true;
        peersAhead = 0;
    }

    /** @param members the bit set of the listed members. */
    public boolean isCurrent(final long members) {
        return wasCurrent && (peersAhead & members) == 0;
    }
}
