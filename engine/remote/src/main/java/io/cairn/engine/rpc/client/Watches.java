package io.cairn.engine.rpc.client;

import io.cairn.engine.node.changes.Changes;
import io.cairn.engine.rpc.protocol.KeyFilter;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Manages all watches of one client. It assigns each to a member, moves it if that member cannot serve it, and divides the buffer memory among them.
 * Owned by the client's network thread.
 *
 * <p>The watches get equal shares of the buffer, of at most {@link #BUFFER_BYTES_MAX}. A member holds at most three replies for each client, of
 * 256 KiB or one entry each. On a bulk connection, a reply has up to 2 MiB, and a watch buffers up to twice its share.
 */
public final class Watches {
    static final long BUFFER_BYTES_MAX = 2 << 20;

    private static final long TOTAL_BUFFER_BYTES = 32 << 20;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long ROUND_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final WatchNetwork network;
    private final long timeoutNs;
    private final long bufferBytesMax;
    private final List<ChangeFeed> feeds = new ArrayList<>();
    private final List<MemberWatches> members = new ArrayList<>();
    private final Queue<ChangeFeed> reassigning = new PriorityQueue<>((first, second) -> Long.signum(first.reassignAtNs - second.reassignAtNs));
    /** The member that last served a watch. New watches start there. */
    private String servingTarget;
    private long pushedCount;
    private volatile long bufferBytes;
    private volatile boolean isChanged;
    private volatile Thread thread;

    /**
     * @param timeoutNs how long a watch waits for an up-to-date member before it fails.
     * @param bufferBytesMax the largest share of one watch.
     */
    public Watches(final WatchNetwork network, final long timeoutNs, final long bufferBytesMax) {
        this.network = network;
        this.timeoutNs = timeoutNs;
        this.bufferBytesMax = bufferBytesMax;
        bufferBytes = bufferBytesMax;
    }

    /** Starts a watch for a reader on the network thread, which must also call {@link #doWork} and {@link #deliver}. */
    public Changes open(final long fromIndex, final KeyFilter filter) {
        final ChangeFeed feed = new ChangeFeed(this, fromIndex, filter);
        add(feed);
        return new RemoteChanges(feed, fromIndex, () -> { });
    }

    /** Wakes the network thread because a watch has started, has ended, or has buffer space again. Any thread may call this. */
    void wake() {
        isChanged = true;
        network.signal();
    }

    /** Returns how many bytes one watch may buffer; its last entry may exceed the limit. Any thread may call this. */
    long bufferBytes() {
        return bufferBytes;
    }

    /** Returns true if the network runs on a thread other than the caller's. Any thread may call this. */
    boolean isRunByAnotherThread() {
        return thread != null && thread != Thread.currentThread();
    }

    void add(final ChangeFeed feed) {
        feeds.add(feed);
        assign(feed, servingTarget != null && network.isCurrent(servingTarget) ? servingTarget : network.targets().get(0));
    }

    private void assign(final ChangeFeed feed, final String target) {
        feed.member = members.stream().filter(member -> member.target().equals(target)).findFirst().orElse(null);
        if (feed.member == null) {
            feed.member = new MemberWatches(network, this, target);
            members.add(feed.member);
        }
        isChanged = true;
    }

    /** Moves watches between members, and queues their requests. Returns the amount of work done. */
    public int doWork(final long nowNs) {
        if (members.isEmpty() && feeds.isEmpty()) {
            return 0;
        }
        if (thread != Thread.currentThread()) {
            thread = Thread.currentThread();
        }
        while (!reassigning.isEmpty() && nowNs - reassigning.peek().reassignAtNs >= 0) {
            final ChangeFeed feed = reassigning.remove();
            assign(feed, feed.target);
        }
        if (!isChanged) {
            return 0;
        }
        isChanged = false;
        schedule(nowNs);
        return 1;
    }

    /** Delivers one slice of each reply that has arrived. Returns the amount of work done. */
    public int deliver() {
        int work = 0;
        for (int i = 0; i < members.size(); i++) {
            work += members.get(i).deliver();
        }
        return work;
    }

    void onPushed() {
        pushedCount++;
    }

    /** Returns the number of replies so far that members have sent without a request of their own. */
    public long pushedCount() {
        return pushedCount;
    }

    private void schedule(final long nowNs) {
        feeds.removeIf(ChangeFeed::isDone);
        bufferBytes = Math.max(1, Math.min(bufferBytesMax, TOTAL_BUFFER_BYTES / Math.max(1, feeds.size())));
        members.forEach(member -> member.schedule(nowNs));
        members.removeIf(MemberWatches::isUnused);
    }

    /** Returns the active watches that are assigned to the member. */
    List<ChangeFeed> feedsOf(final MemberWatches member) {
        return feeds.stream().filter(feed -> feed.member == member && !feed.isDone()).toList();
    }

    /** Triggers scheduling of the next request, because one has ended or a watch has left it. */
    void reschedule() {
        isChanged = true;
    }

    void onServed(final String target) {
        servingTarget = target;
    }

    /** Moves a watch to the next member, or ends it if no member will serve it. */
    void skipMember(final ChangeFeed feed, final WatchRefusals.Refusal why, final long nowNs) {
        final List<String> targets = network.targets();
        final String failed = feed.member.target();
        // A paused watch has not really tried this member, so do not count it as failed. It may be back when the watch resumes.
        final boolean isUntried = why.cause().compareTo(WatchRefusals.Cause.BUSY) <= 0 && !(feed.isStarted() && feed.hasBufferSpace());
        if (!isUntried) {
            feed.skipMember(failed, why, targets, timeoutNs, nowNs);
        }
        final boolean isLongPause = isUntried || feed.refusals.hasTried(targets);
        final String next = network.targetAfter(failed, isUntried ? targets.size() : feed.refusals.count());
        reassign(feed, next, nowNs + (isLongPause ? ROUND_PAUSE_NS : PAUSE_NS));
    }

    /** Retries the watch on the same member after a pause. */
    void postpone(final ChangeFeed feed, final long nowNs) {
        reassign(feed, feed.member.target(), nowNs + PAUSE_NS);
    }

    private void reassign(final ChangeFeed feed, final String target, final long moveNs) {
        feed.member = null;
        feed.target = target;
        feed.reassignAtNs = moveNs;
        feed.isCaughtUp = false;
        feed.isInLongPoll = false;
        isChanged = true;
        if (!feed.isDone()) {
            reassigning.add(feed);
        }
    }

    /** Ends all watches without allocating, because the heap may be full. */
    void close() {
        for (int i = 0; i < feeds.size(); i++) {
            feeds.get(i).close();
        }
    }
}
