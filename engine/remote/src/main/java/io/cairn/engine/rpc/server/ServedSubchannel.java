package io.cairn.engine.rpc.server;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * One user of a client's connection, on the member's side: either a sequence of commands and queries with its reply ring, or administrative requests.
 * {@link ClientConnection} tells the client when it opens and closes. Owned by the Sequencer thread.
 */
final class ServedSubchannel {
    private static final long REDIRECTING_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final String NOT_IN_CLUSTER = " is not in the cluster, so its data is out of date: read from another member";

    private final int id;
    private final int flags;
    private final String member;
    private final ReplyPublisher publisher;
    private final ReplyPublisher.Sender sender;
    private final Deque<AdminAnswer> adminAnswers = new ArrayDeque<>();
    private final RequestAssembler parts = new RequestAssembler();
    private CompletableFuture<ReplyBatcher> allocation;
    /** Null until the reply ring is allocated, and always null on an administrative subchannel. */
    private ReplyBatcher replies;
    private boolean isOpen;
    private boolean isStandby;
    private boolean isRedirecting;
    private long redirectingSinceNs;
    private int closeReason;
    /** Null until the subchannel is closed. */
    private String explanation;
    /** Null unless a push has failed. {@link #serve} throws it, where it ends only this client's connection. */
    private RuntimeException pushFailure;

    private record AdminAnswer(long context, byte[] body) {
    }

    ServedSubchannel(final int id, final int flags, final int memberId, final ReplyPublisher publisher) {
        this.id = id;
        this.flags = flags;
        this.publisher = publisher;
        member = "member " + memberId;
        sender = publisher.newSender(id);
        isStandby = has(ClientMessage.FLAG_STANDBY);
    }

    private boolean has(final int flag) {
        return (flags & flag) != 0;
    }

    int id() {
        return id;
    }

    RequestAssembler parts() {
        return parts;
    }

    ReplyPublisher.Sender sender() {
        return sender;
    }

    /** Returns true if the subchannel carries watches, iterators or administrative requests instead of commands. */
    boolean isAdministrative() {
        return has(ClientMessage.FLAG_ANY_MEMBER);
    }

    /** Returns true if the client may send only queries. */
    boolean isReader() {
        return has(ClientMessage.FLAG_READER | ClientMessage.FLAG_LOCAL);
    }

    /** Returns true if the client reads this member's applied state, which may be stale. */
    boolean isLocal() {
        return has(ClientMessage.FLAG_LOCAL);
    }

    /** Returns true if this member can serve the subchannel in its present role. Otherwise closes it. */
    boolean admit(final RequestSource.Sink sink) {
        if (isAdministrative()) {
            return true;
        }
        final boolean acceptsFollower = isReader() ? isLocal() || sink.leaderId() >= 0 : isStandby;
        if (!sink.acceptsCommands() && !acceptsFollower) {
            close(CloseReason.NOT_LEADER, member + (isReader() ? " knows no leader" : " does not lead"));
        } else if (isLocal() && sink.isRemoved()) {
            close(CloseReason.NOT_LEADER, member + NOT_IN_CLUSTER);
        }
        return !isClosed();
    }

    boolean needsAllocation() {
        return !isAdministrative() && allocation == null;
    }

    CompletableFuture<ReplyBatcher> allocate(final ReplyRingAllocator allocator) {
        allocation = allocator.allocate(publisher, sender, has(ClientMessage.FLAG_SHORT_REPLIES));
        return allocation;
    }

    /** Returns true once the subchannel has the reply ring that it needs. Closes it if the allocation has failed. */
    boolean pollAllocation() {
        if (allocation != null && allocation.isDone()) {
            if (allocation.isCompletedExceptionally()) {
                close(CloseReason.FULL, allocation.handle((batcher, failure) -> explain(failure.getCause())).join());
            } else {
                replies = allocation.join();
            }
        }
        return isAdministrative() || replies != null;
    }

    private String explain(final Throwable failure) {
        return failure instanceof EngineException ? "all clients of this member are in use: close one first" :
            member + " has no memory for one more client (" + failure +
                "): close one, or give the member more, or smaller reply rings (reply.ring.size)";
    }

    void onOpened() {
        isOpen = true;
    }

    boolean isOpen() {
        return isOpen;
    }

    boolean acceptsRequests() {
        return isOpen && replies != null;
    }

    int clientId() {
        return replies.channel().id();
    }

    int inFlight() {
        return replies.inFlight();
    }

    void onRequestAccepted() {
        replies.onRequestAccepted();
        isStandby = false;
    }

