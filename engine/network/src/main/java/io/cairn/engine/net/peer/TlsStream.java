package io.cairn.engine.net.peer;

import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.net.tls.TlsEnd;
import io.cairn.engine.net.tls.TlsFailure;
import io.cairn.engine.net.tls.TlsFrame;
import io.cairn.engine.net.tls.TlsPeer;
import io.cairn.engine.net.tls.TlsSession;
import io.cairn.engine.raft.Membership;
import org.agrona.DirectBuffer;

import java.util.concurrent.TimeUnit;

/**
 * The settings that the TLS senders and receiver of one of a member's three streams share.
 *
 * @param id {@link #CONTROL}, {@link #LOG} or {@link #SNAPSHOTS}.
 * @param endpoint this member's HOST:PORT, or empty if it has none.
 * @param isSharedMemory true if members have no host names to verify.
 * @param wakeOwner wakes the thread that owns the stream.
 */
record TlsStream(int id, int selfId, String endpoint, boolean isSharedMemory, MemberTls tls, PeerNotices notices, Runnable wakeOwner) {
    static final int CONTROL = 1;
    static final int LOG = 2;
    static final int SNAPSHOTS = 3;
    /** A handshake that takes longer than this is abandoned. */
    static final long HANDSHAKE_NS = TimeUnit.SECONDS.toNanos(5);

    TlsStream withId(final int newId, final Runnable newWakeOwner) {
        return new TlsStream(newId, selfId, endpoint, isSharedMemory, tls, notices, newWakeOwner);
    }

    TlsSession newSession(final TlsEnd end, final int member, final String memberEndpoint, final TlsFrame frames) {
        final TlsPeer peer = TlsPeer.member(Integer.toString(member), isSharedMemory ? null : memberEndpoint);
        return new TlsSession(tls.service(), end, peer, frames, TlsSession.MESSAGE_BYTES_MAX, wakeOwner);
    }

    /** Logs a failure that an operator must fix. The failure also appears in this member's status while the peer is silent. */
    void report(final int member, final TlsFailure failure, final long nowNs) {
        if (failure.needsAttention()) {
            tls.refusals().refuse(failure.text());
            notices.set(member, failure.text(), nowNs);
        }
    }

    /** Returns true if the frame claims to come from another member and is addressed to this one. */
    boolean isAddressed(final DirectBuffer buffer, final int offset) {
        final int from = TlsFrame.from(buffer, offset);
        return from < Membership.MEMBERS_MAX && from != selfId && TlsFrame.to(buffer, offset) == selfId;
    }
}
