package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.jit.Outlined;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.page.PageVersions;
import org.agrona.BufferUtil;
import org.agrona.MutableDirectBuffer;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Holds the most recent puts of the live state before they are inserted into their trees. A put into a large tree causes several dependent cache
 * misses, and may read its leaf from disk. Buffering lets a {@link LookupBatch} overlap the misses of several puts.
 *
 * <p>The logical state is the trees overlaid with this buffer. Every other command, query and freeze flushes the buffer first, so only
 * {@link LiveState} readers see it. Nothing on disk depends on it: after a crash, its puts are replayed from the log like any others.
 *
 * <pre>
 *   append, for version v + 1                        read, at version v
 *   a1  if empty: reused = v + 1, fence              r1  n = count (acquire)
 *   a2  fill the next slot, tagged v + 1             r2  search the slots below n that are tagged v or less
 *   a3  count + 1 (release)                          r3  load-load fence
 *   flush                                            r4  found: accept the value if reused &lt;= v
 *   f1  for each slot: put, publish a version            not found: read the tree at v
 *   f2  count = 0 (release)
 * </pre>
 *
 * <p>Slots do not change between a3 and the next a1, so r4 accepts only intact slots. If a reader misses a put because it saw f2 or a later a2, it
 * also sees the page versions that f1 wrote. Its read of the tree then either includes the put or fails validation (see {@link PageVersions}).
 *
 * <p>Owned by the Applier thread, except for the methods that state otherwise.
 */
public final class WriteBuffer {
    public static final int CAPACITY = LookupBatch.CAPACITY;
    /** The maximum number of pages that a flush allocates. Each put may copy a leaf and its sibling, split a leaf, and use two overflow pages. */
    public static final int PAGES_BOUND = 5 * CAPACITY;

