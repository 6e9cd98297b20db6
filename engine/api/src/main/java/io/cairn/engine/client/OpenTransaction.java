package io.cairn.engine.client;

/**
 * A serializable transaction from {@link KeyValueStore#begin}, and its default table. It takes no locks and is never retried. Any thread may use it,
 * but only one at a time, with a safe hand-over such as that of an executor or a lock.
 *
 * <p>Its reads, except {@linkplain #unchecked() unchecked} ones, all agree with one committed state, which is no older than the transaction. A read
 * that cannot agree with the earlier ones throws {@link TransactionConflictException}. So what it has read is valid even without a commit.
 *
 * <p>Its reads and writes are kept on the heap. If it is never closed, it holds nothing else after a minute at most.
 *
 * <p>On a {@code CairnClient} that has many large transactions beside a busy writer, a read may wait up to the client's timeout. If it then fails
 * with {@code UNAVAILABLE}, it can be repeated. On a closed store, a commit with writes fails with {@code CLOSED}.
 */
public interface OpenTransaction extends Transaction, AutoCloseable {
    /**
     * Applies all writes atomically, and ends the transaction whatever the outcome. Without writes or required leases it sends nothing.
     *
     * @throws TransactionConflictException if something that it read has changed. Nothing was written.
     * @throws LeaseLostException if a required lease has ended. Nothing was written.
     * @throws KeyValueException as for {@link KeyValueStore#write}. After {@code UNKNOWN}, all writes or none take effect.
     * @throws IllegalStateException if the transaction was already committed or closed.
     */
    void commit();

    /** Ends the transaction and its iterators, and discards its writes unless they were committed. It may be called more than once. */
    @Override
    void close();
}
