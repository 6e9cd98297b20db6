package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.pipeline.mailbox.DigestMailbox;
import io.cairn.fsm.ReadView;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Creating a thread fails for a while, in the test's thread and in all that it has started. */
@Tag("full")
@Timeout(120)
final class ThreadLimitTest {
    private static final byte[] KEY = {1};

    @TempDir
    Path dir;
    private final Members members = new Members();
    private final AtomicInteger refusals = new AtomicInteger();
    private volatile boolean isAtLimit;
    private final ThreadLocal<Boolean> limit = new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(final Boolean parent) {
            if (isAtLimit) {
                refusals.incrementAndGet();
                throw new OutOfMemoryError("unable to create native thread");
            }
            return parent;
        }
    };

    @BeforeEach
    void launch() {
        limit.set(true);
        members.launch(dir, false, 1);
        members.leader();
    }

    @AfterEach
    void close() {
        isAtLimit = false;
        limit.remove();
        members.close();
    }

    /** Makes a call at the limit, and lifts that once some thread could not start. */
    private <T> T across(final Supplier<T> call) {
        final CompletableFuture<Void> go = new CompletableFuture<>();
        final CompletableFuture<T> result = CompletableFuture.supplyAsync(() -> {
            go.join();
            return call.get();
        }, task -> new Thread(task).start());
        refusals.set(0);
        isAtLimit = true;
        go.complete(null);
        Members.await(() -> refusals.get() > 0);
        isAtLimit = false;
        return result.exceptionally(failure -> call.get()).join();
    }

    @Test
    void shouldKeepServingWhenAWatchOrAnIteratorFindsNoThreadOnTheMember() {
        try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
            final long index = store.put(KEY, KEY);

            assertEquals(1, across(() -> {
                try (ChangeStream stream = client.subscribe(index).requireHistory(client.historyId())) {
                    final List<KeyValueChange> changes = new ArrayList<>();
                    stream.poll(new KeyValueChanges(changes::add), 10, Duration.ofSeconds(60));
                    return changes.size();
                }
            }));
            assertArrayEquals(KEY, across(() -> {
                try (RowIterator rows = store.iterate(KeyRange.all())) {
                    return rows.next().key();
                }
            }));
            assertNull(members.engine(0).failure());
        }
    }

    @Test
    void shouldCountWithoutANewThread() {
        try (KeyValueStore store = members.engine(0).keyValueStore()) {
            final KeyValueStore limited = store.withTimeout(Duration.ofMinutes(1));
            store.putAsync(KEY, KEY).join();
            isAtLimit = true;

            assertEquals(1, store.countAsync().join());
            assertEquals(1, limited.count());
        }
    }

    @Test
    void shouldRefuseOnlyTheDigestThatFindsNoThread() {
        final DigestMailbox mailbox = new DigestMailbox();
        final BlockingQueue<DigestMailbox.Result> results = new LinkedBlockingQueue<>();
        for (final boolean isRefused : new boolean[] {true, false}) {
            try (KeyValueStore store = members.engine(0).keyValueStore()) {
                store.put(KEY, KEY);
            }
            final ReadView view = members.engine(0).readView();
            mailbox.request(view.index(), results::add);
            isAtLimit = isRefused;
            mailbox.enqueue(view, pinned -> 7);
            isAtLimit = false;

            Members.await(() -> !results.isEmpty());
            assertEquals(isRefused ? "this member cannot start a thread; try again" : "", results.remove().refusal());
            assertThrows(IllegalStateException.class, () -> view.tableId("default"));
        }
    }

    @Test
    void shouldTellAListenerOfAnOutageWithoutANewThread() throws InterruptedException {
        final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
        final LeaderListener listener = new LeaderListener() {
            @Override
            public void onLeaderLost() {
                calls.add("lost");
            }

            @Override
            public void onLeaderRegained() {
                calls.add("regained");
            }
        };
        try (CairnClient client = CairnClient.connect(members.context().livenessTimeout(Duration.ofSeconds(3)).leaderListener(listener));
            KeyValueStore store = client.keyValueStore()) {
            store.put(KEY, KEY);
            isAtLimit = true;
            members.stop(0);
            assertEquals("lost", calls.take());
            isAtLimit = false;
            members.launch(0);

            assertEquals("regained", calls.take());
            assertArrayEquals(KEY, store.get(KEY));
        }
    }

    @Test
    void shouldKeepALeaseAndTellItsListenerWithoutAThreadOfTheirOwn() throws InterruptedException {
        final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
        try (Leases leases = Leases.of(members.engine(0))) {
            isAtLimit = true;
            final Lease lease = leases.grant(Duration.ofHours(1));
            lease.onStateChange(state -> calls.add("accepted"));

            leases.revoke(lease.id());
            assertThrows(LeaseLostException.class, () -> lease.lock("any"));
            assertEquals("accepted", calls.take());
            assertEquals(0, refusals.get());
        }
    }
}
