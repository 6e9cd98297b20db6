package io.cairn.engine.pipeline.snapshotter;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.command.CommandChanges;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.PageMemory;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.collections.IntArrayList;

/**
 * Loads the pages that a group of key-value commands will need, on a thread other than the one that applies them. All keys descend their trees
 * together, and the disk reads for one level are started before any is awaited.
 *
 * <p>The commands are only hints and need not be valid. The state is read as by any other reader of the {@link LiveState}, and never changed. Used by
 * one thread.
 */
final class CommandPages {
    /** Longer keys are rare, and are left to the Applier. */
    private static final int KEY_BYTES_MAX = 512;
    /** Enough for the levels of any tree that fits on a disk, and a value's overflow page. */
    private static final int ROUNDS_MAX = 8;
    private static final int DONE = -1;

    private final CommandChanges changes = new CommandChanges();
    private final int keysMax;
    private final ExpandableArrayBuffer keyBytes = new ExpandableArrayBuffer();
    private final IntArrayList keyEnds = new IntArrayList();
    /** The table of each key, or {@link #DONE} once it needs no further page. */
    private final IntArrayList tableIds = new IntArrayList(0, Integer.MIN_VALUE);
    private final IntArrayList missingPages = new IntArrayList();
    /** One array for each key length, because a tree is searched with arrays of the exact length. */
    private final byte[][] keysByLength = new byte[KEY_BYTES_MAX + 1][];

    /** Creates an empty group that ignores all keys after the first {@code keysMax}. */
    CommandPages(final int keysMax) {
        this.keysMax = keysMax;
    }

    /** Returns the number of keys in the group. */
    int keyCount() {
        return keyEnds.size();
    }

    /** Adds the keys of a command to the group, by copying them. */
    void add(final DirectBuffer command, final int offset, final int length) {
        changes.wrap(command, offset, length);
        while (changes.next()) {
            if (changes.kind() != CommandChanges.Kind.CREATE_TABLE && changes.kind() != CommandChanges.Kind.DROP_TABLE) {
                add(changes.tableId(), changes.key());
            }
        }
    }

    private void add(final int tableId, final Bytes key) {
        if (!key.isEmpty() && key.length() <= KEY_BYTES_MAX && tableId >= 0 && keyCount() < keysMax) {
            final int start = keyStart(keyCount());
            keyBytes.putBytes(start, key.buffer(), key.offset(), key.length());
            keyEnds.addInt(start + key.length());
            tableIds.addInt(tableId);
        }
    }

    /** Loads the pages of all keys and empties the group. Returns the number of pages read. A page that cannot be read is skipped. */
    int load(final LiveState state) {
        final PageMemory memory = state.tree(KeyValueCommands.DEFAULT_TABLE).arena().memory();
        int loaded = 0;
        try {
            for (int round = 0; round < ROUNDS_MAX && findMissing(state, memory); round++) {
                for (int i = 0; i < missingPages.size(); i++) {
                    memory.awaitFrames();
                    loaded += memory.tryLoad(missingPages.getInt(i)) ? 1 : 0;
                }
            }
        } catch (final DamagedPageException recorded) {
            // A page was evicted during a descent and could not be read again. The cache has recorded that for the Applier.
        } finally {
            keyEnds.clear();
            tableIds.clear();
        }
        return loaded;
    }

    /** Starts reading the first page that each key lacks. Returns false if there is none. */
    private boolean findMissing(final LiveState state, final PageMemory memory) {
        missingPages.clear();
        for (int i = 0; i < keyCount(); i++) {
            final int pageId = tableIds.getInt(i) == DONE ? OptimisticTree.ABSENT : firstMissing(state, memory, i);
            if (pageId >= 0) {
                memory.prefetch(pageId);
                missingPages.addInt(pageId);
            } else if (pageId == OptimisticTree.ABSENT) {
                tableIds.setInt(i, DONE);
            }
        }
        return !missingPages.isEmpty();
    }

    private int firstMissing(final LiveState state, final PageMemory memory, final int keyNumber) {
        final long version = state.version();
        final OptimisticTree tree = state.tree(tableIds.getInt(keyNumber));
        if (tree == null || version < 0) {
            return OptimisticTree.ABSENT;
        }
        final byte[] key = key(keyNumber);
        final int guard = memory.enter();
        try {
            return tree.firstMissing(version, key);
        } finally {
            memory.exit(guard);
        }
    }

    private byte[] key(final int keyNumber) {
        final int length = keyEnds.getInt(keyNumber) - keyStart(keyNumber);
        if (keysByLength[length] == null) {
            keysByLength[length] = new byte[length];
        }
        keyBytes.getBytes(keyStart(keyNumber), keysByLength[length]);
        return keysByLength[length];
    }

    private int keyStart(final int keyNumber) {
        return keyNumber == 0 ? 0 : keyEnds.getInt(keyNumber - 1);
    }
}
