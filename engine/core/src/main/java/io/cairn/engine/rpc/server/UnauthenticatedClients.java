package io.cairn.engine.rpc.server;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Which connection gives way to a newcomer when all places of those are taken that have not proven who they are yet. Whoever connects endlessly is
 * not to keep out clients that know the secret, and these need a few round trips to prove it:
 *
 * <ul>
 * <li>The address with the most places loses its oldest one. A client whose address has one place keeps it while another address has several.
 * <li>Between connections of one address, where nobody can tell who is who, each has {@link #FAIR_NS} before it gives way: enough to prove a secret.
 * Then there is one place after the other for newcomers, {@link #PLACES} in that time, and a client that found none comes again.
 * </ul>
 */
final class UnauthenticatedClients {
    /** Connections at once that have not proven who they are. */
    static final int PLACES = 32;

    private static final long FAIR_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** TLS handshakes take milliseconds each, and run one after the other. */
    private static final long FAIR_TLS_NS = TimeUnit.SECONDS.toNanos(2);

    private UnauthenticatedClients() {
    }

    /** @return how many of these have not proven who they are; of one address, or of all where that is null. */
    static int count(final List<ClientConnection> clients, final String address) {
        int count = 0;
        for (int i = 0; i < clients.size(); i++) {
            final ClientConnection client = clients.get(i);
            count += client.isUnauthenticated() && (address == null || address.equals(client.address())) ? 1 : 0;
        }
        return count;
    }

    /**
     * @param clients all of them, oldest first.
     * @param address that the newcomer connects from.
     * @param nowNs   monotonic time.
     * @return number of the one that gives way; −1 where none does.
     */
    static int givesWay(final List<ClientConnection> clients, final String address, final long nowNs) {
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
        final long fairNs = found >= 0 && clients.get(found).tlsSession() != null ? FAIR_TLS_NS : FAIR_NS;
        return found >= 0 && (isGreedy || clients.get(found).ageNs(nowNs) >= fairNs) ? found : -1;
    }
}
