package io.cairn.engine.rpc.server;

import io.cairn.engine.net.tls.TlsRole;

import java.io.File;
import java.util.List;
import java.util.function.Predicate;

/**
 * Decides whether a member has room for a client that has just authenticated. Clients with the role {@code admin} have connections and memory of
 * their own, so that no other client can lock out the operator. Owned by the Sequencer thread.
 *
 * @param clients the gateway's table of connections.
 */
record ConnectionLimits(GatewaySettings settings, List<ClientConnection> clients) {
    /** The connections beyond {@code clients.max} that only the role {@code admin} may use. */
    private static final int ADMIN_CONNECTIONS = 8;

    /**
     * New clients are refused if the driver's directory has less free space than this. The reserve holds the term buffers that carry a few such
     * refusals.
     */
    private static final long FREE_BYTES_MIN = 24L << 20;

    /** Further space in the driver's directory that only the role {@code admin} may use, but at most this share of a small file system. */
    private static final long ADMIN_RESERVE_BYTES = 48L << 20;
    private static final int ADMIN_RESERVE_DIVISOR = 16;

    /** A client with eight auxiliary connections gets no more from the last quarter of the table. */
    private static final int RESERVED_SHARE = 4;
    private static final int AUXILIARY_SHARE = 8;
    private static final int BULK_CONNECTIONS_MAX = 8;
    private static final long BULK_RESERVE_BYTES = 128L << 20;
    private static final int MIB_SHIFT = 20;

    /** Returns true if the table has no slot left, even for a connection that is only to be refused. */
    boolean isTableFull() {
        final int ofAdmins = settings.tls().service() == null ? 0 : ADMIN_CONNECTIONS;
        return clients.size() >= settings.connectionsMax() + ofAdmins + UnauthenticatedClients.SLOTS;
    }

    /**
     * Returns why the client must be refused, or null if there is room. The client must already be in the table.
     *
     * @param driverDirectory the media driver's directory, which holds the connections' term buffers.
     */
    String refusal(final ClientConnection client, final File driverDirectory) {
        final boolean hasCertificate = client.identity() != null;
        final boolean isAdmin = hasCertificate && client.tlsSession().hasRole(TlsRole.ADMIN);
        final int max = settings.connectionsMax();
        final long count = count(client, other -> true);
        if (count > max + (isAdmin ? ADMIN_CONNECTIONS : 0)) {
            return "member " + settings.memberId() + " serves " + max + " clients already: close one, or raise clients.max";
        }
        final int identityMax = settings.identityConnectionsMax();
        if (hasCertificate && identityMax > 0 && count(client, other -> client.identity().equals(other.identity())) > identityMax) {
            return "member " + settings.memberId() + " serves " + identityMax + " connections with the certificate " + client.identity() +
                " already: close one, or raise clients.identity.max";
        }
        if (client.isBulk()) {
            // Its client can do without it, so it gets only what is plentiful.
            final boolean isIdentityCrowded =
                hasCertificate && identityMax > 0 && count(client, other -> client.identity().equals(other.identity())) > identityMax / 2;
            final boolean isCrowded = isIdentityCrowded || count > max - max / RESERVED_SHARE;
            return isCrowded || count(client, ClientConnection::isBulk) > BULK_CONNECTIONS_MAX ?
                "member " + settings.memberId() + " has no room for a bulk connection" : spaceRefusal(driverDirectory, BULK_RESERVE_BYTES);
        }
        if (client.isAuxiliary() && count > max - max / RESERVED_SHARE &&
            count(client, other -> other.isAuxiliary() && other.source().equals(client.source())) > AUXILIARY_SHARE) {
            return "member " + settings.memberId() + " keeps its remaining connections for other clients: " +
                "make fewer requests at once, or raise clients.max";
        }
        return hasCertificate && !isAdmin ?
            spaceRefusal(driverDirectory, Math.min(ADMIN_RESERVE_BYTES, driverDirectory.getTotalSpace() / ADMIN_RESERVE_DIVISOR)) : null;
    }

    /** Returns why the driver's directory cannot take one more client if it is to keep {@code reservedBytes} more free, or null if it can. */
    String spaceRefusal(final File driverDirectory, final long reservedBytes) {
        final long roomBytes = driverDirectory.getUsableSpace();
        return roomBytes >= FREE_BYTES_MIN + reservedBytes ? null : "member " + settings.memberId() + " has no room for one more client: " +
            (roomBytes >> MIB_SHIFT) + " MiB are free in " + driverDirectory.getParent() + "; close one, or make that larger";
    }

    /** Counts the client and the matching connections that hold a place.  */
    private long count(final ClientConnection client, final Predicate<ClientConnection> filter) {
        return 1 + clients.stream().filter(other -> other != client && other.countsTowardsLimits() && filter.test(other)).count();
    }
}
