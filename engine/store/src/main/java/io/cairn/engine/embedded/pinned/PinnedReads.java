package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.KeyValueTable.SizeEstimate;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.live.LiveValues;
import io.cairn.engine.export.Exporter;
import io.cairn.engine.export.TableSelection;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.WaitLimit;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Limits;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.command.KeyValueLookup;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.ref.Reference;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Reads from one pinned version, such as that of a transaction. Failures are reported like those of ordinary reads. Not thread-safe. */
public final class PinnedReads implements OneVersion, AutoCloseable {
    private static final long PERMIT_WAIT_NS = TimeUnit.SECONDS.toNanos(10);

    private final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
    private final Version version;
    /** Null if no permit was acquired. */
    private final Semaphore permits;
    private KeyValueException versionFailure;

    private PinnedReads(final Version version, final Semaphore permits) {
        this.version = version;
        this.permits = permits;
    }

    /** Takes ownership of a version. */
    static PinnedReads of(final Version version) {
        return new PinnedReads(version, null);
    }

    /** Exports a pinned version and releases it. Null means that none could be pinned. */
    public static ExportSummary export(final PinnedReads reads, final TableSelection selection, final OutputStream out) throws IOException {
        if (reads == null) {
            throw new KeyValueException(ReplyStatus.UNAVAILABLE,
                "no member can pin a version to export; close iterators, or start a member that is not in invoker mode");
        }
        try (reads) {
            return Exporter.write(reads.version, selection, out, () -> { });
        }
    }

    /** Pins a version within the timeout, which then limits each of its reads. Returns null if {@code pinning} does. */
    public static PinnedReads timed(final long timeoutNs, final Supplier<PinnedReads> pinning) {
        final PinnedReads reads = CallDeadline.within(timeoutNs, pinning);
        return reads == null || timeoutNs == 0 ? reads : new PinnedReads(TimedVersion.of(reads.version, timeoutNs), reads.permits);
    }

    @Override
    public long logIndex() {
        return version.index();
    }

    public Version version() {
        return version;
    }

    /**
     * Pins a version that includes the read index.
     *
     * @param permits limits the number of open versions. Ignored after a long wait, because the holders may be waiting for this thread.
     * @return null if the members cannot pin a version: they are in invoker mode, or already hold too many.
     */
    public static PinnedReads tryOpen(final Semaphore permits, final LongSupplier readIndex, final Version.Source source) {
        boolean hasPermit = false;
        try {
            // The read index comes first, so that in an outage no wait for a permit is added to its timeout.
            final long leastIndex = readIndex.getAsLong();
            // A pending interrupt fails only a read that has to wait.
            hasPermit = !permits.hasQueuedThreads() && permits.tryAcquire() ||
                permits.tryAcquire(Math.min(PERMIT_WAIT_NS, WaitLimit.check()), TimeUnit.NANOSECONDS);
            WaitLimit.check();
            final Version version = openOrNull(source, leastIndex);
            if (version == null) {
                return null;
            }
            final PinnedReads reads = new PinnedReads(version, hasPermit ? permits : null);
            hasPermit = false;
            return reads;
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw interrupted();
        } finally {
            if (hasPermit) {
                permits.release();
            }
        }
    }

    /** Like {@link #tryOpen}, for a source that needs no limit, or that returns null at its own. */
    public static PinnedReads tryOpenWithoutPermit(final LongSupplier readIndex, final Version.Source source) {
        final Version version = openOrNull(source, readIndex.getAsLong());
        return version == null ? null : of(version);
    }

    private static Version openOrNull(final Version.Source source, final long leastIndex) {
        try {
            return source.open(leastIndex);
        } catch (final KeyValueException ex) {
            if (ex.status() != ReplyStatus.UNSUPPORTED && ex.status() != ReplyStatus.UNAVAILABLE) {
                throw ex;
            }
            return null;
        } catch (final UnsupportedOperationException ex) {
            return null;
        } catch (final EngineException ex) {
            throw asReadFailure(ex);
        }
    }

