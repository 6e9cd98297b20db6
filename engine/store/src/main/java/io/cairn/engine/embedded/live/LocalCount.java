package io.cairn.engine.embedded.live;

import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.OptimisticTree;

import java.util.NavigableMap;

/**
 * Counts the rows of a live table: the size of its tree, and the buffered keys that the tree lacks, all as of one version. That would include keys
 * that have expired but are not evicted yet, so it gives up while there are any.
 */
public final class LocalCount implements ReadAttempt<Long> {
    private boolean hasExpiredKeys;

    @Override
    public Long read(
        final LiveState state, final OptimisticTree tree, final NavigableMap<byte[], byte[]> buffered, final long version, final long timeMs) {
        long count = tree.size(version);
        tree.memory().awaitFrames();
        final int guard = tree.memory().enter();
        try {
            final long firstExpiryMs = state.firstExpiryMs(version);
            if (count < 0 || firstExpiryMs < 0) {
                return null;
            }
            for (final byte[] key : buffered.keySet()) {
                final long entry = tree.find(version, key);
                if (entry == OptimisticTree.CONFLICT) {
                    return null;
                }
                count += entry == OptimisticTree.ABSENT ? 1 : 0;
            }
            hasExpiredKeys = firstExpiryMs <= timeMs;
            return hasExpiredKeys ? null : count;
        } finally {
            tree.memory().exit(guard);
        }
    }

    @Override
    public boolean isHopeless() {
        return hasExpiredKeys;
    }
}
