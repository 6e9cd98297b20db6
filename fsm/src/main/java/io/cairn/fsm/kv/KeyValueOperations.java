package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.page.ValueView;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

/**
 * Applies validated key-value operations to a table. A key that has expired at the command's log time is treated as absent, even if it has not been
 * evicted yet. While the expiry index is empty, a delete or a put without a TTL is a single B-tree operation. Owned by the Applier thread.
 */
public final class KeyValueOperations {
    private static final int SCRATCH_BYTES_MIN = 4 * 1024;
    /** Up to this length, the last byte of a value's length field serves as its header. */
    private static final int THREE_BYTE_LENGTH_MAX = (1 << 24) - 1;

    private final PageArena arena;
    private final UserTables tables;
    private final ExpiryIndex expiries;
    private final Runnable onProgress;
    private final ValueView view = new ValueView();
    private final Bytes stopKey = new Bytes();
    private final UnsafeBuffer stopKeyBytes = new UnsafeBuffer(new byte[Limits.KEY_BYTES_MAX]);
    private final DecimalLong number = new DecimalLong();
    /** Scratch space for one value with its expiry header. Grows to fit the longest value that {@link #putWithHeader} has joined. */
    private final UnsafeBuffer scratch = new UnsafeBuffer(new byte[SCRATCH_BYTES_MIN]);
    private final UnsafeBuffer head = new UnsafeBuffer(scratch);
    private boolean removeHasMore;

    /** @param onProgress runs for each key that a range delete reads. */
    public KeyValueOperations(final PageArena arena, final UserTables tables, final ExpiryIndex expiries, final Runnable onProgress) {
        this.onProgress = onProgress;
        this.arena = arena;
        this.tables = tables;
        this.expiries = expiries;
    }

    /**
     * Sets a key to a value and updates the expiry index.
     *
     * @param value must point into the encoded command, directly after its length field (see {@link StoredValue}).
     * @param ttlMs the time to live, or 0 for no expiry.
     * @param position the operation's position in its batch, or 0 outside a batch.
     */
    public void put(final BTree tree, final Bytes key, final Bytes value, final long ttlMs, final LogEntry entry, final int position) {
        if (!expiries.isEmpty()) {
            removeExpiryRow(tree, key, entry);
        }
        if (ttlMs != 0) {
            final long expiryMs = ExpiryIndex.expiryMs(entry.timestampMs(), ttlMs);
            putExpiring(tree, key, value, expiryMs, expiries.nextId(expiryMs, entry, position));
            return;
        }
        if (value.length() > THREE_BYTE_LENGTH_MAX) {
            scratch.putByte(0, StoredValue.PLAIN);
            putWithHeader(tree, key, StoredValue.PLAIN_HEADER, value);
            return;
        }
        final int stored = value.offset() - StoredValue.PLAIN_HEADER;
        if (value.buffer().getByte(stored) != StoredValue.PLAIN) {
            throw new IllegalStateException("a value of " + value.length() + " bytes does not follow its length field");
        }
        tree.put(key.buffer(), key.offset(), key.length(), value.buffer(), stored, StoredValue.PLAIN_HEADER + value.length());
    }

    /** Deletes a key. Returns true if the key existed and had not expired. */
    public boolean delete(final BTree tree, final Bytes key, final LogEntry entry) {
        if (expiries.isEmpty()) {
            return tree.remove(key.buffer(), key.offset(), key.length());
        }
        final boolean isLive = isPresent(tree, key, entry.timestampMs());
        removeExpiryRow(tree, key, entry);
        tree.remove(key.buffer(), key.offset(), key.length());
        return isLive;
    }

    /** Returns true if the key exists and has not expired. */
    public boolean isPresent(final BTree tree, final Bytes key, final long timestampMs) {
        return tree.find(key.buffer(), key.offset(), key.length(), view) && !StoredValue.isExpired(view.head(), 0, timestampMs);
    }