    /** Starts redirecting the client. Once a request is refused with NOT_LEADER, all later ones are too, so that none can overtake an earlier one. */
    void redirect(final long nowNs) {
        if (!isRedirecting) {
            isRedirecting = true;
            redirectingSinceNs = nowNs;
        }
    }

    boolean isRedirecting() {
        return isRedirecting;
    }

    void onAdminAnswered(final AdminExchange exchange) {
        adminAnswers.add(new AdminAnswer(exchange.context(), exchange.answer()));
    }

    /** Returns true if nothing waits for room in the client's stream. */
    boolean mayPush() {
        return isOpen && adminAnswers.isEmpty() && !publisher.isBlocked() && pushFailure == null;
    }

    /** Sends an answer at once, or queues a copy if the stream is full. Call it only if {@link #mayPush}. */
    void pushAdminAnswer(final long context, final DirectBuffer body, final int length, final long nowNs) {
        try {
            sender.begin(ClientMessage.ADMIN_REPLY).context = context;
            if (length > publisher.bodyBytesMax() || !sender.send(body, 0, length, nowNs)) {
                adminAnswers.add(new AdminAnswer(context, AdminFrames.copy(body, length)));
            }
        } catch (final RuntimeException ex) {
            pushFailure = ex;
        }
    }

    /** Returns true if the subchannel is open, and owes its client nothing. */
    boolean isIdle() {
        return isOpen && !isRedirecting && adminAnswers.isEmpty() && (replies == null || replies.isIdle());
    }

    int unsentAdminAnswers() {
        return adminAnswers.size();
    }

    /** Sends replies, and closes the subchannel once it has drained if the client must go elsewhere. Returns the amount of work done. */
    int serve(final RequestSource.Sink sink, final boolean stopping, final long nowNs) {
        if (pushFailure != null) {
            throw pushFailure;
        }
        final int work = sendAdminAnswers(nowNs) + sendReplies(nowNs);
        parts.releaseIfIdle(nowNs);
        if (replies != null && (isReader() ? isLocal() && sink.isRemoved() : !isStandby && !sink.acceptsCommands())) {
            redirect(nowNs);
        }
        final boolean isFlushed = replies == null || !replies.hasUnsentReplies();
        final boolean isQuiet = isFlushed && (replies == null || replies.inFlight() == 0);
        final boolean isOverdue = isFlushed && nowNs - redirectingSinceNs > REDIRECTING_NS;
        if (stopping && isQuiet && adminAnswers.isEmpty()) {
            close(CloseReason.STOPPING, member + " stops");
        } else if (isRedirecting && (isQuiet || isOverdue)) {
            final String why = isLocal() ? NOT_IN_CLUSTER : isReader() ? " knows no leader any more" : " does not lead any more";
            close(CloseReason.NOT_LEADER, member + why);
        }
        return work;
    }

    /** Sends pending replies, and returns the amount of work done. */
    int sendReplies(final long nowNs) {
        if (!acceptsRequests()) {
            return 0;
        }
        final int work = replies.sendReplies(nowNs);
        if (replies.hasSeenNotLeader()) {
            redirect(nowNs);
        }
        return work;
    }

    private int sendAdminAnswers(final long nowNs) {
        int work = 0;
        while (!adminAnswers.isEmpty()) {
            final byte[] answer = adminAnswers.peek().body();
            if (answer.length > publisher.bodyBytesMax()) {
                close(CloseReason.VIOLATION, "the answer has " + answer.length + " bytes, and " + publisher.bodyBytesMax() +
                    " is the limit of a connection to " + member + ": ask for less, or raise cluster.log.term");
                break;
            }
            sender.begin(ClientMessage.ADMIN_REPLY).context = adminAnswers.peek().context();
            if (!sender.send(new UnsafeBuffer(answer), 0, answer.length, nowNs)) {
                break;
            }
            adminAnswers.poll();
            work++;
        }
        return work;
    }

    /** Stops serving the subchannel. The first reason is the one that the client is told. */
    void close(final int reason, final String why) {
        if (!isClosed()) {
            isOpen = false;
            closeReason = reason;
            explanation = why;
        }
    }

    boolean isClosed() {
        return explanation != null;
    }

    int closeReason() {
        return closeReason;
    }

    String explanation() {
        return explanation;
    }

    void release(final ReplyRingAllocator allocator) {
        isOpen = false;
        parts.release();
        if (allocation != null) {
            allocator.release(allocation);
        }
    }
}
