package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.ClusterRecovery;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A member keeps its log behind a link. Its whole directory is copied while it is stopped, with the log's files in place of the link. */
@Tag("full")
final class OutdatedMemberTest {
    private final String endpoint = "127.0.0.1:" + Members.freePorts(10);
    private Path root;
    private Path data;
    private Path disk;
    private byte lastKey;

    @BeforeEach
    void writeARowAndCopy(@TempDir final Path dir) throws IOException {
        root = dir.toRealPath();
        data = Files.createDirectory(root.resolve("data"));
        disk = Files.createDirectory(root.resolve("disk"));
        Files.createSymbolicLink(data.resolve("wal"), disk);
        addRowAndCount(context());
        try (Stream<Path> files = Files.walk(data, FileVisitOption.FOLLOW_LINKS)) {
            for (final Path file : files.toList()) {
                Files.copy(file, root.resolve("copy").resolve(data.relativize(file)));
            }
        }
    }

    private EngineContext context() {
        return new EngineContext().dataDirectory(data).profile("small");
    }

    private long addRowAndCount(final EngineContext context) {
        try (StorageEngine member = StorageEngine.launch(context.cluster(new ClusterContext().memberId(0).member(0, endpoint).bootstrap(true)))) {
            Members.await(member::isLeader);
            member.keyValueStore().put(new byte[] {++lastKey}, new byte[1]);
            return member.keyValueStore().count();
        }
    }

    private void putBack() throws IOException {
        Files.move(data, root.resolve("newer"));
        Files.move(root.resolve("copy"), data);
    }

    @Test
    void shouldRefuseAnOlderCopyForEveryReaderAndStartWithTheLogThatItNames() throws IOException {
        assertEquals(2, addRowAndCount(context()));
        putBack();

        final String refusal = "last used at " + disk + ": mount its disk, or set wal.dir to where it is; " +
            "or, if other members have the data, start the member with empty directories";
        assertRefused(refusal, () -> addRowAndCount(context()));
        assertRefused(refusal, () -> Cairn.open(context()).close());
        assertRefused(refusal, () -> LogReplay.open(new LogReplayContext().dataDirectory(data)).close());
        assertRefused(refusal, () -> new Backup(root.resolve("backup")).take(data));
        Files.move(data.resolve("founding"), root.resolve("founding"));
        assertRefused(refusal, () -> addRowAndCount(context()));
        Files.move(root.resolve("founding"), data.resolve("founding"));

        assertEquals(3, addRowAndCount(context().set("wal.dir", disk.toString())));
    }

    @Test
    void shouldBeginANewClusterFromAnOlderCopyOnceTheNewerLogIsMovedAside() throws IOException {
        addRowAndCount(context());
        putBack();
        final String refusal = assertThrows(RuntimeException.class, () -> ClusterRecovery.examine(context(), 0)).getMessage();
        // Without the newer log, a plain start would rejoin the old cluster, so the message must not suggest that.
        assertTrue(refusal.endsWith("start the member with empty directories for its data, log and snapshots"), refusal);

        Files.move(disk, root.resolve("aside"));
        ClusterRecovery.examine(context(), 0).accept();
        assertEquals(2, addRowAndCount(context()));
    }

    @Test
    void shouldStartFromACurrentCopyBesideItsFormerLogAndAfterAMove() throws IOException {
        putBack();
        assertEquals(2, addRowAndCount(context()));

        data = Files.move(data, root.resolve("moved"));
        assertEquals(3, addRowAndCount(context()));
    }
}
