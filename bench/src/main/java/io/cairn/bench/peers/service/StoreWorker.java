package io.cairn.bench.peers.service;

import io.cairn.bench.peers.store.SharedLmdb;
import io.cairn.bench.peers.store.SharedRocks;
import io.cairn.bench.report.Json;
import io.cairn.bench.workload.ServiceData;
import io.cairn.bench.workload.SharedCairn;
import io.cairn.bench.workload.SharedStore;
import io.cairn.bench.workload.Workload;
import io.cairn.bench.workload.WorkloadFile;
import io.cairn.bench.workload.WorkloadOutcome;
import io.cairn.bench.workload.WorkloadRunner;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.MappedStorageIo;
import org.rocksdb.CompressionType;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The child process of a capacity benchmark. It runs one store on the data of the service workload, without fsync unless it is opened with "open
 * synced". It reads one command per line from standard input, replies to each with {@link #REPLY_PREFIX} and a value, and exits at the end of input.
 *
 * <p>Arguments: the product, the directory, the number of keys, the memory limit in bytes, and Cairn's settings as KEY=VALUE.
 *
 * <p>This class also runs against earlier Cairn releases, so it must not use any API that they lack.
 */
public final class StoreWorker {
    /** Prefix of every reply line, which distinguishes replies from other output that libraries may print. */
    public static final String REPLY_PREFIX = "answer ";

    private static final int BATCH_ROWS = 200;
    private static final long STEADY_NS_MAX = TimeUnit.DAYS.toNanos(365);
    /** The delete command keeps one key in this many. */
    private static final int KEPT_ONE_IN = 10;

    private final SharedStore store;
    private final Path directory;
    private final int keys;
    private SharedStore.Client client;
    private WorkloadRunner writer;
    private WorkloadOutcome written;
    private boolean isOrdered;
    private boolean isJson;
    private long seed;
    private int loadedKeys;

    private StoreWorker(final SharedStore store, final Path directory, final int keys) {
        this.store = store;
        this.directory = directory;
        this.keys = keys;
    }

    /**
     * Creates the product's store. RocksDB's block cache and memtables share a third of the memory, leaving the rest to the JVM and the page cache.
     */
    private static SharedStore store(final String product, final int keys, final long memoryBytes, final Map<String, String> settings) {
        final long stateBytes = (long) keys * ServiceData.ENTRY_BYTES;
        return switch (product) {
            case "cairn" -> new SharedCairn(settings);
            case "rocksdb", "rocksdb-sst" -> new SharedRocks(stateBytes, memoryBytes / 3, CompressionType.LZ4_COMPRESSION);
            default -> new SharedLmdb(stateBytes);
        };
    }

