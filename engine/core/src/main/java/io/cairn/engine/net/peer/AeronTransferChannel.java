package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.FragmentAssembler;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.Receiver;
import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.cairn.engine.net.auth.AuthenticatedStream;
import io.cairn.engine.net.auth.PeerAuthenticator;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.raft.Membership;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Snapshots over Aeron, on a stream and a port of their own. Two threads share it, as Aeron means it: the Sequencer's, which runs the client's
 * conductor, makes and closes publications in {@link #doWork}; the Snapshotter's sends and polls, so that a snapshot takes nothing from the thread
 * that commits. Between them are the publications by member, which links are wanted, and which have come to their end. A publication that is closed
 * while it is being offered to answers so: its memory stays mapped for a while.
 *
 * <p>Where members prove themselves, this stream is sealed like the others. Its seals and counters are the Snapshotter's; the keys come from the
 * Sequencer's thread, which alone agrees on them. A message of a session that the Sequencer has not heard of yet is lost, and said again.
 */
final class AeronTransferChannel implements TransferChannel, AutoCloseable {
    private static final int ASSEMBLED_LENGTH_MIN = 1 << 16;
    private static final int ENDED = 1;
    /** What stands before the data of any message here. */
    private static final int PREFIX_LENGTH_MAX = 1_024;

    private final TransportChannels channels;
    private final int selfId;
    private final FragmentAssembler assembler;
    private final FragmentHandler handler;
    /** Null where members prove nothing to each other. */
    private final PeerAuthenticator guard;
    /** Null if TLS is off. */
    private final PeerTls tls;
    private final boolean isTlsRequired;
    private final UnsafeBuffer sealedPrefix = new UnsafeBuffer(new byte[AuthenticatedStream.SEAL_LENGTH + PREFIX_LENGTH_MAX]);
    private final PeerLink[] links = new PeerLink[Membership.MEMBERS_MAX];
    private final AtomicReferenceArray<ExclusivePublication> publications = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);
    private final AtomicIntegerArray ends = new AtomicIntegerArray(Membership.MEMBERS_MAX);
    /** Written by the Sequencer's thread: another one after the driver was started anew. */
    private volatile Subscription subscription;
    /** Written by the Snapshotter's thread. */
    private volatile long wanted;
    private Aeron aeron;
    private Subscription polled;
    private Receiver receiver;

    AeronTransferChannel(
        final TransportChannels channels, final int selfId, final PeerAuthenticator guard, final PeerTls tls, final boolean isTlsRequired) {
        this.tls = tls;
        this.isTlsRequired = isTlsRequired;
        this.channels = channels;
        this.selfId = selfId;
        this.guard = guard;
        final FragmentHandler whole = guard == null ? this::onMessage : this::onGuarded;
        assembler = new FragmentAssembler(whole, ASSEMBLED_LENGTH_MIN, true);
        handler = this::onFragment;
    }

    /** Sequencer: there is a driver. */
    void listen(final AeronSource source) {
        aeron = source.current();
        subscription = source.subscribe(channels.snapshotOf(selfId), channels.snapshotStreamOf(selfId));
    }

    /** Sequencer: the driver has gone, with all that went through it. */
    void forget() {
        subscription = null;
        closeLinks();
    }

    /** Sequencer: make the links that are wanted, and close those that are not. @return amount of work done. */
    int doWork(final long reachable, final long nowNs) {
        final long wantedNow = wanted & reachable;
        int work = 0;
        for (int id = 0; id < links.length; id++) {
            final boolean isWanted = (wantedNow & 1L << id) != 0;
            if (links[id] != null && (!isWanted || ends.get(id) == ENDED)) {
                close(id);
                work++;
            }
            if (isWanted && links[id] == null) {
                links[id] = new PeerLink(aeron, channels.snapshotOf(id), channels.snapshotStreamOf(id));
            }
            if (links[id] != null) {
                work += links[id].doWork(nowNs);
                if (links[id].publication() != publications.get(id)) {
                    publications.set(id, links[id].publication());
                }
            }
        }
        return work;
    }

    /** Sequencer: the member is somewhere else now; a link that is still wanted is made anew. */
    void unlink(final int id) {
        if (links[id] != null) {
            close(id);
        }
    }

    private void close(final int id) {
        publications.set(id, null);
        links[id].close();
        links[id] = null;
        ends.set(id, 0);
    }

    @Override
    public int poll(final Receiver to, final int limit) {
        final Subscription from = subscription;
        if (from != polled) {
            assembler.clear();
            polled = from;
        }
        receiver = to;
        final int work = tls == null ? 0 : tls.transfers().doWork(publications, to, System.nanoTime());
        return work + (from == null ? 0 : from.poll(handler, limit));
    }

    /** Before anything is put together. */
    private void onFragment(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if ((header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.UNFRAGMENTED && TlsFrame.isFrame(buffer, offset, length)) {
            if (tls != null) {
                tls.transfers().receiver().onFrame(buffer, offset, length, (Image)header.context(), System.nanoTime());
            }
            return;
        }
        final boolean isBegin = (header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.BEGIN_FRAG_FLAG;
        final boolean isKept = !isBegin || guard == null ||
            (AuthenticatedStream.isSealed(buffer, offset, length) ? guard.snapshots().begins(buffer, offset, length) :
                guard.takesPlain(guard.snapshots()));
        if (isKept && !isTlsRequired) {
            assembler.onFragment(buffer, offset, length, header);
        }
    }

    private void onGuarded(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        final AuthenticatedStream stream = guard.snapshots();
        if (!AuthenticatedStream.isSealed(buffer, offset, length)) {
            if (guard.takesPlain(stream)) {
                onMessage(buffer, offset, length, header);
            }
        } else if (stream.isGood(buffer, offset, length, null, 0)) {
            stream.take();
            onMessage(buffer, offset + AuthenticatedStream.SEAL_LENGTH, length - AuthenticatedStream.SEAL_LENGTH, header);
        }
    }

    private void onMessage(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        receiver.onTransfer(buffer, offset, length);
    }

    @Override
    public boolean send(
        final int member,
        final DirectBuffer prefix,
        final int prefixLength,
        final DirectBuffer data,
        final int dataOffset,
        final int dataLength) {
        final ExclusivePublication publication = publications.get(member);
        if (publication == null) {
            if ((wanted & 1L << member) == 0) {
                wanted = wanted | 1L << member;
            }
            return false;
        }
        if (tls != null && !tls.sendsClearText(member)) {
            return tls.transfers().send(member, publication, prefix, prefixLength, data, dataOffset, dataLength);
        }
        final boolean isPlain = guard == null || guard.sendsPlain(member);
        if (!isPlain && (!guard.snapshots().isKeyed(member) || publication.availableWindow() <= 0 && !publication.isClosed())) {
            return false;
        }
        final long result = isPlain ?
            offer(publication, prefix, prefixLength, data, dataOffset, dataLength) :
            offer(publication, sealedPrefix, seal(member, prefix, prefixLength, data, dataOffset, dataLength), data, dataOffset, dataLength);
        if (result == Publication.CLOSED || result == Publication.MAX_POSITION_EXCEEDED) {
            ends.set(member, ENDED);
        }
        return result > 0;
    }

    private static long offer(
        final ExclusivePublication publication,
        final DirectBuffer prefix,
        final int prefixLength,
        final DirectBuffer data,
        final int dataOffset,
        final int dataLength) {
        return dataLength == 0 ?
            publication.offer(prefix, 0, prefixLength) :
            publication.offer(prefix, 0, prefixLength, data, dataOffset, dataLength);
    }

    /** @return length of seal and prefix. */
    private int seal(
        final int member, final DirectBuffer prefix, final int prefixLength, final DirectBuffer data, final int dataOffset, final int dataLength) {
        sealedPrefix.putBytes(AuthenticatedStream.SEAL_LENGTH, prefix, 0, prefixLength);
        if (dataLength == 0) {
            guard.snapshots().seal(member, sealedPrefix, 0, prefixLength);
        } else {
            guard.snapshots().seal(member, sealedPrefix, 0, prefixLength, data, dataOffset, dataLength);
        }
        return AuthenticatedStream.SEAL_LENGTH + prefixLength;
    }

    @Override
    public void release(final int member) {
        if ((wanted & 1L << member) != 0) {
            wanted = wanted & ~(1L << member);
        }
    }

    /** When neither thread uses it any more. */
    @Override
    public void close() {
        closeLinks();
        CloseHelper.close(subscription);
    }

    private void closeLinks() {
        for (int id = 0; id < links.length; id++) {
            if (links[id] != null) {
                close(id);
            }
        }
    }
}
