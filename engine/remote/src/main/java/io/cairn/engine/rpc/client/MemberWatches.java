package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.client.WatchRefusals.Cause;
import io.cairn.engine.rpc.client.WatchRefusals.Refusal;
import io.cairn.engine.rpc.protocol.ChangesReply;
import io.cairn.engine.rpc.protocol.ChangesRequest;
import io.cairn.engine.rpc.protocol.Compatibility;
import io.cairn.engine.rpc.protocol.KeyFilter;
import org.agrona.DirectBuffer;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Serves all of a client's watches that read from one member, over two subchannels. Watches that are up to date share one long poll, which stands
 * while the member pushes replies. The others take turns on the second subchannel, where watches at nearby indexes also share a request. So a slow
 * or lagging watch never delays an up-to-date one, and the member reads each new entry once per client. Owned by the client's network thread.
 *
 * <p>A watch that has just caught up is not part of the outstanding long poll. Until the next one starts, it uses short polls on the second
 * subchannel. A watch whose buffer has no room for a pushed reply leaves the long poll at once.
 */
final class MemberWatches {
    private static final int TAIL_WAIT_MS = 500;
    private static final int JOINING_WAIT_MS = 20;
    /** A catch-up request includes the watches that are at most this many entries ahead of its start index. */
    private static final long SHARED_ENTRIES = 4_096;

    private final WatchNetwork network;
    private final Watches watches;
    private final String target;
    private final Request tail = new Request();
    private final Request catchUp = new Request();
    /** The history in which the member has accepted a key filter, which shows that its commands or events have keys; 0 if there is none. */
    private long keyedHistoryId;
    /** True if that filter was for events. A member accepts only one of the two kinds. */
    private boolean isKeyedByEvents;
    private long round;
    private boolean hasWatches = true;

    MemberWatches(final WatchNetwork network, final Watches watches, final String target) {
        this.network = network;
        this.watches = watches;
        this.target = target;
    }

    String target() {
        return target;
    }

    boolean isUnused() {
        return !hasWatches && tail.group == null && catchUp.group == null;
    }

    /** Starts a long poll and a catch-up request, if they are needed and not already outstanding. */
    void schedule(final long nowNs) {
        final List<ChangeFeed> feeds = watches.feedsOf(this);
        hasWatches = !feeds.isEmpty();
        if (tail.group == null) {
            final List<ChangeFeed> current = feeds.stream().filter(feed -> feed.isCaughtUp && feed.hasBufferSpace()).toList();
            if (!current.isEmpty()) {
                current.forEach(feed -> feed.isInLongPoll = true);
                tail.begin(current, TAIL_WAIT_MS, nowNs);
            }
        }
        if (catchUp.group == null) {
            final List<ChangeFeed> others = feeds.stream().filter(feed -> feed.isStarted() && !feed.isInLongPoll && feed.hasBufferSpace()).toList();
            if (!others.isEmpty()) {
                catchUp.begin(nextGroup(others), others.stream().allMatch(feed -> feed.isCaughtUp) ? JOINING_WAIT_MS : 0, nowNs);
            } else if (feeds.stream().anyMatch(feed -> feed.historyId() == 0)) {
                // Connect even without a request, to bind a watch that has not been polled yet to the history in which it was subscribed.
                catchUp.begin(List.of(), 0, nowNs);
            }
        }
    }

    /** Returns the watch that has waited longest, together with those that can share its request. */
    private List<ChangeFeed> nextGroup(final List<ChangeFeed> feeds) {
        final ChangeFeed first = Collections.min(
            feeds, Comparator.<ChangeFeed>comparingLong(feed -> feed.lastServedRound).thenComparing(ChangeFeed::nextIndex));
        final List<ChangeFeed> group = !mayShare(first) ? List.of(first) : feeds.stream()
            .filter(feed -> mayShare(feed) && feed.nextIndex() >= first.nextIndex() && feed.nextIndex() - first.nextIndex() <= SHARED_ENTRIES)
            .toList();
        round++;
        // A watch that is further ahead may gain nothing from this request, so it keeps its place in the queue.
        group.stream().filter(feed -> feed.nextIndex() == first.nextIndex()).forEach(feed -> feed.lastServedRound = round);
        return group;
    }

