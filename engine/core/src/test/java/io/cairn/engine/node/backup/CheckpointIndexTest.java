package io.cairn.engine.node.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.Cairn;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.snapshot.SnapshotManifest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A checkpoint or a backup of an engine has the writes before its call, and none of those that go on while it is written. */
@Tag("full")
@Timeout(120)
final class CheckpointIndexTest {
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;

    private EngineContext context(final String name) {
        return new EngineContext().dataDirectory(dir.resolve(name)).profile("small").set("durability", "os");
    }

    private long countIn(final String name) {
        try (KeyValueStore copy = Cairn.openReadOnly(context(name))) {
            return Long.parseLong(new String(copy.get(KEY), US_ASCII));
        }
    }

    private static <T> T writeUntil(final Cairn cairn, final CompletableFuture<T> copy) {
        do {
            cairn.increment(KEY, 1);
        } while (!copy.isDone());
        return copy.join();
    }

    @ParameterizedTest
    @CsvSource({"callers,false", "callers,true", "dedicated,false", "invoker,false", "invoker,true"})
    void shouldEndACheckpointAtItsCall(final String mode, final boolean takesSnapshot) {
        try (Cairn cairn = Cairn.open(context("source").set("threading.mode", mode))) {
            for (int round = 0; round < 3; round++) {
                final long count = cairn.increment(KEY, 1);
                final long before = cairn.engine().committedIndex();
                final CompletableFuture<Checkpoint.Report> taken =
                    cairn.engine().checkpoint(new Checkpoint(dir.resolve("copy-" + round)).takeSnapshot(takesSnapshot));
                final long after = cairn.engine().committedIndex();
                final long index = writeUntil(cairn, taken).index();
                assertTrue(before <= index && index <= after, before + " " + index + " " + after);
                assertEquals(count, countIn("copy-" + round));
                cairn.engine().takeSnapshot();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "invoker"})
    void shouldEndABackupAtItsCall(final String mode) {
        try (Cairn cairn = Cairn.open(context("source").set("threading.mode", mode))) {
            for (int round = 0; round < 3; round++) {
                final long count = cairn.increment(KEY, 1);
                final Backup backup = new Backup(dir.resolve("backup"));
                final CompletableFuture<SnapshotManifest> taken = cairn.engine().backup(backup);
                cairn.increment(KEY, 1);
                cairn.engine().takeSnapshot();
                assertEquals(writeUntil(cairn, taken).index(), backup.report().index());
                assertEquals(count, countIn("backup"));
            }
        }
    }

    @Test
    void shouldLeaveAnInvokersEngineToItsOwnThread() throws InterruptedException {
        try (Cairn cairn = Cairn.open(context("source").set("threading.mode", "invoker"))) {
            cairn.increment(KEY, 1);
            final CompletableFuture<CompletableFuture<SnapshotManifest>> called = new CompletableFuture<>();
            final Thread other = new Thread(() -> called.complete(cairn.engine().backup(dir.resolve("backup"))));
            other.start();
            other.join(500);
            assertFalse(called.isDone(), "the other thread has run the engine");

            final CompletableFuture<SnapshotManifest> taken = called.thenCompose(backup -> backup);
            while (!taken.isDone()) {
                cairn.engine().doWork();
                Thread.sleep(1);
            }
            taken.join();
            assertEquals(1, countIn("backup"));
        }
    }

    @Test
    void shouldCompleteACheckpointWhoseFutureIsCancelledAtOnce() throws InterruptedException {
        final List<Path> copies = IntStream.range(0, 12).mapToObj(number -> dir.resolve("copy-" + number)).toList();
        final Cairn cairn = Cairn.open(context("source"));
        cairn.increment(KEY, 1);
        copies.forEach(copy -> cairn.engine().checkpoint(new Checkpoint(copy).fsync(false)).cancel(false));
        // A close waits for every checkpoint that still needs the log.
        CompletableFuture.runAsync(cairn::close).orTimeout(60, TimeUnit.SECONDS).join();
        while (copies.stream().anyMatch(copy -> Files.exists(copy.resolve(RestoreMarker.FILE_NAME)))) {
            Thread.sleep(10);
        }
        copies.forEach(copy -> assertTrue(Files.exists(copy.resolve(History.FILE_NAME)), copy::toString));
    }

    @Test
    void shouldCompleteTheCheckpointsThatBeganBeforeAClose() {
        final List<CompletableFuture<Checkpoint.Report>> taken = new ArrayList<>();
        final Cairn cairn = Cairn.open(context("source"));
        try (cairn) {
            for (int count = 1; count <= 4; count++) {
                cairn.increment(KEY, 1);
                taken.add(cairn.engine().checkpoint(dir.resolve("copy-" + count)));
            }
        }
        for (int count = 1; count <= 4; count++) {
            taken.get(count - 1).join();
            assertEquals(count, countIn("copy-" + count));
        }
        final CompletableFuture<Checkpoint.Report> late = cairn.engine().checkpoint(dir.resolve("late"));
        assertTrue(assertThrows(CompletionException.class, late::join).getMessage().contains("the engine is closed"));
    }
}
