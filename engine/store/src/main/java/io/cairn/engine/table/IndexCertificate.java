package io.cairn.engine.table;

import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.key.IndexKeys;

import java.nio.ByteBuffer;
import java.util.Arrays;

import static io.cairn.fsm.key.IndexKeys.STAMP_BYTES;

/**
 * The row that lists the indexes of a table which have no outdated entry (docs/formats/indexes.md). The state machine deletes it in the same log
 * entry as any write that may outdate one, and gives each new row another stamp. So an entry that was current at some time after {@link #begin} is
 * still current, or deleted, for as long as the row has that stamp.
 */
record IndexCertificate(KeyValueTable entries, int tableId) {
    private static final byte[] UNSTAMPED = new byte[STAMP_BYTES];

    IndexCertificate(final IndexCatalog<?> catalog) {
        this(catalog.entries(), catalog.table().id());
    }

    /**
     * Call it before reading the first row of a build or a sweep, and after the index was recorded. It writes only if the table has no stamp.
     *
     * @return the stamp for {@link #certify}; null if there is none, as below feature level 8.
     */
    byte[] begin() {
        final byte[] stored = read();
        if (stampOf(stored) != null) {
            return stampOf(stored);
        }
        entries.compareAndSet(IndexKeys.certificate(tableId), stored, UNSTAMPED);
        return stampOf(read());
    }

    /**
     * Lists an index, unless a write may have outdated an entry since {@link #begin}. Each entry that the index has must have been current, with the
     * expiry of its row, at a time since then <i>at which it was stored</i>. A typed write deletes only stored entries, so one that was computed
     * before such a write and stored after it does not qualify. Leases matter only for entries that were stored before {@link #begin}.
     *
     * @param stamp may be null, which does nothing.
     * @return true if the index is listed.
     */
    boolean certify(final Recorded index, final byte[] stamp) {
        for (int attempt = 0; stamp != null && attempt < IndexCatalog.ATTEMPTS_MAX; attempt++) {
            final byte[] stored = read();
            if (!Arrays.equals(stamp, stampOf(stored))) {
                return false;
            }
            final byte[] extended = ByteBuffer.allocate(stored.length + Integer.BYTES).put(stored).putInt(index.number()).array();
            if (lists(stored, index) || entries.compareAndSet(IndexKeys.certificate(tableId), stored, extended)) {
                return true;
            }
        }
        return false;
    }

    /** Returns null if the table has no certificate. */
    byte[] read() {
        return entries.get(IndexKeys.certificate(tableId));
    }

    /** Returns null if a certificate is null or has no stamp. */
    static byte[] stampOf(final byte[] stored) {
        final boolean isStamped = stored != null && stored.length >= STAMP_BYTES && !Arrays.equals(stored, 0, STAMP_BYTES, UNSTAMPED, 0, STAMP_BYTES);
        return isStamped ? Arrays.copyOf(stored, STAMP_BYTES) : null;
    }

    /** @param stored may be null. */
    static boolean lists(final byte[] stored, final Recorded index) {
        for (int at = STAMP_BYTES; stored != null && at + Integer.BYTES <= stored.length; at += Integer.BYTES) {
            if (ByteBuffer.wrap(stored).getInt(at) == index.number()) {
                return true;
            }
        }
        return false;
    }
}
