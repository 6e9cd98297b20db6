package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.embedded.pinned.StreamVersion;
import io.cairn.engine.embedded.pinned.TimedVersion;
import io.cairn.engine.embedded.pinned.VersionRows;
import io.cairn.engine.versions.Version;

/**
 * What an iterator of a running store reads, and for whom.
 *
 * @param table a blocking view.
 * @param stream null for an iterator that the application closes.
 */
record IteratorRequest(TableReads table, KeyRange range, boolean withValues, StreamRead stream) {
    /** Opens an iterator that the application closes, unless this thread is opening a stream. */
    static RowIterator iterate(final TableReads table, final KeyRange range) {
        final IteratorRequest request = new IteratorRequest(table, range, true, StreamRead.opening());
        return request.stream == null ? request.open() : TableStreams.open(request);
    }

    RowIterator open() {
        return table.group.isRemote() ? RemoteIterators.open(this) : LocalIterators.open(this);
    }

    /** Opens it on a state that includes the entry at {@code leastIndex}. */
    RowIterator openAt(final long leastIndex) {
        return openOn(table.versions.pinForIterator(stream, leastIndex), null);
    }

    /** Returns null if that cannot be done in one round trip now; see {@link Version.Source#tryScan}. */
    RowIterator tryOpenByScan(final Runnable whileWaiting) {
        final byte[] scan = VersionRows.firstScan(table.id, range, withValues, stream != null && stream.mayStopEarly());
        final Version.FirstPage first = table.versions.tryPinByScan(stream, scan, whileWaiting);
        return first == null ? null : openOn(first.version(), first.answer());
    }

    private RowIterator openOn(final Version version, final Version.Answer firstPage) {
        final long timeoutNs = table.calls.versionTimeoutNs();
        final Version timed = stream == null ? TimedVersion.of(version, timeoutNs) : new StreamVersion(version, timeoutNs);
        return VersionRows.owning(timed, table.id, range, withValues, firstPage);
    }
}
