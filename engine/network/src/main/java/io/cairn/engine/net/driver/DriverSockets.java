package io.cairn.engine.net.driver;

import io.aeron.driver.Configuration;
import io.aeron.driver.DataPacketDispatcher;
import io.aeron.driver.DutyCycleTracker;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.media.UdpChannel;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.net.auth.AdmissionToken;
import io.cairn.wal.io.system.Fallbacks;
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
    private final RequestStreams requestStreams = new RequestStreams();
    private final SetupGate gate = new SetupGate();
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
        heldImages = new HeldImages(context.imageLivenessTimeoutNs(), gate::onSettled);
        directory = new File(context.aeronDirectoryName());
        token = admission.usesTokens() ? admission.newToken() : null;
        controlFrames = ControlFrameQueue.install(context);
        if (controlFrames == null) {
            Fallbacks.report("aeron-sockets", "requests and replies cannot share a socket, so clients behind NAT cannot connect; " +
                "put the supported Aeron version on the class path");
        }
        context.receiverDutyCycleTracker(new DutyCycleTracker() {
            @Override
            public void reportMeasurement(final long durationNs) {
                gate.onCycle(context.receiverCachedNanoClock().nanoTime());
            }
        });
        context.socketRcvbufLength(buffers.receiveBytes())
            .socketSndbufLength(buffers.sendBytes())
            .initialWindowLength(buffers.receiveBytes())
            .congestControlSupplier((id, channel, stream, session, termLength, mtu, control, source, clock, ofDriver, counters) ->
                new InboundStream(termLength, mtu, Configuration.receiverWindowLength(termLength, buffers.receiveBytes()), clock.nanoTime(),
                    started -> inbound.add(InboundStreams.key(session, stream), started),
                    () -> onReleased(channel, session)))
            .receiveChannelEndpointSupplier(this::newReceivingSocket)
            .sendChannelEndpointSupplier(this::newSendingSocket);
    }

    /** Sets the member's first port and configured MTU. Any thread may call this. */
    void onMember(final int firstPort, final int configuredMtuLength) {
        basePort = firstPort;
        mtuLength = configuredMtuLength;
    }

    /** Any thread may call this. */
    RequestStreams requestStreams() {
        return requestStreams;
    }

    /** Any thread may call this. */
    HeldImages heldImages() {
        return heldImages;
    }

    /** Any thread may call this. */
    long clientPortPasses() {
        return basePort == 0 ? -1 : gate.passCount();
    }

    /** Returns true if publications can send through a subscription's socket. Any thread may call this. */
    boolean canShare() {
        return controlFrames != null;
    }

    private void onReleased(final UdpChannel channel, final int sessionId) {
        admission.onReleased(purposeOf(channel), sessionId);
        gate.onSettled(sessionId);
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
        if (basePort != 0) {
            socket.onMember(purpose == AdmissionControl.Port.CLIENTS ? gate : null);
        }
        return socket;
    }

    private SendingSocket newSendingSocket(final UdpChannel channel, final AtomicCounter status, final MediaDriver.Context context) {
        final int number = SharedSockets.numberOfPublication(channel);
        return new SendingSocket(channel, status, context, token, number == SharedSockets.NONE ? null : shared[number], faults, requestStreams);
    }
}
