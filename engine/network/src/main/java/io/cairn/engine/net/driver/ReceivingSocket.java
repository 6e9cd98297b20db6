package io.cairn.engine.net.driver;

import io.aeron.driver.DataPacketDispatcher;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.media.ImageConnection;
import io.aeron.driver.media.ReceiveChannelEndpoint;
import io.aeron.driver.media.UdpChannel;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.net.auth.PortFilter;
import io.cairn.engine.net.auth.PortFilter.Verdict;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.AtomicCounter;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A receive endpoint of an embedded media driver. It passes on only the datagrams that its {@link PortFilter} admits, answers probes, and wakes the
 * thread that invokes the driver. If it is {@linkplain SharedSockets shared}, it also forwards control frames to the publications that send through
 * it.
 *
 * <p>Aeron reads one datagram in a duty cycle, and then serves every stream. A backlog would thus delay acknowledgements, and their absence causes
 * more traffic. So this socket reads all that has arrived, up to a limit that keeps a flood from taking the thread.
 *
 * <p>Owned by the driver's receiver thread.
 */
final class ReceivingSocket extends ReceiveChannelEndpoint {
    /** A member's port allows one more read for each of its clients, because the rest of a duty cycle grows with them too. */
    static final int MEMBER_READS_MAX = 32;

    /** A client in invoker mode may be polled seldom, and must then take all that has arrived. */
    private static final int CLIENT_READS_MAX = 2_048;

    /** Null unless the driver runs in invoker mode. */
    private final SocketSelector watch;
    /** Null if this port admits every stream. */
    private final PortFilter filter;
    private final ProbeResponder probes;
    private HeldImages heldImages;
    /** Null unless this socket is shared. */
    private final ControlFrameQueue controlFrames;
    /** The endpoints that send through this socket, by destination. Written by the driver's conductor. */
    private final Map<InetSocketAddress, SendingSocket> senders = new ConcurrentHashMap<>();
    private final InboundStreams streams;
    private final Naks naks = new Naks();
    private final NanoClock clock;
    private final ByteBuffer ticket = ByteBuffer.allocate(TicketDescriptor.LENGTH);
    private final DatagramDispatch dispatch = new DatagramDispatch(this, errorHandler);
    private boolean isOnMember;
    /** Null unless this is a member's client port. */
    private SetupGate gate;
    /** True from the end of {@link #receive} until the next call, because its datagrams have been handled. */
    private boolean isDispatched;
    /** Null if datagrams are received singly. */
    private RunReceiver runs;

    /** Sends NAKs for the stream whose gap is being reported. */
    private final class Naks implements StreamGaps.NakSender {
        private ImageConnection[] connections;
        private int sessionId;
        private int streamId;

        @Override
        public void send(final int termId, final int termOffset, final int length) {
            if (filter == null || filter.maySendNak(sessionId)) {
                ReceivingSocket.super.sendNakMessage(connections, sessionId, streamId, termId, termOffset, length);
            }
        }
    }

    ReceivingSocket(
        final UdpChannel channel,
        final DataPacketDispatcher dispatcher,
        final AtomicCounter status,
        final MediaDriver.Context context,
        final SocketSelector watch,
        final PortFilter filter,
        final ProbeResponder probes,
        final ControlFrameQueue controlFrames,
        final InboundStreams streams) {
        super(channel, dispatcher, status, context);
        this.watch = watch;
        this.filter = filter;
        this.probes = probes;
        this.streams = streams;
        this.controlFrames = controlFrames;
        clock = context.receiverCachedNanoClock();
    }

    @Override
    public void openChannel() {
        super.openChannel();
        runs = RunReceiver.of(receiveDatagramChannel(), dispatch);
        if (watch != null) {
            watch.add(receiveDatagramChannel());
        }
    }

    /** Handles the datagrams that have arrived. The buffer's position tells Aeron how much work that was. */
    @Override
    public InetSocketAddress receive(final ByteBuffer buffer) {
        final int readsMax = isOnMember ? MEMBER_READS_MAX + senders.size() : CLIENT_READS_MAX;
        InetSocketAddress last = null;
        int bytes = 0;
        int reads = 0;
        isDispatched = false;
        for (; reads < readsMax; reads++) {
            final InetSocketAddress source = runs == null ? super.receive(buffer) : runs.receive(buffer);
            if (source == null) {
                break;
            }
            last = source;
            bytes += buffer.position();
            dispatch.onDatagram(buffer, buffer.position(), source);
        }
        isDispatched = true;
        if (gate != null) {
            gate.onRead(reads, reads < readsMax, clock.nanoTime());
        }
        buffer.clear().position(Math.min(bytes, buffer.capacity()));
        return last;
    }

    /** Aeron need not accept Cairn's frames, which have its extension type. */
    @Override
    public boolean isValidFrame(final UnsafeBuffer buffer, final int length) {
        return !isDispatched && (ExtensionFrames.isValid(buffer, length) || super.isValidFrame(buffer, length));
    }

    /** Called by the driver's conductor, before a member's socket is opened. The gate is null unless it is the client port. */
    void onMember(final SetupGate clientGate) {
        isOnMember = true;
        gate = clientGate;
    }

    /** Called by the driver's conductor, before the socket is opened. */
    void heldImages(final HeldImages value) {
        heldImages = value;
    }

