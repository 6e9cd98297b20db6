package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.census.LongCommands;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.wal.LogCursor;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

import java.util.function.IntSupplier;

/**
 * Keeps the published state frozen while a long entry is applied, so that reads on other threads do not wait for that entry.
 * Owner: the Applier.
 *
 * <p>An entry is long if it has over 4,096 rows or 1 MiB (2 MiB for a single row), or its ranges span more than a few leaves. A medium batch has more
 * rows than a short one, or a narrow range. Copies would slow it noticeably, so it gets a freeze only while reads overlap such batches. The first of
 * those reads may wait for one batch. Short entries change pages in place, because the copies would cost more than the wait.
 *
 * <p>After a freeze the entry copies each page that it changes, so no page of the published version gets a new stamp. Each tree remembers its root
 * and size from before the entry, and readers start there. They take no pin and validate as always, so a read that outlasts the entry retries once
 * its pages are reused. A new read view pins the frozen state without asking the Applier. These reads are linearizable:
 * <ol>
 * <li>The frozen state is the published version, which has every acknowledged write. The long entry is answered only after it is published.
 * <li>A reader gets an old root only while the state is frozen at the reader's own version. That ends before anything of the entry is published, so a
 * read that starts after another has seen the entry sees it too.
 * <li>A reader loads the log time before the root, and the entry's time is stored after the freeze ends. So old rows never expire by a later time, at
 * which the entry may have renewed them. The entry's own evictions come after the freeze.
 * <li>The write buffer is flushed before the freeze, which publishes newer versions. A reader from before the flush gets no old root, and retries.
 * <li>A member reads only once its read index is applied. If that includes the long entry, the read must wait, because another member may already
 * have shown the entry.
 * </ol>
 *
 * <p>Nothing stored depends on the freeze, so each member decides alone.
 */
final class LongEntries {
    /** A batch of this many rows takes a few milliseconds at most: in memory, and if each row reads its leaf from disk. */
    private static final int SHORT_ROWS_MAX = 256;
    private static final int SHORT_UNCACHED_ROWS_MAX = 64;
    /** Range deletes with empty bounds change the most pages for their length. */
    private static final long CHANGED_PAGES_PER_BYTE_MAX = 8;
    /** Tiny rows in half-full leaves, each with a row of the expiry index and a note. */
    private static final long STORED_PER_BYTE_MAX = 16;
    /** Medium entries stop paying for copies after this many in a row that no read has overlapped. */
    private static final int UNREAD_ENTRIES_MAX = 16;

    private final LongCommands commands = new LongCommands(this::leavesSpanned);
    private final AppliedState state;
    private final PendingCommands pending;
    private final IntSupplier stateLimit;
    private final long startupLastIndex;
    /** The arena's retired pages at the last freeze. */
    private int retiredPagesBefore;
    private int unreadEntries;

    /** @param startupLastIndex the end of the replay at startup, beside which nobody reads. */
    LongEntries(final AppliedState state, final PendingCommands pending, final IntSupplier stateLimit, final long startupLastIndex) {
        this.state = state;
        this.pending = pending;
        this.stateLimit = stateLimit;
        this.startupLastIndex = startupLastIndex;
    }

    /** Returns false only for a key-value command on a single short row, whose work is about that of any other. */
    boolean mayBeSlow(final LogCursor entry) {
        final int skipped = EntryDescriptor.commandOffset(entry.flags());
        final int length = entry.payloadLength() - skipped;
        return !isKeyValueCommand(entry) || !LongCommands.isOnOneRow(entry.buffer(), entry.payloadOffset() + skipped, length);
    }

    /** Returns the bytes of the rows that the cursor's entry checks by their digests. */
    long checkedBytes(final LogCursor entry) {
        final int skipped = EntryDescriptor.commandOffset(entry.flags());
        final int length = entry.payloadLength() - skipped;
        return isKeyValueCommand(entry) ? LongCommands.checkedBytes(entry.buffer(), entry.payloadOffset() + skipped, length) : 0;
    }

    private boolean isKeyValueCommand(final LogCursor entry) {
        return entry.type() == RecordDescriptor.COMMAND && state.machine instanceof KeyValueStateMachine;
    }

    /** Returns true if the cursor's entry is long, and other threads may be reading the state. */
    boolean wouldDelayReads(final LogCursor entry) {
        final int skipped = EntryDescriptor.commandOffset(entry.flags());
        final int offset = entry.payloadOffset() + skipped;
        final int length = entry.payloadLength() - skipped;
        final boolean mayBeLong = entry.type() == RecordDescriptor.COMMAND && LongCommands.mayBeLong(entry.buffer(), offset, length);
        if (!mayBeLong || state.views.live() == null || entry.index() <= startupLastIndex) {
            return false;
        }
        final int shortRowsMax = state.memory.mayMiss() ? SHORT_UNCACHED_ROWS_MAX : SHORT_ROWS_MAX;
        final LongCommands.Length found = commands.lengthOf(entry.buffer(), offset, length, shortRowsMax);
        if (found != LongCommands.Length.MEDIUM) {
            return found == LongCommands.Length.LONG;
        }
        unreadEntries = state.views.live().pollReaderMet() ? 0 : Math.min(unreadEntries + 1, UNREAD_ENTRIES_MAX);
        return unreadEntries < UNREAD_ENTRIES_MAX;
    }

    private int leavesSpanned(final int tableId, final DirectBuffer bounds, final int from, final int fromLength, final int to, final int toLength) {
        final BTree tree =
            tableId == KeyValueCommands.DEFAULT_TABLE ? state.tables.table(KeyValueStateMachine.DEFAULT_TABLE_NAME) : state.tables.table(tableId);
        return tree == null ? 0 : state.tables.leavesSpanned(tree, bounds, from, fromLength, to, toLength);
    }

    /** Freezes the state before the cursor's entry. Returns false if the arena or the heap lacks room; otherwise {@link #unfreeze} must follow. */
    boolean tryFreeze(final LogCursor entry) {
        if (!hasPagesFor(entry)) {
            return false;
        }
        try {
            state.views.beginLongEntry(state.index, state.timestampMs);
        } catch (final OutOfMemoryError ex) {
            return false;
        }
        retiredPagesBefore = state.tables.arena().retiredPages();
        return true;
    }

    /**
     * The copies must stay under the state's limit, or commands that arrive meanwhile would be refused. Running out of pages is even fatal, and a
     * follower has reserved none. There each page that the entry changes may be copied and split.
     */
    private boolean hasPagesFor(final LogCursor entry) {
        final PageArena arena = state.tables.arena();
        final long reserved = Math.abs((long)pending.reservedPages(entry.index(), entry.term()));
        final long changed = Math.min(arena.livePages(), CHANGED_PAGES_PER_BYTE_MAX * entry.payloadLength());
        final long needed = reserved != 0 ? Math.min(reserved, changed) :
            2 * changed + STORED_PER_BYTE_MAX * entry.payloadLength() / arena.pageSize();
        final int admittedPages = stateLimit.getAsInt();
        return arena.pagesMax() - arena.availablePages() + needed + StateAdmission.headroomFor(admittedPages) <= admittedPages;
    }

    /** Must precede everything that makes the entry visible. */
    void unfreeze() {
        state.views.endLongEntry();
    }

    /**
     * Frees the originals of the copied pages after the entry is published, so that they do not count against the next command. Behind a larger
     * backlog they are freed gradually, or this would cost more than the entry did.
     */
    void freeOriginals() {
        final PageArena arena = state.tables.arena();
        if (arena.retiredPages() > 2L * retiredPagesBefore) {
            arena.reclaimAll();
        }
    }
}
