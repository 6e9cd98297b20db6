package io.cairn.fsm.page;

import org.agrona.MutableDirectBuffer;

import java.lang.ref.Reference;
import java.util.Objects;

/**
 * A value of several megabytes that a reader has found in an {@link OptimisticTree}, and copies outside its guard. A guard around the whole copy
 * would keep every frame that it loads, and hold up all other readers. The copy no longer needs the leaf, so writes to other keys cannot disturb it.
 * Owned by the reader's thread.
 *
 * @hidden
 */
public final class LongValue {
    /** The least number of bytes in its overflow pages. */
    public static final int LENGTH_MIN = 2 << 20;

    private final OptimisticTree tree;
    private final long version;
    private final int firstPageId;
    private final int pagedLength;
    /** The bytes that follow those of the chain. */
    private final byte[] tail;

    LongValue(final OptimisticTree tree, final long version, final int firstPageId, final int pagedLength, final byte[] tail) {
        this.tree = tree;
        this.version = version;
        this.firstPageId = firstPageId;
        this.pagedLength = pagedLength;
        this.tail = tail;
    }

    /** Returns the value without its first {@code skip} bytes, or null on a conflict. Call it without a guard. */
    public byte[] toArray(final int skip) {
        final byte[] value = new byte[pagedLength + tail.length - skip];
        return tryCopy(skip, value, Bytes.ARRAY_BASE) ? value : null;
    }

    /** Has the contract of {@link OptimisticTree#copyValue}. Call it without a guard. */
    public int copyTo(final int skip, final MutableDirectBuffer target, final int offset, final int capacity) {
        Objects.checkFromIndexSize(offset, capacity, target.capacity());
        final int length = pagedLength + tail.length - skip;
        try {
            return length > capacity || tryCopy(skip, target.byteArray(), target.addressOffset() + offset) ? length : OptimisticTree.CONFLICT;
        } finally {
            Reference.reachabilityFence(target);
        }
    }

    private boolean tryCopy(final int skip, final byte[] base, final long target) {
        final int end = pagedLength - skip;
        final int stepBytes = OverflowPages.WINDOW_MAX * OverflowPages.pieceLengthMax(tree.pageSize);
        int pageId = firstPageId;
        for (int position = -skip; position < end && pageId != OptimisticTree.CONFLICT; position += stepBytes) {
            final int stepEnd = Math.min(end, position + stepBytes);
            tree.memory.awaitFrames();
            final int guard = tree.memory.enter();
            try {
                OverflowPages.readFromStart(tree.memory, pageId, OverflowPages.pages(tree.pageSize, stepEnd - position));
                pageId = tree.copyPieces(version, pageId, position, base, target, 0, stepEnd);
            } finally {
                tree.memory.exit(guard);
            }
        }
        Bytes.copy(tail, Bytes.ARRAY_BASE, base, target + end, tail.length);
        return pageId != OptimisticTree.CONFLICT;
    }
}
