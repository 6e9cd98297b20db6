package io.cairn.engine.rpc.server;

import io.aeron.Aeron;
import io.aeron.ChannelUriStringBuilder;
import io.aeron.CommonContext;
import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.LogBufferDescriptor;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.driver.Datagrams;
import io.cairn.engine.net.driver.SharedSockets;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.FrameSink;
import io.cairn.engine.net.tls.PublicationSink;
import io.cairn.engine.net.tls.TlsSession;
import io.cairn.engine.rpc.protocol.AuthenticatedCodec;
import io.cairn.engine.rpc.protocol.ClientCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.MessageWriter;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

/**
 * The reply stream from a member to one client. It always goes to the host that the client's messages come from, so a client cannot direct replies to
 * a third party. No method blocks: the caller retries a message that could not be sent. Owned by the Sequencer thread.
 *
 * <p>Term buffers are preallocated, so a client gets long ones only after it is admitted.
 */
final class ReplyPublisher {
    /** What the stream is used for, which determines the length of its term buffers. */
    enum Purpose {
        /** Only tells the client that the member has no memory for it. */
        REFUSAL,
        /** Carries the handshake, and any redirect to the leader. */
        HANDSHAKE,
        REPLIES
    }

    /** A window is at most half of a term, so this one can use the whole socket buffer. */
    private static final int BULK_TERM_LENGTH = 4 << 20;
    /** Each part shows progress to both ends, so parts stay short however long the terms are. */
    private static final int PART_BYTES_MAX = 128 << 10;

    private final Aeron aeron;
    private final boolean sharesSocket;
    private final GatewaySettings settings;
    private final ConnectRequest request;
    private final MessageWriter writer;
    private final PublicationSink frames = new PublicationSink();
    private final ClientMessage message = new ClientMessage();
    private Purpose purpose;
    /** The registration id of the requested publication, or {@link Aeron#NULL_VALUE} if no request is pending. */
    private long registrationId = Aeron.NULL_VALUE;
    private ExclusivePublication publication;
    private boolean isBroken;
    private boolean isBlocked;
    private boolean isUnheard;
    private long sentCount;
    private long blockedSinceNs;
    private long lastSentNs;

    ReplyPublisher(
        final AeronSource source, final GatewaySettings settings, final ClientCodec codec, final ConnectRequest request, final long nowNs) {
        aeron = source.current();
        sharesSocket = source.sharesSockets();
        this.settings = settings;
        this.request = request;
        writer = new MessageWriter(codec);
        lastSentNs = nowNs;
    }

    /** Requests a publication for the purpose, unless there already is one. The client reads the old and the new one from the same subscription. */
    void open(final Purpose newPurpose) {
        if (purpose != newPurpose) {
            purpose = newPurpose;
            registrationId = aeron.asyncAddExclusivePublication(channel(), request.responseStream());
        }
    }

    private String channel() {
        final ChannelUriStringBuilder builder = new ChannelUriStringBuilder()
            .termLength(TransportChannels.termLength(termLength(), settings.mtuLength()))
            .sparse(true);
        if (settings.isSharedMemory()) {
            return builder.media(CommonContext.IPC_MEDIA).mtu(settings.mtuLength()).build();
        }
        final int port = sharesSocket && request.has(ClientMessage.FLAG_SHARED_SOCKET) ? request.sourcePort() : request.responsePort();
        final String endpoint = Endpoints.of(request.host(), port);
        // Do not exceed the client's MTU, because it may be behind a tunnel that the members are not behind.
        final int mtuLength = Math.min(Datagrams.length(settings.mtuLength(), endpoint), Math.max(Datagrams.LENGTH_MIN, request.image().mtuLength()));
        return builder.media(CommonContext.UDP_MEDIA).endpoint(endpoint).mtu(mtuLength)
            .alias(sharesSocket ? SharedSockets.replyAlias() : null).build();
    }

    private int termLength() {
        final int longest = settings.responseTermLength();
        final int usual = ClientMessage.isBrief(request.flags()) ? TransportChannels.BRIEF_TERM_LENGTH : TransportChannels.CLIENT_TERM_LENGTH;
        final int inParts = ClientMessage.isBulk(request.flags()) ? BULK_TERM_LENGTH : usual;
        return switch (purpose) {
            case REFUSAL -> LogBufferDescriptor.TERM_MIN_LENGTH;
            case HANDSHAKE -> Math.min(longest, TransportChannels.BRIEF_TERM_LENGTH);
            case REPLIES -> Math.min(longest, inParts);
        };
    }

    /** Switches to the requested publication once the driver has created it. */
    void poll() {
        if (registrationId == Aeron.NULL_VALUE) {
            return;
        }
        try {
            final ExclusivePublication found = aeron.getExclusivePublication(registrationId);
            if (found != null) {
                CloseHelper.close(publication);
                publication = found;
                registrationId = Aeron.NULL_VALUE;
            }
        } catch (final AeronException ex) {
            registrationId = Aeron.NULL_VALUE;
            isBroken = true;
        }
    }

