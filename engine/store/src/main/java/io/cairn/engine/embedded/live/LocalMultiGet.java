package io.cairn.engine.embedded.live;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.kv.LiveState;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.collections.IntArrayList;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.RandomAccess;

/**
 * Reads many keys from one version of a live tree, and after a conflict reads again only the keys that the writer has come near.
 *
 * <p>An attempt leaves each key either unresolved, or resolved as of its version, with the path of pages that led to it. The next attempt has read a
 * newer version before it checks those paths. A path that is still unchanged was the same at that version, so its row holds for it too, unless it has
 * expired or a buffered put replaces it. All other keys are looked up at the new version. So an attempt that leaves no key unresolved has the rows of
 * exactly one version. Each attempt is shorter than the one before, and so meets fewer writes.
 */
public final class LocalMultiGet implements ReadAttempt<List<Row>> {
    private static final int LOOKUPS_PER_KEY_MAX = 8;
    private static final int USUAL_DEPTH = 4;

    private final List<byte[]> keys;
    private final Row[] rows;
    /** For each key: the number of the last attempt that resolved it, and the bounds of its path in {@link #paths}. */
    private final int[] resolvedIn;
    private final int[] pathStarts;
    private final int[] pathEnds;
    private final IntArrayList paths;
    private final long[] expiryMs = new long[1];
    private int attempt;
    private long previousVersion;
    private long lookupCount;

    public LocalMultiGet(final List<byte[]> keys) {
        this.keys = keys instanceof RandomAccess ? keys : new ArrayList<>(keys);
        rows = new Row[keys.size()];
        resolvedIn = new int[rows.length];
        pathStarts = new int[rows.length];
        pathEnds = new int[rows.length];
        paths = new IntArrayList(USUAL_DEPTH * rows.length, IntArrayList.DEFAULT_NULL_VALUE);
    }

    @Override
    public List<Row> read(
        final LiveState state, final OptimisticTree tree, final NavigableMap<byte[], byte[]> buffered, final long version, final long timeMs) {
        attempt++;
        boolean isComplete = true;
        // The unresolved keys come first, because they are the most likely to change again soon.
        for (int i = 0; i < rows.length; i++) {
            if (!wasResolved(i)) {
                isComplete &= lookUp(i, tree, buffered, version, timeMs);
            }
        }
        for (int i = 0; i < rows.length; i++) {
            if (wasResolved(i) && !tryKeep(i, tree, buffered, timeMs)) {
                isComplete &= lookUp(i, tree, buffered, version, timeMs);
            }
        }
        previousVersion = version;
        return isComplete ? Arrays.asList(rows) : null;
    }

    /** Returns true if the previous attempt resolved the key, and this one has not yet. */
    private boolean wasResolved(final int i) {
        return attempt > 1 && resolvedIn[i] == attempt - 1;
    }

    private boolean tryKeep(final int i, final OptimisticTree tree, final NavigableMap<byte[], byte[]> buffered, final long timeMs) {
        final boolean hasExpired = rows[i] != null && rows[i].expiryMs() <= timeMs;
        if (hasExpired || buffered.containsKey(keys.get(i)) || !tree.isPathUnchanged(previousVersion, paths, pathStarts[i], pathEnds[i])) {
            return false;
        }
        resolvedIn[i] = attempt;
        return true;
    }

    /** Returns false on a conflict. A buffered row has an empty path, which is never kept. */
    private boolean lookUp(
        final int i, final OptimisticTree tree, final NavigableMap<byte[], byte[]> buffered, final long version, final long timeMs) {
        lookupCount++;
        final byte[] key = keys.get(i);
        final byte[] newer = buffered.get(key);
        expiryMs[0] = Long.MAX_VALUE;
        pathStarts[i] = paths.size();
        final byte[] value = newer != null ? newer.clone() : LiveValues.find(tree, version, key, timeMs, expiryMs, paths);
        pathEnds[i] = paths.size();
        if (value == LiveState.CONFLICT) {
            return false;
        }
        rows[i] = value == null ? null : new Row(key, value, expiryMs[0]);
        resolvedIn[i] = attempt;
        return true;
    }

    @Override
    public boolean isHopeless() {
        return lookupCount >= (long)LOOKUPS_PER_KEY_MAX * rows.length;
    }

    public long lookupCount() {
        return lookupCount;
    }
}
