package io.cairn.engine.pipeline.replication;

import io.cairn.engine.cluster.membership.ListCurrency;
import io.cairn.engine.cluster.membership.NewerConfigurations;
import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftCore;

import java.util.Objects;

/**
 * Gives the transport the members of the current configuration at their present addresses, and tells whether this member is still one of them
 * ({@link NewerConfigurations}). Owned by the Sequencer's thread.
 */
public final class PeerRoutes {
    private final RaftCore core;
    private final Configurations configurations;
    private final MemberSettings settings;
    private final NewerConfigurations newer = new NewerConfigurations();
    private final ListCurrency currency = new ListCurrency();
    /** What the transport was last given: the current configuration, except for the addresses of members that have moved since. */
    private ClusterConfiguration routed;
    /** The cluster that this member is about to join. It applies only while the configuration names none. */
    private long joiningClusterId;

    PeerRoutes(final RaftCore core, final Configurations configurations, final MemberSettings settings) {
        this.core = core;
        this.configurations = configurations;
        this.settings = settings;
    }

    /** Must be called after each change of the current configuration. */
    void onConfiguration() {
        routed = configurations.current();
        updateAddresses();
        settings.transport().configure(routed);
    }

    void onHello(final Hello hello, final long joining) {
        joiningClusterId = joining;
        newer.onHello(hello, clusterId());
        if (updateAddresses()) {
            settings.transport().configure(routed);
        }
        if (hello.clusterId == clusterId()) {
            currency.onHello(hello, hello.from == core.leaderId(), core.lastTerm(), configurations.index());
        }
        updateCurrency();
    }

    /** Tells the transport whether a peer may have moved without this member's knowledge. Must be called regularly. */
    void updateCurrency() {
        if (core.leaderId() == settings.selfId()) {
            currency.confirm();
        }
        settings.transport().setListCurrent(currency.isCurrent(configurations.current().membership().members()));
    }

    /** Returns true if an address has changed. Allocates only then. */
    private boolean updateAddresses() {
        final ClusterConfiguration before = routed;
        for (long rest = routed.membership().members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final String present = newer.endpoint(id, configurations.current(), clusterId(), core.lastTerm(), configurations.index());
            routed = Objects.equals(present, routed.endpoint(id)) ? routed : routed.withEndpoint(id, present);
        }
        return routed != before;
    }

    private long clusterId() {
        return configurations.current().clusterId() == 0 ? joiningClusterId : configurations.current().clusterId();
    }

    /** Describes the current configuration in a Hello whose receiver is set. */
    void describe(final Hello hello) {
        final ClusterConfiguration current = configurations.current();
        hello.logTerm = core.lastTerm();
        hello.configurationIndex = configurations.isKnown() ? configurations.index() : 0;
        hello.isSenderListed = current.membership().incarnation(hello.from) == hello.incarnation &&
            hello.endpoint.equals(current.endpoint(hello.from));
        hello.isReceiverListed = current.membership().isMember(hello.to);
    }

    /** Returns true if this member is no longer in the cluster, by its own log or a peer's, so that its state will not follow the cluster's. */
    public boolean isRemoved() {
        final Membership membership = core.membership();
        final boolean isLeaving = ((membership.voters() | membership.learners()) & 1L << settings.selfId()) == 0;
        return isLeaving && core.leaderId() == RaftCore.NONE || newer.excludesSelf(clusterId(), core.lastTerm(), configurations.index());
    }
}
