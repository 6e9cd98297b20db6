package io.cairn.engine.cli.store;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.ScanRange;
import org.agrona.concurrent.UnsafeBuffer;

/** The store that a reading command operates on. Not thread-safe. */
public interface KvSource extends AutoCloseable {
    /** Receives the rows of a scan. */
    @FunctionalInterface
    interface Rows {
        /** Handles one row, whose expiry is {@link Long#MAX_VALUE} if it has none. Returns false to stop the scan. */
        boolean onRow(byte[] key, byte[] value, long expiryMs);
    }

    /** Returns a blocking store, which the caller must close. */
    KeyValueStore keyValueStore();

    /** Returns a consistent view that includes every write acknowledged before this call. The caller must close it. */
    Version version();

    /** Returns the digest of a state that includes every write acknowledged before this call. */
    StorageEngine.Digest digest(boolean all);

    /** The state that a scan has read. Its position is null if it is unknown. */
    record Scanned(long index, StreamPosition position) {
    }

    /** Scans all rows within the prefix and the bounds of a range, in its direction. */
    default Scanned scan(final int tableId, final KeyRange keys, final Rows rows) {
        try (Version version = version()) {
            final ScanRange range = new ScanRange().reverse(keys.isReversed());
            range.prefix().wrap(new UnsafeBuffer(keys.prefix()), 0, keys.prefix().length);
            range.from().wrap(new UnsafeBuffer(keys.from()), 0, keys.from().length);
            range.to().wrap(new UnsafeBuffer(keys.to()), 0, keys.to().length);
            VersionScan.rows(version, tableId, range, row -> rows.onRow(row.key(), row.value(), row.expiryMs()));
            return new Scanned(version.index(), version.position());
        }
    }

    @Override
    void close();
}
