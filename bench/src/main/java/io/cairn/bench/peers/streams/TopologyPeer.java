package io.cairn.bench.peers.streams;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.peers.LibraryVersion;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.SustainedLoad;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import io.cairn.streams.CairnDslStoreSuppliers;
import org.agrona.CloseHelper;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Aggregator;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.processor.StateRestoreListener;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.apache.kafka.streams.state.DslStoreSuppliers;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs a Kafka Streams application that counts records per key. It first processes a prefilled topic. A second instance without local state then
 * restores the store from the changelog. All settings except the store type are Kafka Streams' defaults.
 */
public final class TopologyPeer extends Peer {
    private static final int PASSES = 2;
    private static final int WARM_UP_KEYS = 300_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    /** Time added to the timeout for each key. */
    private static final Duration TIMEOUT_PER_KEY = Duration.ofNanos(400_000);

    private final Class<? extends DslStoreSuppliers> suppliers;
    private final BrokerProcess broker;
    private int turnCount;
    private int keys;

    TopologyPeer(final String name, final Class<? extends DslStoreSuppliers> suppliers, final BrokerProcess broker) {
        super(name, () -> StreamsConfig.DSL_STORE_SUPPLIERS_CLASS_CONFIG + "=" + suppliers.getSimpleName()
            + ", else the defaults of Kafka Streams " + LibraryVersion.fromJarName(KafkaStreams.class));
        this.suppliers = suppliers;
        this.broker = broker;
    }

    /** Returns Cairn and RocksDB, which share one broker. Only the store supplier setting differs. */
    public static List<Peer> all() {
        final BrokerProcess broker = new BrokerProcess();
        return List.of(
            new TopologyPeer("cairn", CairnDslStoreSuppliers.class, broker),
            new TopologyPeer("rocksdb", BuiltInDslStoreSuppliers.RocksDBDslStoreSuppliers.class, broker));
    }

    @Override
    public boolean takesTurn(final boolean isSynced, final boolean isWarmUp) {
        return !isSynced;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        turnCount++;
        keys = turn.isWarmUp() ? Math.min(WARM_UP_KEYS, turn.plan().keys()) : turn.plan().keys();
        broker.start(turn.directory().resolveSibling("broker"));
        if (broker.createTopic(input())) {
            fill(turn);
        }
    }

    private String input() {
        return "input-" + keys;
    }

    private void fill(final Turn turn) {
        final KeyBytes bytes = new KeyBytes(turn.plan().keyBytes(), turn.plan().valueBytes());
        // Allow only one request in flight, because a newly created topic may reject the first one.
        final Map<String, Object> settings = Map.of("bootstrap.servers", broker.address(), "max.in.flight.requests.per.connection", 1);
        try (Producer<byte[], byte[]> producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (byte pass = 0; pass < PASSES; pass++) {
                for (int number = 0; number < keys; number++) {
                    producer.send(new ProducerRecord<>(input(), bytes.key(number).byteArray().clone(), new byte[] {pass}));
                }
            }
        }
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final Count count = new Count((long) PASSES * keys);
        final Result aggregated;
        try {
            aggregated = run(application(turn, count, "first"), count.result);
        } finally {
            CloseHelper.close(count.load);
        }
        final Restore restore = new Restore();
        final KafkaStreams blank = application(turn, count, "second");
        blank.setGlobalStateRestoreListener(restore);
        final Result restored = run(blank, restore.result);
        broker.deleteTopics(name());
        return List.of(aggregated, restored);
    }

    private KafkaStreams application(final Turn turn, final Count count, final String directory) {
        final StreamsBuilder builder = new StreamsBuilder();
        builder.stream(input(), Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
            .groupByKey()
            .aggregate(() -> new byte[turn.plan().valueBytes()], count, Materialized.with(Serdes.ByteArray(), Serdes.ByteArray()));
        return new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
            StreamsConfig.APPLICATION_ID_CONFIG, name() + "-" + turnCount,
            StreamsConfig.BOOTSTRAP_SERVERS_CONFIG, broker.address(),
            StreamsConfig.STATE_DIR_CONFIG, turn.directory().resolve(directory).toString(),
            StreamsConfig.DSL_STORE_SUPPLIERS_CLASS_CONFIG, suppliers,
            // Use static membership, so that the second instance replaces the first without waiting for its session to time out.
            "group.instance.id", "only")));
    }

    private Result run(final KafkaStreams application, final CompletableFuture<Result> result) throws Exception {
        try {
            application.setUncaughtExceptionHandler(failure -> {
                result.completeExceptionally(failure);
                return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
            });
            application.start();
            return result.get(TIMEOUT.plus(TIMEOUT_PER_KEY.multipliedBy(keys)).toSeconds(), TimeUnit.SECONDS);
        } finally {
            application.close(TIMEOUT);
        }
    }

    @Override
    public void close() {
        // Nothing to close: each application has already been closed, and the broker serves all turns.
    }

    @Override
    public void release() {
        broker.stop();
    }

    /**
     * Counts the records of each key and checks the store, since each record's value is the number of earlier records with its key. Owned by the
     * stream thread.
     */
    private static final class Count implements Aggregator<byte[], byte[], byte[]> {
        private final CompletableFuture<Result> result = new CompletableFuture<>();
        private SustainedLoad load;
        private long remainingRecords;

        Count(final long records) {
            remainingRecords = records;
        }

        @Override
        public byte[] apply(final byte[] key, final byte[] value, final byte[] aggregate) {
            if (aggregate[0] != value[0]) {
                throw new IllegalStateException("the store has counted " + aggregate[0] + " records of a key that had " + value[0]);
            }
            if (load == null) {
                load = new SustainedLoad();
            }
            load.onDone();
            if (--remainingRecords == 0) {
                result.complete(load.result("aggregate"));
            }
            final byte[] next = aggregate.clone();
            next[0]++;
            return next;
        }
    }

    /** Times the restore from the changelog. Owned by the restoring thread. */
    private static final class Restore implements StateRestoreListener {
        private final CompletableFuture<Result> result = new CompletableFuture<>();
        private long startNs;

        @Override
        public void onRestoreStart(final TopicPartition partition, final String store, final long fromOffset, final long toOffset) {
            startNs = System.nanoTime();
        }

        @Override
        public void onBatchRestored(final TopicPartition partition, final String store, final long offset, final long records) {
        }

        @Override
        public void onRestoreEnd(final TopicPartition partition, final String store, final long records) {
            final long elapsedNs = System.nanoTime() - startNs;
            final Map<String, Object> more = new LinkedHashMap<>(Map.of("restoreNs", elapsedNs));
            result.complete(new Result("restore", "throughput", null, records * 1e9 / elapsedNs, records, null, null, more));
        }
    }
}
