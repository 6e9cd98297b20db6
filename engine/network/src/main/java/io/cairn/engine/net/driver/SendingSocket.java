package io.cairn.engine.net.driver;

import io.aeron.driver.Configuration;
import io.aeron.driver.DriverConductorProxy;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.NetworkPublication;
import io.aeron.driver.media.SendChannelEndpoint;
import io.aeron.driver.media.UdpChannel;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.NakFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.aeron.protocol.StatusMessageFlyweight;
import io.cairn.engine.net.auth.AdmissionToken;
import org.agrona.collections.Int2ObjectHashMap;
import org.agrona.collections.Long2ObjectHashMap;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.AtomicCounter;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/**
 * A send endpoint of an embedded media driver for one destination, which uses its own socket or a {@linkplain SharedSockets shared} one. It appends
 * an {@link AdmissionToken} to each setup frame, and probes the path MTU while datagrams are being lost. On a client it also serves each
 * {@link RequestStream}. Owned by the driver's sender thread.
 */
final class SendingSocket extends SendChannelEndpoint {
    private static final int SETUP_LENGTH = SetupFlyweight.HEADER_LENGTH;
    /** How many recent setup frames are kept, to be resent as soon as a ticket arrives. The driver resends any others after 100 ms. */
    private static final int RECENT_SETUPS_MAX = 4;

    /** Marks the probes that only ask whether a member reads its socket. They are no evidence about the MTU. */
    private static final int LIVENESS_PROBE_ID = 1;

    /** Null unless faults are injected. */
    private static final DatagramLoss LOSS = DatagramLoss.configured();

    /** Writes admission tokens. Null if there is no shared secret. */
    private final AdmissionToken token;
    /** The socket to send through, or null if this endpoint uses its own. */
    private final ReceivingSocket shared;
    private final PathFaults faults;
    private final InetSocketAddress peer;
    private final MtuDetector detector = new MtuDetector();
    private final NanoClock clock;
    private final ByteBuffer datagram = ByteBuffer.allocate(SETUP_LENGTH + AdmissionToken.LENGTH);
    private final UnsafeBuffer view = new UnsafeBuffer(datagram);
    private final byte[][] recentSetups = new byte[RECENT_SETUPS_MAX][SETUP_LENGTH];
    private final RequestStreams registry;
    /** By session. Empty on a member. */
    private final Int2ObjectHashMap<RequestStream> requests = new Int2ObjectHashMap<>();
    private final SetupFlyweight setupView = new SetupFlyweight();
    private final long[] sentNs = new long[RECENT_SETUPS_MAX];
    private final DataHeaderFlyweight dataView = new DataHeaderFlyweight();
    /** By stream. Empty between members, where heartbeats also find a restarted peer. */
    private final Long2ObjectHashMap<IdleFrames.Heartbeats> heartbeats = new Long2ObjectHashMap<>();
    private long setupCount;
    private long ticket;
    private UnsafeBuffer probe;
    private RunSender runs;

    SendingSocket(
        final UdpChannel channel,
        final AtomicCounter status,
        final MediaDriver.Context context,
        final AdmissionToken token,
        final ReceivingSocket shared,
        final PathFaults faults,
        final RequestStreams registry) {
        super(channel, status, context);
        this.registry = registry;
        this.token = token;
        this.shared = shared;
        this.faults = faults;
        peer = channel.remoteData();
        clock = context.senderCachedNanoClock();
    }

    InetSocketAddress peer() {
        return peer;
    }

    /** Opens a socket even if this endpoint sends through a shared one, because Aeron registers every endpoint with a selector. */
    @Override
    public void openChannel() {
        super.openChannel();
        runs = shared == null ? new RunSender(sendDatagramChannel, null) : new RunSender(shared.receiveDatagramChannel(), peer);
        if (shared != null) {
            shared.attach(this);
        }
    }

    @Override
    public InetSocketAddress receive(final ByteBuffer buffer) {
        return shared == null ? super.receive(buffer) : null;
    }

