package io.cairn.engine.net.driver;

import io.aeron.logbuffer.TermScanner;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.aeron.protocol.StatusMessageFlyweight;
import org.agrona.collections.Long2ObjectHashMap;
import org.agrona.concurrent.UnsafeBuffer;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;

/**
 * Sends a run of datagrams with one system call. Aeron offers one datagram at a time, as a range of its term buffer. Those that already follow it
 * there, and fit the receiver's window, are sent with it, and are skipped when Aeron offers them. So no datagram waits or is copied, and a failed
 * call loses nothing. Retransmissions are sent singly.
 *
 * <p>Runs use {@code UDP_SEGMENT}. A socket that fails one with {@code EIO}, {@code EINVAL} or {@code EMSGSIZE} sends singly from then on.
 *
 * <p>Owned by the driver's sender thread.
 */
final class RunSender {
    private static final int RUN_BYTES_MAX = 60 << 10;
    private static final int EIO = 5;
    private static final int EINVAL = 22;
    private static final int EMSGSIZE = 90;

    private final DatagramChannel socket;
    private final InetSocketAddress destination;
    private final Long2ObjectHashMap<Stream> streams = new Long2ObjectHashMap<>();
    private final UnsafeBuffer term = new UnsafeBuffer();
    private final DataHeaderFlyweight header = new DataHeaderFlyweight();
    /** {@link UdpOffload#NONE} if the socket cannot send runs. */
    private int fd;
    private SocketMessage message;

    /** Offsets are those in the term {@link #termId}. */
    private static final class Stream {
        private int mtuLength;
        private int termId;
        /** Aeron has offered the bytes before this offset. */
        private int offeredOffset;
        private int sentOffset;
        /** The receiver's window ends {@link #windowEnd} bytes after the start of this term. */
        private int windowTermId;
        private long windowEnd;
    }

    /** @param destination null if the socket is connected. */
    RunSender(final DatagramChannel socket, final InetSocketAddress destination) {
        this.socket = socket;
        this.destination = destination;
        fd = destination != null && destination.isUnresolved() ? UdpOffload.NONE : UdpOffload.descriptorOf(socket);
    }

    void onSetup(final SetupFlyweight setup) {
        final long key = InboundStreams.key(setup.sessionId(), setup.streamId());
        if (fd != UdpOffload.NONE && !streams.containsKey(key)) {
            final Stream stream = new Stream();
            stream.mtuLength = setup.mtuLength();
            stream.termId = setup.activeTermId();
            stream.windowTermId = setup.activeTermId();
            streams.put(key, stream);
        }
    }

    void onStatus(final StatusMessageFlyweight status) {
        final Stream stream = streams.get(InboundStreams.key(status.sessionId(), status.streamId()));
        if (stream != null && (status.flags() & StatusMessageFlyweight.SEND_SETUP_FLAG) == 0) {
            stream.windowTermId = status.consumptionTermId();
            stream.windowEnd = (long)status.consumptionTermOffset() + status.receiverWindowLength();
        }
    }

    void onRemoved(final int sessionId, final int streamId) {
        streams.remove(InboundStreams.key(sessionId, streamId));
    }

    /** Returns true if the datagram has been sent as part of a run, now or earlier. Otherwise the caller must send what remains of it. */
    boolean trySend(final ByteBuffer datagram) {
        final Stream stream = streamOfNewData(datagram);
        if (stream == null) {
            return false;
        }
        stream.offeredOffset = datagram.limit();
        if (datagram.limit() <= stream.sentOffset) {
            return true;
        }
        // The last datagram of a run may have grown since. A receiver ignores a datagram whose first frame it has already.
        datagram.position(Math.max(datagram.position(), stream.sentOffset));
        term.wrap(datagram);
        final int end = endOfRun(stream, datagram.position(), datagram.remaining());
        if (end <= datagram.limit() || !send(datagram.position(), end, datagram.remaining())) {
            return false;
        }
        stream.sentOffset = end;
        return true;
    }

    /** Returns null for control frames, heartbeats and retransmissions. */
    private Stream streamOfNewData(final ByteBuffer datagram) {
        if (streams.isEmpty() || datagram.remaining() <= DataHeaderFlyweight.HEADER_LENGTH || !datagram.isDirect()) {
            return null;
        }
        header.wrap(datagram, datagram.position(), DataHeaderFlyweight.HEADER_LENGTH);
        final boolean isData = header.headerType() == HeaderFlyweight.HDR_TYPE_DATA && header.termOffset() == datagram.position();
        final Stream stream = isData ? streams.get(InboundStreams.key(header.sessionId(), header.streamId())) : null;
        if (stream != null && header.termId() - stream.termId > 0) {
            stream.termId = header.termId();
            stream.offeredOffset = 0;
            stream.sentOffset = 0;
        }
        return stream != null && header.termId() == stream.termId && datagram.position() >= stream.offeredOffset ? stream : null;
    }

    /** Divides the term into datagrams as Aeron will, while they have the given length. A shorter one, or padding, ends the run. */
    private int endOfRun(final Stream stream, final int start, final int length) {
        final long windowEnd = (long)(stream.windowTermId - stream.termId) * term.capacity() + stream.windowEnd;
        final long limit = Math.min(Math.min(windowEnd, term.capacity()), start + Math.min(RUN_BYTES_MAX, DriverCycle.DATAGRAMS_MAX * length));
        int end = start;
        for (int next = length; next == length && end < limit; end += next) {
            final long outcome = TermScanner.scanForAvailability(term, end, end == start ? length : stream.mtuLength);
            next = TermScanner.available(outcome);
            if (next <= DataHeaderFlyweight.HEADER_LENGTH || next > length || end + next > limit || TermScanner.padding(outcome) > 0) {
                break;
            }
        }
        return end;
    }

    private boolean send(final int start, final int end, final int datagramLength) {
        if (fd == UdpOffload.NONE || !socket.isOpen()) {
            return false;
        }
        if (message == null) {
            message = new SocketMessage();
            if (destination != null) {
                message.destination(destination);
            }
        }
        final int result = message.send(fd, term.addressOffset() + start, end - start, datagramLength);
        // The device cannot compute checksums, or the datagrams need fragmenting. Other errors concern single datagrams as well, and may pass.
        if (result == -EIO || result == -EINVAL || result == -EMSGSIZE) {
            fd = UdpOffload.NONE;
        }
        return result == end - start;
    }
}
