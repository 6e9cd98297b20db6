package io.cairn.engine.transaction;

import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.transaction.port.Scheduler;
import io.cairn.engine.transaction.port.Store;

import java.util.function.Function;
import java.util.function.LongSupplier;

/** Starts the transactions of one engine or client, and holds what they share. Thread-safe. */
public final class TransactionGroup {
    final Scheduler scheduler;
    final KeyQueues queues;
    /** Null if commits are not chained, because they wait for nothing or one thread makes all. */
    final CommitChains chains;
    final LongSupplier historyId;
    final DigestSupport digests;
    final TransactionMemory.Pool memories = new TransactionMemory.Pool();

    /**
     * Creates empty queues and chains.
     *
     * @param historyId supplies the cluster's history id; 0 on a single node, and while it is unknown.
     * @param isInvoker true if one thread runs all transactions.
     * @param areRepliesSlow true if commits wait for an fsync or the network.
     */
    public TransactionGroup(final Scheduler scheduler, final LongSupplier historyId, final boolean isInvoker, final boolean areRepliesSlow) {
        this(scheduler, historyId, isInvoker ? KeyQueues.forInvokerMode(scheduler) : new KeyQueues(scheduler),
            areRepliesSlow && !isInvoker ? new CommitChains(scheduler) : null);
    }

    TransactionGroup(final Scheduler scheduler, final LongSupplier historyId, final KeyQueues queues, final CommitChains chains) {
        this.scheduler = scheduler;
        this.historyId = historyId;
        this.queues = queues;
        this.chains = chains;
        digests = new DigestSupport(scheduler);
    }

    public <T> T run(final Store store, final Function<Transaction, T> body, final boolean isSpeculative) {
        return TransactionRunner.run(this, store, body, isSpeculative);
    }

    public OpenTransaction begin(final Store store) {
        return new ExplicitTransaction(this, store);
    }

    /**
     * Every command of this engine or client must pass here, on its caller's thread.
     *
     * @throws IllegalStateException if the command would bypass the transaction whose body is running on that thread.
     */
    public void beforeWrite() {
        RunningBodies.beforeWrite(this);
    }

    boolean sharesStateWith(final TransactionGroup other) {
        return other == this || historyId.getAsLong() != 0 && historyId.getAsLong() == other.historyId.getAsLong();
    }
}
