package io.cairn.engine.net.peer;

import io.aeron.Image;
import io.cairn.engine.net.auth.AdmissionControl;
import io.cairn.engine.net.tls.FrameSink;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.raft.Membership;
import org.agrona.DirectBuffer;

import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Runs TLS between this member and the others: the sessions of the control and log streams, and the return frames (receiver to sender) of all three
 * streams. It also decides which members still get clear text while a cluster migrates to TLS.
 *
 * <p>Owned by the Sequencer thread. Any thread may call {@link #sendsClearText}.
 */
final class PeerTls {
    /** A member counts as silent after this long, which is eight hello intervals. */
    private static final long SILENCE_NS = TimeUnit.SECONDS.toNanos(2);

    /** Receives decrypted messages from other members. */
    @FunctionalInterface
    interface Handler {
        /** Handles one message. Returns false to have it redelivered later. */
        boolean onMessage(int member, DirectBuffer buffer, int length);
    }

    private final TlsStream control;
    private final PeerLinks links;
    private final AdmissionControl admission;
    private final Handler handler;
    private final NonMemberLinks nonMemberLinks;
    private final TlsSender[] controlSenders = new TlsSender[Membership.MEMBERS_MAX];
    private final TlsSender[] logSenders = new TlsSender[Membership.MEMBERS_MAX];
    private final TlsReceiver controlReceiver;
    private final TlsReceiver logReceiver;
    private final TransferTls transfers;
    /** For each member: when its last TLS message arrived, when it last sent OPEN, and the Aeron session on which it authenticated. */
    private final long[] lastMessageNs = new long[Membership.MEMBERS_MAX];
    private final long[] openedNs = new long[Membership.MEMBERS_MAX];
    private final int[] aeronSessionIds = new int[Membership.MEMBERS_MAX];
    private final String[] endpoints = new String[Membership.MEMBERS_MAX];
    /** Bit sets of members: those whose senders were polled in the last cycle, and those whose control session was ready then. */
    private long polledMembers;
    private long readyMembers;
    /** Bit set of the silent members that claim another address, and whose last handshake was tried at the configured one. */
    private long triedAsConfigured;
    private boolean isListCurrent;
    private volatile long encrypted;
    private long nowNs;

    PeerTls(
        final TlsStream control, final PeerLinks links, final NonMemberLinks nonMemberLinks, final AdmissionControl admission, final Handler handler,
        final long nowNs) {
        this.control = control;
        this.links = links;
        this.admission = admission;
        this.handler = handler;
        this.nowNs = nowNs;
        this.nonMemberLinks = nonMemberLinks;
        final TlsStream log = control.withId(TlsStream.LOG, control.wakeOwner());
        Arrays.setAll(controlSenders, member -> new TlsSender(control, member));
        Arrays.setAll(logSenders, member -> new TlsSender(log, member));
        controlReceiver = new TlsReceiver(control, new Members(true));
        logReceiver = new TlsReceiver(log, new Members(false));
        transfers = new TransferTls(control);
        Arrays.fill(lastMessageNs, nowNs - SILENCE_NS);
        Arrays.fill(openedNs, nowNs);
    }

    /** See {@link Transport#setListCurrent}. */
    void setListCurrent(final boolean isCurrent) {
        isListCurrent = isCurrent;
    }

    TransferTls transfers() {
        return transfers;
    }

    /** Opens sessions and sends pending ciphertext. Returns the amount of work done. */
    int doWork(final long timeNs) {
        nowNs = timeNs;
        int work = transfers.sendReturnFrames(links.control());
        long readyNow = 0;
        long heard = 0;
        for (long rest = links.linkedMembers() | polledMembers; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            publishEndpoint(id);
            work += doWork(controlSenders[id], links.control()[id]);
            readyNow |= controlSenders[id].isReady() ? 1L << id : 0;
            heard |= nowNs - lastMessageNs[id] < SILENCE_NS ? 1L << id : 0;
            if ((readyMembers & ~readyNow & 1L << id) != 0) {
                // The control session has ended, so restart the log session too. A follower's log stream is idle, so it would otherwise learn only
                // after the next election that the peer has lost that session.
                logSenders[id].restart(nowNs);
            }
            work += doWork(logSenders[id], links.log()[id]);
        }
        if ((readyNow & heard) != encrypted || polledMembers != links.linkedMembers()) {
            encrypted = readyNow & heard;
            control.tls().clearTextMembers(Long.bitCount(links.linkedMembers() & ~encrypted));
        }
        polledMembers = links.linkedMembers();
        readyMembers = readyNow;
        return work;
    }

    private int doWork(final TlsSender sender, final PeerLink link) {
        return sender.doWork(link == null ? null : link.publication(), link, nowNs);
    }

    private void publishEndpoint(final int id) {
        final String endpoint = links.control()[id] == null ? null : Objects.requireNonNullElse(links.channels().endpoint(id), "");
        if (!Objects.equals(endpoint, endpoints[id])) {
            endpoints[id] = endpoint;
            transfers.endpoint(id, endpoint);
        }
    }

    /** Advances inbound handshakes and redelivers declined messages. Returns the amount of work done. */
    int poll() {
        return controlReceiver.doWork(nowNs) + logReceiver.doWork(nowNs);
    }

    /** Handles a TLS frame from the control or log stream. Returns false if Aeron must redeliver the frame. */
    boolean onFrame(final boolean isControl, final DirectBuffer buffer, final int offset, final int length, final Image image) {
        if (!TlsFrame.has(buffer, offset, TlsFrame.RETURN)) {
            if (TlsFrame.kind(buffer, offset) == TlsFrame.OPEN && control.isAddressed(buffer, offset)) {
                openedNs[TlsFrame.from(buffer, offset)] = nowNs;
            }
            return (isControl ? controlReceiver : logReceiver).onFrame(buffer, offset, length, image, nowNs);
        }
        if (isControl && control.isAddressed(buffer, offset) && endpoints[TlsFrame.from(buffer, offset)] != null) {
            onReturnFrame(TlsFrame.from(buffer, offset), buffer, offset, length, image);
        }
        return true;
    }

    /**
     * Routes a return frame to its sender. TLS session ids are visible on the wire, so while a member is active, only the Aeron image on which it
     * authenticated may affect the sessions to it.
     */
    private void onReturnFrame(final int member, final DirectBuffer buffer, final int offset, final int length, final Image image) {
        if (controlSenders[member].isReady() && nowNs - lastMessageNs[member] < SILENCE_NS && image.sessionId() != aeronSessionIds[member]) {
            return;
        }
        switch (TlsFrame.stream(buffer, offset)) {
            case TlsStream.CONTROL -> controlSenders[member].onReturnFrame(buffer, offset, length, endpoints[member], nowNs);
            case TlsStream.LOG -> logSenders[member].onReturnFrame(buffer, offset, length, endpoints[member], nowNs);
            default -> transfers.onReturnFrame(buffer, offset, length);
        }
    }

    /**
     * Reports that clear text was refused from a peer that claims the member's id. Stays quiet if the member recently tried TLS, because a member in
     * {@code accept} mode sends clear text until its session is open.
     */
    void onClearText(final int member) {
        if (nowNs - openedNs[member] > SILENCE_NS && nowNs - lastMessageNs[member] > SILENCE_NS && !control.notices().isFresh(member, nowNs)) {
            final String text = "member " + member + " does not use TLS and is ignored: start it with --cacert, --cert and --key, or this member " +
                "with tls.mode=accept";
            control.notices().set(member, text, nowNs);
            control.tls().refusals().refuse(text);
        }
    }

    /**
     * Returns true if messages to the member go without TLS. In {@code accept} mode they do until TLS works in both directions, and again if the peer
     * falls silent over TLS, because it may have restarted without certificates.
     */
    boolean sendsClearText(final int member) {
        return !control.tls().isRequired() && (encrypted & 1L << member) == 0;
    }

    /** Encrypts and sends a message. Returns false if the session is not ready or is back pressured. */
    boolean send(final boolean isControl, final int member, final DirectBuffer prefix, final int prefixLength, final DirectBuffer body) {
        final PeerLink link = (isControl ? links.control() : links.log())[member];
        final TlsSender sender = (isControl ? controlSenders : logSenders)[member];
        return sender.send(link.publication(), link, prefix, prefixLength, body, 0, body.capacity());
    }

    long refusedCount() {
        return controlReceiver.refusedCount() + logReceiver.refusedCount() + transfers.receiver().refusedCount();
    }

    /** Ends all inbound sessions, after the media driver has failed or the transport has closed. */
    void clear() {
        controlReceiver.clear();
        logReceiver.clear();
    }

    /** Connects a {@link TlsReceiver} to this member's links. Only the control port admits peers that are not linked yet. */
    private final class Members implements TlsReceiver.Members {
        private final boolean isControl;

        private Members(final boolean isControl) {
            this.isControl = isControl;
        }

        @Override
        public String endpointOf(final int member, final String claimed) {
            final boolean usesClaim = isControl && (!links.isConfigured(member) || triesClaimedAddress(member, claimed));
            if (!usesClaim) {
                return endpoints[member];
            }
            return nonMemberLinks.isUsable(claimed) ? claimed : null;
        }

        @Override
        public boolean isListedElsewhere(final int member, final String endpoint) {
            return isListCurrent && !control.isSharedMemory() && links.isConfigured(member) && !endpoint.equals(links.channels().endpoint(member));
        }

        /**
         * While this member's list may be out of date, handshakes with a silent member that claims another address alternate between the two
         * addresses. It may have moved, or it may know itself by an address that does not work from here.
         */
        private boolean triesClaimedAddress(final int member, final String claimed) {
            if (isListCurrent || control.isSharedMemory() || nowNs - lastMessageNs[member] < SILENCE_NS || claimed.equals(endpoints[member])) {
                return false;
            }
            triedAsConfigured ^= 1L << member;
            return (triedAsConfigured & 1L << member) == 0;
        }

        @Override
        public FrameSink returnPath(final int member, final String endpoint) {
            final PeerLink link = returnLink(member, endpoint);
            return link != null && link.isConnected() ? link : null;
        }

        private PeerLink returnLink(final int member, final String endpoint) {
            if (endpoint == null || isLinkedAt(member, endpoint)) {
                return links.control()[member];
            }
            return isControl ? nonMemberLinks.linkTo(member, endpoint, nowNs) : null;
        }

        private boolean isLinkedAt(final int member, final String endpoint) {
            return control.isSharedMemory() && endpoints[member] != null || endpoint.equals(endpoints[member]);
        }

        @Override
        public void onAuthenticated(final int member, final String endpoint, final int aeronSessionId) {
            if (isControl) {
                lastMessageNs[member] = nowNs;
                triedAsConfigured &= ~(1L << member);
                aeronSessionIds[member] = aeronSessionId;
                admission.onMemberAuthenticated(aeronSessionId);
                links.linkNonMember(member, endpoint);
                publishEndpoint(member);
                controlSenders[member].onMemberUp(nowNs);
            }
            logSenders[member].onMemberUp(nowNs);
        }

        @Override
        public boolean onMessage(final int member, final DirectBuffer buffer, final int length) {
            lastMessageNs[member] = nowNs;
            return handler.onMessage(member, buffer, length);
        }
    }
}
