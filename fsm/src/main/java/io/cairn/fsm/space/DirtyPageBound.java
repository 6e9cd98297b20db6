package io.cairn.fsm.space;

import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.Limits;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.census.BatchCensus;
import io.cairn.fsm.census.BatchFootprint;
import io.cairn.fsm.census.TreeCensus;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.MessageHeaderDecoder;
import io.cairn.fsm.codec.RevokeLeaseDecoder;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.rules.ReplayRules;
import io.cairn.fsm.session.SessionTable;
import org.agrona.DirectBuffer;

import java.util.function.IntPredicate;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Bounds the pages that a log entry of the {@link KeyValueStateMachine} adds to the next snapshot: the existing pages that it changes, and the new
 * ones. Unlike {@link StateMachine#pagesBound}, it ignores pages that the entry frees again, and it uses the shape of the state. Not thread-safe.
 *
 * <p>A delete changes one leaf: if that leaf merges or becomes empty, a neighbour changes in its place. A put changes at most two, by a shift or a
 * split. Either may repack one shared overflow page, remove one row of the expiry index, and change two paths of branches. With a
 * {@link BatchFootprint}, rows that share a leaf pay for it once.
 *
 * <p>The bound for a batch with a footprint charges:
 * <ul>
 * <li>Each leaf that a row reaches, and each branch above those leaves, twice. Such a page changes once, and its first split needs hardly any new
 * bytes. A merge frees a page for the one that it changes.
 * <li>Two neighbours on each side, because rows shift no further unless new rows fill the pages between.
 * <li>Twice the rows' bytes, and branches for them, because further splits need new bytes.
 * <li>The shared overflow pages that these leaves can have, because a page is shared only within one leaf.
 * <li>Range deletes, sessions and places in the expiry index by rows, as without a footprint.
 * </ul>
 *
 * <p>That bound does not depend on how full a page is, on its id, or on whether it is dirty, so a freeze or a snapshot cannot outdate it. The Applier
 * finds the footprint once it has applied the whole log, and no other command is logged until the batch is decided. Ticks and session entries may
 * come between, but they only remove rows from these trees. That merges leaves and never splits one, so the batch reaches no more of them. A new term
 * discards the footprint.
 */
public final class DirtyPageBound {
    /** The session table's rows that a command changes: its session, its reply, its deadline and the acknowledged replies. */
    private static final int SESSION_KEYS = 4;
    /** A range delete changes the leaves at its two ends, and their neighbours. */
    private static final int KEYS_PER_RANGE = 4;
    /** The rows that a lease command writes: the lease, its deadline and lease time. */
    private static final int LEASE_PUTS = 3;
    private static final int NEW_PAGES_MIN = 2;
    /** The slot and the headers of a row. For a row of the expiry index it covers the key and the expiry in the table's row. */
    private static final int ROW_OVERHEAD_BYTES = 48;
    /** A value in a shared overflow page takes at least 3/32 of its leaf. */
    private static final int SHARED_PAGES_PER_LEAF = 11;
    /** Rows that go to one place change its leaf, four neighbours and the page of a split, as this many scattered puts can. */
    private static final int PUTS_PER_RUN = 3;

    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final BatchCensus counted = new BatchCensus();
    private final int pageSize;
    private final int inlineLengthMax;
    private final IntPredicate mayNote;
    private TreeCensus census = TreeCensus.UNKNOWN;
    private long livePages;
    private long expiringKeys;

    /** @param mayNote the state's {@link KeyValueStateMachine#mayNote}. */
    public DirtyPageBound(final int pageSize, final IntPredicate mayNote) {
        this.mayNote = mayNote;
        this.pageSize = pageSize;
        inlineLengthMax = PageDescriptor.inlineLengthMax(pageSize) - StoredValue.EXPIRING_HEADER;
    }

    /** Describes the state to which the following bounds apply. {@code timerPages} is its {@link StateMachine#timerPagesBound}. */
    public DirtyPageBound forState(final TreeCensus shape, final long live, final long timerPages) {
        if (census != shape) {
            census = shape;
        }
        livePages = live;
        expiringKeys = timerPages >= live ? timerPages : timerPages / 2;
        return this;
    }

    /** Returns the bound for a command, without the keys that expire before it. An invalid command counts as a put. */
    public long command(final DirectBuffer command, final int offset, final int length) {
        final int templateId = length < MessageHeaderDecoder.ENCODED_LENGTH ? 0 :
            command.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN) & 0xFFFF;
        // A write to a table with indexes may delete its certificate.
        final boolean isNoted = mayNote.test(CommandReader.tableOfSetKey(command, offset, length));
        final int certificates = isNoted || templateId == DropTableDecoder.TEMPLATE_ID ? 1 : 0;
        if (templateId == DeleteDecoder.TEMPLATE_ID) {
            return changedPages(1 + certificates, 0, 1);
        }
        if (templateId == DeleteRangeDecoder.TEMPLATE_ID || templateId == DropTableDecoder.TEMPLATE_ID) {
            return changedPages(KEYS_PER_RANGE + certificates, 0, ReplayRules.EXPIRIES_PER_RANGE_MAX);
        }
        if (templateId == BatchDecoder.TEMPLATE_ID && count(command, offset, length) != null) {
            return batch(counted, null);
        }
        if (LeaseCommands.isCommand(templateId)) {
            final long keys = templateId == RevokeLeaseDecoder.TEMPLATE_ID ? Math.min(Limits.EXPIRIES_PER_ENTRY_MAX, expiringKeys) : 0;
            return changedPages(keys + 2, LEASE_PUTS, keys);
        }
        // The second put is the row of the expiry index, and a third is the note.
        final long rowPages = newPages(length, length > inlineLengthMax ? 1 : 0);
        if (isNoted) {
            return changedPages(certificates, 3, 1) + rowPages + Math.min(rowPages, newPages(Limits.KEY_BYTES_MAX, 1));
        }
        return changedPages(0, 2, 1) + rowPages;
    }

    /** Returns the bound for a batch that deletes this many keys. */
    public long deletes(final long keys) {
        return changedPages(keys, 0, keys);
    }

    /** Returns the bound for an entry that opens, renews or closes a session. */
    public long session() {
        return changedPages(0, 0, 0);
    }

    /** Returns the bound for an entry that forgets the names of ended sessions. */
    public long forgetting() {
        return changedPages(SessionTable.NAMES_FORGOTTEN_PER_ENTRY_MAX, 0, 0);
    }

    /** Returns the bound for the keys, leases and sessions that any one entry may expire. */
    public long expiry() {
        final long keys = Math.min(Limits.EXPIRIES_PER_ENTRY_MAX, expiringKeys);
        return changedPages(keys + Limits.SESSION_EXPIRIES_PER_ENTRY_MAX, 0, keys);
    }

    /** Returns the census of a valid batch, which the next call overwrites, or null for any other command. */
    public BatchCensus count(final DirectBuffer command, final int offset, final int length) {
        if (reader.read(command, offset, length, Limits.VALUE_BYTES_CAP) != BatchDecoder.TEMPLATE_ID) {
            return null;
        }
        reader.countBatch(inlineLengthMax, mayNote, counted);
        return counted;
    }

    /**
     * Returns the bound for a batch.
     *
     * @param footprint null, or found in this replica's state with no command applied since.
     */
    public long batch(final BatchCensus batch, final BatchFootprint footprint) {
        // A separator between longer keys has overflow pages of its own.
        final boolean hasShortKeys = batch.keyBytesMax + IndexKeys.HEADER_BYTES <= PageDescriptor.keyLengthMax(pageSize);
        return footprint != null && hasShortKeys ? Math.min(byRows(batch), byLeaves(batch, footprint)) : byRows(batch);
    }

    private long byLeaves(final BatchCensus batch, final BatchFootprint footprint) {
        final long leaves = footprint.leaves() + Math.min(batch.rows, footprint.nearLeaves());
        final long sharedPages = Math.min(Math.min(batch.deletes + batch.rows, SHARED_PAGES_PER_LEAF * leaves), census.overflowPages());
        final long newPages = newPages(batch);
        final long childrenMin = Math.max(2, pageSize / 2 / (ROW_OVERHEAD_BYTES + batch.keyBytesMax));
        final long branches = 2 * footprint.branches() + newPages / (childrenMin - 1);
        final long unlocatedPages =
            changedPages(KEYS_PER_RANGE * batch.rangeDeletes + batch.certificates, PUTS_PER_RUN * footprint.expiryRuns(),
                ReplayRules.EXPIRIES_PER_RANGE_MAX * batch.rangeDeletes);
        return leaves + sharedPages + newPages + branches + unlocatedPages;
    }

    private long byRows(final BatchCensus batch) {
        final long deletes = batch.deletes + KEYS_PER_RANGE * batch.rangeDeletes + batch.certificates;
        final long expiryRows = batch.operations - batch.rangeDeletes + ReplayRules.EXPIRIES_PER_RANGE_MAX * batch.rangeDeletes;
        return changedPages(deletes, batch.rows, expiryRows) + newPages(batch);
    }

    /** Returns the existing pages that the operations can change, and the pages that splitting those can add. */
    private long changedPages(final long deletes, final long puts, final long removedExpiryRows) {
        final long removals = deletes + Math.min(removedExpiryRows, expiringKeys);
        final long allPuts = puts + SESSION_KEYS;
        final long leaves = Math.min(removals + 2 * allPuts, census.leafPages() + Math.min(allPuts, census.leafPages()));
        final long branches = Math.min(2 * (removals + allPuts) * census.height(), census.branchPages()) + census.height();
        final long sharedPages = Math.min(deletes + puts, census.overflowPages());
        return Math.min(leaves + branches + sharedPages, livePages + Math.min(allPuts, livePages)) + NEW_PAGES_MIN;
    }

    private long newPages(final BatchCensus batch) {
        return newPages(batch.rowBytes + batch.rows * ROW_OVERHEAD_BYTES, batch.largeRows);
    }

    /** New pages are at least half full, except for the last overflow page of a large row. */
    private long newPages(final long bytes, final long largeRows) {
        return 2 * bytes / pageSize + largeRows;
    }
}
