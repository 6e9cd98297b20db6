package io.cairn.engine.upgrade;

import io.cairn.engine.Backup;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.LogReader;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

import static io.cairn.engine.fixture.ReleaseFixture.context;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A backup, a checkpoint and a restore have the feature level of their data, so that the release that wrote it can use them. */
@Tag("full")
final class CopyLevelTest {
    @TempDir
    private Path dir;

    private int levelOfBackup(final String source, final String name) {
        final Backup backup = new Backup(dir.resolve(name));
        backup.take(dir.resolve(source));
        assertEquals(List.of(), backup.verify());
        final SnapshotArchive archive = new SnapshotArchive(new SnapshotContext().dir(dir.resolve(name)).storageIo(new MappedStorageIo()).conclude());
        return ConfigurationCodec.decode(archive.list().get(0).configuration()).featureLevel();
    }

    private int levelOfLog(final String name) {
        int level = -1;
        try (LogReader log = new LogReader(new MappedStorageIo(), dir.resolve(name).resolve("wal"))) {
            log.seek(log.firstIndex());
            while (log.next()) {
                if (log.type() == RecordDescriptor.CONFIGURATION) {
                    level = ConfigurationCodec.decode(log.payload(), 0, log.payload().capacity()).featureLevel();
                }
            }
        }
        return level;
    }

    /** Writes the log of a single node at this level. It is longer than one batch of a reader. */
    private static void createStore(final Path store, final int level) {
        final MappedStorageIo io = new MappedStorageIo();
        final WalContext context = new WalContext().dir(store.resolve("wal")).storageIo(io).segmentBytes(1 << 20).recordBytesMax(4 << 10);
        try (WriteAheadLog log = new WriteAheadLog(context.singleMember(true).conclude())) {
            final UnsafeBuffer rules = new UnsafeBuffer(new byte[EntryDescriptor.RULES_LENGTH]);
            final int length = EntryDescriptor.encodeRules(rules, level, 0);
            log.stableStore().store(1, 0);
            for (int index = 1; index <= 8_000; index++) {
                log.append(RecordDescriptor.NO_OP, EntryDescriptor.FLAG_RULES, index, 1, 1, Crc32c.compute(rules, 0, length), rules, 0, length);
            }
            log.publish();
            log.force();
        }
        MachineIdentity.claim(io, store, NodeSettings.KEY_VALUE_NAME);
    }

    @Test
    void shouldMarkTheBackupOfAStoreWithoutASnapshot() {
        final int level = FeatureLevel.INDEX_NOTES;
        createStore(dir.resolve("store"), level);
        assertEquals(level, levelOfBackup("store", "before"));

        StorageEngine.launch(context(dir.resolve("store")).set("snapshot.close.timeout", "0")).close();
        assertEquals(FeatureLevel.CURRENT, levelOfBackup("store", "after"));
        assertEquals(level, levelOfBackup("store", "before"), "the backup continues, and its earlier points keep their level");
    }

    @ParameterizedTest
    @CsvSource({"199df4d, 0", "0.2.1, 5", "0.3.0, 6"})
    void shouldMarkTheCheckpointOfAMemberAndItsRestore(final String release, final int level) throws IOException {
        ReleasedDataTest.unpack(release, dir);
        new Checkpoint(dir.resolve("checkpoint")).allowStale(true).take(context(dir.resolve("member-0")));
        assertEquals(level, levelOfLog("checkpoint"));

        assertEquals(level, levelOfBackup("checkpoint", "backup"));
        new Backup(dir.resolve("backup")).restore(context(dir.resolve("restored")));
        assertEquals(level, levelOfLog("restored"));
        try (StorageEngine engine = StorageEngine.launch(context(dir.resolve("restored")))) {
            assertEquals(FeatureLevel.CURRENT, ConfigurationCodec.decode(engine.takeSnapshot().join().configuration()).featureLevel());
        }
    }
}
