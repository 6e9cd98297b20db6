package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Identifies a <i>history</i>: a sequence of committed entries in which no index is reused. A cluster's history id is its cluster id. A single node's
 * is the id of its log or, after a restore, the id in the file {@code history}:
 *
 * <pre>
 * cairn-history 1 ID crc=xxxxxxxx
 * </pre>
 *
 * <p>Crash safety: a restore makes the file durable before the directory can be opened, so no entry is ever appended under the old id.
 */
public final class History {
    public static final String FILE_NAME = "history";

    private static final String TITLE = "cairn-history ";

    private History() {
    }

    /** Returns a random, positive id for a new history. */
    public static long randomId() {
        return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }

    /** Formats a history id as messages and tools print it. */
    public static String name(final long id) {
        return Long.toHexString(id);
    }

    /** Returns the id of the history that a snapshot's last entry belongs to. Works for snapshots written by any release. */
    public static long of(final SnapshotManifest manifest) {
        final byte[] configuration = manifest.configuration();
        final long id = configuration.length == 0 ? 0 : ConfigurationCodec.decode(configuration).historyId();
        return id == 0 ? manifest.clusterId() : id;
    }

    /**
     * Returns the id of the history at the end of a data directory's log. After a restore or recovery it differs from that of the directory's
     * snapshot. This method only reads, so the node may be running.
     *
     * @param newest the newest snapshot of that node.
     */
    public static long ofDirectory(final StorageIo storageIo, final Path dataDirectory, final SnapshotManifest newest) {
        final long id = recordedIn(storageIo, dataDirectory);
        return id == 0 ? of(newest) : id;
    }

    /** Returns the history id that the small files of a data directory record, or 0 for a single node that was never restored. */
    public static long recordedIn(final StorageIo storageIo, final Path dataDirectory) {
        final byte[] founding = new BootstrapFile(storageIo, dataDirectory).read();
        final long clusterId = founding == null ? 0 : ConfigurationCodec.decode(founding).clusterId();
        return clusterId == 0 ? read(storageIo, dataDirectory) : clusterId;
    }

    /**
     * Durably starts a new history in a directory that is being restored. Safe to repeat. The caller must hold the directory's lock, and {@code id}
     * must be positive.
     */
    public static void begin(final StorageIo storageIo, final Path dataDirectory, final long id) {
        if (id <= 0) {
            throw new IllegalArgumentException("a history id must be positive: " + id);
        }
        new CheckedLine(storageIo, dataDirectory, FILE_NAME, TITLE).write(name(id));
    }

    /** Returns the id stored by {@link #begin}, or 0 if the directory was never restored. */
    static long read(final StorageIo storageIo, final Path dataDirectory) {
        final CheckedLine line = new CheckedLine(storageIo, dataDirectory, FILE_NAME, TITLE);
        if (!line.exists()) {
            return 0;
        }
        final String text = line.read();
        if (text == null || !text.matches("[0-7]?[0-9a-f]{1,15}")) {
            throw new EngineException(dataDirectory.resolve(FILE_NAME) + ": the file is damaged: put back a copy, or delete it to continue with the" +
                " history id of the newest snapshot");
        }
        return Long.parseLong(text, 16);
    }
}
