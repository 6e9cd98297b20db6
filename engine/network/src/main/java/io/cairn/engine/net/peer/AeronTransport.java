package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.Receiver;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.BufferClaim;
import io.aeron.logbuffer.ControlledFragmentHandler;
import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.cairn.engine.net.auth.AuthenticatedStream;
import io.cairn.engine.net.auth.PeerAuthenticator;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.driver.Sleeper;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.Map;
import java.util.Objects;

/**
 * Carries Raft messages over Aeron. Each peer gets two unicast publications: the control stream for short messages, and the log stream for
 * AppendEntries. Heartbeats use the log stream, so that they never overtake entries; keep-alives use the control stream.
 *
 * <p>A send to a peer that is not connected or is back pressured returns false, and Raft retries in a later cycle. Raft treats messages that are lost
 * with an image, or that fail authentication, as ordinary message loss.
 *
 * <p>A message travels in a TLS session ({@link PeerTls}), with a MAC if the cluster has a secret ({@link PeerAuthenticator}), or as the plain bytes
 * of {@link MessageCodec} and {@link HelloCodec}.
 *
 * <p>Owned by the Sequencer thread, which also runs the Aeron client's conductor and, in invoker mode, the media driver.
 */
public final class AeronTransport implements Transport {
    private static final int LOG_FRAGMENTS_SHARE = 2;
    /** Driver duty cycles per call. Each cycle moves a limited number of datagrams, so with a single cycle acknowledgements would pile up. */
    private static final int DRIVER_CYCLES_MAX = 4;
    /** Maximum batch of entries. A follower stores only complete messages, so on a slow path a long batch would delay its first entries. */
    private static final int BATCH_BYTES_MAX = 64 << 10;
    private static final int ANY_MEMBER = -1;
    private static final DirectBuffer NO_BODY = new UnsafeBuffer(0, 0);

    private final AeronSource source;
    private final NanoClock clock;
    private final MessageCodec codec;
    private final int selfId;
    private final TransportChannels channels;
    private final PeerLinks links;
    private final NonMemberLinks nonMemberLinks;
    private final AeronTransferChannel transferChannel;
    private final ImageAssemblers assemblers = new ImageAssemblers(this::onLogMessage);
    private final BufferClaim claim = new BufferClaim();
    /** Null if members do not authenticate with a shared secret. */
    private final PeerAuthenticator authenticator;
    /** Null if TLS is off. */
    private final PeerTls tls;
    private final MemberTls memberTls;
    private final PeerNotices notices = new PeerNotices();
    private final RefusedMembers refusedMembers;
    private final UnsafeBuffer prefix = new UnsafeBuffer(new byte[AuthenticatedStream.MAC_HEADER_LENGTH + MessageCodec.PREFIX_LENGTH]);
    private final Message message = new Message();
    private final RecordRun records = new RecordRun();
    private final ControlledFragmentHandler controlHandler = (buffer, offset, length, header) -> onFragment(true, buffer, offset, length, header);
    private final ControlledFragmentHandler logHandler = (buffer, offset, length, header) -> onFragment(false, buffer, offset, length, header);
    private final HelloCodec helloCodec = new HelloCodec();
    private final Hello hello = new Hello();
    /** For each member, the image of its last authenticated message on the log stream, or null, and the position at which that message ends. */
    private final Image[] logImages = new Image[Membership.MEMBERS_MAX];
    private final long[] logPositions = new long[Membership.MEMBERS_MAX];
    private long nowNs;
    private long configuredMembers;
    private boolean isListCurrent;
    private Aeron aeron;
    /** The source image and position of the fragment being handled. The image is null while TLS redelivers messages. */
    private Image image;
    private long position;
    private Subscription controlSubscription;
    private Subscription logSubscription;
    private Receiver receiver;
    private RuntimeException receiverFailure;
    private long refusedCount;

