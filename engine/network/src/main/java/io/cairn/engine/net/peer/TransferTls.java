package io.cairn.engine.net.peer;

import io.aeron.ExclusivePublication;
import io.cairn.engine.net.tls.FrameSink;
import io.cairn.engine.net.tls.PublicationSink;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.raft.Membership;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.OneToOneConcurrentArrayQueue;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * TLS for the snapshot stream. The Snapshotter thread owns its sessions, but their return frames travel over the control stream, which the Sequencer
 * thread owns. Two bounded queues carry copies of those frames between the threads. If a full queue drops an incoming frame, its session fails as
 * after any other loss.
 */
final class TransferTls implements TlsReceiver.Members, FrameSink {
    private static final int FRAMES_MAX = 1_024;

    private final TlsStream stream;
    private final TlsSender[] senders = new TlsSender[Membership.MEMBERS_MAX];
    private final TlsReceiver receiver;
    private final PublicationSink sink = new PublicationSink();
    private final Queue<byte[]> incomingFrames = new OneToOneConcurrentArrayQueue<>(FRAMES_MAX);
    private final Queue<byte[]> outgoingFrames = new OneToOneConcurrentArrayQueue<>(FRAMES_MAX);
    private final AtomicReferenceArray<String> endpoints = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);
    private final Runnable wakeSequencer;
    private TransferChannel.Receiver listener;

    /** @param control the control stream, whose settings the snapshot stream shares. */
    TransferTls(final TlsStream control) {
        // The Snapshotter parks only briefly, so it needs no wake-up.
        stream = control.withId(TlsStream.SNAPSHOTS, () -> { });
        wakeSequencer = control.wakeOwner();
        receiver = new TlsReceiver(stream, this);
        Arrays.setAll(senders, member -> new TlsSender(stream, member));
    }

    /** Publishes the endpoint of a linked member, or null if it is not linked. Called by the Sequencer. */
    void endpoint(final int member, final String endpoint) {
        endpoints.set(member, endpoint);
    }

    /** Queues a return frame for one of the Snapshotter's senders. Called by the Sequencer. */
    void onReturnFrame(final DirectBuffer buffer, final int offset, final int length) {
        if (length <= frameBytesMax()) {
            final byte[] frame = new byte[length];
            buffer.getBytes(offset, frame);
            incomingFrames.offer(frame);
        }
    }

    /** Sends the return frames that the Snapshotter's receiver has queued. Called by the Sequencer; returns the amount of work done. */
    int sendReturnFrames(final PeerLink[] controlLinks) {
        int work = 0;
        for (byte[] bytes = outgoingFrames.poll(); bytes != null; bytes = outgoingFrames.poll()) {
            final UnsafeBuffer frame = new UnsafeBuffer(bytes);
            final PeerLink link = controlLinks[TlsFrame.to(frame, 0)];
            if (link != null) {
                link.offer(frame, frame, 0, 0);
            }
            work++;
        }
        return work;
    }

    /** Advances all snapshot sessions. Called by the Snapshotter; returns the amount of work done. */
    int doWork(final AtomicReferenceArray<ExclusivePublication> publications, final TransferChannel.Receiver to, final long nowNs) {
        listener = to;
        int work = receiver.doWork(nowNs);
        for (byte[] bytes = incomingFrames.poll(); bytes != null; bytes = incomingFrames.poll()) {
            final UnsafeBuffer frame = new UnsafeBuffer(bytes);
            final String endpoint = endpoints.get(TlsFrame.from(frame, 0));
            if (endpoint != null) {
                senders[TlsFrame.from(frame, 0)].onReturnFrame(frame, 0, bytes.length, endpoint, nowNs);
            }
            work++;
        }
        for (int member = 0; member < senders.length; member++) {
            final ExclusivePublication publication = publications.get(member);
            work += senders[member].doWork(publication, sink.wrap(publication), nowNs);
        }
        return work;
    }

    /** Returns the receiver, which the Snapshotter owns. */
    TlsReceiver receiver() {
        return receiver;
    }

    /** Encrypts and sends a message. Called by the Snapshotter; returns false if the session is not ready or is back pressured. */
    boolean send(
        final int member,
        final ExclusivePublication publication,
        final DirectBuffer prefix,
        final int prefixLength,
        final DirectBuffer data,
        final int offset,
        final int length) {
        return senders[member].send(publication, sink.wrap(publication), prefix, prefixLength, data, offset, length);
    }

    /** Ignores the claimed endpoint, because only members that the control stream has linked may exchange snapshots. */
    @Override
    public String endpointOf(final int member, final String claimed) {
        return endpoints.get(member);
    }

    @Override
    public FrameSink returnPath(final int member, final String endpoint) {
        return this;
    }

    @Override
    public void onAuthenticated(final int member, final String endpoint, final int aeronSessionId) {
        senders[member].onMemberUp(System.nanoTime());
    }

    @Override
    public boolean onMessage(final int member, final DirectBuffer buffer, final int length) {
        listener.onTransfer(buffer, 0, length);
        return true;
    }

    @Override
    public int frameBytesMax() {
        return PeerLink.FRAME_BYTES_MIN;
    }

    @Override
    public boolean offer(final DirectBuffer header, final DirectBuffer payload, final int offset, final int length) {
        final byte[] frame = new byte[header.capacity() + length];
        header.getBytes(0, frame, 0, header.capacity());
        payload.getBytes(offset, frame, header.capacity(), length);
        final boolean isQueued = outgoingFrames.offer(frame);
        wakeSequencer.run();
        return isQueued;
    }
}