    /** Returns the row of a key, or null if the key is absent. */
    @Override
    public Row row(final int tableId, final byte[] key) {
        // Check the length here, because an oversized key might not even fit in a request.
        if (key.length > Limits.KEY_BYTES_MAX) {
            throw new KeyValueException(ApplyStatus.KEY_TOO_LONG);
        }
        final ReadView view = version.view();
        final OptimisticTree tree = key.length == 0 ? null : ViewCursor.treeOf(view, tableId);
        if (tree != null) {
            final long[] expiryMs = new long[1];
            final byte[] value = LiveValues.find(tree, OptimisticTree.PINNED, key, view.logTimeMs(), expiryMs, null);
            Reference.reachabilityFence(version);
            if (value != LiveReader.DECLINED) {
                return value == null ? null : new Row(key, value, expiryMs[0]);
            }
        }
        final Version.Answer answer = executeQuery(new KeyValueCommands().encodeGet(query, 0, tableId, new UnsafeBuffer(key), 0, key.length));
        return RowReplies.row(key, answer.status(), decodeReply(answer));
    }

    /** Returns the rows of the keys that exist, as many as fit in one reply. */
    public KeyValueReplies rows(final int tableId, final List<byte[]> keys) {
        final KeyValueLookup lookup = new KeyValueLookup().begin(query, 0, tableId, 0);
        keys.forEach(key -> lookup.add(new UnsafeBuffer(key), 0, key.length));
        return decodeReply(executeQuery(lookup.length()));
    }

    @Override
    public long count(final int tableId, final KeyRange range) {
        return RangeQueries.limited(decodeReply(executeQuery(RangeQueries.encodeCount(query, tableId, range, Long.MAX_VALUE))).number(), range);
    }

    boolean containsKey(final int tableId, final byte[] key) {
        return LiveReader.isValid(key.length) ? !pageKeys(tableId, RangeQueries.only(key)).rows().isEmpty() : row(tableId, key) != null;
    }

    @Override
    public Page page(final int tableId, final KeyRange range) {
        final Page page = readPage(tableId, range, true);
        return page != null ? page : RowReplies.page(decodeReply(executeQuery(RangeQueries.encodeScan(query, tableId, range))));
    }

    public Page pageKeys(final int tableId, final KeyRange range) {
        final Page page = readPage(tableId, range, false);
        return page != null ? page : RowReplies.page(decodeReply(executeQuery(RangeQueries.encodeScanKeys(query, tableId, range, 0))));
    }

    /** Returns null if the rows must be read by a query. */
    private Page readPage(final int tableId, final KeyRange range, final boolean withValues) {
        final ViewCursor cursor = ViewCursor.open(version, tableId, range, withValues);
        final Page page = cursor == null ? null : cursor.page(range.rowsMax());
        Reference.reachabilityFence(version);
        return page;
    }

    SizeEstimate estimateSize(final int tableId, final KeyRange range) {
        return RangeQueries.decodeEstimate(decodeReply(executeQuery(RangeQueries.encodeEstimate(query, tableId, range))), range);
    }

    /** Returns the error with which the version was lost, for example because its member failed; null if it is still available. */
    public KeyValueException versionFailure() {
        return versionFailure;
    }

    private Version.Answer executeQuery(final int length) {
        final Version.Answer answer;
        try {
            answer = version.query(Arrays.copyOf(query.byteArray(), length));
        } catch (final KeyValueException ex) {
            versionFailure = ex.status() == ReplyStatus.UNAVAILABLE ? ex : versionFailure;
            throw ex;
        } catch (final EngineException ex) {
            throw asReadFailure(ex);
        }
        if (answer.status() < 0) {
            throw new KeyValueException(answer.status());
        }
        return answer;
    }

    private static KeyValueReplies decodeReply(final Version.Answer answer) {
        return new KeyValueReplies().wrap(answer.body(), 0, answer.body().capacity());
    }

    public static RuntimeException asReadFailure(final EngineException ex) {
        if (ex instanceof HistoryChangedException) {
            return ex;
        }
        final int status = ex.getCause() instanceof DamagedPageException ? ReplyStatus.DAMAGED : ReplyStatus.UNAVAILABLE;
        return Thread.currentThread().isInterrupted() ? interrupted() : new KeyValueException(status, ex.getMessage());
    }

    private static KeyValueException interrupted() {
        return new KeyValueException(ReplyStatus.UNKNOWN, "the thread was interrupted while it waited for a read; nothing was changed");
    }

    @Override
    public void close() {
        try {
            version.close();
        } finally {
            if (permits != null) {
                permits.release();
            }
        }
    }
}
