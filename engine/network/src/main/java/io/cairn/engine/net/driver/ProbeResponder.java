package io.cairn.engine.net.driver;

import org.agrona.concurrent.UnsafeBuffer;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/**
 * Answers {@linkplain ProbeDescriptor probes} from any sender, without keeping state. Runs on the driver's receiver thread.
 *
 * @param mtuLength the configured datagram length.
 * @param buffers this driver's socket buffer sizes.
 * @param faults where a client records path faults that a member reports; null on a member, which trusts only its own probes.
 */
record ProbeResponder(int mtuLength, SocketBuffers buffers, PathFaults faults) {
    /**
     * Overwrites the probe in the receive buffer with its reply, and returns the buffer ready to send.
     *
     * @param isPeer true if this driver has a publication to the probe's sender.
     */
    ByteBuffer reply(final UnsafeBuffer probe, final int length, final InetSocketAddress sender, final boolean isPeer, final long nowNs) {
        if (faults != null && isPeer && ProbeDescriptor.droppedLength(probe) > 0) {
            faults.onDropped(sender, PathFaults.Kind.WITH_CLIENT, ProbeDescriptor.droppedLength(probe), nowNs);
        }
        final int replyLength = ProbeDescriptor.encodeReply(probe, length, Datagrams.length(mtuLength, sender.getAddress()), buffers);
        return probe.byteBuffer().clear().limit(replyLength);
    }
}
