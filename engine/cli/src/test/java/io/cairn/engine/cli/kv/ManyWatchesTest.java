package io.cairn.engine.cli.kv;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A thousand watches of one client on three processes. Prints its figures. */
@Tag("full")
@Timeout(300)
final class ManyWatchesTest {
    private static final int MEMBERS = 3;
    private static final int WATCHES = 1_000;
    /** These watch all keys and are not read until the end. The others watch one key each. */
    private static final int SLOW = 100;
    private static final int ROUNDS = 4;
    private static final int VALUE_BYTES = 1_000;

    @TempDir
    Path scratch;

    private final List<CairnProcess> processes = new ArrayList<>();
    private final List<ChangeStream> streams = new ArrayList<>();
    private final List<KeyValueChanges> handlers = new ArrayList<>();
    private final int[] counts = new int[WATCHES];

    @AfterEach
    void stop() {
        processes.forEach(CairnProcess::close);
    }

    @Test
    void shouldShareOneConnectionPerMemberAndOutliveAMember() throws IOException {
        final String cluster = start();
        try (CairnClient writer = connect(cluster); KeyValueStore store = writer.keyValueStore(); CairnClient client = connect(cluster)) {
            final long from = store.put(new byte[1], new byte[1]) + 1;
            final long heapBefore = usedHeap();
            final long startNs = System.nanoTime();
            IntStream.range(0, WATCHES).forEach(watch -> subscribe(client, watch, from));
            writeRound(store, 0);
            final long firstRoundMs = (System.nanoTime() - startNs) / 1_000_000;
            writeRound(store, 1);
            final long[] latenciesNs = writeOneAtATime(store, 2);
            final long heapBytes = usedHeap() - heapBefore;
            final long connections = IntStream.range(0, MEMBERS).mapToLong(this::connections).sum();
            // The writer has one connection to each member.
            assertTrue(connections <= 2 * MEMBERS, connections + " connections");
            assertTrue(heapBytes < 40 << 20, heapBytes + " bytes of heap");

            // Watches begin at the first endpoint.
            processes.get(0).kill();
            final long killedNs = System.nanoTime();
            writeRound(store, 3);
            final long failoverMs = (System.nanoTime() - killedNs) / 1_000_000;
            await(0, SLOW, ROUNDS * (WATCHES - SLOW));
            final long catchUpMs = (System.nanoTime() - killedNs) / 1_000_000 - failoverMs;
            System.out.printf(Locale.ROOT,
                "%d watches: %d connections with the writer's, %d KiB of client heap; first event on all after %d ms, after a kill %d ms; " +
                    "slow ones caught up in %d ms; from acknowledgement to event p50 %d us, p99 %d us%n",
                WATCHES, connections, heapBytes >> 10, firstRoundMs, failoverMs, catchUpMs,
                latenciesNs[latenciesNs.length / 2] / 1_000, latenciesNs[latenciesNs.length * 99 / 100] / 1_000);
        }
    }

    /** Each value has the number of its write, so a gap, a repetition or another watch's key fails. */
    private void subscribe(final CairnClient client, final int watch, final long from) {
        streams.add(client.subscribe(from, KeyValueChanges.ALL_TABLES, watch < SLOW ? new byte[0] : key(watch)).requireHistory(client.historyId()));
        handlers.add(new KeyValueChanges(change -> {
            final int count = counts[watch]++;
            assertEquals(watch < SLOW ? count : number(count, watch), ByteBuffer.wrap(change.value()).getInt());
        }));
        streams.get(watch).poll(handlers.get(watch), 1);
    }

    private static byte[] key(final int watch) {
        return String.format(Locale.ROOT, "%04d/", watch).getBytes(UTF_8);
    }

    private static int number(final int round, final int watch) {
        return round * (WATCHES - SLOW) + watch - SLOW;
    }

    private static byte[] value(final int round, final int watch) {
        return ByteBuffer.allocate(VALUE_BYTES).putInt(number(round, watch)).array();
    }

    private void writeRound(final KeyValueStore store, final int round) {
        IntStream.range(SLOW, WATCHES).mapToObj(watch -> store.putAsync(key(watch), value(round, watch))).toList().forEach(CompletableFuture::join);
        await(SLOW, WATCHES, round + 1);
    }

    private long[] writeOneAtATime(final KeyValueStore store, final int round) {
        return IntStream.range(SLOW, WATCHES).mapToLong(watch -> {
            store.put(key(watch), value(round, watch));
            final long startNs = System.nanoTime();
            await(watch, watch + 1, round + 1);
            return System.nanoTime() - startNs;
        }).sorted().toArray();
    }

    private void await(final int fromWatch, final int toWatch, final int count) {
        Members.await(() -> IntStream.range(fromWatch, toWatch).filter(watch -> {
            assertTrue(streams.get(watch).poll(handlers.get(watch), 1_000) >= 0);
            return counts[watch] != count;
        }).toArray().length == 0);
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private long connections(final int id) {
        try (CountersView view = CountersView.open(scratch.resolve("member-" + id).resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> sample.counter() == EngineCounter.REMOTE_CLIENTS).mapToLong(CounterSample::value).sum();
        }
    }

    private static CairnClient connect(final String cluster) {
        return CairnClient.connect(new CairnClientContext().cluster(cluster).timeout(Duration.ofSeconds(60)));
    }

    private String start() throws IOException {
        final int port = Members.freePorts(10 * MEMBERS);
        final List<String> endpoints = IntStream.range(0, MEMBERS).mapToObj(id -> "127.0.0.1:" + (port + 10 * id)).toList();
        final String list = IntStream.range(0, MEMBERS).mapToObj(id -> id + "=" + endpoints.get(id)).collect(Collectors.joining(","));
        for (int id = 0; id < MEMBERS; id++) {
            processes.add(CairnProcess.start(scratch, Map.of(), "node", "--id", Integer.toString(id), "--members", list,
                "--data-dir", scratch.resolve("member-" + id).toString(), "--profile", "small", "--bootstrap"));
        }
        for (final CairnProcess process : processes) {
            assertNotNull(process.readLine(), process.errors());
        }
        return String.join(",", endpoints);
    }
}
