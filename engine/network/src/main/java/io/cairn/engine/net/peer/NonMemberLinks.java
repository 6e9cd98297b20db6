package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.driver.TransportChannels;
import org.agrona.CloseHelper;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Temporary control links to peers that the configuration does not list at the address that they claim: one that is waiting to be added, or one that
 * has moved while this member was behind. A handshake needs a return path before the peer is authenticated, so these links are few, small and
 * short-lived, and the claimed endpoint is validated. Aeron sends only setup frames to an address that does not answer. Owned by the Sequencer
 * thread.
 */
final class NonMemberLinks {
    private static final int LINKS_MAX = 8;
    private static final long LIFETIME_NS = 2 * TlsStream.HANDSHAKE_NS;
    private static final String OCTET = "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)";
    private static final Pattern ADDRESS = Pattern.compile(OCTET + "(\\." + OCTET + "){3}|\\[[\\p{XDigit}:.]*:[\\p{XDigit}:.]*(%[\\w.-]+)?]");
    private static final Pattern NAME = Pattern.compile("[\\w.-]+");

    private static final class NonMember {
        private final int member;
        private final String endpoint;
        /** A private copy of the channels, so that an unauthenticated peer's endpoint and DNS entry disappear with its link. */
        private final TransportChannels channels;
        private final long sinceNs;
        private PeerLink link;

        private NonMember(final int member, final String endpoint, final TransportChannels channels, final long sinceNs) {
            this.member = member;
            this.endpoint = endpoint;
            this.channels = channels;
            this.sinceNs = sinceNs;
        }
    }

    private final TransportChannels channels;
    private final List<NonMember> peers = new ArrayList<>();

    NonMemberLinks(final TransportChannels channels) {
        this.channels = channels;
    }

    /** Returns true if the endpoint is a well-formed host name or unicast address with a valid base port. Never blocks on DNS. */
    boolean isUsable(final String endpoint) {
        if (channels.isSharedMemory()) {
            return true;
        }
        final String host = Endpoints.host(endpoint);
        if (!TransportChannels.isMemberPort(Endpoints.port(endpoint))) {
            return false;
        }
        try {
            return Endpoints.isAddress(host) ? ADDRESS.matcher(host).matches() && isUnicast(InetAddress.getByName(host)) :
                NAME.matcher(host).matches();
        } catch (final UnknownHostException ex) {
            return false;
        }
    }

    private static boolean isUnicast(final InetAddress address) {
        return !address.isMulticastAddress() && !address.isAnyLocalAddress();
    }

    /**
     * Returns the link to a peer, which the first call requests. Returns null until the link exists, or if there are too many such peers.
     *
     * @param endpoint an endpoint that passed {@link #isUsable}.
     */
    PeerLink linkTo(final int member, final String endpoint, final long nowNs) {
        for (int i = 0; i < peers.size(); i++) {
            if (peers.get(i).member == member && peers.get(i).endpoint.equals(endpoint)) {
                return peers.get(i).link;
            }
        }
        if (peers.size() < LINKS_MAX) {
            final TransportChannels own = channels.emptyCopy();
            own.endpoint(member, channels.isSharedMemory() ? null : endpoint);
            peers.add(new NonMember(member, endpoint, own, nowNs));
        }
        return null;
    }

    /** Opens requested links and closes expired ones. Returns the amount of work done. */
    int doWork(final Aeron aeron, final long nowNs) {
        int work = 0;
        for (int i = peers.size() - 1; i >= 0; i--) {
            final NonMember peer = peers.get(i);
            if (nowNs - peer.sinceNs > LIFETIME_NS) {
                CloseHelper.close(peers.remove(i).link);
            } else if (peer.link != null) {
                work += peer.link.doWork(nowNs);
            } else if (peer.channels.resolvedAddress(peer.member) != null) {
                peer.link = new PeerLink(aeron, peer.channels.controlChannel(peer.member), peer.channels.controlStreamId(peer.member));
            }
        }
        return work;
    }

    void clear() {
        peers.forEach(peer -> CloseHelper.close(peer.link));
        peers.clear();
    }
}
