package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.ReadPositions;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.key.RangeBounds;

import java.lang.ref.Reference;
import java.util.NoSuchElementException;
import java.util.Objects;

/**
 * Iterates over a range in one local version, directly from its pages. A version that it owns is released at the last row, unless {@link #seek} has
 * been called. If the iterator is abandoned without being closed, a cleaner releases that version and logs a warning.
 */
public final class ViewRows implements RowIterator {
    private final Version version;
    private final int tableId;
    private final KeyRange range;
    private final ViewCursor cursor;
    /** Null if the version is borrowed. */
    private final VersionRelease release;
    /** Reads what the cursor has left unread; null until that has broken, and after a seek. */
    private RowIterator queried;
    private long rowsLeft;
    private boolean hasSought;
    private boolean isReleased;
    private boolean isClosed;

    private ViewRows(final Version version, final int tableId, final KeyRange range, final ViewCursor cursor, final boolean ownsVersion) {
        this.version = version;
        this.tableId = tableId;
        this.range = range;
        this.cursor = cursor;
        rowsLeft = range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
        hasSought = !ownsVersion;
        if (!hasNext()) {
            rowsLeft = 0;
        }
        release = ownsVersion ? new VersionRelease(this, version) : null;
        if (ownsVersion && rowsLeft == 0) {
            release.close();
        }
    }

    /** Returns an iterator that owns the version, which is closed if this throws. */
    public static RowIterator owning(final Version version, final int tableId, final KeyRange range) {
        try {
            final ViewCursor cursor = ViewCursor.open(version, tableId, range, true);
            return cursor == null ? new VersionRows(version, tableId, range) : new ViewRows(version, tableId, range, cursor, true);
        } catch (final Throwable ex) {
            version.close();
            throw ex;
        }
    }

    /** Returns an iterator that borrows a version, and can seek even after its last row. */
    public static RowIterator borrowing(final PinnedReads reads, final int tableId, final KeyRange range) {
        final ViewCursor cursor = ViewCursor.open(reads.version(), tableId, range, true);
        return cursor == null ? new VersionRows(reads, tableId, range) : new ViewRows(reads.version(), tableId, range, cursor, false);
    }

    @Override
    public boolean hasNext() {
        requireOpen();
        return rowsLeft > 0 && (cursor.isBroken() ? queried().hasNext() : cursor.hasNext());
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("the iterator is closed");
        }
    }

    private RowIterator queried() {
        if (queried == null) {
            queried = new VersionRows(PinnedReads.byQueries(version), tableId, cursor.unread().toRange(range.isReversed()));
        }
        return queried;
    }

    @Override
    public Row next() {
        if (!hasNext()) {
            throw new NoSuchElementException("there are no more rows");
        }
        final Row copied = cursor.isBroken() ? null : cursor.next();
        final Row row = copied != null ? copied : queried().next();
        rowsLeft--;
        if (!hasSought && !hasNext()) {
            isReleased = true;
            release.close();
        }
        Reference.reachabilityFence(this);
        return row;
    }

    @Override
    public void seek(final byte[] key) {
        Objects.requireNonNull(key, "key");
        requireOpen();
        if (isReleased) {
            throw new IllegalStateException(
                "the iterator released its state at the last row: seek once before that to keep it until close(), or open a new iterator");
        }
        hasSought = true;
        if (rowsLeft > 0) {
            queried = null;
            final KeyBounds all = KeyBounds.of(range);
            cursor.seek(range.isReversed() ? all.to(RangeBounds.successor(key)) : all.from(key.clone()));
            hasNext();
        }
        Reference.reachabilityFence(this);
    }

    @Override
    public long index() {
        ReadPositions.add(version.position());
        return version.index();
    }

    @Override
    public StreamPosition position() {
        return version.position() != null ? version.position() : RowIterator.super.position();
    }

    @Override
    public void close() {
        isClosed = true;
        if (release != null) {
            release.close();
        }
        Reference.reachabilityFence(this);
    }
}
