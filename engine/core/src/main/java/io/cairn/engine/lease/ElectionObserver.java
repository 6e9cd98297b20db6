package io.cairn.engine.lease;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.fsm.ApplyStatus;

import java.util.Arrays;
import java.util.Map;
import java.util.function.Consumer;

/** Follows the leader of an election. It may lag, so it tells where to send a request, not who may write. Thread-safe. */
public final class ElectionObserver implements AutoCloseable {
    private final PrefixCache candidates;
    private final Consumer<ElectionObserver> listener;
    /** What the listener knows, once it has been called. Owned by the cache's thread. */
    private boolean hasReported;
    private byte[] reportedKey;
    private boolean wasStale;

    ElectionObserver(final Backend backend, final String election, final Consumer<ElectionObserver> listener) {
        this.listener = listener;
        candidates = new PrefixCache(backend, false, Leases.LOCKS_TABLE, QueueEntry.prefix(election), cache -> report());
        try {
            backend.store().table(Leases.LOCKS_TABLE);
        } catch (final KeyValueException ex) {
            if (ex.status() != ApplyStatus.UNKNOWN_TABLE) {
                throw ex;
            }
            // Only then, so that a client that may not write can observe.
            backend.store().createTable(Leases.LOCKS_TABLE);
        }
        candidates.start();
    }

    /** Returns the value that the leader campaigned with, or null if there is no candidate. */
    public byte[] leader() {
        final Map.Entry<byte[], byte[]> first = first();
        return first == null ? null : first.getValue().clone();
    }

    /** Returns true if the observer may have missed a change of more than two seconds ago. */
    public boolean isStale() {
        return candidates.isStale();
    }

    private Map.Entry<byte[], byte[]> first() {
        return candidates.follower().read(rows -> rows.firstEntry());
    }

    private void report() {
        final Map.Entry<byte[], byte[]> first = first();
        final byte[] key = first == null ? null : first.getKey();
        final boolean isStale = isStale();
        if (!hasReported || !Arrays.equals(key, reportedKey) || isStale != wasStale) {
            hasReported = true;
            reportedKey = key;
            wasStale = isStale;
            listener.accept(this);
        }
    }

    @Override
    public void close() {
        candidates.close();
    }
}
