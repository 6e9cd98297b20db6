package io.cairn.engine.rpc.client;

import io.aeron.Aeron;
import io.aeron.ChannelUri;
import io.aeron.ChannelUriStringBuilder;
import io.aeron.CommonContext;
import io.aeron.ExclusivePublication;
import io.aeron.Subscription;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.driver.Datagrams;
import io.cairn.engine.net.driver.HeldImages;
import io.cairn.engine.net.driver.PathFaults;
import io.cairn.engine.net.driver.RequestStream;
import io.cairn.engine.net.driver.SharedSockets;
import io.cairn.engine.net.driver.TransportChannels;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * The two Aeron streams of a connection to a member: a publication for requests and a subscription for replies. With an embedded driver, both use
 * {@linkplain SharedSockets one socket}. Owned by the client's network thread.
 */
final class ConnectionStreams {
    private static final int STREAM_FIRST = 1 << 30;

    /** Null with an external driver. */
    private final HeldImages heldImages;
    private final AeronSource network;
    private final Aeron aeron;
    private final PathFaults pathFaults;
    private final boolean sharesSocket;
    private final RemoteSettings settings;
    private final int responseStream;
    /** The member's address. Null over shared memory, and until the streams are requested. */
    private InetSocketAddress member;
    private long subscriptionId = Aeron.NULL_VALUE;
    private long publicationId = Aeron.NULL_VALUE;
    private Subscription subscription;
    private ExclusivePublication publication;
    /** Null with an external driver, over shared memory, and until the publication exists. */
    private RequestStream requests;
    /** The count of answered probes when probing last began. */
    private int answersBefore;
    private boolean isAllocated;
    private boolean isClosed;

    ConnectionStreams(final AeronSource network, final RemoteSettings settings, final long connectionId) {
        this.network = network;
        heldImages = network.heldImages();
        aeron = network.current();
        pathFaults = network.pathFaults();
        sharesSocket = network.sharesSockets() && !settings.isSharedMemory();
        this.settings = settings;
        responseStream = STREAM_FIRST | (int)connectionId & STREAM_FIRST - 1;
    }

    /** Asks the driver for both streams, without blocking. {@code place} is the member's ADDRESS:PORT, or its id over shared memory. */
    void request(final String place) throws IOException {
        // TLS carries a message of any length in short frames.
        final int termLength = settings.tls() == null ? settings.termLength() : Math.min(settings.termLength(), TransportChannels.CLIENT_TERM_LENGTH);
        final ChannelUriStringBuilder requests = new ChannelUriStringBuilder()
            .termLength(TransportChannels.termLength(termLength, settings.mtuLength()))
            .sparse(true);
        if (settings.isSharedMemory()) {
            subscriptionId = aeron.asyncAddSubscription(CommonContext.IPC_CHANNEL, responseStream);
            publicationId = aeron.asyncAddExclusivePublication(
                requests.media(CommonContext.IPC_MEDIA).mtu(settings.mtuLength()).build(), TransportChannels.clientStream(Integer.parseInt(place)));
            return;
        }
        // The host is a literal address, so this does no DNS lookup.
        final InetAddress host = InetAddress.getByName(Endpoints.host(place));
        member = new InetSocketAddress(host, Endpoints.port(place));
        // Normalize the address. The driver creates an endpoint for each spelling, but a shared socket allows only one for each address.
        requests.media(CommonContext.UDP_MEDIA).endpoint(Endpoints.of(host.getHostAddress(), member.getPort()))
            .mtu(Datagrams.length(settings.mtuLength(), host)).alias(sharesSocket ? SharedSockets.requestAlias(host) : null);
        subscriptionId = aeron.asyncAddSubscription(sharesSocket ? SharedSockets.replyChannel(host) : separateReplyChannel(), responseStream);
        publicationId = aeron.asyncAddExclusivePublication(TransportChannels.withRandomSessionId(requests.build()), TransportChannels.CLIENT_STREAM);
    }

