package io.cairn.engine.net.driver;

import io.aeron.driver.Configuration;
import io.aeron.driver.DataPacketDispatcher;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.media.UdpChannel;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.net.auth.AdmissionToken;
import io.cairn.wal.io.Fallbacks;
import org.agrona.concurrent.status.AtomicCounter;

import java.io.File;

/**
 * Creates the sockets of one embedded media driver, substituting {@link ReceivingSocket} and {@link SendingSocket} for Aeron's own endpoints. Owned
 * by the driver's conductor thread.
 */
final class DriverSockets {
    private final AdmissionControl admission;
    /** Null unless the driver runs in invoker mode. */
    private final SocketSelector watch;
    private final PathFaults faults;
    private final SocketBuffers buffers;
    private final File directory;
    private final HeldImages heldImages;
    /** Writes admission tokens on the driver's sender thread. Null if there is no shared secret. */
    private final AdmissionToken token;
    /** Null if this Aeron version does not allow sockets to be shared. */
    private final ControlFrameQueue controlFrames;
    private final ReceivingSocket[] shared = new ReceivingSocket[SharedSockets.COUNT];
    private final PendingSetups pending = new PendingSetups();
    private final InboundStreams inbound = new InboundStreams();
    /** The member's first port, set before it opens any port; 0 on a client. */
    private volatile int basePort;
    private volatile int mtuLength;

    /** Installs itself in the context of a driver that has not been launched yet. */
    DriverSockets(final MediaDriver.Context context, final AdmissionControl admission, final SocketSelector watch, final PathFaults faults,
        final SocketBuffers buffers) {
        // A mistyped property fails the launch, rather than each socket.
        UdpOffload.isWanted();
        this.admission = admission;
        this.watch = watch;
        this.faults = faults;
        this.buffers = buffers;
        heldImages = new HeldImages(context.imageLivenessTimeoutNs());
        directory = new File(context.aeronDirectoryName());
        token = admission.usesTokens() ? admission.newToken() : null;
        controlFrames = ControlFrameQueue.install(context);
        if (controlFrames == null) {
            Fallbacks.report("aeron-sockets", "requests and replies cannot share a socket, so clients behind NAT cannot connect; " +
                "put the supported Aeron version on the class path");
        }
        context.socketRcvbufLength(buffers.receiveBytes())
            .socketSndbufLength(buffers.sendBytes())
            .initialWindowLength(buffers.receiveBytes())
            .congestControlSupplier((id, channel, stream, session, termLength, mtu, control, source, clock, ofDriver, counters) ->
                new InboundStream(termLength, mtu, Configuration.receiverWindowLength(termLength, buffers.receiveBytes()), clock.nanoTime(),
                    started -> inbound.add(InboundStreams.key(session, stream), started),
                    () -> admission.onReleased(purposeOf(channel), session)))
            .receiveChannelEndpointSupplier(this::newReceivingSocket)
            .sendChannelEndpointSupplier(this::newSendingSocket);
    }

    /** Sets the member's first port and configured MTU. Any thread may call this. */
    void onMember(final int firstPort, final int configuredMtuLength) {
        basePort = firstPort;
        mtuLength = configuredMtuLength;
    }

    /** Any thread may call this. */
    PendingSetups pendingSetups() {
        return pending;
    }

    /** Any thread may call this. */
    HeldImages heldImages() {
        return heldImages;
    }

    /** Returns true if publications can send through a subscription's socket. Any thread may call this. */
    boolean canShare() {
        return controlFrames != null;
    }

    /** Returns the socket that all of a member's clients send to, or null. */
    ReceivingSocket clientPort() {
        return shared[SharedSockets.CLIENT_PORT];
    }

    private AdmissionControl.Port purposeOf(final UdpChannel channel) {
        return TransportChannels.purposeOf(channel.remoteData().getPort() - basePort);
    }

    private ReceivingSocket newReceivingSocket(
        final UdpChannel channel, final DataPacketDispatcher dispatcher, final AtomicCounter status, final MediaDriver.Context context) {
        final AdmissionControl.Port purpose = purposeOf(channel);
        final boolean isShared = canShare() && purpose == AdmissionControl.Port.CLIENTS;
        final ReceivingSocket socket = new ReceivingSocket(
            channel, dispatcher, status, context, watch, admission.open(purpose, directory::getUsableSpace),
            new ProbeResponder(mtuLength, buffers, basePort == 0 ? faults : null), isShared ? controlFrames : null, inbound);
        if (isShared) {
            shared[channel.hasTag() ? (int)channel.tag() : SharedSockets.CLIENT_PORT] = socket;
        }
        socket.heldImages(heldImages);
        return socket;
    }

    private SendingSocket newSendingSocket(final UdpChannel channel, final AtomicCounter status, final MediaDriver.Context context) {
        final int number = SharedSockets.numberOfPublication(channel);
        return new SendingSocket(channel, status, context, token, number == SharedSockets.NONE ? null : shared[number], faults, pending);
    }
}
