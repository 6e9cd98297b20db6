package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyQueues.Key;
import io.cairn.engine.transaction.port.Scheduler;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The batches that the transactions of one engine or client have in flight, by key, and the keys that they changed lately. All of it is advice for
 * {@link Guesses}: a missing or wrong record only causes a retry. See docs/decisions/hot-keys.md. Thread-safe; nothing waits inside the monitor.
 *
 * <p>Recording starts when a speculative transaction has to queue, and ends after {@link #UNCONTENDED_COMMITS_MAX} commits for which none had to. A
 * transaction that writes more than {@link #KEYS_PER_COMMIT_MAX} keys keeps its turn until its commit.
 */
final class CommitChains {
    static final int KEYS_PER_COMMIT_MAX = 1024;

    private static final int KEYS_MAX = 4 * KEYS_PER_COMMIT_MAX;
    private static final int UNCONTENDED_COMMITS_MAX = 256;
    private static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(1);

    /** In the order of their last use. */
    private final Map<Key, Chain> chains = new LinkedHashMap<>(16, 0.75f, true);
    /** The commits that are still recorded if no transaction has to queue. */
    private volatile int commitsLeft;
    /** Counts the answers. */
    private volatile long clock;
    private final Scheduler scheduler;
    private final long waitMaxNs;

    private static final class Chain {
        private final Deque<Commit> inFlight = new ArrayDeque<>(1);
        private final CommitChainPace pace = new CommitChainPace();
        private long changedAt;
    }

    /** One batch. Its mutable fields are guarded by the monitor of the chains. */
    static final class Commit {
        /** What the batch writes; null for a delete. Never modified. */
        final Map<Key, Row> rows;

        private final Collection<Key> keys;
        private final List<Chain> chains = new ArrayList<>();
        private final List<Commit> dependents = new ArrayList<>();
        private final CountDownLatch answer = new CountDownLatch(1);
        private final long sentNs;
        private long index = -1;
        private volatile boolean isDoubtful;

        private Commit(final Collection<Key> keys, final Map<Key, Row> rows, final long sentNs) {
            this.keys = keys;
            this.rows = rows;
            this.sentNs = sentNs;
        }

        /** Returns true if this batch, or one whose values it used, has failed or has an unknown outcome. */
        boolean isDoubtful() {
            return isDoubtful;
        }
    }

    CommitChains(final Scheduler scheduler) {
        this(scheduler, WAIT_MAX_NS);
    }

    CommitChains(final Scheduler scheduler, final long waitMaxNs) {
        this.scheduler = scheduler;
        this.waitMaxNs = waitMaxNs;
    }

    /** @param keys those of the rows, and the scanned ranges that contain them. */
    Commit newCommit(final Collection<Key> keys, final Map<Key, Row> rows) {
        return new Commit(keys, rows, scheduler.nanoTime());
    }

    boolean isActive() {
        return commitsLeft > 0;
    }

    synchronized void onContention() {
        commitsLeft = UNCONTENDED_COMMITS_MAX;
    }

    /** Returns the present, for {@link #hasChangedSince}. */
    long clock() {
        return clock;
    }

    /** Returns true if a value that was read after that time is probably outdated. */
    synchronized boolean hasChangedSince(final Key key, final long time) {
        final Chain chain = chains.get(key);
        return chain != null && (!chain.inFlight.isEmpty() || chain.changedAt > time);
    }

    /** Returns the last batch in flight on a key, or null. */
    synchronized Commit last(final Key key) {
        final Chain chain = chains.get(key);
        return chain == null ? null : chain.inFlight.peekLast();
    }

    /**
     * Records a batch that is queued for the log. {@link #onAnswer} must follow.
     *
     * @param sources the batches whose values it used.
     * @return true if the next transaction may go ahead before the answer.
     */
    synchronized boolean add(final Commit commit, final Collection<Commit> sources, final boolean hasQueued) {
        for (final Commit source : sources) {
            commit.isDoubtful |= source.isDoubtful;
            if (source.answer.getCount() > 0) {
                source.dependents.add(commit);
            }
        }
        commitsLeft = hasQueued ? UNCONTENDED_COMMITS_MAX : Math.max(0, commitsLeft - 1);
        if (commitsLeft == 0) {
            chains.clear();
            return false;
        }
        boolean hasRoom = true;
        for (final Key key : commit.keys) {
            final Chain chain = chains.computeIfAbsent(key, absent -> new Chain());
            commit.chains.add(chain);
            chain.inFlight.addLast(commit);
            hasRoom &= chain.pace.hasRoom(chain.inFlight.size());
        }
        while (chains.size() > KEYS_MAX) {
            chains.remove(chains.keySet().iterator().next());
        }
        return hasRoom;
    }

    /** @param result null if the batch was refused, or its outcome is unknown. */
    synchronized void onAnswer(final Commit commit, final BatchResult result) {
        final boolean isApplied = result != null && result.isApplied();
        final boolean wasDoubtful = commit.isDoubtful;
        final long nowNs = scheduler.nanoTime();
        commit.index = result == null ? -1 : result.index();
        commit.answer.countDown();
        clock++;
        for (final Chain chain : commit.chains) {
            // An unexpected failure suggests that somebody else has changed the key. An expected one says nothing.
            if (isApplied || !wasDoubtful) {
                chain.changedAt = clock;
            }
            if (isApplied) {
                chain.pace.onSuccess();
            } else if (!wasDoubtful) {
                chain.pace.onFailure();
            }
            while (!chain.inFlight.isEmpty() && chain.inFlight.peekFirst().answer.getCount() == 0) {
                final Commit first = chain.inFlight.removeFirst();
                chain.pace.onAnswer(first.index, first.sentNs, nowNs, !chain.inFlight.isEmpty());
            }
        }
        if (!isApplied) {
            markDoubtful(commit);
        }
        commit.dependents.clear();
    }

    private static void markDoubtful(final Commit failed) {
        final Deque<Commit> left = new ArrayDeque<>(List.of(failed));
        while (!left.isEmpty()) {
            final Commit commit = left.removeFirst();
            if (!commit.isDoubtful) {
                commit.isDoubtful = true;
                left.addAll(commit.dependents);
            }
        }
    }

    /** Waits for the batches that are now in flight on these keys. Gives up after a second, or at an interrupt, which stays set. */
    void awaitAnswers(final Collection<Key> keys) {
        final long endNs = scheduler.nanoTime() + waitMaxNs;
        final List<Commit> commits = inFlight(keys);
        try {
            // Start with the newest, so that one wake-up is usually enough.
            for (int i = commits.size() - 1; i >= 0; i--) {
                scheduler.await(commits.get(i).answer, endNs - scheduler.nanoTime());
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized List<Commit> inFlight(final Collection<Key> keys) {
        final List<Commit> commits = new ArrayList<>();
        for (final Key key : keys) {
            final Chain chain = chains.get(key);
            if (chain != null) {
                commits.addAll(chain.inFlight);
            }
        }
        return commits;
    }

    /** Leaves the keys, which the caller holds, to writers outside the queue, if that is due. */
    void pauseIfDue(final Collection<Key> keys) {
        final long pauseNs = takePauseNs(keys);
        if (pauseNs > 0) {
            awaitAnswers(keys);
            final long endNs = scheduler.nanoTime() + pauseNs;
            while (endNs - scheduler.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
                scheduler.park(endNs - scheduler.nanoTime());
            }
        }
    }

    private synchronized long takePauseNs(final Collection<Key> keys) {
        long pauseNs = 0;
        for (final Key key : keys) {
            final Chain chain = chains.get(key);
            pauseNs = Math.max(pauseNs, chain == null ? 0 : chain.pace.takePauseNs());
        }
        return pauseNs;
    }
}
