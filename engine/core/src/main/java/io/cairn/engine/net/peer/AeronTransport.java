package io.cairn.engine.net.peer;

import io.aeron.Aeron;
import io.aeron.ControlledFragmentAssembler;
import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.exceptions.AeronException;
import io.aeron.logbuffer.BufferClaim;
import io.aeron.logbuffer.ControlledFragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.cairn.engine.cluster.membership.Hello;
import io.cairn.engine.net.auth.AuthenticatedStream;
import io.cairn.engine.net.auth.PeerAuthenticator;
import io.cairn.engine.net.driver.AeronSource;
import io.cairn.engine.net.driver.Sleeper;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Members over Aeron: to every peer two exclusive unicast publications, one for what is short and waits for nobody, one for AppendEntries; for this
 * member two subscriptions. AppendEntries and heartbeats share a stream, so that a heartbeat never overtakes the entries before it.
 *
 * <p>Whoever is not connected or has no room is passed over: the core keeps what is due and it is tried again in a later cycle. Images come and go;
 * what is lost with one is found by the core, which checks term, previous index and checksums of every message.
 *
 * <p>Where the cluster has a secret every message stands behind a seal ({@link PeerAuthenticator}), and what is not sealed as it should be is
 * dropped, which to the core is a loss like any other. Without one the bytes are those of {@link MessageCodec} and {@link HelloCodec} alone.
 *
 * <p>Owner: the Sequencer's thread, which also runs the client's conductor, and the driver where it is an invoked one.
 */
public final class AeronTransport implements Transport {
    private static final int LOG_FRAGMENTS_SHARE = 2;
    /** One takes one datagram from each socket, however many wait: without further turns acknowledgements pile up. */
    private static final int DRIVER_TURNS = 4;
    private static final int ASSEMBLED_LENGTH_MIN = 1 << 16;
    /** A follower hears its leader only when a message is complete, so on a slow path a batch must arrive well within an election timeout. */
    private static final int BATCH_BYTES_MAX = 64 << 10;
    private static final long LOOK_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** Eight introductions. */
    private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(2);

    private final AeronSource source;
    private final NanoClock clock;
    private final MessageCodec codec;
    private final int selfId;
    private final TransportChannels channels;
    private final PeerLink[] controlLinks = new PeerLink[Membership.MEMBERS_MAX];
    private final PeerLink[] logLinks = new PeerLink[Membership.MEMBERS_MAX];
    private final AeronTransferChannel transferChannel;
    private final ControlledFragmentAssembler assembler;
    private final BufferClaim claim = new BufferClaim();
    /** Null where members prove nothing to each other. */
    private final PeerAuthenticator guard;
    private final UnsafeBuffer prefix = new UnsafeBuffer(new byte[AuthenticatedStream.SEAL_LENGTH + MessageCodec.PREFIX_LENGTH]);
    private final Message message = new Message();
    private final RecordRun records = new RecordRun();
    private final ControlledFragmentHandler controlHandler;
    private final ControlledFragmentHandler logHandler;
    private final HelloCodec introductionCodec = new HelloCodec();
    private final Hello introduction = new Hello();
    /** Where the links of a member lead, and the endpoint that this place was found by. */
    private final String[] linkedTo = new String[Membership.MEMBERS_MAX];
    private final String[] linkedAs = new String[Membership.MEMBERS_MAX];
    /** When each member last introduced itself, and when it last did so without saying that it does not hear this one. */
    private final long[] heardNs = new long[Membership.MEMBERS_MAX];
    private final long[] reachedNs = new long[Membership.MEMBERS_MAX];
    private long lookedNs;
    private long nowNs;
    private Aeron aeron;
    /** Where the fragment came from that is being looked at. */
    private Object image;
    private long position;
    private Subscription controlSubscription;
    private Subscription logSubscription;
    private Receiver receiver;
    private RuntimeException receiverFailure;
    private long linked;
    private long members;
    private long guests;

    /**
     * @param source   of the client whose conductor is invoked by this transport, closed by its owner.
     * @param codec    of this cluster.
     * @param selfId   this member.
     * @param channels where members are.
     * @param guard    seals and judges messages; null where members prove nothing to each other.
     */
    public AeronTransport(
        final AeronSource source, final MessageCodec codec, final int selfId, final TransportChannels channels, final PeerAuthenticator guard) {
        this(source, codec, selfId, channels, guard, SystemNanoClock.INSTANCE);
    }

