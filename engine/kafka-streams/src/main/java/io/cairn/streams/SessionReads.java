package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.ReadOnlySessionStore;

import java.util.Objects;

/** Derives the range queries of a session store, or of its committed view, from one method. */
interface SessionReads extends ReadOnlySessionStore<Bytes, byte[]> {
    KeyValueIterator<Windowed<Bytes>, byte[]> sessions(Bytes keyFrom, Bytes keyTo, long earliestEnd, long latestStart, boolean isForward);

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> findSessions(final Bytes key, final long earliestEnd, final long latestStart) {
        return findSessions(Objects.requireNonNull(key, "key cannot be null"), key, earliestEnd, latestStart);
    }

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> findSessions(
        final Bytes keyFrom, final Bytes keyTo, final long earliestEnd, final long latestStart) {
        return sessions(keyFrom, keyTo, earliestEnd, latestStart, true);
    }

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> fetch(final Bytes key) {
        return findSessions(key, 0, Long.MAX_VALUE);
    }

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> fetch(final Bytes keyFrom, final Bytes keyTo) {
        return findSessions(keyFrom, keyTo, 0, Long.MAX_VALUE);
    }

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> backwardFindSessions(final Bytes key, final long earliestEnd, final long latestStart) {
        return backwardFindSessions(Objects.requireNonNull(key, "key cannot be null"), key, earliestEnd, latestStart);
    }

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> backwardFindSessions(
        final Bytes keyFrom, final Bytes keyTo, final long earliestEnd, final long latestStart) {
        return sessions(keyFrom, keyTo, earliestEnd, latestStart, false);
    }

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> backwardFetch(final Bytes key) {
        return backwardFindSessions(key, 0, Long.MAX_VALUE);
    }

    @Override
    default KeyValueIterator<Windowed<Bytes>, byte[]> backwardFetch(final Bytes keyFrom, final Bytes keyTo) {
        return backwardFindSessions(keyFrom, keyTo, 0, Long.MAX_VALUE);
    }
}
