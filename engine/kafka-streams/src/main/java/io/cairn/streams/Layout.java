package io.cairn.streams;

import java.util.Arrays;
import java.util.Locale;

/**
 * All parameters that determine how a store's entries are encoded. They are part of each table's name, so a table stays readable after the
 * application changes its configuration. The name is {@code KIND/FORMAT/ORDER/INTERVAL}, followed by {@code /SEGMENT} and {@code /index} where they
 * apply.
 *
 * @param intervalMs the time span of one segment; 0 for a store without segments.
 */
record Layout(Kind kind, ValueFormat format, Order order, long intervalMs) {
    static final String INDEX = "/index";
    static final Layout VERSIONED = new Layout(Kind.VERSIONED, ValueFormat.PLAIN, Order.KEY, 0);

    private static final long INTERVAL_MIN_MS = 60_000;
    private static final int FIELDS = 4;

    /** The kind of store, with the size of the suffix that follows the application's key in a changelog key. */
    enum Kind {
        ENTRIES(0, 0),
        /** The key suffix is the window's start time and a sequence number for duplicates. */
        WINDOWS(Long.BYTES + Integer.BYTES, Long.BYTES),
        /** The key suffix is the session's end time and start time. */
        SESSIONS(2 * Long.BYTES, 2 * Long.BYTES),
        VERSIONED(0, 0);

        final int suffixBytes;
        /** How many bytes of the key suffix move to the front of the key if the table is ordered by time. */
        final int timeBytes;

        Kind(final int suffixBytes, final int timeBytes) {
            this.suffixBytes = suffixBytes;
            this.timeBytes = timeBytes;
        }
    }

    /** The sort order of a table. Kafka Streams expects time order from the stores of operators that emit on window close. */
    enum Order {
        KEY,
        TIME,
        /** Ordered by time, with a second table that indexes the keys in key order. */
        INDEXED
    }

    static Layout entries(final ValueFormat format) {
        return new Layout(Kind.ENTRIES, format, Order.KEY, 0);
    }

    /**
     * Returns the layout of a segmented store. The segment interval equals that of Kafka's own stores, because it determines the order of range
     * results and when late records are dropped.
     */
    static Layout segments(final Kind kind, final ValueFormat format, final Order order, final long retentionMs) {
        return new Layout(kind, format, order, Math.max(retentionMs / 2, INTERVAL_MIN_MS));
    }

    /** Parses the layout from a table's name. Returns null if the name contains no layout. */
    static Layout fromTableName(final String table) {
        final String[] fields = table.toUpperCase(Locale.ROOT).split("/");
        return fields.length < FIELDS ? null :
            new Layout(Kind.valueOf(fields[0]), ValueFormat.valueOf(fields[1]), Order.valueOf(fields[2]), Long.parseLong(fields[3]));
    }

    static long segmentOf(final String table) {
        return Long.parseLong(table.split("/")[FIELDS]);
    }

    String table() {
        return (kind + "/" + format + "/" + order + "/" + intervalMs).toLowerCase(Locale.ROOT);
    }

    String table(final long segment) {
        return table() + "/" + segment;
    }

    byte[] storedKey(final byte[] changelogKey) {
        if (order == Order.KEY) {
            return changelogKey;
        }
        final int keyBytes = changelogKey.length - kind.suffixBytes;
        final byte[] stored = changelogKey.clone();
        System.arraycopy(changelogKey, keyBytes, stored, 0, kind.timeBytes);
        System.arraycopy(changelogKey, 0, stored, kind.timeBytes, keyBytes);
        return stored;
    }

    byte[] changelogKey(final byte[] stored) {
        if (order == Order.KEY) {
            return stored;
        }
        final int keyBytes = stored.length - kind.suffixBytes;
        final byte[] key = stored.clone();
        System.arraycopy(stored, kind.timeBytes, key, 0, keyBytes);
        System.arraycopy(stored, 0, key, keyBytes, kind.timeBytes);
        return key;
    }

    /** Converts a value from an earlier format to this layout's format, adding empty headers and the timestamp -1 as needed. */
    byte[] upgrade(final ValueFormat from, final byte[] value) {
        if (from == format) {
            return value;
        }
        final int headersBytes = format == ValueFormat.HEADERS ? 1 : 0;
        final int timestampBytes = from == ValueFormat.PLAIN && kind != Kind.SESSIONS ? Long.BYTES : 0;
        final byte[] upgraded = new byte[headersBytes + timestampBytes + value.length];
        Arrays.fill(upgraded, headersBytes, headersBytes + timestampBytes, (byte)-1);
        System.arraycopy(value, 0, upgraded, headersBytes + timestampBytes, value.length);
        return upgraded;
    }
}