    /** Aeron need not accept Cairn's frames, which have its extension type. */
    @Override
    public boolean isValidFrame(final UnsafeBuffer buffer, final int length) {
        return ExtensionFrames.isValid(buffer, length) || super.isValidFrame(buffer, length);
    }

    @Override
    public void registerForSend(final NetworkPublication publication) {
        super.registerForSend(publication);
        if (publication.streamId() == TransportChannels.CLIENT_STREAM) {
            requests.put(publication.sessionId(), registry.of(publication.sessionId()));
        }
        if (shared != null) {
            heartbeats.put(InboundStreams.key(publication.sessionId(), publication.streamId()), new IdleFrames.Heartbeats());
        }
    }

    @Override
    public void unregisterForSend(final NetworkPublication publication) {
        super.unregisterForSend(publication);
        heartbeats.remove(InboundStreams.key(publication.sessionId(), publication.streamId()));
        if (requests.remove(publication.sessionId()) != null) {
            registry.remove(publication.sessionId());
        }
        runs.onRemoved(publication.sessionId(), publication.streamId());
    }

    @Override
    public int send(final ByteBuffer buffer) {
        if (buffer.remaining() == DataHeaderFlyweight.HEADER_LENGTH && !tryProbe(buffer) && isNeedlessHeartbeat(buffer)) {
            return DataHeaderFlyweight.HEADER_LENGTH;
        }
        final boolean isSetup = buffer.remaining() == SETUP_LENGTH &&
            buffer.get(buffer.position() + HeaderFlyweight.TYPE_FIELD_OFFSET) == HeaderFlyweight.HDR_TYPE_SETUP;
        if (isSetup) {
            setupView.wrap(buffer, buffer.position(), SETUP_LENGTH);
            final RequestStream request = requests.get(setupView.sessionId());
            if (request != null && !request.trySetup(clock.nanoTime())) {
                return SETUP_LENGTH;
            }
            runs.onSetup(setupView);
        }
        if (token == null || !isSetup) {
            detector.onSent(buffer.remaining());
            return transmit(buffer);
        }
        final int slot = (int)(setupCount++ % RECENT_SETUPS_MAX);
        buffer.get(recentSetups[slot]);
        sentNs[slot] = clock.nanoTime();
        return Math.min(SETUP_LENGTH, sendWithToken(recentSetups[slot]));
    }

    /** Sends a probe before the heartbeat if one is due. The heartbeat must then follow, because a restarted member answers it. */
    private boolean tryProbe(final ByteBuffer heartbeat) {
        dataView.wrap(heartbeat, heartbeat.position(), DataHeaderFlyweight.HEADER_LENGTH);
        final RequestStream request = requests.get(dataView.sessionId());
        if (request == null || !request.tryProbe(clock.nanoTime())) {
            return false;
        }
        sendProbe(LIVENESS_PROBE_ID, ProbeDescriptor.LENGTH_MIN);
        return true;
    }

    /** A heartbeat with further flags ends the stream. */
    private boolean isNeedlessHeartbeat(final ByteBuffer frame) {
        dataView.wrap(frame, frame.position(), DataHeaderFlyweight.HEADER_LENGTH);
        final boolean isPlain = dataView.frameLength() == 0 && dataView.flags() == DataHeaderFlyweight.BEGIN_AND_END_FLAGS;
        final IdleFrames.Heartbeats stream = isPlain ? heartbeats.get(InboundStreams.key(dataView.sessionId(), dataView.streamId())) : null;
        return stream != null && !stream.isNeeded(dataView.termId(), dataView.termOffset(), clock.nanoTime());
    }

    private int sendWithToken(final byte[] setup) {
        view.putBytes(0, setup);
        token.write(view, ticket);
        return transmit(datagram.clear());
    }

    private int transmit(final ByteBuffer buffer) {
        final int length = buffer.remaining();
        if (LOSS == null ? runs.trySend(buffer) : LOSS.isLost(peer)) {
            buffer.position(buffer.limit());
            return length;
        }
        final int sentBytes = shared == null ? super.send(buffer) : shared.sendTo(buffer, peer);
        return sentBytes == 0 ? 0 : length;
    }

