package io.cairn.engine.embedded;

import io.cairn.engine.client.ReplyHandler;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LiveState;
import io.cairn.fsm.StoredValue;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

/**
 * A get of the allocation-free client that is read on the caller's thread, and its reply until the next poll. It is linearizable for the reasons in
 * {@link LocalReads}. Because a request must return at once, it makes one attempt and leaves conflicts and pages on disk to the pipeline.
 * <p>
 * Owner: the client's thread.
 */
final class LocalGet {
    private static final int KEY_BYTES_MAX = 128;
    private static final int BODY_BYTES_MAX = 4096;

    private final LocalReads reads;
    /** One for each length, because the tree takes a key as a whole array. */
    private final byte[][] keys = new byte[KEY_BYTES_MAX + 1][];
    private final UnsafeBuffer body;
    private long correlationId;
    private long index;
    /** 0 if the key was not found: a stored value has a header. */
    private int length;
    private boolean hasReply;
    private boolean isDelivering;

    LocalGet(final LocalReads reads, final int bodyBytesMax) {
        this.reads = reads;
        Arrays.setAll(keys, byte[]::new);
        body = new UnsafeBuffer(new byte[Math.min(BODY_BYTES_MAX, bodyBytesMax)]);
    }

    /** Only while the client has nothing in flight. @return false if the get has to take the pipeline. */
    boolean tryRead(final long id, final int tableId, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        final LiveState state = reads.state();
        // A handler that sends a get may still be reading the body.
        if (state == null || isDelivering || keyLength <= 0 || keyLength > KEY_BYTES_MAX) {
            return false;
        }
        final byte[] key = keys[keyLength];
        keyBuffer.getBytes(keyOffset, key);
        final long version = state.version();
        final long timeMs = state.logTimeMs();
        final OptimisticTree tree = state.tree(tableId);
        if (version < 0 || tree == null || state.mayBeBuffered(version, tableId, key)) {
            return false;
        }
        final int copied = copy(tree, version, key);
        if (copied == OptimisticTree.CONFLICT) {
            return false;
        }
        correlationId = id;
        index = state.indexOf(version);
        length = copied == OptimisticTree.ABSENT || StoredValue.isExpired(body, 0, timeMs) ? 0 : copied;
        reads.onAnswered();
        hasReply = true;
        return true;
    }

    private int copy(final OptimisticTree tree, final long version, final byte[] key) {
        final int[] abandoned = tree.arena().memory().abandonedGuards();
        final int guard = tree.arena().enter();
        try {
            return tree.copyIfCached(version, key, body.byteArray());
        } catch (final DamagedPageException damaged) {
            return OptimisticTree.CONFLICT;
        } finally {
            try {
                tree.arena().exit(guard);
            } catch (final StackOverflowError overflow) {
                // No method can be called here. A guard that stayed open would keep the cache from reusing any frame.
                if (guard > 0) {
                    synchronized (abandoned) {
                        abandoned[guard]++;
                    }
                }
                throw overflow;
            }
        }
    }

    boolean hasReply() {
        return hasReply;
    }

    long correlationId() {
        return correlationId;
    }

    void deliver(final ReplyHandler handler) {
        hasReply = false;
        isDelivering = true;
        try {
            handler.onReply(correlationId, length == 0 ? ApplyStatus.NOT_FOUND : ApplyStatus.OK, index, body, 0, length);
        } finally {
            isDelivering = false;
        }
    }
}
