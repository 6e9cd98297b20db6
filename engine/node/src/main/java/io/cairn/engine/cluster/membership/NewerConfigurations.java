package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;

import java.util.Arrays;

/**
 * What the Hellos of peers say about configurations that this member has not received. A member that is behind, or replays the log from its start,
 * has an old configuration. It would answer a member that has moved at the old address, and so never receive the entry with the new one. A removed
 * member never receives the entry that removes it.
 *
 * <p>A configuration is <i>newer</i> if its log ends in a later term, or in the same term with a later configuration entry. As in an election
 * (dissertation §3.6.1), the other log then cannot have a committed configuration that this one lacks.
 *
 * <p><b>Safety.</b> Only addresses are taken over, never voters or incarnations, and the address does not decide whose message counts. A peer reports
 * an address only if its own configuration lists it there, so a copy of a data directory that runs at another address attracts no messages.
 *
 * <p>Not thread-safe.
 */
public final class NewerConfigurations {
    /** For each peer, the newest configuration that lists it at the address that it reports. */
    private final Report[] addresses = new Report[Membership.MEMBERS_MAX];
    /** The newest configuration of any peer. */
    private final Report newest = new Report();

    private static final class Report {
        private long clusterId;
        private long logTerm;
        private long index;
        private String endpoint;
        private boolean listsReceiver;

        private boolean isNewerThan(final long ofCluster, final long otherLogTerm, final long otherIndex) {
            return clusterId != 0 && clusterId == ofCluster && (logTerm > otherLogTerm || logTerm == otherLogTerm && index > otherIndex);
        }

        private void update(final Hello hello) {
            if (!isNewerThan(hello.clusterId, hello.logTerm, hello.configurationIndex)) {
                clusterId = hello.clusterId;
                logTerm = hello.logTerm;
                index = hello.configurationIndex;
                endpoint = hello.endpoint;
                listsReceiver = hello.isReceiverListed;
            }
        }
    }

    public NewerConfigurations() {
        Arrays.setAll(addresses, id -> new Report());
    }

    /** @param clusterId this member's cluster, or 0 if it has none yet. */
    public void onHello(final Hello hello, final long clusterId) {
        if (hello.configurationIndex > 0 && (clusterId == 0 || clusterId == hello.clusterId)) {
            newest.update(hello);
            if (hello.isSenderListed && !hello.endpoint.isEmpty()) {
                addresses[hello.from].update(hello);
            }
        }
    }

    /**
     * Returns a peer's address: the one in a newer configuration, or else the one in this member's, which may be null.
     *
     * @param logTerm the term of this member's last entry.
     * @param index the index of this member's configuration.
     */
    public String endpoint(final int id, final ClusterConfiguration own, final long clusterId, final long logTerm, final long index) {
        return addresses[id].isNewerThan(clusterId, logTerm, index) ? addresses[id].endpoint : own.endpoint(id);
    }

    /** Returns true if the newest configuration of any peer is newer than this member's, and does not list this member. */
    public boolean excludesSelf(final long clusterId, final long logTerm, final long index) {
        return !newest.listsReceiver && newest.isNewerThan(clusterId, logTerm, index);
    }
}
