package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.Receiver;
import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.aeron.logbuffer.FragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.cairn.engine.net.auth.AuthenticatedStream;
import io.cairn.engine.net.auth.PeerAuthenticator;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.raft.Membership;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Carries snapshot transfers over Aeron, on their own stream and port. Two threads share the channel. The Sequencer runs the Aeron client's
 * conductor, so it opens and closes the publications, in {@link #doWork}. The Snapshotter sends and polls, so a transfer takes no time from the
 * thread that commits.
 *
 * <p>The threads share only the subscription, the publications, the set of wanted links, and the flags of links that have ended. An offer that races
 * with a close is safe, because the publication's memory stays mapped for a while and the offer returns CLOSED.
 *
 * <p>With a shared secret, messages carry MACs as on the other streams. The Snapshotter owns the MAC counters, but only the Sequencer agrees on keys.
 * A message of a session that the Sequencer has not seen yet is dropped, and the transfer resends it.
 */
final class AeronTransferChannel implements TransferChannel, AutoCloseable {
    private static final int ENDED = 1;
    /** Maximum length of the header that precedes a transfer message's data. */
    private static final int PREFIX_LENGTH_MAX = 1_024;

    private final TransportChannels channels;
    private final int selfId;
    private final ImageAssemblers assemblers = new ImageAssemblers(this::onMessage);
    private final FragmentHandler handler;
    /** Null if members do not authenticate with a shared secret. */
    private final PeerAuthenticator authenticator;
    /** Null if TLS is off. */
    private final PeerTls tls;
    private final MemberTls memberTls;
    private final UnsafeBuffer signedPrefix = new UnsafeBuffer(new byte[AuthenticatedStream.MAC_HEADER_LENGTH + PREFIX_LENGTH_MAX]);
    private final PeerLink[] links = new PeerLink[Membership.MEMBERS_MAX];
    private final AtomicReferenceArray<ExclusivePublication> publications = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);
    private final AtomicIntegerArray linkEndFlags = new AtomicIntegerArray(Membership.MEMBERS_MAX);
    /** Written by the Sequencer, which replaces it after a driver restart. */
    private volatile Subscription subscription;
    /** Bit set of the members to which the Snapshotter wants a link. Only the Snapshotter writes it. */
    private volatile long wantedMembers;
    private Aeron aeron;
    private Subscription polledSubscription;
    private Receiver receiver;

    AeronTransferChannel(
        final TransportChannels channels, final int selfId, final PeerAuthenticator authenticator, final PeerTls tls, final MemberTls memberTls) {
        this.tls = tls;
        this.memberTls = memberTls;
        this.channels = channels;
        this.selfId = selfId;
        this.authenticator = authenticator;
        handler = this::onFragment;
    }

    /** Subscribes with the source's current Aeron client. Called by the Sequencer. */
    void listen(final AeronSource source) {
        aeron = source.current();
        subscription = source.subscribe(channels.snapshotChannel(selfId), channels.snapshotStreamId(selfId));
    }

    /** Drops the subscription and all links after the driver has failed. Called by the Sequencer. */
    void detach() {
        subscription = null;
        closeLinks();
    }

    /** Opens the links that the Snapshotter wants and closes the others. Called by the Sequencer; returns the amount of work done. */
    int doWork(final long reachable, final long nowNs) {
        final long wantedNow = wantedMembers & reachable;
        int work = 0;
        for (int id = 0; id < links.length; id++) {
            final boolean isWanted = (wantedNow & 1L << id) != 0;
            if (links[id] != null && (!isWanted || linkEndFlags.get(id) == ENDED)) {
                unlink(id);
                work++;
            }
            if (isWanted && links[id] == null) {
                links[id] = new PeerLink(aeron, channels.snapshotChannel(id), channels.snapshotStreamId(id));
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

    /** Closes the link to a member whose address has changed; it is reopened if still wanted. Called by the Sequencer. */
    void unlink(final int id) {
        if (links[id] != null) {
            publications.set(id, null);
            links[id].close();
            links[id] = null;
            linkEndFlags.set(id, 0);
        }
    }

    @Override
    public int poll(final Receiver to, final int limit) {
        final Subscription from = subscription;
        if (from != polledSubscription) {
            assemblers.clear();
            polledSubscription = from;
        }
        assemblers.freeClosed();
        receiver = to;
        final int work = tls == null ? 0 : tls.transfers().doWork(publications, to, System.nanoTime());
        return work + (from == null ? 0 : from.poll(handler, limit));
    }

    /** Filters fragments before reassembly, so that a rejected message takes no memory. */
    private void onFragment(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if ((header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.UNFRAGMENTED && TlsFrame.isFrame(buffer, offset, length)) {
            if (tls != null) {
                tls.transfers().receiver().onFrame(buffer, offset, length, (Image)header.context(), System.nanoTime());
            }
            return;
        }
        final boolean isBegin = (header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.BEGIN_FRAG_FLAG;
        final boolean isKept = !isBegin || authenticator == null ||
            (AuthenticatedStream.hasMacHeader(buffer, offset, length) ? authenticator.snapshots().verifyFirstFragment(buffer, offset, length) :
                authenticator.acceptsWithoutMac(authenticator.snapshots()));
        if (isKept && !memberTls.isRequired()) {
            assemblers.onFragment(buffer, offset, length, header);
        }
    }

    private Action onMessage(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if (authenticator == null) {
            receiver.onTransfer(buffer, offset, length);
        } else {
            verifyAndDeliver(buffer, offset, length);
        }
        return Action.CONTINUE;
    }

    private void verifyAndDeliver(final DirectBuffer buffer, final int offset, final int length) {
        final AuthenticatedStream stream = authenticator.snapshots();
        if (!AuthenticatedStream.hasMacHeader(buffer, offset, length)) {
            if (authenticator.acceptsWithoutMac(stream)) {
                receiver.onTransfer(buffer, offset, length);
            }
        } else if (stream.verify(buffer, offset, length, null, 0)) {
            stream.accept();
            receiver.onTransfer(buffer, offset + AuthenticatedStream.MAC_HEADER_LENGTH, length - AuthenticatedStream.MAC_HEADER_LENGTH);
        }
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
            if ((wantedMembers & 1L << member) == 0) {
                wantedMembers = wantedMembers | 1L << member;
            }
            return false;
        }
        if (tls != null && !tls.sendsClearText(member)) {
            return tls.transfers().send(member, publication, prefix, prefixLength, data, dataOffset, dataLength);
        }
        final boolean isPlain = authenticator == null || authenticator.sendsWithoutMac(member);
        if (!isPlain && (!authenticator.snapshots().loadSendKey(member) || isBackPressured(publication))) {
            return false;
        }
        final long result = isPlain ?
            publication.offer(prefix, 0, prefixLength, data, dataOffset, dataLength) :
            publication.offer(signedPrefix, 0, sign(member, prefix, prefixLength, data, dataOffset, dataLength), data, dataOffset, dataLength);
        if (result == Publication.CLOSED || result == Publication.MAX_POSITION_EXCEEDED) {
            linkEndFlags.set(member, ENDED);
        }
        return result > 0;
    }

    private static boolean isBackPressured(final ExclusivePublication publication) {
        return publication.availableWindow() <= 0 && !publication.isClosed();
    }

    /** Builds the MAC header and the prefix in {@code signedPrefix}, and returns their combined length. */
    private int sign(
        final int member, final DirectBuffer prefix, final int prefixLength, final DirectBuffer data, final int dataOffset, final int dataLength) {
        signedPrefix.putBytes(AuthenticatedStream.MAC_HEADER_LENGTH, prefix, 0, prefixLength);
        if (dataLength == 0) {
            authenticator.snapshots().sign(member, signedPrefix, 0, prefixLength);
        } else {
            authenticator.snapshots().sign(member, signedPrefix, 0, prefixLength, data, dataOffset, dataLength);
        }
        return AuthenticatedStream.MAC_HEADER_LENGTH + prefixLength;
    }

    @Override
    public void release(final int member) {
        if ((wantedMembers & 1L << member) != 0) {
            wantedMembers = wantedMembers & ~(1L << member);
        }
    }

    /** Closes the links and the subscription. Both threads must have stopped using the channel. */
    @Override
    public void close() {
        closeLinks();
        assemblers.clear();
        CloseHelper.close(subscription);
    }

    private void closeLinks() {
        for (int id = 0; id < links.length; id++) {
            unlink(id);
        }
    }
}
