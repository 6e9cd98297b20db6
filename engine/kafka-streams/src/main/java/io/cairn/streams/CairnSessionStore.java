package io.cairn.streams;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.state.HeadersBytesStore;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.ReadOnlySessionStore;
import org.apache.kafka.streams.state.SessionStore;
import org.apache.kafka.streams.state.internals.SessionKeySchema;
import org.apache.kafka.streams.state.internals.WithRetentionPeriod;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Objects;
import java.util.function.Predicate;

/** A session store. Its keys have the changelog's format: the application's key, the session's end, then its start. */
class CairnSessionStore extends SegmentedStore implements SessionStore<Bytes, byte[]>, SessionReads {
    private static final SessionKeySchema SCHEMA = new SessionKeySchema();

    CairnSessionStore(final String name, final Layout layout, final long retentionMs) {
        super(name, layout, retentionMs);
    }

    /** Picks the subclass whose marker interfaces fit the value format and the Kafka version, like {@link CairnWindowStore#create}. */
    static SessionStore<Bytes, byte[]> create(final String name, final Layout layout, final long retentionMs) {
        final boolean hasHeaders = layout.format() == ValueFormat.HEADERS;
        if (KafkaRuntime.HAS_RETENTION_HINT) {
            if (hasHeaders) {
                return new HintedWithHeaders(name, layout, retentionMs);
            }
            return new Hinted(name, layout, retentionMs);
        }
        if (hasHeaders) {
            return new WithHeaders(name, layout, retentionMs);
        }
        return new CairnSessionStore(name, layout, retentionMs);
    }

    private static class WithHeaders extends CairnSessionStore implements HeadersBytesStore {
        WithHeaders(final String name, final Layout layout, final long retentionMs) {
            super(name, layout, retentionMs);
        }
    }

    private static final class Hinted extends CairnSessionStore implements WithRetentionPeriod {
        Hinted(final String name, final Layout layout, final long retentionMs) {
            super(name, layout, retentionMs);
        }
    }

    private static final class HintedWithHeaders extends WithHeaders implements WithRetentionPeriod {
        HintedWithHeaders(final String name, final Layout layout, final long retentionMs) {
            super(name, layout, retentionMs);
        }
    }

    @Override
    public final void put(final Windowed<Bytes> sessionKey, final byte[] aggregate) {
        Objects.requireNonNull(sessionKey, "sessionKey cannot be null");
        synchronized (writablePages()) {
            segments.process(SessionKeySchema.toBinary(sessionKey).get(), aggregate);
        }
    }

    @Override
    public final void remove(final Windowed<Bytes> sessionKey) {
        synchronized (writablePages()) {
            segments.remove(SessionKeySchema.toBinary(sessionKey).get());
        }
    }

    @Override
    public final byte[] fetchSession(final Bytes key, final long sessionStartTime, final long sessionEndTime) {
        return fetchSession(key, sessionStartTime, sessionEndTime, false);
    }

    private byte[] fetchSession(final Bytes key, final long start, final long end, final boolean isCommitted) {
        Objects.requireNonNull(key, "key cannot be null");
        synchronized (pages()) {
            return segments.get(SessionKeySchema.toBinary(key, start, end).get(), isCommitted);
        }
    }

    private static long start(final byte[] stored) {
        return ByteBuffer.wrap(stored).getLong(stored.length - Long.BYTES);
    }

    private static Windowed<Bytes> session(final byte[] stored) {
        return SessionKeySchema.from(Bytes.wrap(stored));
    }

    private KeyValueIterator<Windowed<Bytes>, byte[]> select(
        final Bytes keyFrom,
        final Bytes keyTo,
        final long earliestEnd,
        final long latestStart,
        final boolean isForward,
        final boolean isCommitted) {
        KeyRange.warnIfReversed(name(), keyFrom, keyTo);
        synchronized (pages()) {
            final long from = segments.earliestLiveTime(earliestEnd);
            final TimeSegments.Bounds bounds = keyFrom != null && keyFrom == keyTo ?
                new TimeSegments.Bounds(SCHEMA.lowerRangeFixedSize(keyFrom, from), SCHEMA.upperRangeFixedSize(keyTo, latestStart)) :
                new TimeSegments.Bounds(keyFrom, SCHEMA.upperRange(keyTo, latestStart));
            final Predicate<byte[]> isWanted =
                key -> segments.time(key) >= from && start(key) <= latestStart && segments.isKeyWithin(key, keyFrom, keyTo);
            return segments.iterator(
                new TimeSegments.Selection(bounds, from, Long.MAX_VALUE, isForward, isWanted), isCommitted, CairnSessionStore::session);
        }
    }

    /** Also returns expired sessions until their segment is dropped, because with the default retention a session expires as soon as it closes. */
    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> findSessions(final long earliestSessionEndTime, final long latestSessionEndTime) {
        final Predicate<byte[]> isWanted = key -> segments.time(key) >= earliestSessionEndTime && segments.time(key) <= latestSessionEndTime;
        synchronized (pages()) {
            return segments.iterator(
                new TimeSegments.Selection(null, earliestSessionEndTime, latestSessionEndTime, true, isWanted), false, CairnSessionStore::session);
        }
    }

    @Override
    public final KeyValueIterator<Windowed<Bytes>, byte[]> sessions(
        final Bytes keyFrom, final Bytes keyTo, final long earliestEnd, final long latestStart, final boolean isForward) {
        return select(keyFrom, keyTo, earliestEnd, latestStart, isForward, false);
    }

    @Override
    public final ReadOnlySessionStore<Bytes, byte[]> readOnly(final IsolationLevel isolation) {
        return isCommitted(isolation) ? new Committed() : this;
    }

    /** A read-only view of the store as of its last commit. */
    private final class Committed implements SessionReads {
        @Override
        public byte[] fetchSession(final Bytes key, final long sessionStartTime, final long sessionEndTime) {
            return CairnSessionStore.this.fetchSession(key, sessionStartTime, sessionEndTime, true);
        }

        @Override
        public byte[] fetchSession(final Bytes key, final Instant sessionStartTime, final Instant sessionEndTime) {
            return fetchSession(key, sessionStartTime.toEpochMilli(), sessionEndTime.toEpochMilli());
        }

        @Override
        public KeyValueIterator<Windowed<Bytes>, byte[]> sessions(
            final Bytes keyFrom, final Bytes keyTo, final long earliestEnd, final long latestStart, final boolean isForward) {
            return select(keyFrom, keyTo, earliestEnd, latestStart, isForward, true);
        }
    }
}
