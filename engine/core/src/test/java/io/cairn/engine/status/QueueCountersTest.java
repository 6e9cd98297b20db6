package io.cairn.engine.status;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

import static io.cairn.engine.status.EngineCounter.APPLY_QUEUE_ENTRIES;
import static io.cairn.engine.status.EngineCounter.INGRESS_QUEUE_BYTES;
import static io.cairn.engine.status.EngineCounter.QUERY_QUEUE_BYTES;
import static io.cairn.engine.status.EngineCounter.REPLY_QUEUE_BYTES;
import static io.cairn.engine.status.EngineCounter.SYNC_QUEUE_ENTRIES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Each queue's depth in the counters file rises when its consumer stops, and returns to zero. */
final class QueueCountersTest {
    private static final int REQUEST_BYTES = 500;
    private static final byte STOPS_APPLIER = 1;
    private static final byte STOPS_SEQUENCER = 2;

    @TempDir
    private Path dir;
    private final CompletableFuture<Void> applierStopped = new CompletableFuture<>();
    private final CompletableFuture<Void> release = new CompletableFuture<>();

    @Test
    @Tag("full")
    void shouldShowWhatWaitsInEachQueue() {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "dedicated")
            .set("durability", "os").set("log.tick.interval", "1h").stateMachine("stopping", StoppingMachine::new);
        try (StorageEngine engine = StorageEngine.launch(context); EmbeddedClient client = (EmbeddedClient)engine.newClient()) {
            try {
                syncAndAwaitEmptyQueues(client);
                command(client, STOPS_APPLIER);
                Members.await(applierStopped::isDone);
                command(client, (byte)0);
                command(client, (byte)0);
                Members.await(() -> value(APPLY_QUEUE_ENTRIES) == 3 && value(SYNC_QUEUE_ENTRIES) == 3);
                assertEquals(0, value(QUERY_QUEUE_BYTES) + value(REPLY_QUEUE_BYTES));

                assertTrue(client.query(new UnsafeBuffer(new byte[REQUEST_BYTES]), 0, REQUEST_BYTES) >= 0);
                Members.await(() -> value(QUERY_QUEUE_BYTES) >= REQUEST_BYTES && value(INGRESS_QUEUE_BYTES) == 0);
                command(client, STOPS_SEQUENCER);
                Members.await(() -> value(INGRESS_QUEUE_BYTES) >= REQUEST_BYTES);
            } finally {
                release.complete(null);
            }
            Members.await(() -> value(REPLY_QUEUE_BYTES) > 0 && value(APPLY_QUEUE_ENTRIES) == 0 && value(SYNC_QUEUE_ENTRIES) == 4);
            syncAndAwaitEmptyQueues(client);
        }
    }

    private static void command(final EmbeddedClient client, final byte kind) {
        final UnsafeBuffer command = new UnsafeBuffer(new byte[REQUEST_BYTES]);
        command.putByte(0, kind);
        assertTrue(client.command(command, 0, REQUEST_BYTES) >= 0);
    }

    private void syncAndAwaitEmptyQueues(final EmbeddedClient client) {
        assertTrue(client.sync() >= 0);
        Members.await(() -> {
            client.poll((id, status, index, body, offset, length) -> assertEquals(ApplyStatus.OK, status), 10);
            return client.inFlight() == 0;
        });
        Members.await(() -> value(INGRESS_QUEUE_BYTES) == 0 && value(QUERY_QUEUE_BYTES) == 0 && value(REPLY_QUEUE_BYTES) == 0 &&
            value(SYNC_QUEUE_ENTRIES) == 0 && value(APPLY_QUEUE_ENTRIES) == 0);
    }

    private long value(final EngineCounter counter) {
        try (CountersView view = CountersView.open(dir.resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> counter == sample.counter()).mapToLong(CounterSample::value).findFirst().orElseThrow();
        }
    }

    /** A machine without state. The first byte of a command can stop an agent until the test releases it. */
    private final class StoppingMachine implements StateMachine {
        @Override
        public void open(final StateMachineContext context) {
            // There is no state.
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            if (command.getByte(offset) == STOPS_SEQUENCER) {
                release.join();
            }
            return ApplyStatus.OK;
        }

        @Override
        public int pagesBound(final DirectBuffer command, final int offset, final int length) {
            return 0;
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            if (entry.buffer().getByte(entry.offset()) == STOPS_APPLIER) {
                applierStopped.complete(null);
                release.join();
            }
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            reply.appendLong(logTimeMs);
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }
    }
}
