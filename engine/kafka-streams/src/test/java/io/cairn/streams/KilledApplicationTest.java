package io.cairn.streams;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * An application with exactly-once processing is killed again and again in the middle of its work, on a real broker. In the end it has the same
 * results as the same application on RocksDB that nobody disturbed, and neither lost an order nor counted one twice.
 */
@Tag("full")
class KilledApplicationTest {
    private static final int PARTITIONS = 2;
    private static final int CUSTOMERS = 50;
    private static final int REGIONS = 7;
    private static final int ORDERS = 2_000;
    private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(120);
    private static final Pattern RESTORED_FROM_A_SNAPSHOT = Pattern.compile("RESTORE \\S+ \\d+ [1-9]\\d* \\d+");

    @TempDir
    private Path directory;

    private final SplittableRandom random = new SplittableRandom(4);
    private final Map<String, Long> totals = new TreeMap<>();
    private KafkaBroker broker;
    /** Of the records: the broker deletes what is a week old. */
    private long time = System.currentTimeMillis() - TimeUnit.HOURS.toMillis(1);

    @Test
    void shouldHaveTheResultsOfRocksDbAfterThreeKills() throws Exception {
        killAndCompare(3);
    }

    @Test
    @Tag("soak")
    void shouldHaveTheResultsOfRocksDbAfterTwentyKills() throws Exception {
        killAndCompare(20);
    }

    private JavaProcess start(final String name) {
        return JavaProcess.start(
            directory.resolve(name + ".txt"), "384m", ShopApplication.class.getName(), broker.address(), directory.resolve(name).toString(), name);
    }

    private void killAndCompare(final int kills) throws Exception {
        try (KafkaBroker started = KafkaBroker.start(directory)) {
            broker = started;
            broker.createTopics(PARTITIONS, ShopApplication.CUSTOMERS, ShopApplication.ORDERS);
            for (final String name : List.of(ShopApplication.CAIRN, "rocksdb")) {
                broker.createTopics(1, ShopApplication.TOTALS + name, ShopApplication.MINUTES + name, ShopApplication.SESSIONS + name);
            }
            customers();
            orders();
            JavaProcess killed = start(ShopApplication.CAIRN);
            try (JavaProcess undisturbed = start("rocksdb"); Admin admin = broker.admin()) {
                for (int i = 0; i < kills; i++) {
                    final long before = end(admin, ShopApplication.TOTALS + ShopApplication.CAIRN);
                    final Map<String, Long> committed = results(ShopApplication.TOTALS + ShopApplication.CAIRN);
                    orders();
                    // The end comes in the middle of a transaction, or after one.
                    if (i % 2 == 0) {
                        awaitCommitted(killed, committed);
                    } else {
                        awaitMore(admin, killed, before);
                    }
                    awaitSnapshot(killed);
                    killed.kill();
                    killed = start(ShopApplication.CAIRN);
                }
                for (final String name : List.of(ShopApplication.CAIRN, "rocksdb")) {
                    awaitTotals(name, killed, undisturbed);
                }
                for (final String topic : List.of(ShopApplication.TOTALS, ShopApplication.MINUTES, ShopApplication.SESSIONS)) {
                    awaitSame(topic);
                }
                assertTrue(RESTORED_FROM_A_SNAPSHOT.matcher(killed.output()).find(), "no store went on from a snapshot:\n" + killed.output());
            } finally {
                killed.close();
            }
        }
    }