    @Override
    public void sendStatusMessage(
        final ImageConnection[] connections, final int sessionId, final int streamId, final int termId, final int termOffset, final int window,
        final short flags) {
        final InboundStream stream = controlFrames == null || flags != 0 ? null : streams.find(sessionId, streamId);
        if (stream == null || stream.statuses().tryReport(termId, termOffset, window, clock.nanoTime())) {
            super.sendStatusMessage(connections, sessionId, streamId, termId, termOffset, window, flags);
        }
        final DataHeaderFlyweight heartbeat = heldImages.heartbeat(sessionId, streamId, termId, termOffset);
        if (heartbeat != null && connections[0] != null) {
            super.onDataPacket(heartbeat, heartbeat, heartbeat.capacity(), connections[0].controlAddress, 0);
            if (filter != null) {
                filter.keep(sessionId, clock.nanoTime());
            }
        }
    }

    /** Registers an endpoint that sends through this socket. Called by the driver's conductor. */
    void attach(final SendingSocket sender) {
        senders.put(sender.peer(), sender);
    }

    /** Unregisters an endpoint that sent through this socket. Called by the driver's conductor. */
    void detach(final SendingSocket sender) {
        senders.remove(sender.peer(), sender);
    }

    /** Keeps a shared socket open after its last subscription closes, because publications still send through it. */
    @Override
    public boolean shouldBeClosed() {
        return controlFrames == null && super.shouldBeClosed();
    }

    @Override
    public void receiveHook(final UnsafeBuffer datagram, final int length, final InetSocketAddress source) {
        final int type = FrameDescriptor.frameType(datagram, 0);
        final boolean isFeedback = type == HeaderFlyweight.HDR_TYPE_SM || type == HeaderFlyweight.HDR_TYPE_NAK;
        if (!isFeedback && type != HeaderFlyweight.HDR_TYPE_RTTM && type != HeaderFlyweight.HDR_TYPE_EXT) {
            return;
        }
        // As with a connected socket, a publication receives control frames only from the address that it sends to.
        final SendingSocket sender = senders.get(source);
        final int kind = ProbeDescriptor.kind(datagram, length);
        if (kind == ProbeDescriptor.PROBE || kind == ProbeDescriptor.ECHO) {
            sendTo(probes.reply(datagram, length, source, sender != null, clock.nanoTime()), source);
        } else if (sender != null) {
            controlFrames.offer(sender, datagram, length);
        }
    }

    @Override
    public void onSetupMessage(
        final SetupFlyweight setup, final UnsafeBuffer buffer, final int length, final InetSocketAddress sender, final int transportIndex) {
        final Verdict verdict = judge(setup, length, sender);
        if (verdict == Verdict.TAKE) {
            super.onSetupMessage(setup, buffer, length, sender, transportIndex);
        } else if (verdict == Verdict.ASK) {
            sendTo(TicketDescriptor.encode(ticket, filter.ticket(sender, clock.nanoTime())), sender);
        } else if (verdict == Verdict.BUSY) {
            sendTo(TicketDescriptor.encode(ticket, TicketDescriptor.BUSY), sender);
        }
    }

    private Verdict judge(final SetupFlyweight setup, final int length, final InetSocketAddress sender) {
        if (filter != null) {
            return filter.onSetup(setup, length, sender, gate == null ? PortFilter.Gate.OPEN : gate, clock.nanoTime());
        }
        if (gate == null || streams.isOpen(setup.sessionId(), setup.streamId())) {
            return Verdict.TAKE;
        }
        return length < SetupFlyweight.HEADER_LENGTH ? Verdict.DROP : gate.admit(setup, sender, true, clock.nanoTime());
    }

    @Override
    public int onDataPacket(
        final DataHeaderFlyweight frames, final UnsafeBuffer buffer, final int length, final InetSocketAddress sender, final int transportIndex) {
        final Verdict verdict = filter == null ? Verdict.TAKE : filter.onData(frames, length, sender, clock.nanoTime());
        if (verdict == Verdict.ASK) {
            sendSetupElicitingStatusMessage(transportIndex, sender, frames.sessionId(), frames.streamId());
        }
        if (verdict != Verdict.TAKE) {
            return 0;
        }
        final int takenBytes = super.onDataPacket(frames, buffer, filter == null ? length : filter.acceptedLength(), sender, transportIndex);
        if (takenBytes == 0 && filter != null) {
            filter.onImageMissing(frames.sessionId());
        }
        final InboundStream stream = takenBytes == 0 ? null : streams.find(frames.sessionId(), frames.streamId());
        if (stream != null) {
            stream.onDatagram(frames, takenBytes, clock.nanoTime());
        }
        return takenBytes;
    }

    @Override
    public void sendNakMessage(
        final ImageConnection[] senders, final int sessionId, final int streamId, final int termId, final int termOffset, final int length) {
        final InboundStream stream = streams.find(sessionId, streamId);
        if (stream != null) {
            naks.connections = senders;
            naks.sessionId = sessionId;
            naks.streamId = streamId;
            stream.onGap(termId, termOffset, length, naks, clock.nanoTime());
        }
    }

    @Override
    public void close() {
        super.close();
        if (watch != null) {
            watch.deregisterClosed();
        }
    }
}