    private static final int KEY_BYTES_MAX = 128;
    private static final int PUT_BYTES_MAX = 4096;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;
    private static final Outlined<WriteBuffer> FLUSH = WriteBuffer::flushFirst;
    private static final VarHandle COUNT =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "count", VarHandle.class, WriteBuffer.class, int.class);
    private static final VarHandle REUSED =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "reusedVersion", VarHandle.class, WriteBuffer.class, long.class);

    private final PageVersions versions;
    private final LookupBatch lookups;
    private final int keyBytesMax;
    private final int putBytesMax;
    /** The data of all slots: each slot's key, followed by its {@link StoredValue}. */
    private final byte[] bytes;
    private final UnsafeBuffer buffer;
    private final int[] hashes = new int[CAPACITY];
    private final Slot[] slots = new Slot[CAPACITY];
    private boolean isEnabled = true;
    private boolean isSuspended;
    private int end;
    private int count;
    @SuppressWarnings("unused") // The version at which the slots were last reused; reads at older versions are invalid. Accessed through the
                                // {@code REUSED} handle.
    private long reusedVersion;

    private static final class Slot {
        private BTree tree;
        private int tableId;
        private long version;
        private int offset;
        private int keyLength;
        private int valueLength;
    }

    WriteBuffer(final PageArena arena, final PageVersions versions) {
        this.versions = versions;
        lookups = new LookupBatch(arena);
        keyBytesMax = Math.min(KEY_BYTES_MAX, PageDescriptor.keyLengthMax(arena.pageSize()));
        putBytesMax = Math.min(PUT_BYTES_MAX, arena.pageSize());
        bytes = new byte[CAPACITY * putBytesMax];
        buffer = new UnsafeBuffer(bytes);
        Arrays.setAll(slots, slot -> new Slot());
    }

    public int count() {
        return count;
    }

    public boolean accepts(final Bytes key, final Bytes value) {
        return count < CAPACITY && fitsSlot(key.length(), value.length());
    }

    /**
     * Returns true if buffering is active and a put of this size fits in a slot. Any thread may call this, but other threads may see a suspension
     * late.
     */
    boolean fitsSlot(final int keyLength, final int valueLength) {
        return isEnabled && !isSuspended && keyLength <= keyBytesMax && valueLength <= putBytesMax - keyLength - StoredValue.PLAIN_HEADER;
    }

    public void enable(final boolean value) {
        if (value != isEnabled) {
            isEnabled = value;
        }
    }

    public void suspend(final boolean value) {
        if (value != isSuspended) {
            isSuspended = value;
        }
    }

    /** Buffers a put that has no TTL and for which {@link #accepts} is true. The caller must publish a new version afterwards. */
    public void append(final int tableId, final BTree tree, final Bytes key, final Bytes value) {
        final long version = versions.published() + 1;
        if (count == 0) {
            REUSED.setOpaque(this, version);
            VarHandle.storeStoreFence();
            end = 0;
        }
        final Slot slot = slots[count];
        if (slot.tree != tree) {
            slot.tree = tree;
        }
        slot.tableId = tableId;
        slot.version = version;
        slot.offset = end;
        slot.keyLength = key.length();
        slot.valueLength = value.length();
        final int stored = end + key.length();
        buffer.putBytes(end, key.buffer(), key.offset(), key.length());
        bytes[stored] = StoredValue.PLAIN;
        buffer.putBytes(stored + StoredValue.PLAIN_HEADER, value.buffer(), value.offset(), value.length());
        hashes[count] = hash(bytes, end, key.length());
        end = stored + StoredValue.PLAIN_HEADER + value.length();
        COUNT.setRelease(this, count + 1);
    }

    /**
     * Inserts the buffered puts into their trees. This publishes up to {@link #CAPACITY} versions, so it must not be called while other changes are
     * unpublished.
     */
    public void flush() {
        Outlined.call(FLUSH, this, count);
    }

    private long flushFirst(final int flushed) {
        if (flushed > 1) {
            for (int i = 0; i < flushed; i++) {
                lookups.addPut(slots[i].tree, buffer, slots[i].offset, slots[i].keyLength, StoredValue.PLAIN_HEADER + slots[i].valueLength);
            }
            lookups.load();
        }
        for (int i = 0; i < flushed; i++) {
            final Slot slot = slots[i];
            slot.tree.put(buffer, slot.offset, slot.keyLength, buffer, slot.offset + slot.keyLength, StoredValue.PLAIN_HEADER + slot.valueLength);
            versions.publish(versions.published() + 1);
        }
        COUNT.setRelease(this, 0);
        return 0;
    }

    /**
     * Returns a key's newest buffered value as of a version, null if the key is not buffered, or {@link LiveState#CONFLICT} if a concurrent write
     * invalidated the read. May be called from any thread.
     */
    byte[] value(final long version, final int tableId, final byte[] key) {
        final Slot slot = find(version, tableId, key, key.length);
        if (slot == null) {
            return null;
        }
        final byte[] value = copyValue(slot);
        return isIntact(version) ? value : LiveState.CONFLICT;
    }

    /** See {@link LiveState#copyBufferedValue}. May be called from any thread. */
    int copyValue(
        final long version, final int tableId, final byte[] key, final int keyLength, final MutableDirectBuffer target, final int offset,
        final int capacity) {
        final Slot slot = find(version, tableId, key, keyLength);
        if (slot == null) {
            return OptimisticTree.ABSENT;
        }
        final int from = slot.offset + slot.keyLength + StoredValue.PLAIN_HEADER;
        final int length = slot.valueLength;
        if (from > bytes.length - length) {
            return OptimisticTree.CONFLICT;
        }
        if (length <= capacity) {
            target.putBytes(offset, bytes, from, length);
        }
        return isIntact(version) ? length : OptimisticTree.CONFLICT;
    }

    /** Returns false if the key is not buffered as of a version, so that the tree alone determines its value. May be called from any thread. */
    boolean mayContain(final long version, final int tableId, final byte[] key) {
        return find(version, tableId, key, key.length) != null;
    }

    private Slot find(final long version, final int tableId, final byte[] key, final int keyLength) {
        final int seen = (int)COUNT.getAcquire(this);
        if (seen == 0) {
            return null;
        }
        final int hash = hash(key, 0, keyLength);
        for (int i = seen - 1; i >= 0; i--) {
            if (hashes[i] == hash && isVisible(slots[i], version, tableId) && hasKey(slots[i], key, keyLength)) {
                return slots[i];
            }
        }
        VarHandle.loadLoadFence();
        return null;
    }

    /**
     * Returns the newest buffered values of the selected keys as of a version, or null if a concurrent write invalidated the read. May be called from
     * any thread.
     */
    NavigableMap<byte[], byte[]> rows(final long version, final int tableId, final Predicate<byte[]> isWanted) {
        final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        final int seen = (int)COUNT.getAcquire(this);
        for (int i = 0; i < seen; i++) {
            final byte[] key = isVisible(slots[i], version, tableId) ? copy(slots[i].offset, slots[i].keyLength) : null;
            if (key != null && isWanted.test(key)) {
                rows.put(key, copyValue(slots[i]));
            }
        }
        return isIntact(version) || rows.isEmpty() ? rows : null;
    }

    private static boolean isVisible(final Slot slot, final long version, final int tableId) {
        return slot.version <= version && slot.tableId == tableId;
    }

    private boolean isIntact(final long version) {
        VarHandle.loadLoadFence();
        return (long)REUSED.getOpaque(this) <= version;
    }

    private boolean hasKey(final Slot slot, final byte[] key, final int keyLength) {
        final int from = slot.offset;
        return slot.keyLength == keyLength && Arrays.equals(bytes, from, Math.min(bytes.length, from + keyLength), key, 0, keyLength);
    }

    private byte[] copyValue(final Slot slot) {
        return copy(slot.offset + slot.keyLength + StoredValue.PLAIN_HEADER, slot.valueLength);
    }

    /**
     * Copies bytes out of a slot. The bounds are checked because a reader may see an inconsistent offset and length while the Applier reuses the
     * slot.
     */
    private byte[] copy(final int offset, final int length) {
        return offset > bytes.length - length ? LiveState.CONFLICT : Arrays.copyOfRange(bytes, offset, offset + length);
    }

    private static int hash(final byte[] array, final int offset, final int length) {
        long hash = length;
        if (length < Long.BYTES) {
            for (int i = 0; i < length; i++) {
                hash = hash << Byte.SIZE ^ array[offset + i];
            }
        } else {
            final long first = BufferUtil.ARRAY_BASE_OFFSET + offset;
            for (int i = 0; i < length - Long.BYTES; i += Long.BYTES) {
                hash = Long.rotateLeft(hash * MULTIPLIER, 29) ^ UnsafeApi.getLongUnaligned(array, first + i);
            }
            hash = Long.rotateLeft(hash * MULTIPLIER, 29) ^ UnsafeApi.getLongUnaligned(array, first + length - Long.BYTES);
        }
        return (int)((hash ^ hash >>> Integer.SIZE) * MULTIPLIER >>> Integer.SIZE);
    }
}
