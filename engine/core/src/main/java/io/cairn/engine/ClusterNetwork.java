package io.cairn.engine;

import io.aeron.exceptions.RegistrationException;
import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.cluster.membership.Bootstrap;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.config.MemberIds;
import io.cairn.engine.config.ThreadChoice;
import io.cairn.engine.net.BindFailure;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.net.auth.PeerAuthenticator;
import io.cairn.engine.net.driver.AeronNetwork;
import io.cairn.engine.net.driver.DriverDirectory;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.peer.AeronTransport;
import io.cairn.engine.net.peer.MessageCodec;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.node.events.SecurityEvents;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.replication.MemberSettings;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftSettings;
import io.cairn.engine.rpc.server.ClientGateway;
import io.cairn.engine.rpc.server.EngineRequests;
import io.cairn.engine.rpc.server.GatewaySettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.CloseHelper;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.SystemNanoClock;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Opens and owns a member's network resources: the media driver, transport, TLS and client gateway. A single node has none of them.
 *
 * @param addresses null unless the transport is Aeron.
 */
record ClusterNetwork(
    AeronNetwork network, DriverDirectory driverDirectory, HostAddresses addresses, ProofMarkerWrite markerWrite, MemberTls tls,
    MemberSettings member) implements AutoCloseable {
    /** Appending and applying a byte of log costs a member about this many times as much as installing a byte of snapshot. */
    private static final long CATCH_UP_SHARE = 4;
    private static final Pattern ENDPOINT = Pattern.compile("endpoint=([^|,\\s]+)");

    /** Returns the settings of a single node, which runs as a one-member cluster without a network. */
    static ClusterNetwork singleNode() {
        return new ClusterNetwork(
            null, null, null, null, MemberTls.disabled(),
            new MemberSettings(0, ClusterConfiguration.of(Membership.of(0)), null, 0, new RaftSettings(), null, null, null,
                FeatureLevel.BASE));
    }

    static ClusterNetwork open(
        final ClusterContext cluster,
        final EffectiveConfiguration configuration,
        final NodeStorage storage,
        final Path dataDirectory,
        final ErrorHandler errorHandler,
        final EngineRequests engineHandler,
        final SecurityEvents events) {
        final ClusterConfiguration list = cluster.initialConfiguration();
        final int id = cluster.memberId();
        final RaftSettings settings = new RaftSettings()
            .electionTimeout(
                configuration.durationNs(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MIN),
                configuration.durationNs(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MAX))
            .heartbeat(configuration.durationNs(ConfigKeys.CLUSTER_HEARTBEAT))
            .preVote(configuration.bool(ConfigKeys.CLUSTER_PREVOTE))
            .preferredLeaders(MemberIds.mask(configuration, ConfigKeys.CLUSTER_PREFERRED_LEADERS))
            .gatherCommits(true)
            .catchUp(configuration.sizeBytes(ConfigKeys.CLUSTER_SNAPSHOT_RATE) / CATCH_UP_SHARE)
            .seed(cluster.electionSeed());
        if (cluster.transports() != null) {
            return new ClusterNetwork(
                null, null, null, null, MemberTls.disabled(),
                newMember(cluster, storage, settings, cluster.transports().apply(storage.log().clusterId()), null));
        }
        final HostAddresses addresses = new HostAddresses(cluster.hostLookup(), SystemNanoClock.INSTANCE);
        final String local = localEndpoint(cluster, configuration);
        if (!cluster.isSharedMemory() && addresses.awaitResolved(local) == null) {
            throw new EngineException(
                "member " + id + " cannot listen on the ten ports from " + local + " on: the name in " + local + " is not known here");
        }
        final DriverMode mode = cluster.isSharedMemory() ? DriverMode.EXTERNAL : ThreadChoice.of(configuration, true, true).driver();
        final Authenticator authenticator = MemberSecrets.authenticator(cluster, configuration);
        final boolean isNew = belongsToNoCluster(storage, id) || ClusterRecovery.isRecoveryLastEntry(storage, id);
        final MemberTls tls = MemberCertificates.open(cluster, configuration, storage, isNew, events);
        if (!tls.isRequired()) {
            requireProtection(cluster, configuration);
        } else if (authenticator instanceof SharedSecret) {
            // Every version that supports TLS also supports MACs, so it is safe to keep requiring MACs if TLS is turned off later.
            storage.macMarker().require();
        }
        final ProofMarkerWrite macWrite = new ProofMarkerWrite(storage.macMarker(), errorHandler);
        final PeerAuthenticator guard = tls.isRequired() ? null : MemberSecrets.peerAuthenticator(
            cluster, authenticator, configuration, storage, isNew, macWrite);
        final AdmissionControl gate = tls.isRequired() ? AdmissionControl.ofTlsMember(authenticator) : AdmissionControl.ofMember(
            authenticator, guard != null && guard.isRequired());
        final DriverDirectory own = cluster.aeronDirectory() == null && mode != DriverMode.EXTERNAL ? DriverDirectory.ofMember(dataDirectory) : null;
        final Path given = cluster.aeronDirectory() == null ? DriverDirectory.of(dataDirectory) : cluster.aeronDirectory();
        final IdleKind idle = configuration.choice(ConfigKeys.IDLE_DRIVER, IdleKind.class);
        final AeronNetwork network = openNetwork(mode, idle, own, given, gate, errorHandler);
        try {
            final TransportChannels channels = network.memberChannels(
                id,
                cluster.isSharedMemory(),
                (int)configuration.sizeBytes(ConfigKeys.CLUSTER_LOG_TERM),
                (int)configuration.integer(ConfigKeys.CLUSTER_MTU),
                local,
                addresses);
            final AeronTransport transport =
                new AeronTransport(network, new MessageCodec(0), id, channels, guard, tls, list.endpoint(id), SystemNanoClock.INSTANCE);
            final RequestSource.Factory gateway =
                newGateway(cluster, authenticator, tls, configuration, transport, network, addresses, errorHandler, engineHandler);
            final MemberSettings member = newMember(cluster, storage, settings, transport, gateway);
            if (tls.service() != null) {
                tls.service().start();
            }
            return new ClusterNetwork(network, own, addresses, macWrite, tls, member);
        } catch (final Exception ex) {
            // Aeron throws checked exceptions without declaring them.
            CloseHelper.quietCloseAll(network, own);
            AeronNetwork.throwIfInterrupted(ex);
            if (ex instanceof RegistrationException) {
                throw new EngineException(
                    "member " + id + " cannot listen on the ten ports from " + local + " on: " + explainDriverError(ex.getMessage()), ex);
            }
            throw ex;
        }
    }

    private static AeronNetwork openNetwork(
        final DriverMode mode, final IdleKind idle, final DriverDirectory own, final Path given, final AdmissionControl gate,
        final ErrorHandler errorHandler) {
        try {
            return AeronNetwork.open(mode, idle, own == null ? () -> given : own, gate, errorHandler);
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(own);
            throw ex;
        }
    }

    /** Translates a media driver's error message into one that tells the operator what to do. */
    private static String explainDriverError(final String said) {
        final Matcher endpoint = ENDPOINT.matcher(said);
        final String cause = endpoint.find() ? BindFailure.explain(endpoint.group(1)) : null;
        return cause != null ? cause : said.replaceFirst("^.*ERROR - ", "").replaceFirst(" \\(at [^:]*\\)", "");
    }

    /** Returns the HOST:PORT to listen on: {@code cluster.bind} if it is set, otherwise this member's entry in the member list. */
    private static String localEndpoint(final ClusterContext cluster, final EffectiveConfiguration configuration) {
        final String advertised = cluster.initialConfiguration().endpoint(cluster.memberId());
        final String bind = configuration.text(ConfigKeys.CLUSTER_BIND);
        if (bind.isEmpty() || cluster.isSharedMemory()) {
            return advertised;
        }
        final boolean hasPort = bind.lastIndexOf(':') > bind.lastIndexOf(']');
        final String local = hasPort ? bind : Endpoints.of(bind, Endpoints.port(advertised));
        if (!TransportChannels.isMemberPort(Endpoints.port(local))) {
            throw new EngineException("cluster.bind=" + bind + " is not a valid address: write HOST or HOST:PORT, with ten free ports from PORT on, "
                + "such as 0.0.0.0, 0.0.0.0:24000 or [::]" + Endpoints.ipv6Hint(bind));
        }
        return local;
    }

    /**
     * Validates the cluster settings before any file is opened. Refuses to expose an unauthenticated member unless {@code cluster.insecure} is set.
     */
    static void check(final ClusterContext cluster, final EffectiveConfiguration configuration) {
        if (cluster == null || cluster.transports() != null) {
            return;
        }
        configuration.checkForMember();
        MemberSecrets.check(cluster, configuration);
        MemberCertificates.check(cluster, configuration);
        localEndpoint(cluster, configuration);
        if (!MemberCertificates.mayRequireTls(cluster, configuration)) {
            requireProtection(cluster, configuration);
        }
    }

    /** Requires a secret for a member that accepts clear text, unless it is reachable only from this machine. */
    private static void requireProtection(final ClusterContext cluster, final EffectiveConfiguration configuration) {
        final String endpoint = localEndpoint(cluster, configuration);
        if (cluster.isSharedMemory() || cluster.authenticator() instanceof SharedSecret || configuration.bool(ConfigKeys.CLUSTER_INSECURE)) {
            return;
        }
        // Check the advertised address too: port forwarding can expose a member that is bound to loopback.
        requireLoopback(cluster, Endpoints.host(endpoint));
        requireLoopback(cluster, Endpoints.host(cluster.initialConfiguration().endpoint(cluster.memberId())));
    }

    private static void requireLoopback(final ClusterContext cluster, final String host) {
        try {
            final InetAddress[] found = Endpoints.isAddress(host) ? InetAddress.getAllByName(host) : cluster.hostLookup().find(host);
            if (!found[0].isLoopbackAddress()) {
                throw new EngineException("member " + cluster.memberId() + " listens on " + host +
                    ", which other machines reach, without a secret" + (cluster.authenticator() == null ? ": give members and clients the same one" :
                    ", and its Authenticator checks only clients: use a SharedSecret") + ", or require TLS, or set cluster.insecure=true");
            }
        } catch (final UnknownHostException ex) {
            throw new EngineException("member " + cluster.memberId() + " is configured to listen on '" + host +
                "', which is not an address of this machine", ex);
        }
    }

    private static RequestSource.Factory newGateway(
        final ClusterContext cluster,
        final Authenticator authenticator,
        final MemberTls tls,
        final EffectiveConfiguration configuration,
        final AeronTransport transport,
        final AeronNetwork network,
        final HostAddresses addresses,
        final ErrorHandler errorHandler,
        final EngineRequests engineHandler) {
        final int id = cluster.memberId();
        final int termLength = (int)configuration.sizeBytes(ConfigKeys.CLUSTER_LOG_TERM);
        final int mtuLength = (int)configuration.integer(ConfigKeys.CLUSTER_MTU);
        final TransportChannels channels = new TransportChannels(addresses, cluster.isSharedMemory(), termLength, termLength, mtuLength);
        channels.endpoint(id, localEndpoint(cluster, configuration));
        final GatewaySettings settings = new GatewaySettings(
            id,
            transport::clusterId,
            transport::reachedAddresses,
            channels.clientChannel(id),
            channels.clientStreamId(id),
            cluster.isSharedMemory(),
            (int)configuration.integer(ConfigKeys.CLIENT_INFLIGHT_MAX),
            (int)configuration.integer(ConfigKeys.CLIENTS_MAX),
            (int)configuration.integer(ConfigKeys.CLIENTS_IDENTITY_MAX),
            (int)configuration.sizeBytes(ConfigKeys.WAL_RECORD_MAX),
            termLength,
            cluster.isSharedMemory() ? TransportChannels.SHARED_MEMORY_MTU : mtuLength,
            configuration.durationNs(ConfigKeys.CLIENT_TIMEOUT),
            authenticator,
            tls,
            cluster.adminHandler(),
            engineHandler,
            SystemNanoClock.INSTANCE);
        return (clients, counts) -> new ClientGateway(network, settings, clients, counts, errorHandler);
    }

    /** Builds the member's settings. A transport without a handshake uses the member list as given, with no incarnations or bootstrap. */
    private static MemberSettings newMember(
        final ClusterContext cluster,
        final NodeStorage storage,
        final RaftSettings settings,
        final Transport transport,
        final RequestSource.Factory gateway) {
        final ClusterConfiguration list = cluster.initialConfiguration();
        final int id = cluster.memberId();
        if (!transport.carriesHellos()) {
            return new MemberSettings(id, list, list.endpoint(id), 0, settings, transport, null, gateway, FeatureLevel.BASE);
        }
        settings.incarnation(storage.log().incarnation());
        final byte[] stored = storage.bootstrapFile().read();
        final ClusterConfiguration founding = stored == null ? list.withClusterId(0) : ConfigurationCodec.decode(stored);
        final boolean isFounder = founding.membership().incarnation(id) != 0;
        final boolean isBlank = !isFounder && !belongsToCluster(storage);
        if (isBlank && stored == null) {
            checkIsFresh(cluster, list, storage);
            storage.bootstrapFile().write(ConfigurationCodec.encode(founding));
        }
        return new MemberSettings(
            id,
            isFounder ? founding.withFeatureLevel(FeatureLevel.BASE) : list.withClusterId(founding.clusterId()),
            list.endpoint(id),
            storage.log().incarnation(),
            settings,
            transport,
            isBlank ? newBootstrap(cluster, list, storage, founding.clusterId() != 0) : null,
            gateway,
            isFounder ? founding.featureLevel() : FeatureLevel.BASE);
    }

    /** Returns true if the log has a configuration entry or the snapshot has a cluster id. A single node's directory has neither. */
    private static boolean belongsToCluster(final NodeStorage storage) {
        return storage.log().configurationAtOrBelow(storage.log().lastIndex()) > 0 ||
            storage.snapshotConfiguration().filter(configuration -> configuration.clusterId() != 0).isPresent();
    }

    /** Returns true if the directory neither belongs to a cluster nor has started to join one. */
    private static boolean belongsToNoCluster(final NodeStorage storage, final int id) {
        final byte[] stored = storage.bootstrapFile().read();
        final ClusterConfiguration founding = stored == null ? null : ConfigurationCodec.decode(stored);
        final boolean hasBegunToJoin = founding != null && (founding.clusterId() != 0 || founding.membership().incarnation(id) != 0);
        return !hasBegunToJoin && !belongsToCluster(storage);
    }

    /**
     * Rejects a single node's log unless this member bootstraps a cluster alone, and can serve all its values. Runs only once: the
     * {@code founding} file then marks the directory as that of a member without a cluster, whatever its log contains.
     */
    private static void checkIsFresh(final ClusterContext cluster, final ClusterConfiguration list, final NodeStorage storage) {
        if (storage.log().lastIndex() > 0 && !(isSoleMember(cluster, list) && cluster.isBootstrap())) {
            throw new EngineException(
                "the directory holds the log of a single node, which can only be the first member of a new cluster: start it with itself alone in " +
                    "the list and told to bootstrap, then add the others");
        }
        if (storage.log().lastIndex() > 0 && storage.settings().isKeyValue()) {
            LongValueCheck.run(storage.settings());
        }
    }

    private static boolean isSoleMember(final ClusterContext cluster, final ClusterConfiguration list) {
        return list.membership().members() == 1L << cluster.memberId();
    }

    /** A member that has started to receive an existing cluster's log must not bootstrap a new cluster. */
    private static Bootstrap newBootstrap(
        final ClusterContext cluster, final ClusterConfiguration list, final NodeStorage storage, final boolean isTakenUp) {
        final boolean mayFound = !isTakenUp && (storage.log().lastIndex() == 0 || isSoleMember(cluster, list));
        return new Bootstrap(cluster.memberId(), storage.log().incarnation(), list, cluster.isBootstrap() && mayFound);
    }

    @Override
    public void close() {
        if (addresses != null) {
            addresses.close();
        }
        CloseHelper.close(markerWrite);
        CloseHelper.closeAll(tls, network, driverDirectory);
    }
}
