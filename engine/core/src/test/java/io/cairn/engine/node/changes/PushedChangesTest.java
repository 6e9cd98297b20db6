package io.cairn.engine.node.changes;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Pushed changes over the real network. */
@Tag("full")
@Timeout(180)
final class PushedChangesTest {
    private static final byte[] KEY = {1};

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    /** Checks that a stream delivers the values 0, 1, 2 and so on. */
    private static final class Counter {
        private final ChangeStream stream;
        private int count;
        private final KeyValueChanges handler = new KeyValueChanges(change -> assertEquals(count++, ByteBuffer.wrap(change.value()).getInt()));

        Counter(final CairnClient client) {
            stream = client.subscribe(client.position());
        }

        void await(final int expected) {
            while (count < expected) {
                assertTrue(stream.poll(handler, 1_000, Duration.ofMinutes(1)) > 0);
            }
        }
    }

    private static byte[] value(final int number, final int length) {
        return ByteBuffer.allocate(length).putInt(number).array();
    }

    /** With dedicated threads, the Applier overwrites recent entries while the Sequencer reads them. */
    @ParameterizedTest
    @ValueSource(strings = {"shared", "dedicated"})
    void shouldDeliverEveryChangeOnceBesideSubscribersThatStop(final String mode) {
        members.engine(engine -> engine.set("threading.mode", mode).set("durability", "os").set("log.trailing.bytes", "64m")).launch(dir, false, 1);
        members.leader();
        try (CairnClient client = CairnClient.connect(members.context());
            CairnClient frozen = CairnClient.connect(members.context().invoker(true));
            KeyValueStore store = client.keyValueStore()) {
            final Counter reading = new Counter(client);
            final Counter stopped = new Counter(client);
            final Counter ofFrozen = new Counter(frozen);
            final Queue<CompletableFuture<?>> puts = new ArrayDeque<>();
            final int count = 5_000;
            for (int i = 0; i < count; i++) {
                puts.add(store.putAsync(KEY, value(i, i % 500 == 499 ? 20_000 : 4 + i * 37 % 3_000)));
                if (i < 10) {
                    stopped.await(i + 1);
                    ofFrozen.await(i + 1);
                }
                if (puts.size() > i / 100) {
                    puts.remove().join();
                    reading.await(i + 1 - puts.size());
                }
            }
            reading.await(count);
            stopped.await(count);
            ofFrozen.await(count);
        }
    }

    /** Each change travels in a datagram of its own, because the next is written only once another watch has it. */
    @Test
    void shouldGiveAnInvokerAllThatHasArrivedInOneCall() {
        members.engine(engine -> engine.set("durability", "os")).launch(dir, false, 1);
        members.leader();
        try (CairnClient writer = CairnClient.connect(members.context());
            CairnClient seldom = CairnClient.connect(members.context().invoker(true));
            KeyValueStore store = writer.keyValueStore()) {
            final Counter witness = new Counter(writer);
            final Counter counter = new Counter(seldom);
            int written = 0;
            int mostInOneCall = 0;
            // A round in which the watch's request has ended takes a further round trip.
            for (int round = 0; round < 5; round++) {
                final int before = written;
                while (written < before + 30) {
                    store.put(KEY, value(written++, 4));
                    witness.await(written);
                }
                counter.stream.poll(counter.handler, 100);
                mostInOneCall = Math.max(mostInOneCall, counter.count - before);
                counter.await(written);
            }
            assertTrue(mostInOneCall >= 25, "a call got at most " + mostInOneCall + " changes");
        }
    }

    @Test
    void shouldGiveAnInvokerThatCallsSeldomMoreThanOneBatchPerCall() {
        members.engine(engine -> engine.set("durability", "os")).launch(dir, false, 1);
        members.leader();
        try (CairnClient writer = CairnClient.connect(members.context());
            CairnClient seldom = CairnClient.connect(members.context().invoker(true));
            KeyValueStore store = writer.keyValueStore()) {
            final Counter counter = new Counter(seldom);
            final int burst = 100;
            int fewestCalls = Integer.MAX_VALUE;
            int mostCalls = 0;
            for (int round = 0; round < 10; round++) {
                for (int i = 0; i < burst; i++) {
                    store.put(KEY, value(round * burst + i, 4));
                }
                int calls = 0;
                for (; counter.count < (round + 1) * burst; calls++) {
                    counter.stream.poll(counter.handler, burst);
                }
                fewestCalls = Math.min(fewestCalls, calls);
                mostCalls = Math.max(mostCalls, calls);
            }
            // A round in which the request has ended takes as many calls as fit into a round trip.
            assertTrue(fewestCalls <= 3, "every burst took from " + fewestCalls + " to " + mostCalls + " calls");
        }
    }
}
