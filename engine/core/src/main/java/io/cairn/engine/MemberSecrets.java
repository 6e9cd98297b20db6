package io.cairn.engine;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.MembersProof;
import io.cairn.engine.net.auth.PeerAuthenticator;
import io.cairn.engine.storage.AuthRequiredMarker;
import io.cairn.engine.storage.NodeStorage;
import org.agrona.concurrent.SystemNanoClock;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides how a member authenticates clients and peers, from its secret, {@code cluster.secrets.accepted} and {@code cluster.members.proof}.
 *
 * <p>{@code auto} depends on the data directory, because a member without the secret neither sends MACs nor accepts messages that have one. Neither
 * fixed default would work:
 * <ul>
 * <li>With {@code require}, the first member to get a secret would be isolated from the others. A cluster of two or four would lose its majority
 * halfway through the rolling restart.
 * <li>With {@code accept}, every cluster would stay open to anyone who can reach its ports.
 * </ul>
 *
 * <p>So a directory that belongs to no cluster yet gets a marker when it is first used with a secret, and requires MACs from then on. The member of
 * an unmarked directory accepts all peers, and adds MACs for those that support them, which preserves the quorum in any order of restarts. Once all
 * members authenticate, it requires that and writes the marker. One case remains: a member that joins with an empty directory meanwhile is marked,
 * and so ignores peers without the secret. It reports this and the remedy in {@link PeerAuthenticator#notice}, and the other members keep running.
 *
 * <p>Only a {@link SharedSecret} provides MAC keys. With any other {@link Authenticator}, peers are not authenticated.
 */
final class MemberSecrets {
    private static final String PURPOSE = "cairn members 1";

    private MemberSecrets() {
    }

    /** Validates the secret settings before the data directory is opened. */
    static void check(final ClusterContext cluster, final EffectiveConfiguration configuration) {
        final boolean isShared = cluster.authenticator() instanceof SharedSecret;
        if (!isShared && configuration.choice(ConfigKeys.CLUSTER_MEMBERS_PROOF, MembersProof.class) == MembersProof.REQUIRE) {
            throw new EngineException("cluster.members.proof=require, and member " + cluster.memberId() + " has no secret to authenticate with: give "
                + "it the cluster's secret (--secret-file, or a SharedSecret)");
        }
        if (!isShared && !configuration.text(ConfigKeys.CLUSTER_SECRETS_ACCEPTED).isEmpty()) {
            throw new EngineException("cluster.secrets.accepted names further secrets, and member " + cluster.memberId() + " has none of its own: " +
                "give it the one of its cluster (--secret-file, or a SharedSecret)");
        }
        authenticator(cluster, configuration);
    }

    /** Returns the authenticator for clients, extended with {@code cluster.secrets.accepted}; null if clients are not authenticated. */
    static Authenticator authenticator(final ClusterContext cluster, final EffectiveConfiguration configuration) {
        final List<SharedSecret> others = new ArrayList<>();
        for (final String file : configuration.text(ConfigKeys.CLUSTER_SECRETS_ACCEPTED).split(",")) {
            if (!file.isBlank()) {
                others.add(SharedSecret.ofFile(Path.of(file.strip())));
            }
        }
        return cluster.authenticator() instanceof SharedSecret secret && !others.isEmpty() ? secret.accepting(others) : cluster.authenticator();
    }

    /**
     * Returns the authenticator that adds and checks MACs on messages between members; null if peers are not authenticated.
     *
     * @param isNew true if the directory belongs to no cluster yet, or has just been recovered as the only member of a new one.
     */
    static PeerAuthenticator peerAuthenticator(
        final ClusterContext cluster,
        final Authenticator authenticator,
        final EffectiveConfiguration configuration,
        final NodeStorage storage,
        final boolean isNew,
        final ProofMarkerWrite markerWrite) {
        final MembersProof proof = configuration.choice(ConfigKeys.CLUSTER_MEMBERS_PROOF, MembersProof.class);
        if (!(authenticator instanceof SharedSecret secret) || proof == MembersProof.OFF) {
            return null;
        }
        final AuthRequiredMarker mark = storage.macMarker();
        if (proof == MembersProof.REQUIRE || proof == MembersProof.AUTO && isNew) {
            mark.require();
        }
        final boolean isRequired = proof == MembersProof.REQUIRE || proof == MembersProof.AUTO && mark.isRequired();
        final int id = cluster.memberId();
        final PeerAuthenticator peers = new PeerAuthenticator(
            id, cluster.initialConfiguration().endpoint(id), secret.keysFor(PURPOSE), isRequired, SystemNanoClock.INSTANCE.nanoTime());
        if (!isRequired && proof == MembersProof.AUTO) {
            storage.warn("this directory was used without a secret, so unauthenticated members are accepted until all members run with it");
            peers.requireLater(markerWrite::start);
        }
        return peers;
    }
}
