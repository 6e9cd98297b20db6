package io.cairn.engine.net.peer;

import io.cairn.engine.net.ProtocolVersion;
import io.cairn.engine.net.tls.RefusalLog;

/**
 * The members whose latest hello shows a {@link ProtocolVersion} that this one does not serve. No Raft message goes to them, and none of theirs is
 * delivered. They still get hellos, because a member that is upgraded on an empty directory knows no other way back. Owned by the Sequencer thread.
 */
final class RefusedMembers {
    private final PeerNotices notices;
    private final RefusalLog log;
    private long members;

    RefusedMembers(final PeerNotices notices, final RefusalLog log) {
        this.notices = notices;
        this.log = log;
    }

    /** Judges a member by its hello, and reports a refusal. Returns true if the member is admitted. */
    boolean admit(final Hello hello, final long nowNs) {
        if (ProtocolVersion.isServed(hello.protocolVersion)) {
            members &= ~(1L << hello.from);
            return true;
        }
        if (!contains(hello.from) || !notices.isFresh(hello.from, nowNs)) {
            final String text = "member " + hello.from + " runs a release that is too old for this member: upgrade through the previous release " +
                "first, or stop all members and upgrade them together";
            notices.set(hello.from, text, nowNs);
            log.refuse(text);
        }
        members |= 1L << hello.from;
        return false;
    }

    boolean contains(final int id) {
        return (members & 1L << id) != 0;
    }
}