    AeronTransport(
        final AeronSource source,
        final MessageCodec codec,
        final int selfId,
        final TransportChannels channels,
        final PeerAuthenticator guard,
        final NanoClock clock) {
        this.source = source;
        this.codec = codec;
        this.selfId = selfId;
        this.channels = channels;
        this.clock = clock;
        this.guard = guard;
        nowNs = clock.nanoTime();
        Arrays.fill(heardNs, nowNs);
        Arrays.fill(reachedNs, nowNs);
        lookedNs = nowNs;
        transferChannel = new AeronTransferChannel(channels, selfId, guard);
        final ControlledFragmentHandler plain = this::onFragment;
        assembler = new ControlledFragmentAssembler(guard == null ? plain : this::onLogMessage, ASSEMBLED_LENGTH_MIN, true);
        controlHandler = guard == null ? plain : this::onControlFragment;
        logHandler = guard == null ? assembler : this::onLogFragment;
        listen();
    }

    private void listen() {
        controlSubscription = source.subscribe(channels.controlOf(selfId), channels.controlStreamOf(selfId));
        logSubscription = source.subscribe(channels.logOf(selfId), channels.logStreamOf(selfId));
        transferChannel.listen(source);
        aeron = source.current();
    }

    /**
     * With a driver all that went through it is gone: links, subscriptions, what was on its way. Peers find what they lack as after any other loss.
     *
     * @return false while there is no driver.
     */
    private boolean isOnline() {
        final Aeron now = source.current();
        if (now != aeron) {
            link(0);
            assembler.clear();
            transferChannel.forget();
            aeron = null;
            if (now != null) {
                listenAgain();
            }
        }
        return aeron != null;
    }

    private void listenAgain() {
        try {
            listen();
            link(members | guests);
        } catch (final AeronException ex) {
            // The source knows, and has another client later.
            transferChannel.forget();
        }
    }

    @Override
    public void reach(final ClusterConfiguration configuration) {
        if (configuration.clusterId() != 0) {
            codec.clusterId(configuration.clusterId());
        }
        long wanted = 0;
        for (long rest = configuration.membership().members() & ~(1L << selfId); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (isReachable(id, configuration.endpoint(id))) {
                wanted |= 1L << id;
            }
        }
        members = wanted;
        relink();
    }

    /** Without a driver it waits until there is one. */
    private void relink() {
        if (aeron != null) {
            link(members | guests);
        }
    }

    @Override
    public void meet(final int id, final String endpoint) {
        final long bit = 1L << id;
        if (id == selfId || (members & bit) != 0) {
            return;
        }
        final String place = endpoint == null || endpoint.isEmpty() ? null : endpoint;
        if ((guests & bit) != 0 && (place == null || place.equals(channels.endpoint(id)))) {
            return;
        }
        if (isReachable(id, place)) {
            guests |= bit;
            relink();
        }
    }

    /** What a stranger says of itself may be nonsense, and so may what somebody was told to say of a member. */
    private boolean isReachable(final int id, final String endpoint) {
        try {
            return channels.endpoint(id, endpoint);
        } catch (final IllegalArgumentException ex) {
            return false;
        }
    }

    @Override
    public void belong(final long clusterId) {
        codec.clusterId(clusterId);
    }

    /** @return identity of the cluster; 0 where it is not known yet. The Sequencer's thread. */
    public long clusterId() {
        return codec.clusterId();
    }