    /** Returns a reply channel with an ephemeral port, on the local address that routes to the member. */
    private String separateReplyChannel() throws IOException {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(member);
            final String local = Endpoints.of(socket.getLocalAddress().getHostAddress(), 0);
            return new ChannelUriStringBuilder().media(CommonContext.UDP_MEDIA).endpoint(local).build();
        }
    }

    boolean isRequested() {
        return publicationId != Aeron.NULL_VALUE;
    }

    /** Picks up the streams that the driver has created. Throws if the driver refused one, or there is no memory for it. */
    void poll() {
        if (subscription == null) {
            subscription = aeron.getSubscription(subscriptionId);
        }
        if (publication == null) {
            publication = aeron.getExclusivePublication(publicationId);
            if (publication != null && member != null && network.requestStreams() != null) {
                requests = network.requestStreams().of(publication.sessionId());
                heldImages.holdReplies(responseStream);
            }
        }
        if (!isAllocated && publication != null && publication.isConnected()) {
            network.allocate(publication);
            isAllocated = true;
        }
    }

    boolean isConnected() {
        return subscription != null && isAllocated && publication.isConnected() && responsePort() >= 0;
    }

    /** Returns the reply subscription, or null until the driver has created it. */
    Subscription subscription() {
        return subscription;
    }

    /** Returns the request publication, or null until the driver has created it. */
    ExclusivePublication publication() {
        return publication;
    }

    /** Returns true if the member is running but has no slot for this stream yet. */
    boolean isMemberBusy() {
        return requests != null && requests.isMemberBusy();
    }

    /** Returns true if the member no longer knows the request stream. */
    boolean isForgotten() {
        return requests != null && requests.isForgotten();
    }

    /** Returns true if the driver can tell a member that does not run from one that has dropped the connection. */
    boolean canProbe() {
        return requests != null;
    }

    /** Returns the position up to which the member is known to have taken the requests. It stays 0 with an external driver. */
    long consumedPosition() {
        return requests == null ? 0 : requests.consumedPosition(publication);
    }

    /** Starts, continues or stops probing. Returns how many probes the member has answered since it started. */
    int probe(final boolean isWanted) {
        if (requests == null) {
            return 0;
        }
        requests.probe(isWanted);
        final int answers = requests.answerCount();
        answersBefore = isWanted ? answersBefore : answers;
        return answers - answersBefore;
    }

    boolean sharesSocket() {
        return sharesSocket;
    }

    int responseStream() {
        return responseStream;
    }

    /** Returns the local port for replies: 0 over shared memory, or -1 while it is not known. */
    int responsePort() {
        if (settings.isSharedMemory()) {
            return 0;
        }
        final String resolved = subscription.tryResolveChannelEndpointPort();
        if (resolved == null) {
            return -1;
        }
        final String endpoint = ChannelUri.parse(resolved).get(CommonContext.ENDPOINT_PARAM_NAME);
        return Integer.parseInt(endpoint.substring(endpoint.lastIndexOf(':') + 1));
    }

    /** Returns the cause and remedy if the path to the member was found to drop long datagrams after {@code sinceNs}, otherwise null. */
    String pathFault(final long sinceNs) {
        return pathFaults == null || member == null ? null : pathFaults.find(member, sinceNs);
    }

    void close() {
        if (isClosed || aeron.isClosed()) {
            return;
        }
        isClosed = true;
        if (requests != null) {
            requests.abandon();
            heldImages.releaseReplies(responseStream);
        }
        if (publication != null) {
            publication.close();
        } else if (publicationId != Aeron.NULL_VALUE) {
            aeron.asyncRemovePublication(publicationId);
        }
        if (subscription != null) {
            subscription.close();
        } else if (subscriptionId != Aeron.NULL_VALUE) {
            aeron.asyncRemoveSubscription(subscriptionId);
        }
    }
}