    private void customers() {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
            Map.of("bootstrap.servers", broker.address()), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < CUSTOMERS; i++) {
                producer.send(new ProducerRecord<>(ShopApplication.CUSTOMERS, null, time, "customer-" + i, "region-" + i % REGIONS));
            }
        }
    }

    private void orders() {
        try (KafkaProducer<String, Long> producer = new KafkaProducer<>(
            Map.of("bootstrap.servers", broker.address()), new StringSerializer(), new LongSerializer())) {
            for (int i = 0; i < ORDERS; i++) {
                final int customer = random.nextInt(CUSTOMERS);
                final long amount = random.nextInt(1_000);
                time += random.nextInt(40);
                totals.merge("region-" + customer % REGIONS, amount, Long::sum);
                producer.send(new ProducerRecord<>(ShopApplication.ORDERS, null, time, "customer-" + customer, amount));
            }
        }
    }

    private static long end(final Admin admin, final String topic) throws Exception {
        final TopicPartition partition = new TopicPartition(topic, 0);
        return admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition).get().offset();
    }

    private static void awaitMore(final Admin admin, final JavaProcess application, final long before) throws Exception {
        final long deadlineNs = System.nanoTime() + PATIENCE_NS;
        while (end(admin, ShopApplication.TOTALS + ShopApplication.CAIRN) <= before) {
            assertTrue(application.isAlive() && System.nanoTime() < deadlineNs, () -> "no results:\n" + application.output());
        }
    }

    private void awaitCommitted(final JavaProcess application, final Map<String, Long> before) {
        final long deadlineNs = System.nanoTime() + PATIENCE_NS;
        while (results(ShopApplication.TOTALS + ShopApplication.CAIRN).equals(before)) {
            assertTrue(application.isAlive() && System.nanoTime() < deadlineNs, () -> "nothing is committed:\n" + application.output());
        }
    }

    /** So that some stores have something to go on from, while others may not. */
    private void awaitSnapshot(final JavaProcess application) throws IOException {
        final long deadlineNs = System.nanoTime() + PATIENCE_NS;
        boolean isFound = false;
        while (!isFound) {
            assertTrue(application.isAlive() && System.nanoTime() < deadlineNs, () -> "no snapshot:\n" + application.output());
            try (Stream<Path> files = Files.walk(directory.resolve(ShopApplication.CAIRN))) {
                isFound = files.anyMatch(file -> file.endsWith("MANIFEST") && !file.getParent().toString().endsWith(".tmp"));
            } catch (final UncheckedIOException moved) {
                // Files come and go meanwhile.
            }
        }
    }

    /** The last value of every key of a topic, of committed transactions. */
    private Map<String, Long> results(final String topic) {
        final Map<String, Long> results = new TreeMap<>();
        final TopicPartition partition = new TopicPartition(topic, 0);
        try (KafkaConsumer<String, Long> consumer = new KafkaConsumer<>(
            Map.of("bootstrap.servers", broker.address(), "isolation.level", "read_committed"), new StringDeserializer(), new LongDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            final long end = consumer.endOffsets(List.of(partition)).get(partition);
            while (consumer.position(partition) < end) {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> {
                    if (record.value() == null) {
                        results.remove(record.key());
                    } else {
                        results.put(record.key(), record.value());
                    }
                });
            }
        }
        return results;
    }

    private void awaitTotals(final String name, final JavaProcess... applications) {
        final long deadlineNs = System.nanoTime() + PATIENCE_NS;
        Map<String, Long> found = results(ShopApplication.TOTALS + name);
        while (!totals.equals(found) && System.nanoTime() < deadlineNs) {
            found = results(ShopApplication.TOTALS + name);
        }
        final String said = List.of(applications).stream().map(JavaProcess::output).collect(Collectors.joining("\n---\n"));
        assertEquals(totals, found, () -> "totals of " + name + "\n" + said);
    }

    private void awaitSame(final String topic) {
        final long deadlineNs = System.nanoTime() + PATIENCE_NS;
        Map<String, Long> mine = results(topic + ShopApplication.CAIRN);
        Map<String, Long> theirs = results(topic + "rocksdb");
        while (!mine.equals(theirs) && System.nanoTime() < deadlineNs) {
            mine = results(topic + ShopApplication.CAIRN);
            theirs = results(topic + "rocksdb");
        }
        assertEquals(theirs, mine, topic);
        assertTrue(mine.size() >= REGIONS, topic);
    }
}