    /** Adds {@code delta} to a key's decimal value, and writes the sum or an error status to the reply. */
    public void increment(final BTree tree, final Bytes key, final long delta, final LogEntry entry, final Reply reply) {
        long before = 0;
        int header = StoredValue.PLAIN_HEADER;
        final boolean isLive = isPresent(tree, key, entry.timestampMs());
        if (isLive) {
            header = StoredValue.headerLength(view.head(), 0);
            final int digits = view.length() - header;
            if (digits > DecimalLong.LENGTH_MAX || !number.parse(view.piece(), header, digits)) {
                reply.only(ApplyStatus.NOT_A_NUMBER);
                return;
            }
            before = number.value();
            scratch.putBytes(0, view.piece(), 0, header);
        } else {
            scratch.putByte(0, StoredValue.PLAIN);
        }
        final long sum = before + delta;
        if (((before ^ sum) & (delta ^ sum)) < 0) {
            reply.only(ApplyStatus.OVERFLOW);
            return;
        }
        if (!isLive && !expiries.isEmpty()) {
            removeExpiryRow(tree, key, entry);
        }
        final int digits = scratch.putLongAscii(header, sum);
        tree.put(key.buffer(), key.offset(), key.length(), scratch, 0, header + digits);
        reply.appendLong(sum);
    }

    /**
     * Deletes the keys from {@code from} (inclusive) to {@code to} (exclusive). An empty bound leaves that end of the range open.
     *
     * @param keysMax the maximum number of keys to delete, or 0 for no limit.
     * @return the number of unexpired keys deleted; {@link #removeHasMore()} reports whether the limit left keys in the range.
     */
    public long deleteRange(
        final BTree tree, final BTreeCursor cursor, final Bytes from, final Bytes to, final long keysMax, final long timestampMs) {
        final long limit = keysMax == 0 ? Long.MAX_VALUE : keysMax;
        if (expiries.isEmpty()) {
            return removeFirst(tree, cursor, from, to, limit);
        }
        final long searchedMax =
            ReplayRules.searchesWholeRangeForExpiries(PageFormat.version(arena)) ? Long.MAX_VALUE : ReplayRules.KEYS_SEARCHED_FOR_EXPIRIES;
        final long sizeBefore = tree.size();
        long visited = 0;
        long searched = 0;
        long removed = 0;
        int forgotten = 0;
        boolean isCounted = false;
        removeHasMore = false;
        boolean isOn = seek(cursor, from);
        while (isOn && !removeHasMore && isBeforeEnd(cursor.key(), to)) {
            onProgress.run();
            final boolean isSearching = forgotten < ReplayRules.EXPIRIES_PER_RANGE_MAX && visited < searchedMax;
            if (!isSearching && !isCounted && visited >= ReplayRules.KEYS_SEARCHED_FOR_EXPIRIES) {
                // The rest of the scan would only count expired keys, so try to get that count from the expiry index instead.
                isCounted = true;
                stopKey.wrap(stopKeyBytes, 0, cursor.copyKey(stopKeyBytes, 0));
                final long expired = expiries.countExpired(tree, stopKey, to, timestampMs);
                if (expired == 0 || expired > 0 && limit >= tree.size()) {
                    final long expiredBefore = visited - removed;
                    final long total = expiredBefore + Math.min(limit, Long.MAX_VALUE - expiredBefore);
                    final long removedInAll = removeFirst(tree, cursor, from, to, total);
                    expiries.sweep().onKeysDeleted(sizeBefore - tree.size() - searched);
                    return removedInAll - expiredBefore - expired;
                }
            }
            cursor.value(view);
            final boolean isLive = !StoredValue.isExpired(view.head(), 0, timestampMs);
            if (isLive && removed == limit) {
                stopKey.wrap(stopKeyBytes, 0, cursor.copyKey(stopKeyBytes, 0));
                removeHasMore = true;
            } else {
                visited++;
                searched += isSearching ? 1 : 0;
                removed += isLive ? 1 : 0;
                if (isSearching && view.head().getByte(0) == StoredValue.EXPIRING) {
                    expiries.remove(StoredValue.expiryMs(view.head(), 0), StoredValue.expiryId(view.head(), 0));
                    forgotten++;
                }
                isOn = cursor.next();
            }
        }
        removeRange(tree, from, removeHasMore ? stopKey : to, Long.MAX_VALUE);
        expiries.sweep().onKeysDeleted(sizeBefore - tree.size() - searched);
        return removed;
    }