    /**
     * Creates the transport and subscribes to this member's streams.
     *
     * @param source the Aeron client, which this transport invokes but does not close.
     * @param authenticator adds and verifies MACs; null if members do not authenticate with a shared secret.
     * @param endpoint the HOST:PORT at which other members reach this one; null if it has none.
     */
    public AeronTransport(
        final AeronSource source,
        final MessageCodec codec,
        final int selfId,
        final TransportChannels channels,
        final PeerAuthenticator authenticator,
        final MemberTls memberTls,
        final String endpoint,
        final NanoClock clock) {
        this.source = source;
        this.codec = codec;
        this.selfId = selfId;
        this.channels = channels;
        this.clock = clock;
        this.authenticator = authenticator;
        this.memberTls = memberTls;
        refusedMembers = new RefusedMembers(notices, memberTls.refusals());
        nowNs = clock.nanoTime();
        links = new PeerLinks(selfId, channels, this::onUnlinked, nowNs);
        nonMemberLinks = new NonMemberLinks(channels);
        final TlsStream control = new TlsStream(
            TlsStream.CONTROL, selfId, Objects.requireNonNullElse(endpoint, ""), channels.isSharedMemory(), memberTls, notices, source::wake);
        tls = memberTls.service() == null ? null : new PeerTls(control, links, nonMemberLinks, source.admission(), this::onDecrypted, nowNs);
        transferChannel = new AeronTransferChannel(channels, selfId, authenticator, tls, memberTls);
        listen();
    }

    private void onUnlinked(final int id) {
        transferChannel.unlink(id);
    }

    private void listen() {
        controlSubscription = source.subscribe(channels.controlChannel(selfId), channels.controlStreamId(selfId));
        logSubscription = source.subscribe(channels.logChannel(selfId), channels.logStreamId(selfId));
        transferChannel.listen(source);
        aeron = source.current();
        links.attach(aeron);
    }

    /**
     * Returns false while there is no Aeron client. If the client has changed, drops all links, subscriptions and partial messages, and subscribes
     * again. Raft recovers as after any other message loss.
     */
    private boolean isOnline() {
        final Aeron now = source.current();
        if (now != aeron) {
            detach();
            transferChannel.detach();
            aeron = null;
            if (now != null) {
                resubscribe();
            }
        }
        return aeron != null;
    }

    private void detach() {
        Arrays.fill(logImages, null);
        assemblers.clear();
        links.attach(null);
        nonMemberLinks.clear();
        if (tls != null) {
            tls.clear();
        }
    }

    private void resubscribe() {
        try {
            listen();
        } catch (final AeronException ex) {
            // The source has recorded the failure and will supply a new client later.
            transferChannel.detach();
        }
    }

    @Override
    public void configure(final ClusterConfiguration configuration) {
        if (configuration.clusterId() != 0) {
            codec.clusterId(configuration.clusterId());
        }
        configuredMembers = configuration.membership().members();
        links.configure(configuration);
    }

    @Override
    public void linkNonMember(final int id, final String endpoint) {
        links.linkNonMember(id, endpoint);
    }

    @Override
    public void setListCurrent(final boolean isCurrent) {
        isListCurrent = isCurrent;
        if (tls != null) {
            tls.setListCurrent(isCurrent);
        }
    }

    @Override
    public void setClusterId(final long clusterId) {
        codec.clusterId(clusterId);
    }

    /** Returns the ADDRESS:PORT at which each member with a NAME:PORT receives this member's messages. Only the Sequencer thread may call this. */
    public Map<String, String> reachedAddresses() {
        return links.reachedAddresses();
    }

    /** Returns the cluster id, or 0 if it is not known yet. Only the Sequencer thread may call this. */
    public long clusterId() {
        return codec.clusterId();
    }

