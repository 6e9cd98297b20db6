package io.cairn.engine;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.gateway.AdminHandler;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongFunction;
import javax.net.ssl.SSLContext;

/**
 * Settings that make an embedded node a cluster member: its id and the initial member list. After the first start, the membership is read from the
 * log.
 */
public final class ClusterContext {
    private final Map<Integer, String> members = new TreeMap<>();
    private int memberId = -1;
    private boolean sharedMemory;
    private boolean bootstrap = true;
    private Path aeronDirectory;
    private LongFunction<Transport> transports;
    private long electionSeed;
    private Authenticator authenticator;
    private TlsSettings tls;
    private AdminHandler adminHandler;
    private HostAddresses.Lookup hostLookup = InetAddress::getAllByName;

    /** Creates an empty context. {@link #memberId} and the {@link #member members} are required. */
    public ClusterContext() {
    }

    /** Sets this node's member id, from 0 to 31. */
    public ClusterContext memberId(final int id) {
        memberId = id;
        return this;
    }

    /**
     * Adds a member to the initial member list, which must be the same on every member.
     *
     * @param endpoint the member's HOST:PORT. The member may use ten consecutive UDP ports, starting at PORT.
     */
    public ClusterContext member(final int id, final String endpoint) {
        members.put(id, endpoint);
        return this;
    }

    /**
     * Sets whether a member with an empty directory bootstraps a new cluster; the default is true. It does so once all listed members have responded
     * and are empty too. If false, an empty member waits to be added to an existing cluster. A directory that already belongs to a cluster never
     * bootstraps another.
     */
    public ClusterContext bootstrap(final boolean value) {
        bootstrap = value;
        return this;
    }

    /**
     * Makes members communicate through the shared memory of one media driver.
     *
     * @param directory the directory of that driver, which must be running.
     */
    public ClusterContext sharedMemory(final Path directory) {
        sharedMemory = true;
        aeronDirectory = directory;
        return this;
    }

    /**
     * Sets the media driver's directory, preferably on a memory file system. The default is under {@code /dev/shm} if that has enough space, and
     * otherwise under the data directory.
     */
    public ClusterContext aeronDirectory(final Path directory) {
        aeronDirectory = directory;
        return this;
    }

    /**
     * Replaces Aeron with another transport and makes elections reproducible, for tests and simulation.
     *
     * @param factory creates the member's transport from the cluster id; the engine closes the transport.
     * @param seed the seed of the member's random election timeouts.
     */
    public ClusterContext transport(final LongFunction<Transport> factory, final long seed) {
        transports = factory;
        electionSeed = seed;
        return this;
    }

    /**
     * Sets how clients are authenticated. A {@link SharedSecret} also authenticates members to each other. Use the same secret on all members and
     * clients. Without one or TLS anyone may connect as a member, so a member that other machines can reach refuses to start unless
     * {@code cluster.insecure} is set.
     */
    public ClusterContext authenticator(final Authenticator value) {
        authenticator = value;
        return this;
    }

    /**
     * Enables mutual TLS with PEM files, which are reloaded when they change. A new cluster then requires TLS and needs no secret; see
     * {@code tls.mode}.
     *
     * @param caFile the CAs that sign the certificates of members and clients.
     * @param certificateFile this member's certificate, followed by any intermediate CAs. It needs {@code OU=member} and the member's host name.
     * @param keyFile the unencrypted private key, in PKCS#8, PKCS#1 or SEC1 format.
     */
    public ClusterContext tls(final Path caFile, final Path certificateFile, final Path keyFile) {
        tls = TlsSettings.ofFiles(caFile, certificateFile, keyFile);
        return this;
    }

    /**
     * Enables mutual TLS with the application's key and trust managers. Cairn checks host names, roles and expiry, but does not reload certificates.
     *
     * @param context an initialised context that supports TLS 1.3.
     */
    public ClusterContext tls(final SSLContext context) {
        tls = TlsSettings.of(context);
        return this;
    }

    /** Sets the handler for {@link CairnClient#admin} requests to this member. It runs on the Sequencer's thread and must not block. */
    public ClusterContext adminHandler(final AdminHandler value) {
        adminHandler = value;
        return this;
    }

    /** Replaces the system's DNS resolver, for tests. */
    ClusterContext hostLookup(final HostAddresses.Lookup value) {
        hostLookup = value;
        return this;
    }

    HostAddresses.Lookup hostLookup() {
        return hostLookup;
    }

    Authenticator authenticator() {
        return authenticator;
    }

    /** Returns null if no certificates are configured. */
    TlsSettings tlsSettings() {
        return tls;
    }

    AdminHandler adminHandler() {
        return adminHandler;
    }

    int memberId() {
        return memberId;
    }

    /** Returns null if the transport is Aeron. */
    LongFunction<Transport> transports() {
        return transports;
    }

    long electionSeed() {
        return transports == null ? ThreadLocalRandom.current().nextLong() : electionSeed;
    }

    boolean isBootstrap() {
        return bootstrap;
    }

    boolean isSharedMemory() {
        return sharedMemory;
    }

    Path aeronDirectory() {
        return aeronDirectory;
    }

    /** Returns the initial cluster configuration, built from the member list. */
    ClusterConfiguration initialConfiguration() {
        if (!members.containsKey(memberId)) {
            throw new EngineException("member " + memberId + " is not among the members " + members.keySet() + ": list it, with its endpoint");
        }
        ClusterConfiguration configuration =
            ClusterConfiguration.of(Membership.of(members.keySet().stream().mapToInt(Integer::intValue).toArray()));
        for (final Map.Entry<Integer, String> member : members.entrySet()) {
            configuration = configuration.withEndpoint(member.getKey(), member.getValue());
        }
        return configuration;
    }

}
