package io.cairn.engine.transaction;

import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * The puts of a transaction that have no entries in an index, in the order of that index. Each put gets its position once, at the first lookup after
 * it, so that a lookup reads only the puts within its range.
 */
final class UnindexedPuts {
    /** Stands for the function that has given the positions. */
    final Object version;

    private final Set<byte[]> unplacedKeys = new TreeSet<>(KeyBounds.ORDER);
    private final Map<byte[], byte[]> positionsByKey = new TreeMap<>(KeyBounds.ORDER);
    private final NavigableMap<byte[], byte[]> keysByPosition = new TreeMap<>(KeyBounds.ORDER);

    UnindexedPuts(final Object version) {
        this.version = version;
    }

    /** Replaces what is known of a key. */
    void update(final byte[] key, final boolean isUnindexedPut) {
        final byte[] position = positionsByKey.remove(key);
        if (position != null) {
            keysByPosition.remove(position);
        }
        if (isUnindexedPut) {
            unplacedKeys.add(key);
        } else {
            unplacedKeys.remove(key);
        }
    }

    /** If the function throws for a key, the next call passes it that key again. */
    NavigableMap<byte[], byte[]> byPosition(final UnaryOperator<byte[]> positionOf) {
        for (final Iterator<byte[]> keys = unplacedKeys.iterator(); keys.hasNext(); keys.remove()) {
            final byte[] key = keys.next();
            final byte[] position = positionOf.apply(key);
            if (position != null) {
                positionsByKey.put(key, position);
                keysByPosition.put(position, key);
            }
        }
        return keysByPosition;
    }
}