    /**
     * Deletes up to {@code limit} keys from the start of a range without reading their values. The caller guarantees that no key left in the range
     * has expired.
     */
    private long removeFirst(final BTree tree, final BTreeCursor cursor, final Bytes from, final Bytes to, final long limit) {
        final long removed = removeRange(tree, from, to, limit);
        removeHasMore = removed == limit && seek(cursor, from) && isBeforeEnd(cursor.key(), to);
        if (removeHasMore) {
            stopKey.wrap(stopKeyBytes, 0, cursor.copyKey(stopKeyBytes, 0));
        }
        return removed;
    }

    /**
     * Returns true if only the deleted keys matter, and not how many range deletes remove them. Each removes a bounded number of expiry index rows,
     * and a listener hashes each, and both must be the same in every replay.
     */
    boolean mayJoinRanges(final BTree tree) {
        return expiries.isEmpty() && !tree.isObserved();
    }

    public boolean removeHasMore() {
        return removeHasMore;
    }

    /** Returns the first key that the last range delete did not remove. Valid only if {@link #removeHasMore()} is true. */
    public Bytes stopKey() {
        return stopKey;
    }

    private void putExpiring(final BTree tree, final Bytes key, final Bytes value, final long expiryMs, final long expiryId) {
        expiries.add(expiryMs, expiryId, tree.tableId(), key);
        StoredValue.putExpiringHeader(scratch, 0, expiryMs, expiryId);
        putWithHeader(tree, key, StoredValue.EXPIRING_HEADER, value);
    }

    /** Stores a value behind the header at the start of {@link #scratch}. */
    private void putWithHeader(final BTree tree, final Bytes key, final int headerLength, final Bytes value) {
        head.wrap(scratch, 0, headerLength);
        if (tree.tryPutLong(key.buffer(), key.offset(), key.length(), head, value.buffer(), value.offset(), value.length())) {
            return;
        }
        final int length = headerLength + value.length();
        if (length > scratch.capacity()) {
            scratch.wrap(Arrays.copyOf(scratch.byteArray(), Integer.highestOneBit(length) << 1));
        }
        scratch.putBytes(headerLength, value.buffer(), value.offset(), value.length());
        tree.put(key.buffer(), key.offset(), key.length(), scratch, 0, length);
    }

    /** Removes the key's expiry index row, if it has one. If the key has already expired, also records the expiry for the change stream. */
    private void removeExpiryRow(final BTree tree, final Bytes key, final LogEntry entry) {
        if (tree.find(key.buffer(), key.offset(), key.length(), view) && view.head().getByte(0) == StoredValue.EXPIRING) {
            if (StoredValue.isExpired(view.head(), 0, entry.timestampMs())) {
                entry.details().add(ChangeDetails.EXPIRED, tables.idOf(tree), key.buffer(), key.offset(), key.length());
            }
            expiries.remove(StoredValue.expiryMs(view.head(), 0), StoredValue.expiryId(view.head(), 0));
        }
    }

    private static long removeRange(final BTree tree, final Bytes from, final Bytes to, final long limit) {
        final DirectBuffer end = to.isEmpty() ? null : to.buffer();
        return tree.removeRange(from.buffer(), from.offset(), from.length(), end, to.offset(), to.length(), limit);
    }

    static boolean seek(final BTreeCursor cursor, final Bytes from) {
        return cursor.seek(from.buffer(), from.offset(), from.length());
    }

    static boolean isBeforeEnd(final DirectBuffer key, final Bytes to) {
        return to.isEmpty() || Bytes.compare(key, 0, key.capacity(), to.buffer(), to.offset(), to.length()) < 0;
    }
}