    /** Executes commands from standard input. The class comment describes the arguments. */
    public static void main(final String[] arguments) throws Exception {
        final Map<String, String> settings = new LinkedHashMap<>();
        for (int i = 4; i < arguments.length; i++) {
            final String[] setting = arguments[i].split("=", 2);
            settings.put(setting[0], setting[1]);
        }
        final int keys = Integer.parseInt(arguments[2]);
        final StoreWorker worker = new StoreWorker(store(arguments[0], keys, Long.parseLong(arguments[3]), settings), Path.of(arguments[1]), keys);
        final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        try {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                System.out.println(REPLY_PREFIX + worker.execute(line.split(" ")));
            }
        } catch (final Exception | LinkageError | OutOfMemoryError ex) {
            System.out.println(ex);
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    /**
     * Executes one command and returns its reply:
     * <ul>
     * <li>"load", "bulk" and "delete": the live bytes.
     * <li>"loaded": the number of keys written by the last load.
     * <li>"get", "put" and "mix": operations per second.
     * <li>"steady-...": a measurement of the last steady writer or reader, or of the last "paced" mix. "steady-result" is JSON.
     * <li>Any other command: its duration in nanoseconds.
     * </ul>
     */
    private Object execute(final String[] words) throws Exception {
        return switch (words[0]) {
            case "load" -> load(words.length > 1 ? Long.parseLong(words[1]) : Long.MAX_VALUE);
            case "bulk" -> {
                final ServiceData data = new ServiceData(++seed, isJson);
                yield store instanceof SharedCairn cairn ? BulkLoads.load(cairn.engine(), data, keys)
                    : SstLoad.ingest(((SharedRocks) store).db(), directory, data, keys);
            }
            case "loaded" -> loadedKeys;
            case "delete" -> delete();
            case "get", "put", "mix" -> measure(words);
            case "steady-stop" -> {
                written = writer.stop();
                yield written.durationNs();
            }
            case "steady-puts" -> writer.calls();
            case "steady-bytes" -> writer.bytesPut();
            case "steady-result" -> Json.writeCompact(written.total("", Map.of()).toJson());
            default -> time(words);
        };
    }

    private long time(final String[] words) throws Exception {
        final long startNs = System.nanoTime();
        switch (words[0]) {
            case "data" -> {
                isOrdered = "ordered".equals(words[1]);
                isJson = "json".equals(words[2]);
            }
            case "create" -> open(false);
            case "open" -> {
                open(words.length > 1);
                read(1);
            }
            case "steady-reader" -> startReader(words[1]);
            case "read" -> read(words.length > 1 ? Math.min(keys, Integer.parseInt(words[1])) : keys);
            case "steady" -> writer = WorkloadRunner.start(
                store, workload("put").withSetting("rate", words[1]).withDurations(0, STEADY_NS_MAX), 1, new SplittableRandom(++seed));
            case "paced" -> written = WorkloadRunner.run(
                store, workload("mix-fsync").withSetting("rate", words[1]).withDurations(0, Long.parseLong(words[3])), Integer.parseInt(words[2]),
                new SplittableRandom(++seed));
            case "finish" -> {
                store.compact();
                store.prepareWrites();
            }
            case "compact" -> store.compact();
            case "verify" -> verify();
            case "backup" -> ((SharedCairn) store).engine().backup(directory.resolveSibling("backup")).join();
            case "close" -> close();
            case "reopen" -> {
                close();
                forceFiles();
                open(false);
                read(1);
            }
            default -> throw new IllegalArgumentException("unknown command " + words[0]);
        }
        return System.nanoTime() - startNs;
    }

    private void open(final boolean isSynced) throws Exception {
        store.open(directory, isSynced);
        client = store.newClient();
    }

    private void close() throws Exception {
        client.close();
        store.close();
    }

    private void forceFiles() throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (final Path path : paths.filter(one -> Files.isRegularFile(one) || Files.isDirectory(one)).toList()) {
                try (FileChannel channel = FileChannel.open(path)) {
                    channel.force(true);
                }
            }
        }
    }

    /** Puts one batch, and starts a thread that reads those few keys at a fixed rate, so that they stay in the cache. */
    private void startReader(final String rate) throws Exception {
        final int count = Math.min(keys, BATCH_ROWS);
        final ServiceData data = new ServiceData(++seed, isJson);
        client.putAll(IntStream.range(0, count).mapToObj(number -> new Row(key(data, number), data.value(number))).toList());
        final Workload gets = workload("get").withSetting("keys", count).withSetting("rate", rate).withDurations(0, STEADY_NS_MAX);
        writer = WorkloadRunner.start(store, gets, 1, new SplittableRandom(++seed));
    }

    private byte[] key(final ServiceData data, final int number) {
        return isOrdered ? ByteBuffer.allocate(ServiceData.KEY_BYTES_MAX).putInt(number).array() : data.key(number).clone();
    }

    /** Loads the keys in batches and returns the bytes written. Stops early, after a complete batch, if the time limit is reached. */
    private long load(final long limitNs) throws Exception {
        final long startNs = System.nanoTime();
        final ServiceData data = new ServiceData(++seed, isJson);
        final List<Row> rows = new ArrayList<>();
        long bytes = 0;
        for (int number = 0; number < keys; number++) {
            final Row row = new Row(key(data, number), data.value(number));
            bytes += row.key().length + row.value().length;
            rows.add(row);
            if (rows.size() == BATCH_ROWS || number == keys - 1) {
                client.putAll(rows);
                rows.clear();
                loadedKeys = number + 1;
                if (System.nanoTime() - startNs >= limitNs) {
                    break;
                }
            }
        }
        return bytes;
    }

    private long delete() throws Exception {
        final ServiceData data = new ServiceData(0, isJson);
        final List<byte[]> toDelete = new ArrayList<>();
        long bytes = 0;
        for (int number = 0; number < keys; number++) {
            final byte[] key = key(data, number);
            if (number % KEPT_ONE_IN == 0) {
                final byte[] value = client.get(key);
                data.check(number, value);
                bytes += key.length + value.length;
            } else {
                toDelete.add(key);
            }
            if (toDelete.size() == BATCH_ROWS || number == keys - 1 && !toDelete.isEmpty()) {
                client.deleteAll(toDelete);
                toDelete.clear();
            }
        }
        return bytes;
    }

    /**
     * Runs a workload and returns operations per second. The words are: get, put or mix; the distribution; the thread count; the duration in
     * nanoseconds; and optionally the warm-up, which defaults to half the duration.
     */
    private long measure(final String[] words) throws InterruptedException {
        final long durationNs = Long.parseLong(words[3]);
        final long warmUpNs = words.length > 4 ? Long.parseLong(words[4]) : durationNs / 2;
        final Workload workload =
            workload("mix".equals(words[0]) ? "mix-fsync" : words[0]).withSetting("distribution", words[1]).withDurations(warmUpNs, durationNs);
        final WorkloadOutcome outcome = WorkloadRunner.run(store, workload, Integer.parseInt(words[2]), new SplittableRandom(++seed));
        return Math.round(outcome.total("", Map.of()).achievedRate());
    }

    /** Returns a built-in workload on this store's data. Its durability is ignored, because the store is already open. */
    private Workload workload(final String name) {
        return WorkloadFile.builtIn(name).withSetting("keys", keys).withSetting("value.kind", isJson ? "json" : "random");
    }

    /** Takes a snapshot, verifies it and every snapshot that it depends on, and then reads every row. Supported only for Cairn. */
    private void verify() throws Exception {
        final Path snapshots = directory.resolve("snapshots");
        final SnapshotVerifier verifier = new SnapshotVerifier(new MappedStorageIo());
        final String newest = ((SharedCairn) store).engine().takeSnapshot().join().name();
        final List<SnapshotFinding> findings = verifier.verifyChain(snapshots, newest, new HashMap<>());
        if (!findings.isEmpty()) {
            throw new IllegalStateException(findings.get(0).toString());
        }
        read(keys);
    }

    private void read(final int count) throws Exception {
        final ServiceData data = new ServiceData(0, isJson);
        for (int number = 0; number < count; number++) {
            data.check(number, client.get(key(data, number)));
        }
    }
}
