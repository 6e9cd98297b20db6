package io.cairn.engine.net.peer;

import io.cairn.engine.raft.Membership;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;

/** Holds the latest reason why each member was refused. A reason expires unless it recurs. Thread-safe. */
final class PeerNotices {
    private static final long LIFETIME_NS = TimeUnit.SECONDS.toNanos(4);

    private record Notice(String text, long setNs) {
    }

    private final AtomicReferenceArray<Notice> notices = new AtomicReferenceArray<>(Membership.MEMBERS_MAX);

    void set(final int member, final String text, final long nowNs) {
        notices.set(member, new Notice(text, nowNs));
    }

    /** Returns true if a reason for the member was set recently, so that a repeat need not be reported. */
    boolean isFresh(final int member, final long nowNs) {
        final Notice notice = notices.get(member);
        return notice != null && nowNs - notice.setNs < LIFETIME_NS / 2;
    }

    /** Returns why the member was refused, or null if there is no current reason. */
    String textFor(final int member, final long nowNs) {
        final Notice notice = notices.get(member);
        return notice != null && nowNs - notice.setNs < LIFETIME_NS ? notice.text : null;
    }
}
