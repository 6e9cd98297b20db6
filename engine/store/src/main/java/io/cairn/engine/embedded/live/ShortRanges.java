package io.cairn.engine.embedded.live;

import io.cairn.engine.transaction.KeyBounds;
import io.cairn.fsm.page.LeafSpan;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.concurrent.UnsafeBuffer;

/** Decides which ranges a local iterator copies when it opens. */
public final class ShortRanges {
    /** A short range has up to this many bytes of rows. */
    public static final int BYTES_MAX = 4 << 10;
    /** Its leaves are at most this large in all, even if they are only a quarter full. */
    private static final int LEAF_BYTES_MAX = 4 * BYTES_MAX;
    private static final UnsafeBuffer NO_ROOM = new UnsafeBuffer(new byte[0]);

    private ShortRanges() {
    }

    /** Returns true if an entry's value alone is too long for a short range, without copying it. Returns false after a conflict. */
    static boolean hasLongValue(final OptimisticTree tree, final long version, final long entry) {
        return tree.copyValue(version, entry, 0, NO_ROOM, 0, 0) > BYTES_MAX;
    }

    /**
     * Returns false if the range spans too many leaves to be short.
     *
     * @throws io.cairn.fsm.page.DamagedPageException if a branch of the tree is damaged.
     */
    public static boolean mayBeShort(final OptimisticTree tree, final long version, final KeyBounds bounds) {
        tree.memory().awaitFrames();
        final int guard = tree.memory().enter();
        try {
            return LeafSpan.mayBeWithin(tree, version, bounds.low(), bounds.high(), 1 + LEAF_BYTES_MAX / tree.arena().pageSize());
        } finally {
            tree.memory().exit(guard);
        }
    }
}
