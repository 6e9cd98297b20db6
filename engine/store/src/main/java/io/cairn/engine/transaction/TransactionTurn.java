package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.transaction.CommitChains.Commit;
import io.cairn.engine.transaction.Guesses.EarlierReads;
import io.cairn.engine.transaction.KeyQueues.Access;
import io.cairn.engine.transaction.KeyQueues.Key;
import io.cairn.engine.transaction.port.Store;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One transaction's dealings with the others of its engine or client: when it takes its turn in the {@link KeyQueues}, when it may guess, and when
 * it passes the turn on. One that is not speculative never guesses, and keeps its turn until its commit. See docs/decisions/hot-keys.md.
 * Owned by the transaction's thread.
 */
final class TransactionTurn {
    private final Store store;
    private final KeyQueues.Locker locker;
    private final boolean isSpeculative;
    /** Null if commits are never chained. */
    private final CommitChains chains;
    /** The keys of all attempts so far, so that a body whose keys vary eventually holds all that it needs. */
    private final Map<Key, Access> keysToLock = new HashMap<>();
    private EarlierReads earlier = EarlierReads.NONE;
    private boolean mayGuess;
    /** Null unless the current attempt guesses. */
    private Guesses guesses;
    /** The clock of the chains when the current attempt began. */
    private long startTime;
    /** True once the batch that is being sent is in the chains. */
    private boolean isRecorded;

    TransactionTurn(final Store store, final CommitChains chains, final KeyQueues.Locker locker, final boolean isSpeculative) {
        this.store = store;
        this.locker = locker;
        this.isSpeculative = isSpeculative;
        mayGuess = isSpeculative;
        this.chains = chains;
    }

    private boolean isChaining() {
        return chains != null && chains.isActive();
    }

    private boolean hasQueued() {
        return !keysToLock.isEmpty();
    }

    /** Must precede an attempt, and the pinning of its version. Returns true if it should guess. */
    boolean prepare(final boolean readsLiveState) {
        if (hasWrongGuess()) {
            mayGuess = false;
            locker.acquire(keysToLock);
        }
        guesses = null;
        boolean shouldGuess = false;
        if (hasQueued() && isChaining()) {
            if (isSpeculative) {
                chains.pauseIfDue(keysToLock.keySet());
            }
            shouldGuess = readsLiveState && mayGuess;
            if (!shouldGuess) {
                chains.awaitAnswers(keysToLock.keySet());
            }
        }
        startTime = chains == null ? 0 : chains.clock();
        return shouldGuess;
    }

    /** Returns the source for an attempt that reads no pinned version. */
    ReadSource newLiveSource(final boolean shouldGuess) {
        guesses = shouldGuess ? new Guesses(chains, keysToLock.keySet(), earlier) : null;
        return shouldGuess ? guesses : new LiveReads();
    }

    boolean hasWrongGuess() {
        return guesses != null && guesses.isWrong();
    }

    /** Returns true if the attempt has used the values of a batch that has failed, so that its own failure says nothing about other writers. */
    boolean followsFailure() {
        return guesses != null && guesses.hasDoubtfulSource();
    }

    /** Returns true if the attempt should send its batch: it has the turn, and is not known to be outdated. */
    boolean tryTake(final OptimisticTransaction attempt) {
        if (!isChaining() && locker.tryAcquireAlone(attempt::writtenKeys)) {
            return true;
        }
        final Map<Key, Access> written = attempt.writtenKeys();
        if (isSpeculative && isChaining()) {
            locker.allowOvertaking();
            if (guesses == null && attempt.source().span().isLocal()) {
                locker.allowYielding();
            }
        }
        if (locker.tryAcquire(written) && !isOutdated(written)) {
            return true;
        }
        if (isSpeculative && chains != null) {
            chains.onContention();
            if (guesses == null) {
                earlier = new EarlierReads(attempt.readRows(), startTime);
            }
        }
        return false;
    }

    private boolean isOutdated(final Map<Key, Access> written) {
        if (!isChaining()) {
            return false;
        }
        for (final Map.Entry<Key, Access> use : written.entrySet()) {
            final boolean wasReadWithoutTurn = use.getValue() == Access.READ && keysToLock.get(use.getKey()) != Access.READ;
            if (wasReadWithoutTurn && chains.hasChangedSince(use.getKey(), startTime)) {
                return true;
            }
        }
        return followsFailure();
    }

    /** Waits for the turn on these keys, and on those of the earlier attempts. */
    void await(final Map<Key, Access> written) {
        written.forEach((key, use) -> keysToLock.merge(key, use, (before, now) -> before == Access.READ ? before : now));
        locker.acquire(keysToLock);
    }

    /** @param locksReads true to queue also for the keys that the attempt has only read. */
    void onConflict(final OptimisticTransaction attempt, final boolean locksReads) {
        earlier = EarlierReads.NONE;
        if (locksReads) {
            attempt.addReadKeys(keysToLock);
        }
    }

    /** Writes the attempt's batch. Under contention, a speculative transaction passes the turn on while it is in flight. */
    BatchResult write(final OptimisticTransaction attempt, final WriteBatch batch) {
        if (chains == null || attempt.writeCount() > CommitChains.KEYS_PER_COMMIT_MAX) {
            return store.write(batch);
        }
        final Set<Key> keys = isSpeculative && chains.isActive() ? attempt.writtenKeys().keySet() : null;
        final boolean isChained = keys != null && keys.size() <= CommitChains.KEYS_PER_COMMIT_MAX;
        final Commit commit = isChained ? chains.newCommit(keys, attempt.writtenRows()) : null;
        BatchResult result = null;
        isRecorded = false;
        try {
            result = commit == null ? store.write(batch) : store.write(batch, () -> passOn(commit));
            return result;
        } finally {
            if (isRecorded) {
                chains.onAnswer(commit, result);
            } else if (chains.isActive()) {
                // Those who have queued meanwhile must learn that their reads are outdated.
                final Commit answered = chains.newCommit(attempt.writtenKeys().keySet(), Map.of());
                record(answered);
                chains.onAnswer(answered, result);
            }
        }
    }

    private void passOn(final Commit commit) {
        isRecorded = true;
        if (record(commit)) {
            locker.close();
        }
    }

    private boolean record(final Commit commit) {
        return chains.add(commit, guesses == null ? List.of() : guesses.sources(), isSpeculative && hasQueued());
    }
}
