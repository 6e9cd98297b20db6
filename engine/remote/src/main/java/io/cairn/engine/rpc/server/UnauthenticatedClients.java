package io.cairn.engine.rpc.server;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Chooses which unauthenticated connection to evict when all their slots are taken. A flood of connections must not lock out legitimate clients,
 * which need a few round trips to authenticate.
 * <ul>
 * <li>The address with the most slots loses its oldest connection. So a client whose address has one slot keeps it while another address has several.
 * <li>Connections from one address cannot be told apart, so each gets {@link #GRACE_NS} to authenticate before it can be evicted. That admits
 * {@link #SLOTS} newcomers in each such period, and a client that finds no slot retries.
 * </ul>
 */
final class UnauthenticatedClients {
    /** Maximum number of unauthenticated connections. */
    static final int SLOTS = 32;

    private static final long GRACE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** TLS clients get longer to authenticate, because their handshakes take milliseconds each and run one at a time. */
    private static final long TLS_GRACE_NS = TimeUnit.SECONDS.toNanos(2);

    private UnauthenticatedClients() {
    }

    /** Counts the unauthenticated connections from an address, or from all addresses if it is null. */
    static int count(final List<ClientConnection> clients, final String address) {
        int count = 0;
        for (int i = 0; i < clients.size(); i++) {
            final ClientConnection client = clients.get(i);
            count += client.isUnauthenticated() && (address == null || address.equals(client.address())) ? 1 : 0;
        }
        return count;
    }

    /**
     * Returns the index of the connection to evict, or -1 if none may be evicted.
     *
     * @param clients all connections, oldest first.
     * @param address the address that the new client connects from.
     */
    static int chooseVictim(final List<ClientConnection> clients, final String address, final long nowNs) {
        int found = -1;
        int most = 0;
        for (int i = 0; i < clients.size(); i++) {
            final int places = clients.get(i).isUnauthenticated() ? count(clients, clients.get(i).address()) : 0;
            if (places > most) {
                most = places;
                found = i;
            }
        }
        final boolean isGreedy = most > count(clients, address) + 1;
        final long graceNs = found >= 0 && clients.get(found).tlsSession() != null ? TLS_GRACE_NS : GRACE_NS;
        return found >= 0 && (isGreedy || clients.get(found).ageNs(nowNs) >= graceNs) ? found : -1;
    }
}
