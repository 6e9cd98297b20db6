package io.cairn.engine.sim;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Tracks the expected rows of a {@link VolumeFiller}. Each row must hold its last acknowledged version or one with an unknown outcome, and never a
 * rejected one. Single-threaded.
 */
final class VolumeRows {
    private static final int FIRST_NUMBER = 100_000;
    /** One in this many rows has a compressible value. */
    private static final int COMPRESSIBLE_ONE_IN = 4;

    private final Map<Integer, Integer> acknowledged = new HashMap<>();
    /** Maps the version of each unanswered write to its row. Such a write may still take effect after later writes and deletes. */
    private final Map<Integer, Integer> unansweredWrites = new HashMap<>();
    private final VolumeLoad load;
    private int lastVersion;
    private long acknowledgedBytes;

    VolumeRows(final VolumeLoad load) {
        this.load = load;
    }

    static byte[] key(final int row) {
        return Rows.bytes("v" + (FIRST_NUMBER + row));
    }

    byte[] value(final int row, final int version) {
        return Payloads.value(row, version, load.valueBytes(row), row / 2 % COMPRESSIBLE_ONE_IN == 0);
    }

    /** Records a write that is about to be sent, and returns its version. */
    int onSent(final int row) {
        unansweredWrites.put(++lastVersion, row);
        return lastVersion;
    }

    void onAcknowledged(final int version) {
        final int row = unansweredWrites.remove(version);
        acknowledgedBytes += acknowledged.put(row, version) == null ? load.valueBytes(row) : 0;
    }

    /** Records that writes with consecutive versions had no effect, so that they must never be read. */
    void onRefused(final int firstVersion, final int count) {
        IntStream.range(firstVersion, firstVersion + count).forEach(unansweredWrites::remove);
    }

    void onDeleted(final int row) {
        acknowledgedBytes -= acknowledged.remove(row) == null ? 0 : load.valueBytes(row);
    }

    long acknowledgedBytes() {
        return acknowledgedBytes;
    }

    /** Returns the numbers of all rows that may exist in the store, in ascending order. */
    SortedSet<Integer> writtenRows() {
        final SortedSet<Integer> written = new TreeSet<>(acknowledged.keySet());
        written.addAll(unansweredWrites.values());
        return written;
    }

    void verify(final Rows state, final int rowCount) {
        for (int row = 0; row < rowCount; row++) {
            final Rows.Value stored = state.table(0).get(Rows.text(key(row)));
            final byte[] value = stored == null ? null : Rows.bytes(stored.text());
            final int version = Payloads.versionOf(value);
            final int expected = acknowledged.getOrDefault(row, Payloads.ABSENT);
            final boolean isVersionExpected = version == expected || unansweredWrites.getOrDefault(version, -1) == row;
            final boolean isIntact = isVersionExpected && (value == null || Arrays.equals(value, value(row, version)));
            if (!isIntact) {
                throw new AssertionError("a full volume changed the data: row " + row + " was acknowledged in version " + expected +
                    " and reads as version " + version + " (0 is absent)");
            }
        }
    }
}