    @Override
    public void onNakMessage(final NakFlyweight nak, final UnsafeBuffer buffer, final int length, final InetSocketAddress source) {
        super.onNakMessage(nak, buffer, length, source);
        final int probeLength = detector.onNak(clock.nanoTime());
        detector.onGap(nak.sessionId(), nak.streamId(), nak.termId(), nak.termOffset());
        if (probeLength > 0) {
            sendProbe(0, probeLength);
            sendProbe(0, ProbeDescriptor.LENGTH_MIN);
        }
    }

    @Override
    public void onStatusMessage(
        final StatusMessageFlyweight status,
        final UnsafeBuffer buffer,
        final int length,
        final InetSocketAddress source,
        final DriverConductorProxy conductor) {
        final RequestStream request = requests.get(status.sessionId());
        if (request != null && (status.flags() & StatusMessageFlyweight.SEND_SETUP_FLAG) != 0) {
            request.onForgotten();
            return;
        }
        if (request != null) {
            request.onStatus(status.consumptionTermId(), status.consumptionTermOffset());
        }
        detector.onStatus(status.sessionId(), status.streamId(), status.consumptionTermId(), status.consumptionTermOffset());
        final IdleFrames.Heartbeats stream = heartbeats.get(InboundStreams.key(status.sessionId(), status.streamId()));
        if (stream != null) {
            stream.onStatus(status.consumptionTermId(), status.consumptionTermOffset(), clock.nanoTime());
        }
        runs.onStatus(status);
        super.onStatusMessage(status, buffer, length, source, conductor);
    }

    private void sendProbe(final int id, final int length) {
        if (probe == null || probe.capacity() < length) {
            probe = new UnsafeBuffer(ByteBuffer.allocate(length));
        }
        ProbeDescriptor.encode(probe, ProbeDescriptor.PROBE, id, length, detector.droppedLength());
        transmit(probe.byteBuffer().clear().limit(length));
    }

    private void onProbeReply(final int probeLength) {
        detector.onReply(probeLength);
        if (detector.droppedLength() > 0) {
            final PathFaults.Kind kind = shared == null ? PathFaults.Kind.MEMBER_TO_MEMBER : PathFaults.Kind.WITH_CLIENT;
            faults.onDropped(peer, kind, detector.droppedLength(), clock.nanoTime());
        } else if (probeLength > ProbeDescriptor.LENGTH_MIN) {
            faults.onDelivered(peer);
        }
    }

    @Override
    public void receiveHook(final UnsafeBuffer buffer, final int length, final InetSocketAddress address) {
        final boolean isProbeReply = ProbeDescriptor.kind(buffer, length) == ProbeDescriptor.REPLY;
        if (isProbeReply && ProbeDescriptor.id(buffer) == LIVENESS_PROBE_ID) {
            requests.values().forEach(RequestStream::onAnswer);
        } else if (isProbeReply) {
            onProbeReply(ProbeDescriptor.probeLength(buffer));
        } else if (TicketDescriptor.isTicket(buffer, length) && TicketDescriptor.ticket(buffer) == TicketDescriptor.BUSY) {
            requests.values().forEach(RequestStream::onBusy);
        } else if (TicketDescriptor.isTicket(buffer, length) && TicketDescriptor.ticket(buffer) != ticket) {
            ticket = TicketDescriptor.ticket(buffer);
            requests.values().forEach(request -> request.onTicket(clock.nanoTime()));
            for (int slot = 0; slot < Math.min(setupCount, RECENT_SETUPS_MAX); slot++) {
                if (clock.nanoTime() - sentNs[slot] < Configuration.PUBLICATION_SETUP_TIMEOUT_NS) {
                    sendWithToken(recentSetups[slot]);
                }
            }
        }
    }

    @Override
    public void close() {
        if (shared != null) {
            shared.detach(this);
        }
        super.close();
    }
}
