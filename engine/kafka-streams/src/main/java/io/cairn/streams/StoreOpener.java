package io.cairn.streams;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Opens a store and decides whether to use, migrate or discard its existing files. After a discard, Kafka Streams restores from the changelog. A
 * store without a changelog has no other copy, so its files are discarded only if they may contain an aborted transaction.
 *
 * @param changelogTopic null if the store has no changelog, or if its context does not expose the topic.
 */
record StoreOpener(PagedStore store, StoreDirectory directory, StreamsSettings settings, String changelogTopic) {
    private static final Logger LOG = LoggerFactory.getLogger(StoreOpener.class);

    StoreSnapshots open() throws IOException {
        directory.deleteLeftovers();
        final List<Path> rocksDbFiles = directory.rocksDbFiles();
        if (changelogTopic != null) {
            // Remove the checkpointed offset before the data, so that a crash cannot leave an offset without its data.
            CheckpointFile.removeEntries(directory.taskDir().toFile(), changelogTopic);
            if (!rocksDbFiles.isEmpty()) {
                LOG.info("Store {} was last kept in RocksDB: removing {} and restoring from the changelog", store.name(), rocksDbFiles);
                directory.takeOverFromRocksDb(rocksDbFiles);
            }
        }
        StoreSnapshots snapshots = StoreSnapshots.open(store.name(), directory, settings, changelogTopic != null);
        try {
            if (changelogTopic == null && !rocksDbFiles.isEmpty()) {
                throw refusalWithoutChangelog(snapshots.pages(), rocksDbFiles.get(0));
            }
            final String reason = reasonToDiscard(snapshots.pages());
            if (reason != null) {
                LOG.warn("Store {} discards its local state in {}, because {}", store.name(), directory.snapshots(), reason);
                snapshots.close();
                directory.discard();
                snapshots = StoreSnapshots.open(store.name(), directory, settings, changelogTopic != null);
            }
            migrate(snapshots.pages());
            return snapshots;
        } catch (final IOException | RuntimeException ex) {
            snapshots.close();
            throw ex;
        }
    }

    private static IllegalStateException refusalWithoutChangelog(final StorePages pages, final Path rocksDb) {
        if (pages.isNeverWritten()) {
            return new IllegalStateException("it has no changelog, so its data in " + rocksDb +
                " cannot be carried over: keep this store in RocksDB, or delete that directory to start empty");
        }
        return new IllegalStateException("it has no changelog, and RocksDB has run on it since Cairn did: keep this store in RocksDB, or delete " +
            rocksDb + " to go back to Cairn's older data");
    }

    /** Returns why the local state must be discarded, or null if it can be used. */
    private String reasonToDiscard(final StorePages pages) {
        synchronized (pages) {
            if (pages.meta().hasOpenTransaction()) {
                return "it was not closed cleanly and may have writes of an aborted transaction";
            }
        }
        final String obstacle = new Migration(pages, store.layout()).rejectionReason(changelogTopic != null);
        if (obstacle != null && changelogTopic == null && pages.offsets().isEmpty()) {
            throw new IllegalStateException(obstacle + ", and it has no changelog to restore from: open it as it was written, or delete " +
                directory.snapshots() + " to start empty");
        }
        return obstacle;
    }

    private void migrate(final StorePages pages) {
        final Migration migration = new Migration(pages, store.layout());
        store.open(pages);
        if (migration.isNeeded()) {
            LOG.info("Store {} is migrated to the layout {}", store.name(), store.layout().table());
            migration.run((key, value) -> store.migrate(pages, key, value));
        }
    }
}
