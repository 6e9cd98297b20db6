package io.cairn.engine.embedded;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.ReadView;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The application interrupts its threads, including the one that drives the engine. The engine must not treat that as a disk failure. */
@Timeout(120)
final class InterruptedCallerTest {
    private static final int COUNT = 2_000;

    @TempDir
    private Path dir;

    private int answered;

    private StorageEngine launch(final String mode, final String durability) {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode)
            .set("durability", durability).set("wal.segment.size", "64k").set("wal.record.max", "4k").set("log.trailing.entries", "0")
            .set("log.trailing.bytes", "0"));
    }

    /** Through many segments, their forces and their release, a snapshot, the log as a stream, a view, and a close: interrupted all the time. */
    @ParameterizedTest
    @CsvSource({"invoker, group", "invoker, os", "single, group", "callers, group", "callers, os", "shared, group", "dedicated, interval"})
    @Tag("full")
    void shouldGoOnWhenTheThreadThatUsesTheEngineIsInterrupted(final String mode, final String durability) {
        Thread.currentThread().interrupt();
        try {
            StorageEngine engine = launch(mode, durability);
            final long first = engine.appliedIndex();
            useInterrupted(engine);
            engine.close();
            engine = launch(mode, durability);
            assertTrue(engine.appliedIndex() >= first + COUNT, "all of it is there again");
            engine.close();
        } finally {
            assertTrue(Thread.interrupted(), "the interrupt is for whoever it was meant for");
        }
    }

    private void useInterrupted(final StorageEngine engine) {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[200]);
        try (AsyncKeyValue client = engine.newClient(); ChangeStream stream = engine.subscribe(1)) {
            int changes = 0;
            for (int i = 0; i < COUNT; i++) {
                bytes.putInt(0, i);
                while (client.put(0, bytes, 0, 8, bytes, 0, 200) < 0) {
                    client.poll(this::onReply, 100);
                    assertNull(engine.failure());
                }
                changes += stream.poll((index, term, timeMs, command, offset, length) -> { }, 10);
            }
            while (client.inFlight() > 0) {
                client.poll(this::onReply, 100);
            }
            assertEquals(COUNT, answered);
            assertTrue(changes > 0);
            final CompletableFuture<SnapshotManifest> snapshot = engine.takeSnapshot();
            while (!snapshot.isDone()) {
                engine.doWork();
            }
            assertTrue(snapshot.join().index() >= COUNT);
            try (ReadView view = engine.readView()) {
                assertEquals(200, view.get(0, bytes, 0, 8, new UnsafeBuffer(new byte[200]), 0, 200));
            }
        }
        assertNull(engine.failure());
        assertEquals(0, engine.errorCount());
    }

    private void onReply(
        final long id, final int status, final long index, final org.agrona.DirectBuffer body, final int offset, final int length) {
        assertEquals(ReplyStatus.OK, status);
        answered++;
    }
}