    private boolean mayShare(final ChangeFeed feed) {
        if (feed.needsOwnRequest || feed.wantsPosition()) {
            return false;
        }
        if (!feed.filter().isSelective()) {
            return true;
        }
        final boolean isKindAccepted = keyedHistoryId != 0 && feed.filter().isForEvents() == isKeyedByEvents;
        return isKindAccepted && (feed.historyId() == 0 || feed.historyId() == keyedHistoryId);
    }

    /** Delivers one slice of each pending reply to the watches. Returns the amount of work done. */
    int deliver() {
        return tail.deliver() + catchUp.deliver();
    }

    /** Binds new watches to the member's history, and moves away those that must not read from this member. */
    private void checkHistory(final WatchNetwork.Connection connection, final long nowNs) {
        final long historyId = connection.historyId();
        keyedHistoryId = keyedHistoryId == historyId ? historyId : 0;
        for (final ChangeFeed feed : watches.feedsOf(this)) {
            if (connection.isOwnCluster()) {
                feed.bindHistory(historyId);
            }
            if (historyId == 0) {
                watches.skipMember(feed, Refusal.DOWN, nowNs);
            } else if (feed.historyId() == 0 && connection.isSurveyPending()) {
                watches.postpone(feed, nowNs);
            } else if (feed.historyId() == 0) {
                watches.skipMember(feed, connection.conflict() == null ? Refusal.DOWN : refused(connection.conflict()), nowNs);
            } else if (feed.historyId() != historyId && feed.isStarted()) {
                feed.onOtherHistory(historyId);
                watches.skipMember(feed, refused(""), nowNs);
            }
        }
    }

    private static Refusal refused(final String reason) {
        return new Refusal(Cause.REFUSED, reason);
    }

    /** The current request on one of the two subchannels, from the time it is queued until its last reply is delivered. */
    private final class Request implements WatchNetwork.Caller {
        private final ReplyDelivery delivery = new ReplyDelivery();
        /** The watches that share the request, or null between requests. */
        private List<ChangeFeed> group;
        private int waitMs;
        /** Null until the request is sent. */
        private ChangesRequest sent;
        /** The first entry that the next reply covers. */
        private long fromIndex;
        private long historyId;
        private boolean isShared;
        /** True if another reply follows the one that is being delivered. */
        private boolean isStanding;

        void begin(final List<ChangeFeed> feeds, final int longestWaitMs, final long nowNs) {
            group = new ArrayList<>(feeds);
            waitMs = longestWaitMs;
            network.enqueue(target, this == tail, this, nowNs);
        }

        /** Removes the watches that have ended or moved, or that would miss entries if they took the next reply. */
        private void dropInactiveFeeds() {
            for (int i = group.size() - 1; i >= 0; i--) {
                final ChangeFeed feed = group.get(i);
                final boolean hasMoved = feed.member != MemberWatches.this || this == tail && !feed.isInLongPoll;
                final boolean isBehind = sent != null && feed.nextIndex() < fromIndex;
                if (hasMoved || isBehind || feed.isDone()) {
                    release(group.remove(i));
                    watches.reschedule();
                }
            }
        }

        private void release(final ChangeFeed feed) {
            if (this == tail && feed.member == MemberWatches.this) {
                feed.isInLongPoll = false;
            }
        }

        @Override
        public byte[] request(final WatchNetwork.Connection connection, final long nowNs) {
            checkHistory(connection, nowNs);
            dropInactiveFeeds();
            if (group.isEmpty() || group.size() > 1 && !group.stream().allMatch(MemberWatches.this::mayShare)) {
                group.forEach(feed -> feed.isCaughtUp &= mayShare(feed));
                end();
                return null;
            }
            fromIndex = group.stream().mapToLong(ChangeFeed::nextIndex).min().orElseThrow();
            final boolean wantsDetails = group.stream().anyMatch(ChangeFeed::wantsDetails);
            final Set<KeyFilter> filters = group.stream().map(ChangeFeed::filter).collect(Collectors.toSet());
            isShared = filters.size() > 1 || group.stream().anyMatch(feed -> feed.nextIndex() != fromIndex || feed.wantsDetails() != wantsDetails);
            historyId = connection.historyId();
            // More than an ordinary reply must fit in one buffer, because a single watch may select all of it.
            final long replyBytes = Math.max(
                Math.min(BulkPace.UNIT_BYTES, watches.bufferBytes() * filters.size()), Math.min(connection.windowBytes(), watches.bufferBytes()));
            final int flags = Compatibility.WATCH_FLAGS | (wantsDetails ? ChangesRequest.DETAILS : 0) |
                ChangesRequest.flagsOfReplyBytes(replyBytes) | (this == tail ? ChangesRequest.STANDING : 0);
            sent = group.get(0).wantsPosition() ?
                ChangesRequest.of(fromIndex, 0, ChangesRequest.POSITION, filters, connection.requestBytesMax()) :
                ChangesRequest.of(fromIndex, waitMs, flags, filters, connection.requestBytesMax());
            return sent.encode();
        }

