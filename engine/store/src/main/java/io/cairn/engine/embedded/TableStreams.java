package io.cairn.engine.embedded;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.client.typed.StreamSource;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.embedded.pinned.StreamPin;
import io.cairn.engine.embedded.pinned.StreamVersion;
import io.cairn.engine.embedded.pinned.VersionRows;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.page.DamagedPageException;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Gives the streams of a running store their state.
 *
 * <p>An application's state machine with storage of its own has no versions. Nor does a member of release 0.7.0 hold one on RocksDB or in invoker
 * mode. There a stream reads pages of the live state, and throws if an entry has come between two of them. It reads ahead, so that the program's own
 * writes do not end a short one.
 */
final class TableStreams {
    private static final int AHEAD_BYTES_MAX = 4 << 20;
    private static final int AHEAD_ATTEMPTS_MAX = 16;
    private static final int ROW_OVERHEAD_BYTES = 64;

    private final IteratorRequest request;
    private final TableReads table;
    private ReadSpan span;

    private TableStreams(final IteratorRequest request) {
        this.request = request;
        table = request.table();
    }

    static RowIterator open(final IteratorRequest request) {
        return new TableStreams(request).open();
    }

    /** Returns null if the store has no versions. */
    static StreamSource.Pinned tryPin(final TableReads table, final StreamRead read) {
        final long timeoutNs = table.calls.versionTimeoutNs();
        return tryWithVersion(table, () -> CallDeadline.within(timeoutNs, () -> new StreamPin(new StreamVersion(pin(table, read), timeoutNs))));
    }

    private static Version pin(final TableReads table, final StreamRead read) {
        if (table.group.isRemote()) {
            return RemoteIterators.pin(table, read);
        }
        RunningBodies.beforeRead();
        return table.versions.pinForIterator(read, table.readIndexes.toPin());
    }

    private RowIterator open() {
        // Learning again that no member has versions takes a request to each.
        final Page early = table.group.lackedVersions ? readAhead() : null;
        final RowIterator pinned = early != null && !early.hasMore() ? null : tryWithVersion(table, request::open);
        if (pinned != null) {
            return pinned;
        }
        final Page first = early != null ? early : readAhead();
        return VersionRows.paged(span.firstIndex(), first, request.range(), this::laterPage);
    }

    /** Returns null if the live state should be read instead. Its queries give the status of a failure, await a rebuild, and follow a restore. */
    private static <T> T tryWithVersion(final TableReads table, final Supplier<T> opening) {
        try {
            final T opened = opening.get();
            if (table.group.lackedVersions) {
                table.group.lackedVersions = false;
            }
            return opened;
        } catch (final KeyValueException ex) {
            if (ex.status() == ReplyStatus.UNSUPPORTED) {
                table.group.lackedVersions = true;
            } else if (ex.status() != ApplyStatus.UNKNOWN_TABLE && ex.status() != ReplyStatus.DAMAGED) {
                throw ex;
            }
            return null;
        } catch (final UnsupportedOperationException | EngineException | DamagedPageException ex) {
            return null;
        }
    }

    /** Returns the leading rows that one state has given. If writes keep coming, they may be those of one page. */
    private Page readAhead() {
        Page ahead = tryReadAhead();
        for (int attempt = 1; !span.isOneVersion() && attempt < AHEAD_ATTEMPTS_MAX; attempt++) {
            ahead = tryReadAhead();
        }
        return ahead;
    }

    private Page tryReadAhead() {
        span = new ReadSpan();
        final List<Row> rows = new ArrayList<>();
        final KeyRange range = request.range();
        long bytes = 0;
        for (KeyRange rest = range; bytes < AHEAD_BYTES_MAX; ) {
            final Page page = page(rest);
            if (!span.isOneVersion()) {
                break;
            }
            rows.addAll(page.rows());
            if (!page.hasMore() || rows.size() == range.rowsMax()) {
                return new Page(rows, false);
            }
            bytes += page.rows().stream().mapToLong(row -> ROW_OVERHEAD_BYTES + row.key().length + row.value().length).sum();
            rest = range.after(rows.get(rows.size() - 1).key()).atMost(range.rowsMax() - rows.size());
        }
        return new Page(rows, true);
    }

    private Page laterPage(final KeyRange part) {
        final Page page = page(part);
        if (!span.isOneVersion()) {
            throw new KeyValueException(ReplyStatus.UNAVAILABLE, "the state has changed during a stream of table '" + table.name +
                "', and no version could be pinned for it; read fewer rows at once, or use page");
        }
        return page;
    }

    private Page page(final KeyRange part) {
        return request.withValues() ? page(part, true) : TableReads.readKeys(() -> page(part, false), () -> page(part, true));
    }

    private Page page(final KeyRange part, final boolean withValues) {
        return table.await(table.page(part, withValues, span));
    }
}
