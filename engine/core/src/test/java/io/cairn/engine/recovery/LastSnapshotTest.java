package io.cairn.engine.recovery;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.WordCountMachine;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.MappedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A clean close leaves a custom state machine nothing to replay. */
final class LastSnapshotTest {
    private static final byte[] WORD = {'w'};

    @TempDir
    private Path dir;

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").stateMachine(WordCountMachine.NAME, WordCountMachine::new);
    }

    private static long newestIndex(final Path data) {
        final SnapshotVerifier verifier = new SnapshotVerifier(new MappedStorageIo());
        final List<String> names = verifier.names(data.resolve("snapshots"));
        return names.isEmpty() ? 0 : verifier.manifest(data.resolve("snapshots"), names.get(names.size() - 1)).index();
    }

    @ParameterizedTest
    @ValueSource(strings = {"invoker", "callers", "shared"})
    void shouldEndWithASnapshotOfTheLastEntry(final String mode) {
        final StorageEngine engine = StorageEngine.launch(context().set("threading.mode", mode));
        try (engine; MachineClient client = engine.machineClient()) {
            client.command(WORD);
        }
        assertTrue(newestIndex(dir) > 1);
        assertEquals(EngineInternals.positions(engine).committed.get(), newestIndex(dir));
    }

    @Test
    void shouldCloseAndReplayWhenTheSnapshotCannotBeWritten() throws IOException {
        final StorageEngine engine = StorageEngine.launch(context());
        try (engine; MachineClient client = engine.machineClient()) {
            client.command(WORD);
            Files.delete(dir.resolve("snapshots"));
            Files.createFile(dir.resolve("snapshots"));
        }
        assertNull(engine.failure());
        assertEquals(1, engine.errorCount());
        Files.delete(dir.resolve("snapshots"));
        try (StorageEngine again = StorageEngine.launch(context()); MachineClient client = again.machineClient()) {
            assertEquals(1, client.query(WORD).body()[0]);
        }
    }

    @Test
    @Tag("full")
    void shouldApplyNothingAfterTheLastSnapshotWhenAFollowerClosesUnderLoad() {
        try (Members members = new Members().engine(engine -> engine.stateMachine(WordCountMachine.NAME, WordCountMachine::new))) {
            members.launch(dir, false, 3);
            final int follower = (members.leader() + 1) % 3;
            final StorageEngine closing = members.engine(follower);
            final AtomicBoolean isDone = new AtomicBoolean();
            try (CairnClient remote = CairnClient.connect(members.context()); MachineClient client = remote.machineClient()) {
                final CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
                    while (!isDone.get()) {
                        client.command(WORD);
                    }
                });
                try {
                    Members.await(() -> EngineInternals.positions(closing).applied.get() > 50);
                    members.stop(follower);
                } finally {
                    isDone.set(true);
                    load.join();
                }
            }
            assertEquals(EngineInternals.positions(closing).applied.get(), newestIndex(members.directory(follower)));
        }
    }
}