        @Override
        public boolean isReady() {
            return !delivery.isActive();
        }

        @Override
        public boolean gainsFromBulk() {
            return watches.bufferBytes() >= 2 * BulkPace.UNIT_BYTES;
        }

        @Override
        public void onReply(final DirectBuffer bytes, final long nowNs) {
            final ChangesReply reply = ChangesReply.decode(bytes);
            isStanding = this == tail && ChangesReply.isPushed(bytes);
            dropInactiveFeeds();
            final Refusal refusal = refusalIn(reply);
            if (refusal != null) {
                fail(refusal, nowNs);
                return;
            }
            keyedHistoryId = sent.isSelective() ? historyId : keyedHistoryId;
            isKeyedByEvents = sent.isSelective() ? sent.isForEvents() : isKeyedByEvents;
            skipUnchecked(reply, nowNs);
            delivery.begin(reply, sent, fromIndex, group);
            fromIndex = reply.nextIndex();
            if (isStanding) {
                watches.onPushed();
            }
        }

        /** Returns why a reply, which is null if it is malformed, serves none of the watches; null if it does. */
        private Refusal refusalIn(final ChangesReply reply) {
            if (reply == null) {
                return refused("member " + target + " sent a malformed reply");
            }
            if (reply.code() != ChangesReply.OK && !isStanding) {
                return new Refusal(Cause.of(reply), reply.text());
            }
            if (reply.fromIndex() != 0 && reply.fromIndex() != fromIndex) {
                // The transport has resumed the stream after a long silence.
                return new Refusal(Cause.BUSY, "a reply of member " + target + " was lost");
            }
            final boolean lacksDetails = sent.has(ChangesRequest.DETAILS) && !reply.hasDetails();
            return lacksDetails ? refused("member " + target + " sent a reply without the details of its entries") : null;
        }

        /** Moves the watches to another member whose position this reply cannot check. */
        private void skipUnchecked(final ChangesReply reply, final long nowNs) {
            for (int i = 0; i < group.size(); i++) {
                final Refusal objection = group.get(i).objectionTo(reply);
                if (objection == null) {
                    watches.onServed(target);
                } else {
                    watches.skipMember(group.get(i), objection, nowNs);
                }
            }
            dropInactiveFeeds();
        }

        /** Handles a failed request. A refusal counts against a watch only if the request was exactly what that watch would have sent alone. */
        private void fail(final Refusal why, final long nowNs) {
            final boolean isAboutMember = why.cause() == Cause.BUSY || why.cause() == Cause.LAGGING;
            for (final ChangeFeed feed : group) {
                if (isAboutMember || !isShared && feed.nextIndex() == fromIndex) {
                    watches.skipMember(feed, why, nowNs);
                } else {
                    feed.needsOwnRequest = true;
                    feed.isCaughtUp = false;
                }
            }
            group.forEach(this::release);
            group.clear();
            if (!isStanding) {
                end();
            }
        }

        @Override
        public void onLost(final String reason, final boolean isRejected, final long nowNs) {
            isStanding = false;
            if (isRejected && sent != null) {
                dropInactiveFeeds();
                fail(refused(reason), nowNs);
            } else {
                final Refusal why = isRejected ? new Refusal(Cause.REJECTED, reason) : Refusal.DOWN;
                watches.feedsOf(MemberWatches.this).forEach(feed -> watches.skipMember(feed, why, nowNs));
                end();
            }
        }

        int deliver() {
            if (!delivery.isActive()) {
                return 0;
            }
            if (!delivery.advance()) {
                return 1;
            }
            if (isStanding) {
                dropInactiveFeeds();
            } else {
                end();
            }
            return 1;
        }

        private void end() {
            group.forEach(this::release);
            group = null;
            sent = null;
            delivery.end();
            watches.reschedule();
        }
    }
}