    @Override
    public int doWork() {
        int work = source.invoke(DRIVER_CYCLES_MAX);
        if (!isOnline()) {
            return work;
        }
        nowNs = clock.nanoTime();
        work += links.doWork(nowNs) + nonMemberLinks.doWork(aeron, nowNs) + (tls == null ? 0 : tls.doWork(nowNs));
        for (long rest = authenticator == null ? 0 : links.linkedMembers(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (sendsClearText(id) && links.control()[id].isConnected()) {
                work += sendHandshake(links.control()[id], authenticator.encodeRequest(id, nowNs));
            }
        }
        // A list that is out of date may lack a member that has no secret yet.
        if (authenticator != null && isListCurrent) {
            authenticator.requireIfAllAuthenticate(configuredMembers, nowNs);
        }
        return work + transferChannel.doWork(links.linkedMembers(), nowNs);
    }

    private boolean sendsClearText(final int member) {
        return tls == null || tls.sendsClearText(member);
    }

    @Override
    public int poll(final Receiver to, final int limit) {
        if (aeron == null) {
            return 0;
        }
        receiver = to;
        int work = controlSubscription.controlledPoll(controlHandler, limit) +
            logSubscription.controlledPoll(logHandler, limit / LOG_FRAGMENTS_SHARE);
        image = null;
        assemblers.freeClosed();
        work += tls == null ? 0 : tls.poll();
        if (receiverFailure != null) {
            throw receiverFailure;
        }
        return work;
    }

    /** Sends the handshake message that the authenticator has encoded, unless the length is 0. Returns the amount of work done. */
    private int sendHandshake(final PeerLink link, final int length) {
        if (length == 0 || !isConnected(link)) {
            return 0;
        }
        link.checkOffer(link.publication().offer(authenticator.encoded(), 0, length));
        return 1;
    }

    private static boolean isConnected(final PeerLink link) {
        return link != null && link.isConnected();
    }

    private Action onFragment(final boolean isControl, final DirectBuffer buffer, final int offset, final int length, final Header header) {
        image = (Image)header.context();
        position = header.position();
        // Only an unfragmented message can be a TLS frame. A continuation fragment holds user data, which could look like one.
        if ((header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.UNFRAGMENTED && TlsFrame.isFrame(buffer, offset, length)) {
            if (tls == null) {
                onUnexpectedTls(buffer, offset);
            }
            return tls == null || tls.onFrame(isControl, buffer, offset, length, image) ? Action.CONTINUE : Action.ABORT;
        }
        if (memberTls.isRequired()) {
            refuseClearText(buffer, offset, length);
            return Action.CONTINUE;
        }
        return isControl ? onControlFragment(buffer, offset, length, header) : onLogFragment(buffer, offset, length, header);
    }

    private void onUnexpectedTls(final DirectBuffer buffer, final int offset) {
        final int from = TlsFrame.from(buffer, offset);
        if (TlsFrame.kind(buffer, offset) == TlsFrame.OPEN && !TlsFrame.has(buffer, offset, TlsFrame.OPTIONAL) && from < Membership.MEMBERS_MAX &&
            !notices.isFresh(from, nowNs)) {
            final String text = "member " + from + " requires TLS, which this member does not use: start it with --cacert, --cert and --key";
            notices.set(from, text, nowNs);
            memberTls.refusals().refuse(text);
        }
    }

    private void refuseClearText(final DirectBuffer buffer, final int offset, final int length) {
        refusedCount++;
        final int from = PeerAuthenticator.isHandshake(buffer, offset, length) ? PeerAuthenticator.senderOf(buffer, offset) :
            decodeHello(buffer, offset, length) ? hello.from : selfId;
        if (from != selfId && from < Membership.MEMBERS_MAX) {
            tls.onClearText(from);
        }
    }

    private boolean decodeHello(final DirectBuffer buffer, final int offset, final int length) {
        return helloCodec.isHello(buffer, offset, length) && helloCodec.decode(buffer, offset, length, hello);
    }

    private boolean onDecrypted(final int member, final DirectBuffer buffer, final int length) {
        return receiverFailure == null && onMessage(member, buffer, 0, length) == Action.CONTINUE;
    }

    private Action onControlFragment(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if (authenticator == null) {
            return onMessage(ANY_MEMBER, buffer, offset, length);
        }
        if (PeerAuthenticator.isHandshake(buffer, offset, length)) {
            onHandshake(buffer, offset, length);
            return Action.CONTINUE;
        }
        return verifyAndDeliver(authenticator.control(), buffer, offset, length, header);
    }

    /**
     * Handles a MAC handshake message. The requester may be unknown here or may have moved, so it is also answered at the endpoint in its
     * request. That endpoint is ignored if authenticated messages are already arriving from the member.
     */
    private void onHandshake(final DirectBuffer buffer, final int offset, final int length) {
        final int member = authenticator.onHandshake(buffer, offset, length, nowNs);
        if (member < 0) {
            return;
        }
        PeerLink claimedLink = null;
        if (!authenticator.hasRecentMessage(member, nowNs)) {
            final String claimed = PeerAuthenticator.endpointOf(buffer, offset);
            linkNonMember(member, claimed);
            final boolean isElsewhere = claimed != null && !channels.isSharedMemory() && !claimed.equals(channels.endpoint(member));
            claimedLink = isElsewhere && nonMemberLinks.isUsable(claimed) ? nonMemberLinks.linkTo(member, claimed, nowNs) : null;
        }
        if (isConnected(links.control()[member]) || isConnected(claimedLink)) {
            final int responseLength = authenticator.encodeResponse(buffer, offset, nowNs);
            sendHandshake(links.control()[member], responseLength);
            sendHandshake(claimedLink, responseLength);
        }
    }

    /** Authenticates the first fragment of a log message before reassembly, so that a rejected message takes no memory. */
    private Action onLogFragment(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        final boolean isBegin = (header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.BEGIN_FRAG_FLAG;
        if (isBegin && authenticator != null && !authenticator.verifyFirstFragment(authenticator.log(), buffer, offset, length)) {
            return Action.CONTINUE;
        }
        return assemblers.onFragment(buffer, offset, length, header);
    }

    private Action onLogMessage(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        return authenticator == null ? onMessage(ANY_MEMBER, buffer, offset, length) : verifyAndDeliver(
            authenticator.log(), buffer, offset, length, header);
    }

    private Action verifyAndDeliver(
        final AuthenticatedStream stream, final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if (!AuthenticatedStream.hasMacHeader(buffer, offset, length)) {
            if (decodeHello(buffer, offset, length)) {
                authenticator.onHelloWithoutMac(hello.from, nowNs);
            }
            return authenticator.acceptsWithoutMac(stream) ? onMessage(ANY_MEMBER, buffer, offset, length) : Action.CONTINUE;
        }
        if (!authenticator.verify(stream, buffer, offset, length, image, position, nowNs)) {
            return Action.CONTINUE;
        }
        if (stream == authenticator.control()) {
            source.admission().onMemberAuthenticated(header.sessionId());
        }
        final Action action = onMessage(
            ANY_MEMBER, buffer, offset + AuthenticatedStream.MAC_HEADER_LENGTH, length - AuthenticatedStream.MAC_HEADER_LENGTH);
        if (action == Action.ABORT) {
            stream.defer(image, position);
        } else {
            stream.accept();
        }
        return action;
    }

    /** @param sender the member that the message must be from, or {@link #ANY_MEMBER} to accept any sender. */
    private Action onMessage(final int sender, final DirectBuffer buffer, final int offset, final int length) {
        if (helloCodec.isHello(buffer, offset, length)) {
            if (!helloCodec.decode(buffer, offset, length, hello)) {
                return Action.CONTINUE;
            }
            final boolean isFromSender = sender == ANY_MEMBER || sender == hello.from;
            if (isFromSender && hello.to == selfId && hello.from != selfId && refusedMembers.admit(hello, nowNs)) {
                links.onHello(hello);
                receiver.onHello(hello);
            }
            return Action.CONTINUE;
        }
        if (!codec.decode(buffer, offset, length, message, records)) {
            return Action.CONTINUE;
        }
        if (sender != ANY_MEMBER && sender != message.from || refusedMembers.contains(message.from)) {
            refusedCount++;
            return Action.CONTINUE;
        }
        if (image != null && image.subscription() == logSubscription) {
            logImages[message.from] = image;
            logPositions[message.from] = position;
        }
        try {
            return receiver.onMessage(message, records) ? Action.CONTINUE : Action.ABORT;
        } catch (final RuntimeException ex) {
            // Rethrown by poll(). Aeron would swallow the exception, and the member would keep running after a failed log write.
            receiverFailure = ex;
            return Action.ABORT;
        }
    }

    @Override
    public long partialBytes(final int member) {
        final Image from = logImages[member];
        return from == null || from.isClosed() ? 0 : Math.max(0, from.position() - logPositions[member]);
    }

    @Override
    public boolean send(final Message out, final RecordRun run) {
        final boolean isEntries = Transport.usesLogStream(out, run);
        final PeerLink link = isEntries ? links.log()[out.to] : links.control()[out.to];
        if (link == null || link.publication() == null || refusedMembers.contains(out.to)) {
            return false;
        }
        if (!sendsClearText(out.to)) {
            codec.encodePrefix(out, run, prefix, 0);
            return tls.send(!isEntries, out.to, prefix, MessageCodec.PREFIX_LENGTH, run.buffer());
        }
        final AuthenticatedStream stream = authenticator == null || authenticator.sendsWithoutMac(
            out.to) ? null : isEntries ? authenticator.log() : authenticator.control();
        if (stream != null && !stream.loadSendKey(out.to)) {
            return false;
        }
        final ExclusivePublication publication = link.publication();
        long result = offer(publication, out, run, stream);
        if (result == Publication.ADMIN_ACTION) {
            result = offer(publication, out, run, stream);
        }
        return link.checkOffer(result);
    }

    @Override
    public boolean carriesHellos() {
        return true;
    }

    @Override
    public boolean send(final Hello out) {
        final PeerLink link = links.control()[out.to];
        if (link == null || link.publication() == null) {
            return false;
        }
        out.isReceiverSilent = links.isSilent(out.to);
        // Send the hello over TLS even while clear text is in use, because receiving it makes a migrating peer switch to TLS.
        final boolean isEncrypted = tls != null && tls.send(true, out.to, helloCodec.encoded(), helloCodec.encode(out, 0), NO_BODY);
        return sendsClearText(out.to) && link.publication() != null ? sendClearText(link, out) : isEncrypted;
    }

    private boolean sendClearText(final PeerLink link, final Hello out) {
        if (authenticator == null || authenticator.sendsWithoutMac(out.to)) {
            final int length = helloCodec.encode(out, 0);
            return link.checkOffer(link.publication().offer(helloCodec.encoded(), 0, length));
        }
        if (!authenticator.control().loadSendKey(out.to)) {
            return false;
        }
        final int length = helloCodec.encode(out, AuthenticatedStream.MAC_HEADER_LENGTH);
        authenticator.control().sign(out.to, helloCodec.encoded(), 0, length);
        return link.checkOffer(link.publication().offer(helloCodec.encoded(), 0, AuthenticatedStream.MAC_HEADER_LENGTH + length));
    }

    /**
     * Sends a Raft message. One that fits in a fragment is encoded directly into the term buffer; a longer one uses a gathering offer.
     *
     * @param stream the stream that adds the MAC, or null to send none.
     */
    private long offer(final ExclusivePublication publication, final Message out, final RecordRun run, final AuthenticatedStream stream) {
        final int messageAt = stream == null ? 0 : AuthenticatedStream.MAC_HEADER_LENGTH;
        final int prefixLength = messageAt + MessageCodec.PREFIX_LENGTH;
        final int length = prefixLength + run.length();
        if (length > publication.maxPayloadLength()) {
            if (stream != null && publication.availableWindow() <= 0 && !publication.isClosed()) {
                // Check for back pressure first, so that a long message is not hashed again on every retry.
                return Publication.BACK_PRESSURED;
            }
            codec.encodePrefix(out, run, prefix, messageAt);
            if (stream != null) {
                stream.sign(out.to, prefix, 0, MessageCodec.PREFIX_LENGTH, run.buffer(), 0, run.length());
            }
            return publication.offer(prefix, 0, prefixLength, run.buffer(), 0, run.length());
        }
        final long result = publication.tryClaim(length, claim);
        if (result > 0) {
            codec.encodePrefix(out, run, claim.buffer(), claim.offset() + messageAt);
            claim.buffer().putBytes(claim.offset() + prefixLength, run.buffer(), 0, run.length());
            if (stream != null) {
                stream.sign(out.to, claim.buffer(), claim.offset(), length - messageAt);
            }
            claim.commit();
        }
        return result;
    }

    @Override
    public boolean isListening() {
        return aeron != null;
    }

    @Override
    public long reachableMembers() {
        return links.linkedMembers();
    }

    @Override
    public TransferChannel transferChannel() {
        return transferChannel;
    }

    @Override
    public Sleeper sleeper() {
        return source.sleeper();
    }

    @Override
    public String notice() {
        final String path = source.pathFaults() == null ? "" : source.pathFaults().betweenMembers(nowNs);
        for (int id = 0; path.isEmpty() && id < Membership.MEMBERS_MAX; id++) {
            final String problem = notices.textFor(id, nowNs);
            if (problem != null && links.isSilent(id)) {
                return problem;
            }
        }
        return authenticator == null || !path.isEmpty() ? path : authenticator.notice(nowNs);
    }

    @Override
    public String refusal(final int id) {
        return notices.textFor(id, nowNs);
    }

    @Override
    public long refusedCount() {
        return refusedCount + (authenticator == null ? 0 : authenticator.refusedCount()) + (tls == null ? 0 : tls.refusedCount());
    }

    @Override
    public long droppedCount(final DropCause cause) {
        return codec.droppedCount(cause);
    }

    @Override
    public int recordsBytesMax() {
        return Math.min(BATCH_BYTES_MAX, recordBytesMax());
    }

    @Override
    public int recordBytesMax() {
        return channels.messageBytesMax() - MessageCodec.PREFIX_LENGTH - (authenticator == null ? 0 : AuthenticatedStream.MAC_HEADER_LENGTH);
    }

    /** Returns true if the links to the peer are currently connected. */
    public boolean isConnected(final int id) {
        return links.isConnected(id);
    }

    @Override
    public void close() {
        detach();
        transferChannel.close();
        controlSubscription.close();
        logSubscription.close();
    }
}
