package io.cairn.engine.node.changes;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StreamMirror;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;

import static io.cairn.engine.fixture.StreamMirror.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** A map fed only by a remote stream equals the store. */
@Tag("full")
@Timeout(180)
final class ClusterMirrorTest {
    @TempDir
    private Path dir;
    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    /** @return an index by which everything with a time to live has been evicted. */
    private static long write(final KeyValueStore store, final Random random) {
        StreamMirror.write(store, random, 100, Duration.ofMillis(3));
        store.put(bytes("marker"), bytes("0"), Duration.ofMillis(3));
        Members.await(() -> store.get(bytes("marker")) == null);
        return store.put(bytes("last"), bytes("0"));
    }

    @Test
    void shouldEqualTheStoreWhileEveryMemberRestartsFromASnapshot() {
        members.launch(dir, false, 3);
        final Random random = new Random(1);
        final StreamMirror mirror = new StreamMirror();
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
            ChangeStream live = client.subscribe(1)) {
            for (int id = 0; id < members.count(); id++) {
                final long index = write(store, random);
                members.engine(id).takeSnapshot().join();
                members.stop(id);
                mirror.follow(live, index).assertEqualTo(store);
                members.launch(id);
            }
            mirror.assertSawEveryKind();
            try (ChangeStream again = client.subscribe(1).requireHistory(live.historyId())) {
                new StreamMirror().follow(again, write(store, random)).assertEqualTo(store);
            }
        }
    }

    @Test
    void shouldCatchUpOverAConnectionThatCarriesOnlyShortReplies() {
        members.engine(engine -> engine.set("cluster.log.term", "64k").set("wal.record.max", "7k")).launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            long index = 0;
            for (int i = 0; i < 30; i++) {
                index = store.put(bytes("key" + i), new byte[i % 2 == 0 ? 3_500 : 5_500]);
            }
            new StreamMirror().follow(client.subscribe(1), index).assertEqualTo(store);
        }
    }

    @Test
    void shouldFailARunningWatchWhenAnotherHistoryAnswers() throws IOException {
        members.launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(members.context()); ChangeStream stream = client.subscribe(1)) {
            final StreamMirror mirror = new StreamMirror().follow(stream, 1);
            members.stop(0);
            Files.move(members.directory(0), dir.resolve("replaced"));
            members.launch(0);
            assertEquals(stream.historyId(), assertThrows(HistoryChangedException.class, () -> mirror.follow(stream, Long.MAX_VALUE)).expectedId());
        }
    }
}
