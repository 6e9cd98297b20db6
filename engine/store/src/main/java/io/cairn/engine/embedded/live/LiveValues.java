package io.cairn.engine.embedded.live;

import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.LongValue;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageMemory;
import org.agrona.MutableDirectBuffer;
import org.agrona.collections.IntArrayList;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

/** Copies stored values out of a live tree, on any thread. */
public final class LiveValues {
    private static final byte[] DECLINED = LiveState.CONFLICT;
    private static final int EXPIRY_OFFSET = 1;

    private LiveValues() {
    }

    /** Looks up a key. Declines on a damaged page, because the pipeline can wait for the state to be rebuilt. */
    public static byte[] find(
        final OptimisticTree tree, final long version, final byte[] key, final long timeMs, final long[] expiryOut, final IntArrayList path) {
        final PageMemory memory = tree.memory();
        memory.awaitFrames();
        final int[] abandoned = memory.abandonedGuards();
        final int header;
        final LongValue longValue;
        final int guard = memory.enter();
        try {
            final long entry = tree.find(version, key, path);
            header = headerLength(tree, version, entry, timeMs, expiryOut, true);
            longValue = header < 0 ? null : tree.longValue(version, entry);
            if (longValue == null) {
                return valueAfter(header, tree, version, entry, true);
            }
        } catch (final DamagedPageException damaged) {
            return DECLINED;
        } finally {
            try {
                memory.exit(guard);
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
        try {
            final byte[] value = longValue.toArray(header);
            return value == null ? DECLINED : value;
        } catch (final DamagedPageException damaged) {
            return DECLINED;
        }
    }

    /**
     * Like {@link #find}, for a key at the start of an array. Copies the value into a part of a buffer, if it fits. Probe the stack first.
     *
     * @return the value's length, {@link OptimisticTree#ABSENT} or {@link OptimisticTree#CONFLICT}.
     */
    static int copy(
        final OptimisticTree tree, final long version, final byte[] key, final int keyLength, final long timeMs, final MutableDirectBuffer target,
        final int offset, final int capacity) {
        tree.memory().awaitFrames();
        final int header;
        final LongValue longValue;
        final int guard = tree.memory().enter();
        try {
            final long entry = tree.findPart(version, key, keyLength);
            header = headerLength(tree, version, entry, timeMs, null, capacity > 0);
            longValue = header < 0 || capacity < LongValue.LENGTH_MIN ? null : tree.longValue(version, entry);
            if (longValue == null) {
                return header < 0 ? header : tree.copyValue(version, entry, header, target, offset, capacity);
            }
        } catch (final DamagedPageException damaged) {
            return OptimisticTree.CONFLICT;
        } finally {
            tree.memory().exit(guard);
        }
        try {
            return longValue.copyTo(header, target, offset, capacity);
        } catch (final DamagedPageException damaged) {
            return OptimisticTree.CONFLICT;
        }
    }

    /** Looks up a key without reading from disk. Declines unless its pages are in memory and its value fits in one of them. */
    public static byte[] findIfCached(final OptimisticTree tree, final long version, final byte[] key, final long timeMs) {
        final UnsafeBuffer stored = new UnsafeBuffer(new byte[tree.arena().pageSize()]);
        final int guard = tree.memory().enter();
        try {
            final int length = tree.copyIfCached(version, key, stored.byteArray());
            if (length == OptimisticTree.CONFLICT) {
                return DECLINED;
            }
            return length == OptimisticTree.ABSENT || StoredValue.isExpired(stored, 0, timeMs) ? null :
                Arrays.copyOfRange(stored.byteArray(), StoredValue.headerLength(stored, 0), length);
        } catch (final DamagedPageException damaged) {
            return DECLINED;
        } finally {
            tree.memory().exit(guard);
        }
    }

    /**
     * Decodes a {@link StoredValue}.
     *
     * @param expiryOut receives the expiry time; may be null.
     * @param isCopied false to return an empty array in place of the value.
     * @return the value, null if it is absent or expired, or {@link #DECLINED} on a conflict.
     */
    static byte[] value(
        final OptimisticTree tree, final long version, final long entry, final long timeMs, final long[] expiryOut, final boolean isCopied) {
        return valueAfter(headerLength(tree, version, entry, timeMs, expiryOut, isCopied), tree, version, entry, isCopied);
    }

    private static byte[] valueAfter(final int header, final OptimisticTree tree, final long version, final long entry, final boolean isCopied) {
        if (header < 0) {
            return header == OptimisticTree.ABSENT ? null : DECLINED;
        }
        final byte[] value = isCopied ? tree.value(version, entry, header) : PageBuilder.NO_VALUE;
        return value == null ? DECLINED : value;
    }

    /** Returns the length of a value's header, {@link OptimisticTree#ABSENT} if it is absent or expired, or {@link OptimisticTree#CONFLICT}. */
    public static int headerLength(
        final OptimisticTree tree, final long version, final long entry, final long timeMs, final long[] expiryOut, final boolean isCopied) {
        if (entry < 0) {
            return (int)entry;
        }
        final long form = isCopied ? tree.firstByteOfCopy(version, entry) : tree.valueField(version, entry, 0, false);
        final long expiryMs = form == StoredValue.PLAIN ? Long.MAX_VALUE : form < 0 ? form : tree.valueField(version, entry, EXPIRY_OFFSET, true);
        if (expiryMs < 0) {
            return OptimisticTree.CONFLICT;
        }
        if (form != StoredValue.PLAIN && expiryMs <= timeMs) {
            return OptimisticTree.ABSENT;
        }
        if (expiryOut != null) {
            expiryOut[0] = expiryMs;
        }
        return form == StoredValue.PLAIN ? StoredValue.PLAIN_HEADER : StoredValue.EXPIRING_HEADER;
    }
}
