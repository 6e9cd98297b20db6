package io.cairn.engine.embedded.live;

import io.cairn.engine.client.ReplyHandler;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

/**
 * Serves a get of the allocation-free client on the caller's thread, and holds the reply until the next poll. {@link LiveReader} explains why this is
 * linearizable. A request must not block, so this class tries once, and falls back to the pipeline on a conflict or a cache miss.
 *
 * <p>Used only by the client's thread.
 */
public final class LocalGet {
    private static final int KEY_BYTES_MAX = 128;
    private static final int BODY_BYTES_MAX = 4096;

    private final LiveReader reads;
    /** One reusable array for each key length, because the tree takes a key as a whole array. */
    private final byte[][] keys = new byte[KEY_BYTES_MAX + 1][];
    private final UnsafeBuffer body;
    private long correlationId;
    private long index;
    /** The length of the reply; 0 if the key was not found, since a stored value always has a header. */
    private int length;
    private boolean hasReply;
    private boolean isDelivering;

    public LocalGet(final LiveReader reads, final int bodyBytesMax) {
        this.reads = reads;
        Arrays.setAll(keys, byte[]::new);
        body = new UnsafeBuffer(new byte[Math.min(BODY_BYTES_MAX, bodyBytesMax)]);
    }

    /** Tries to read the key. Returns false if the get must go through the pipeline. Call only while the client has nothing in flight. */
    public boolean tryRead(final long id, final int tableId, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        final LiveState state = reads.state();
        // During delivery the handler may still be reading the body buffer, so it must not be overwritten.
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
        reads.countRead();
        hasReply = true;
        return true;
    }

    private int copy(final OptimisticTree tree, final long version, final byte[] key) {
        final int[] abandoned = tree.memory().abandonedGuards();
        final int guard = tree.memory().enter();
        try {
            return tree.copyIfCached(version, key, body.byteArray());
        } catch (final DamagedPageException damaged) {
            return OptimisticTree.CONFLICT;
        } finally {
            try {
                tree.memory().exit(guard);
            } catch (final StackOverflowError overflow) {
                // The stack has no room for a method call, so count the guard as abandoned inline. An open guard would stop the cache from reusing
                // frames.
                if (guard > 0) {
                    synchronized (abandoned) {
                        abandoned[guard]++;
                    }
                }
                throw overflow;
            }
        }
    }

    public boolean hasReply() {
        return hasReply;
    }

    public long correlationId() {
        return correlationId;
    }

    public void deliver(final ReplyHandler handler) {
        hasReply = false;
        isDelivering = true;
        try {
            handler.onReply(correlationId, length == 0 ? ApplyStatus.NOT_FOUND : ApplyStatus.OK, index, body, 0, length);
        } finally {
            isDelivering = false;
        }
    }
}
