package io.cairn.engine.embedded;

import io.cairn.engine.CairnClient;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.fixture.Members;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The client's timeout is far longer than a test may take, so a count that waits for it fails. */
@Tag("full")
@Timeout(120)
final class RemoteCountTest {
    private static final int EXPIRING = 50_000;
    private static final long TIME_TO_LIVE_MS = TimeUnit.MINUTES.toMillis(5);

    private final Members members = new Members();
    private final AtomicLong skippedMs = new AtomicLong();
    private CairnClient client;
    private KeyValueStore store;
    @TempDir
    private Path dir;

    @AfterEach
    void close() {
        CloseHelper.closeAll(client, members);
    }

    /** Writes rows that expire together. One more never does. */
    private void launch(final int count) {
        members.engine(engine -> engine.clocks(
            () -> System.currentTimeMillis() + skippedMs.get(), () -> System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(skippedMs.get())));
        members.launch(dir, false, count);
        client = CairnClient.connect(members.context().timeout(Duration.ofHours(1)));
        store = client.keyValueStore();
        IntStream.range(0, EXPIRING)
            .mapToObj(i -> store.putAsync(KeyCodec.LONG.encode((long)i), new byte[20], Duration.ofMillis(TIME_TO_LIVE_MS)))
            .toList().forEach(CompletableFuture::join);
        store.putAll(List.of(new Row(new byte[] {1}, new byte[1])));
    }

    private void expire() {
        skippedMs.addAndGet(2 * TIME_TO_LIVE_MS);
        // A cycle that has read the clocks already may give the first put the earlier time.
        store.put(new byte[] {1}, new byte[1]);
        store.put(new byte[] {1}, new byte[1]);
    }

    @Test
    void shouldNotWaitForTheThreadOfLongReadsIfNoKeyIsDue() {
        launch(1);
        final CompletableFuture<Void> finished = new CompletableFuture<>();
        ((EmbeddedTable)store).group().connections.longReads.trySubmit(finished::join);
        try {
            assertEquals(EXPIRING + 1, store.await(store.countAsync()));
        } finally {
            finished.complete(null);
        }
    }

    @Test
    void shouldCountWhileIteratorsHoldAllVersions() {
        launch(1);
        final List<RowIterator> iterators = Stream.generate(() -> store.iterate(KeyRange.all())).limit(32).toList();
        assertEquals(EXPIRING + 1, store.count());

        expire();

        assertEquals(List.of(1L, 1L), List.of(store.count(), store.await(store.countAsync())));
        CloseHelper.closeAll(iterators);
    }

    @Test
    void shouldCountDueKeysOnAnotherMemberWhenTheLeaderStops() {
        launch(3);
        expire();
        final List<CompletableFuture<Long>> counts = new ArrayList<>(Stream.generate(store::countAsync).limit(50).toList());
        store.await(counts.get(0));

        members.stop(members.leader());

        counts.add(store.countAsync());
        counts.forEach(count -> assertEquals(1, store.await(count)));
    }
}