    private void link(final long wanted) {
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            final long bit = 1L << id;
            final String place = (wanted & bit) == 0 ? null : placeOf(id);
            if ((linked & bit) != 0 && !linkedTo[id].equals(place)) {
                controlLinks[id].close();
                logLinks[id].close();
                controlLinks[id] = null;
                logLinks[id] = null;
                transferChannel.unlink(id);
                linked &= ~bit;
            }
            if (place != null && (linked & bit) == 0) {
                linkedTo[id] = place;
                linkedAs[id] = channels.endpoint(id);
                controlLinks[id] = new PeerLink(aeron, channels.controlOf(id), channels.controlStreamOf(id));
                logLinks[id] = new PeerLink(aeron, channels.logOf(id), channels.logStreamOf(id));
                linked |= bit;
            }
        }
    }

    /**
     * A member that is reached stays where it is, whatever a name server says; the address of one that is not is looked up again and again. A
     * connected link proves too little, since another member may listen at that address now.
     */
    private String placeOf(final int id) {
        final boolean isReached = isConnected(id) && nowNs - reachedNs[id] < SILENCE_NS;
        return isReached && Objects.equals(linkedAs[id], channels.endpoint(id)) ? linkedTo[id] : channels.place(id);
    }

    /** Names are looked up elsewhere, and hosts come back at other addresses. */
    private void lookForMoved() {
        if (nowNs - lookedNs > LOOK_NS) {
            lookedNs = nowNs;
            link(members | guests);
        }
    }

    @Override
    public int doWork() {
        int work = source.invoke(DRIVER_TURNS);
        if (!isOnline()) {
            return work;
        }
        nowNs = clock.nanoTime();
        lookForMoved();
        for (long rest = linked; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            work += controlLinks[id].doWork(nowNs) + logLinks[id].doWork(nowNs);
            if (guard != null && controlLinks[id].isConnected()) {
                work += say(id, guard.ask(id, nowNs));
            }
        }
        return work + transferChannel.doWork(linked, nowNs);
    }

    @Override
    public int poll(final Receiver to, final int limit) {
        if (aeron == null) {
            return 0;
        }
        receiver = to;
        final int work = controlSubscription.controlledPoll(controlHandler, limit) +
            logSubscription.controlledPoll(logHandler, limit / LOG_FRAGMENTS_SHARE);
        if (receiverFailure != null) {
            throw receiverFailure;
        }
        return work;
    }

    /** @return 1 where there was something to say. */
    private int say(final int member, final int length) {
        if (length == 0) {
            return 0;
        }
        final PeerLink link = controlLinks[member];
        link.isTaken(link.publication().offer(guard.encoded(), 0, length));
        return 1;
    }

    private ControlledFragmentHandler.Action onControlFragment(
        final DirectBuffer buffer, final int offset, final int length, final Header header) {
        image = header.context();
        position = header.position();
        if (PeerAuthenticator.isHandshake(buffer, offset, length)) {
            onHandshake(buffer, offset, length);
            return ControlledFragmentHandler.Action.CONTINUE;
        }
        return onGuarded(guard.control(), buffer, offset, length, header);
    }

    /** Whoever asks must be reached to be answered, and may be one that this member has not heard of. One that is heard is where it is. */
    private void onHandshake(final DirectBuffer buffer, final int offset, final int length) {
        final int member = guard.hear(buffer, offset, length, nowNs);
        if (member < 0) {
            return;
        }
        if (!guard.isHeard(member, nowNs)) {
            meet(member, PeerAuthenticator.endpointOf(buffer, offset));
        }
        if (controlLinks[member] != null && controlLinks[member].isConnected()) {
            say(member, guard.answer(buffer, offset, nowNs));
        }
    }

    /** Before anything is put together. */
    private ControlledFragmentHandler.Action onLogFragment(
        final DirectBuffer buffer, final int offset, final int length, final Header header) {
        image = header.context();
        position = header.position();
        final boolean isBegin = (header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.BEGIN_FRAG_FLAG;
        if (isBegin && !guard.begins(guard.log(), buffer, offset, length)) {
            return ControlledFragmentHandler.Action.CONTINUE;
        }
        return assembler.onFragment(buffer, offset, length, header);
    }

    private ControlledFragmentHandler.Action onLogMessage(
        final DirectBuffer buffer, final int offset, final int length, final Header header) {
        return onGuarded(guard.log(), buffer, offset, length, header);
    }

    private ControlledFragmentHandler.Action onGuarded(
        final AuthenticatedStream stream, final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if (!AuthenticatedStream.isSealed(buffer, offset, length)) {
            if (introductionCodec.isIntroduction(buffer, offset, length) && introductionCodec.decode(buffer, offset, length, introduction)) {
                guard.onPlain(introduction.from, nowNs);
            }
            return guard.takesPlain(stream) ? onFragment(buffer, offset, length, header) : ControlledFragmentHandler.Action.CONTINUE;
        }
        if (!guard.isGood(stream, buffer, offset, length, image, position, nowNs)) {
            return ControlledFragmentHandler.Action.CONTINUE;
        }
        if (stream == guard.control()) {
            source.gate().onMemberProven(header.sessionId());
        }
        final ControlledFragmentHandler.Action action =
            onFragment(buffer, offset + AuthenticatedStream.SEAL_LENGTH, length - AuthenticatedStream.SEAL_LENGTH, header);
        if (action == ControlledFragmentHandler.Action.ABORT) {
            stream.hold(image, position);
        } else {
            stream.take();
        }
        return action;
    }

    private ControlledFragmentHandler.Action onFragment(
        final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if (introductionCodec.isIntroduction(buffer, offset, length)) {
            if (introductionCodec.decode(buffer, offset, length, introduction) && introduction.to == selfId && introduction.from != selfId) {
                heardNs[introduction.from] = nowNs;
                reachedNs[introduction.from] = introduction.isUnheard ? reachedNs[introduction.from] : nowNs;
                receiver.onIntroduction(introduction);
            }
            return ControlledFragmentHandler.Action.CONTINUE;
        }
        if (!codec.decode(buffer, offset, length, message, records)) {
            return ControlledFragmentHandler.Action.CONTINUE;
        }
        try {
            return receiver.onMessage(message, records) ? ControlledFragmentHandler.Action.CONTINUE : ControlledFragmentHandler.Action.ABORT;
        } catch (final RuntimeException ex) {
            // Aeron would keep it to itself, and the member go on behind a log that it could not write.
            receiverFailure = ex;
            return ControlledFragmentHandler.Action.ABORT;
        }
    }

    @Override
    public boolean send(final Message out, final RecordRun run) {
        final boolean isEntries = out.type == Message.APPEND || run.length() > 0;
        final PeerLink link = isEntries ? logLinks[out.to] : controlLinks[out.to];
        if (link == null || link.publication() == null) {
            return false;
        }
        final AuthenticatedStream stream = guard == null || guard.sendsPlain(out.to) ? null : isEntries ? guard.log() : guard.control();
        if (stream != null && !stream.isKeyed(out.to)) {
            return false;
        }
        final ExclusivePublication publication = link.publication();
        long result = offer(publication, out, run, stream);
        if (result == Publication.ADMIN_ACTION) {
            result = offer(publication, out, run, stream);
        }
        return link.isTaken(result);
    }

    @Override
    public boolean introduces() {
        return true;
    }

    @Override
    public boolean send(final Hello out) {
        final PeerLink link = controlLinks[out.to];
        if (link == null || link.publication() == null) {
            return false;
        }
        out.isUnheard = nowNs - heardNs[out.to] >= SILENCE_NS;
        if (guard == null || guard.sendsPlain(out.to)) {
            final int length = introductionCodec.encode(out, 0);
            return link.isTaken(link.publication().offer(introductionCodec.encoded(), 0, length));
        }
        if (!guard.control().isKeyed(out.to)) {
            return false;
        }
        final int length = introductionCodec.encode(out, AuthenticatedStream.SEAL_LENGTH);
        guard.control().seal(out.to, introductionCodec.encoded(), 0, length);
        return link.isTaken(link.publication().offer(introductionCodec.encoded(), 0, AuthenticatedStream.SEAL_LENGTH + length));
    }

    /**
     * What fits a fragment is copied once, into the term; more is gathered by the publication.
     *
     * @param stream that seals it; null for none.
     */
    private long offer(final ExclusivePublication publication, final Message out, final RecordRun run, final AuthenticatedStream stream) {
        final int messageAt = stream == null ? 0 : AuthenticatedStream.SEAL_LENGTH;
        final int prefixLength = messageAt + MessageCodec.PREFIX_LENGTH;
        final int length = prefixLength + run.length();
        if (length > publication.maxPayloadLength()) {
            if (stream != null && publication.availableWindow() <= 0 && !publication.isClosed()) {
                // Nothing is hashed in vain, again and again.
                return Publication.BACK_PRESSURED;
            }
            codec.encodePrefix(out, run, prefix, messageAt);
            if (stream != null) {
                stream.seal(out.to, prefix, 0, MessageCodec.PREFIX_LENGTH, run.buffer(), 0, run.length());
            }
            return publication.offer(prefix, 0, prefixLength, run.buffer(), 0, run.length());
        }
        final long result = publication.tryClaim(length, claim);
        if (result > 0) {
            codec.encodePrefix(out, run, claim.buffer(), claim.offset() + messageAt);
            claim.buffer().putBytes(claim.offset() + prefixLength, run.buffer(), 0, run.length());
            if (stream != null) {
                stream.seal(out.to, claim.buffer(), claim.offset(), length - messageAt);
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
    public long reachable() {
        return linked;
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
        return guard == null || !path.isEmpty() ? path : guard.notice(nowNs);
    }

    @Override
    public long refusedCount() {
        return guard == null ? 0 : guard.refusedCount();
    }

    @Override
    public int recordsBytesMax() {
        return Math.min(BATCH_BYTES_MAX, recordBytesMax());
    }

    @Override
    public int recordBytesMax() {
        return channels.messageBytesMax() - MessageCodec.PREFIX_LENGTH - (guard == null ? 0 : AuthenticatedStream.SEAL_LENGTH);
    }

    /**
     * @param id of a peer.
     * @return true when it can be reached, as far as is known.
     */
    public boolean isConnected(final int id) {
        return logLinks[id] != null && logLinks[id].isConnected() && controlLinks[id].isConnected();
    }

    @Override
    public void close() {
        link(0);
        transferChannel.close();
        controlSubscription.close();
        logSubscription.close();
    }
}