    /** Returns true if the most recently requested publication is connected to the client. */
    boolean isConnected() {
        return registrationId == Aeron.NULL_VALUE && !isBroken && publication != null && publication.isConnected();
    }

    /** Returns true if the publication has failed permanently. */
    boolean isBroken() {
        return isBroken;
    }

    /** Returns how long the stream has been back pressured, or 0 if it is not. */
    long blockedNs(final long nowNs) {
        return isBlocked ? nowNs - blockedSinceNs : 0;
    }

    void postponeTimeout(final long durationNs) {
        blockedSinceNs += durationNs;
    }

    /** Returns true if the last message could not be sent because the client's driver is silent, and not because the client does not read. */
    boolean isUnheard() {
        return isUnheard;
    }

    long lastSentNs() {
        return lastSentNs;
    }

    /** Returns the length of the longest body that fits in one datagram. */
    int frameBytesMax() {
        return writer.frameBytesMax(publication);
    }

    /** Returns the length of the longest body that can be sent to this client, in one message or in parts. */
    int bodyBytesMax() {
        final int inParts = FrameDescriptor.computeMaxMessageLength(
            TransportChannels.termLength(settings.responseTermLength(), settings.mtuLength()));
        return Math.max(inParts, publication.maxMessageLength()) - ClientCodec.PREFIX_LENGTH;
    }

    void authenticate(final AuthenticatedCodec codec) {
        writer.authenticate(codec);
    }

    void encrypt(final TlsSession session) {
        writer.encrypt(session);
    }

    /** Returns a sink that sends TLS frames on the current publication. */
    FrameSink frames() {
        return frames.wrap(publication);
    }

    /** Returns true once a {@link Sender} has sent anything. */
    boolean hasSent() {
        return sentCount > 0;
    }

    long sentCount() {
        return sentCount;
    }

    /** Returns true if the last message was back pressured. */
    boolean isBlocked() {
        return isBlocked;
    }

    Sender newSender(final int subchannel) {
        return new Sender(subchannel);
    }

    /** Sends the messages of one subchannel. The parts of different subchannels may interleave, so a long reply holds up no other. */
    final class Sender {
        private final int subchannel;
        /** For the message being sent in parts: its type, or 0 if there is none, and the bytes sent so far. */
        private int partialType;
        private int partialSentBytes;

        private Sender(final int subchannel) {
            this.subchannel = subchannel;
        }

        /** Starts a message, which the caller fills in and then sends with {@link #send}. */
        ClientMessage begin(final int type) {
            message.reset(type, request.connectionId());
            message.clusterId = settings.clusterId();
            message.memberId = settings.memberId();
            message.subchannel(subchannel);
            return message;
        }

        /**
         * Sends the message started by {@link #begin}, in parts if necessary.
         *
         * @param length the body's length, at most {@link #bodyBytesMax}.
         * @return false if the message was not completely sent. The caller must then begin and send it again with the same body, and sending
         *     resumes where it stopped.
         */
        boolean send(final DirectBuffer body, final int offset, final int length, final long nowNs) {
            final int partBytesMax = Math.min(PART_BYTES_MAX, publication.maxMessageLength()) - ClientCodec.PREFIX_LENGTH;
            if (length <= partBytesMax) {
                return offer(body, offset, length, nowNs);
            }
            if (partialType != 0 && message.type != partialType) {
                return false;
            }
            partialType = message.type;
            message.type = ClientMessage.PART;
            message.partType = partialType;
            message.totalLength = length;
            while (partialSentBytes < length) {
                final int partBytes = Math.min(partBytesMax, length - partialSentBytes);
                if (!offer(body, offset + partialSentBytes, partBytes, nowNs)) {
                    return false;
                }
                partialSentBytes += partBytes;
            }
            partialSentBytes = 0;
            partialType = 0;
            return true;
        }
    }

    private boolean offer(final DirectBuffer body, final int offset, final int length, final long nowNs) {
        final long result = writer.offer(publication, message, body, offset, length);
        isUnheard = result == Publication.NOT_CONNECTED;
        if (result > 0) {
            lastSentNs = nowNs;
            isBlocked = false;
            sentCount++;
            return true;
        }
        if (result == Publication.CLOSED || result == Publication.MAX_POSITION_EXCEEDED) {
            isBroken = true;
        } else if (!isBlocked) {
            isBlocked = true;
            blockedSinceNs = nowNs;
        }
        return false;
    }

    /** Cancels any pending publication request. Returns the current publication, which the caller must close or revoke, or null if there is none. */
    ExclusivePublication release() {
        if (registrationId != Aeron.NULL_VALUE && !aeron.isClosed()) {
            aeron.asyncRemovePublication(registrationId);
        }
        return publication;
    }
}
