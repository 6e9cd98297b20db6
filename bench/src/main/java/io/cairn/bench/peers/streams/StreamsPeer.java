package io.cairn.bench.peers.streams;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.LibraryVersion;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.SustainedLoad;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import io.cairn.streams.CairnStores;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.state.KeyValueBytesStoreSupplier;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Drives a state store as a Kafka Streams task does: from one thread, with periodic commits of the changelog offset, and with restores from changelog
 * batches.
 */
public final class StreamsPeer extends Peer {
    private static final TopicPartition CHANGELOG = new TopicPartition("changelog", 0);
    /** Kafka Streams' default commit interval. The next constant is its default under exactly-once processing. */
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long EXACTLY_ONCE_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int SCAN_ROWS = 50;
    /**
     * Lengths of the sustained phases, as multiples of a normal phase. By default the long one includes a commit and the snapshot that follows it.
     */
    private static final int LONG_PHASE_FACTOR = 45;
    private static final int SHORT_PHASE_FACTOR = 5;
    /** Number of puts between checks of the commit timer, because a real task checks it only between batches of records. */
    private static final int PUTS_PER_TIMER_CHECK = 64;

    private final PeersPlan plan;
    private final Function<String, KeyValueBytesStoreSupplier> suppliers;
    private final KeyBytes bytes;
    private StoreTask task;
    private KeyValueStore<Bytes, byte[]> store;
    private boolean isLoaded;
    private long valueVersion;
    private long committedNs;
    private long intervalNs;
    private long memoryBytesBefore;

    StreamsPeer(
        final String name, final PeersPlan plan, final Function<String, KeyValueBytesStoreSupplier> suppliers, final String configuration) {
        super(name, () -> configuration + ", Kafka Streams " + LibraryVersion.fromJarName(KafkaStreams.class));
        this.plan = plan;
        this.suppliers = suppliers;
        bytes = new KeyBytes(plan.keyBytes(), plan.valueBytes());
    }

    /** Returns Cairn's state store and the built-in RocksDB store. */
    public static List<Peer> all(final PeersPlan plan) {
        return List.of(
            new StreamsPeer("cairn", plan, CairnStores::keyValueStore, "CairnStores.keyValueStore with its defaults"),
            new StreamsPeer("rocksdb", plan, Stores::persistentKeyValueStore, "Stores.persistentKeyValueStore with the defaults of Kafka Streams"));
    }

    @Override
    public boolean isStateKept() {
        return true;
    }

    /** Skips turns with fsync. Kafka Streams stores rely on the changelog for durability and do not fsync their commits. */
    @Override
    public boolean takesTurn(final boolean isSynced, final boolean isWarmUp) {
        return !isSynced;
    }

    @Override
    public void open(final Turn turn) {
        memoryBytesBefore = Footprint.memoryBytes();
        open(turn, false);
        if (!isLoaded) {
            for (int number = 0; number < plan.keys(); number++) {
                put(number);
            }
            isLoaded = true;
            // Commit and close as a task does on shutdown, so that the footprint is measured on a reopened store.
            store.commit(Map.of(CHANGELOG, valueVersion));
            store.close();
            open(turn, false);
            Footprint.record(turn, memoryBytesBefore);
        }
    }

    private void open(final Turn turn, final boolean isTransactional) {
        intervalNs = isTransactional ? EXACTLY_ONCE_INTERVAL_NS : INTERVAL_NS;
        task = new StoreTask(turn.directory(), isTransactional);
        store = task.open(suppliers.apply("store").get());
        committedNs = System.nanoTime();
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final List<Result> results = measureCalls(turn);
        results.add(turn.throughput("restore", this::restore));
        results.add(sustained(turn, "get", LoadOperation.GET, SHORT_PHASE_FACTOR));
        results.add(sustained(turn, "put", LoadOperation.PUT, LONG_PHASE_FACTOR));
        Footprint.recordSustained(turn, memoryBytesBefore);
        store.commit(Map.of(CHANGELOG, valueVersion));
        store.close();
        open(turn, true);
        final LoadSession session = turn.session(new CallTarget(this::run), 1);
        results.add(turn.closedLoop(session, "put, transactional", LoadOperation.PUT, 1));
        results.add(turn.openLoop(session, "put, transactional", LoadOperation.PUT));
        results.add(sustained(turn, "put, transactional", LoadOperation.PUT, 2 * SHORT_PHASE_FACTOR));
        return results;
    }

    /** Runs an operation at full speed for {@code phases} times the plan's duration, drawing each key at random from the entire key space. */
    private Result sustained(final Turn turn, final String series, final int operation, final int phases) {
        final long durationNs = turn.isWarmUp() ? plan.durationNs() : phases * plan.durationNs();
        final SplittableRandom keys = new SplittableRandom(plan.seed());
        System.gc();
        try (SustainedLoad load = new SustainedLoad()) {
            do {
                if (!run(operation, keys.nextInt(plan.keys()))) {
                    throw new IllegalStateException(series + ": an answer was wrong");
                }
            } while (load.onDone() < durationNs);
            return load.result(series);
        }
    }

    /** The session ends with this method, so that its histograms and samples do not count as the store's memory. */
    private List<Result> measureCalls(final Turn turn) {
        final List<Result> results = new ArrayList<>();
        final LoadSession session = turn.session(new CallTarget(this::run), 1);
        results.add(turn.closedLoop(session, "put", LoadOperation.PUT, 1));
        results.add(turn.openLoop(session, "put", LoadOperation.PUT));
        results.add(turn.closedLoop(session, "get", LoadOperation.GET, 1));
        results.add(turn.closedLoop(session, "scan of " + SCAN_ROWS, LoadOperation.SCAN, 1));
        return results;
    }

    private boolean run(final int operation, final int number) {
        switch (operation) {
            case LoadOperation.PUT -> {
                put(number);
                return true;
            }
            case LoadOperation.GET -> {
                final byte[] value = store.get(key(number));
                return value != null && value.length == plan.valueBytes() &&
                    ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN).getLong() == number;
            }
            default -> {
                return scan(number);
            }
        }
    }

    private boolean scan(final int number) {
        int rows = 0;
        try (KeyValueIterator<Bytes, byte[]> range = store.range(key(number), null)) {
            while (rows < SCAN_ROWS && range.hasNext()) {
                rows += range.next().value.length == plan.valueBytes() ? 1 : SCAN_ROWS;
            }
        }
        return rows <= SCAN_ROWS;
    }

    private void put(final int number) {
        task.input(++valueVersion);
        store.put(key(number), bytes.value(number, valueVersion).byteArray().clone());
        if (valueVersion % PUTS_PER_TIMER_CHECK == 0 && System.nanoTime() - committedNs >= intervalNs) {
            store.commit(Map.of(CHANGELOG, valueVersion));
            committedNs = System.nanoTime();
        }
    }

    private void restore(final int records) {
        final List<KeyValue<byte[], byte[]>> batch = new ArrayList<>(records);
        for (int i = 0; i < records; i++) {
            final int number = (int) (KeyBytes.mix(++valueVersion) >>> 1) % plan.keys();
            batch.add(KeyValue.pair(
                bytes.key(Math.abs(number)).byteArray().clone(), bytes.value(Math.abs(number), valueVersion).byteArray().clone()));
        }
        task.restore(batch, valueVersion);
    }

    private Bytes key(final int number) {
        return Bytes.wrap(bytes.key(number).byteArray().clone());
    }

    @Override
    public void close() {
        if (store != null) {
            store.close();
            store = null;
        }
    }
}
