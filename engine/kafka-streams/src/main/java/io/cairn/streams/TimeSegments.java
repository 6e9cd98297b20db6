package io.cairn.streams;

import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.utils.Bytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Entries with a time, in a table for each interval of it: what is older than the retention is dropped with its table. Records expire at the same
 * moments as in Kafka's segments, which operators that emit on window close depend on.
 *
 * <p>Keys are those of the changelog: the application's key, then times. Guarded by the lock of the {@link StorePages}.
 */
final class TimeSegments {
    private static final Logger LOG = LoggerFactory.getLogger(TimeSegments.class);
    private static final byte[] EMPTY = new byte[0];

    private final PagedStore store;
    private final Layout layout;
    private final long retentionMs;
    private final NavigableMap<Long, Segment> segments = new TreeMap<>();
    private StorePages pages;
    private Sensor droppedRecords;
    private long streamTimeMs = -1;

    /** The index is null unless the order is {@link Layout.Order#INDEXED}. */
    private record Segment(Table entries, Table index) {
    }

    /**
     * What an iterator was asked for.
     *
     * @param keys      bounds in key order; null for a query by time alone.
     * @param timeFrom  no entry is earlier.
     * @param timeTo    and none later.
     * @param isForward in time and within a segment.
     * @param isWanted  decides on each key within those bounds.
     */
    record Selection(Bounds keys, long timeFrom, long timeTo, boolean isForward, Predicate<byte[]> isWanted) {
    }

    /** Least and greatest key; null for no bound. */
    record Bounds(Bytes from, Bytes to) {
    }

    TimeSegments(final PagedStore store, final long retentionMs) {
        this.store = store;
        this.retentionMs = retentionMs;
        layout = store.layout();
    }

    void open(final StorePages opened) {
        pages = opened;
        segments.clear();
        streamTimeMs = -1;
        opened.tableNames().stream().filter(table -> layout.equals(Layout.of(table))).forEach(table -> segment(Layout.segmentOf(table)));
        droppedRecords = store.droppedRecordsSensor();
    }

    long retentionMs() {
        return retentionMs;
    }

    /** Created if there is none. */
    private Segment segment(final long id) {
        Segment segment = segments.get(id);
        if (segment == null) {
            final String table = layout.table(id);
            segment = new Segment(pages.table(table), layout.order() == Layout.Order.INDEXED ? pages.table(table + Layout.INDEX) : null);
            segments.put(id, segment);
        }
        return segment;
    }

    /** The time that decides on expiry: the start of a window, the end of a session. */
    long time(final byte[] key) {
        return ByteBuffer.wrap(key).getLong(key.length - layout.kind().suffixBytes);
    }

    /** Time goes on, whatever becomes of the record. */
    void observe(final byte[] key) {
        streamTimeMs = Math.max(streamTimeMs, time(key));
    }

    /** Puts or, if the value is null, removes; false if its segment has expired. */
    boolean put(final byte[] key, final byte[] value) {
        observe(key);
        final long id = time(key) / layout.intervalMs();
        final long oldest = (streamTimeMs - retentionMs) / layout.intervalMs();
        if (id < oldest) {
            return false;
        }
        write(segment(id), key, value);
        while (segments.firstKey() < oldest) {
            final String table = layout.table(segments.pollFirstEntry().getKey());
            pages.drop(table);
            pages.drop(table + Layout.INDEX);
        }
        return true;
    }

    /** Puts without letting time go on. */
    void migrate(final byte[] key, final byte[] value) {
        write(segment(time(key) / layout.intervalMs()), key, value);
    }

    /** Drops no segment. */
    void remove(final byte[] key) {
        observe(key);
        final Segment segment = segments.get(time(key) / layout.intervalMs());
        if (segment != null) {
            write(segment, key, null);
        }
    }

    private void write(final Segment segment, final byte[] key, final byte[] value) {
        pages.put(segment.entries, layout.storedKey(key), value);
        if (segment.index != null) {
            pages.put(segment.index, key, value == null ? null : EMPTY);
        }
    }

    /** A put of the application: what comes too late is counted. */
    void process(final byte[] key, final byte[] value) {
        if (put(key, value)) {
            store.processed();
        } else {
            droppedRecords.record();
            LOG.warn("Store {} skips a record that is older than its retention of {} ms", store.name(), retentionMs);
        }
    }

    byte[] get(final byte[] key, final boolean isCommitted) {
        final Segment segment = time(key) < leastTime(Long.MIN_VALUE) ? null : segments.get(time(key) / layout.intervalMs());
        return segment == null ? null : pages.get(segment.entries, layout.storedKey(key), isCommitted);
    }

    /** The earliest time from the given one on that has not expired. Kafka's windows in time order last a millisecond longer. */
    long leastTime(final long from) {
        final boolean isInclusive = layout.kind() == Layout.Kind.WINDOWS && layout.order() != Layout.Order.KEY;
        return Math.max(from, streamTimeMs - retentionMs + (isInclusive ? 0 : 1));
    }

    /** Over the segments that there are now. */
    <K> StoreIterator<K> iterator(final Selection selection, final boolean isCommitted, final Function<byte[], K> keys) {
        final boolean isIndexUsed = layout.order() == Layout.Order.INDEXED && selection.keys != null;
        final List<StoreIterator.Source> sources = new ArrayList<>();
        if (selection.timeFrom <= selection.timeTo) {
            final NavigableMap<Long, Segment> within =
                segments.subMap(selection.timeFrom / layout.intervalMs(), true, selection.timeTo / layout.intervalMs(), true);
            for (final Segment segment : (selection.isForward ? within : within.descendingMap()).values()) {
                sources.add(isIndexUsed ? new StoreIterator.Source(segment.index, segment.entries, layout::storedKey) :
                    new StoreIterator.Source(segment.entries));
            }
        }
        final KeyRange range = isIndexUsed || layout.order() == Layout.Order.KEY ? byKey(selection) : byTime(selection);
        return new StoreIterator<>(pages, sources, range, isCommitted, keys);
    }

    private static KeyRange byKey(final Selection selection) {
        final Bounds keys = selection.keys == null ? new Bounds(null, null) : selection.keys;
        return new KeyRange(
            KeyRange.bytes(keys.from), KeyRange.bytes(keys.to), selection.isForward, key -> selection.isWanted.test(key) ? key : null);
    }

    private KeyRange byTime(final Selection selection) {
        final byte[] from = ByteBuffer.allocate(Long.BYTES).putLong(Math.max(0, selection.timeFrom)).array();
        // Unsigned, so the greatest time has a successor too.
        final byte[] to = ByteBuffer.allocate(Long.BYTES).putLong(selection.timeTo + 1).array();
        return new KeyRange(from, to, selection.isForward, stored -> {
            final byte[] key = layout.changelogKey(stored);
            return selection.isWanted.test(key) ? key : null;
        });
    }

    /** Is the application's part of a key between two others? Null is no bound. */
    boolean isKeyWithin(final byte[] key, final Bytes least, final Bytes greatest) {
        final int length = key.length - layout.kind().suffixBytes;
        return (least == null || Arrays.compareUnsigned(key, 0, length, least.get(), 0, least.get().length) >= 0) &&
            (greatest == null || Arrays.compareUnsigned(key, 0, length, greatest.get(), 0, greatest.get().length) <= 0);
    }
}
