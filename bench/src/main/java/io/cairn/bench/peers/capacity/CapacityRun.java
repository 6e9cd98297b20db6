package io.cairn.bench.peers.capacity;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.service.StoreWorker;
import io.cairn.bench.process.ClassPaths;
import io.cairn.bench.workload.ServiceData;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.wal.io.disk.FileTrees;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs the capacity benchmarks ("rows") on each product in turn, each time in a new directory, and collects the results. Not thread-safe. */
public final class CapacityRun {
    /** The names of the available benchmarks. {@code measureLarge} measures only Cairn. */
    public static final List<String> ROWS =
        List.of("open", "start", "restart", "compacted", "space", "steady", "speed", "load", "bulk", "after-load", "memory", "large", "calls",
            "archived", "reopen");

    /** Product name for Cairn with {@code snapshot.fallback=false}, whatever the profile and the other settings say. */
    public static final String NO_FALLBACK = "no-fallback";
    /** Product name for Cairn with {@code snapshot.fallback=auto}. */
    private static final String FALLBACK = "fallback";
    /** Product name for the other Cairn build given by {@link CapacityPlan#baseline}. */
    public static final String BASELINE = "baseline";
    /** Product name for RocksDB loaded through a sort and {@code SstFileWriter}. Only the row {@code bulk} differs from {@code rocksdb}. */
    public static final String ROCKSDB_SST = "rocksdb-sst";
    /** The names of all products that can be measured. */
    public static final List<String> PRODUCTS = List.of("cairn", "rocksdb", "lmdb", NO_FALLBACK, BASELINE, ROCKSDB_SST, FALLBACK);

    private static final List<String> JVM_FLAGS = List.of(
        "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
        "--add-opens=java.base/java.nio=ALL-UNNAMED", "--enable-native-access=ALL-UNNAMED");
    private static final long HEAP_MIB_MIN = 128;
    private static final long HEAP_MIB_PER_GIB = 56;
    /** Warm-up time as a multiple of the phase duration. By default this is enough for random reads to fill the caches and for JIT compilation. */
    private static final int WARM_UP_FACTOR = 2;
    /** Duration of the sustained mix as a multiple of the phase duration, long enough to include the compactions that it causes. */
    private static final int SUSTAINED_FACTOR = 40;
    private static final int NEW_STORE_KEYS = 1_000;
    /** Time allowed for a new store to preallocate its files in the background. */
    private static final long SETTLE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long STEADY_NS = TimeUnit.MINUTES.toNanos(5);
    private static final long SPEED_PUTS_NS = TimeUnit.SECONDS.toNanos(30);
    private static final int START_CALLS_PER_SECOND = 4_000;
    private static final int START_THREADS = 16;
    private static final long START_PHASE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long AFTER_LOAD_NS = TimeUnit.MINUTES.toNanos(2);
    private static final int AFTER_LOAD_PARTS = 12;
    private static final int BULK_GETS_PER_SECOND = 1_000;
    private static final int BULK_CHECKED_KEYS = 5_000;
    private static final double MIB = 1 << 20;
    private static final double NS_PER_MS = 1e6;
    private static final double NS_PER_S = 1e9;

    private final CapacityPlan plan;
    private final Path workDirectory;
    private final Consumer<String> progress;
    private final Consumer<String> results;
    private final Map<String, Map<String, List<Double>>> metrics = new LinkedHashMap<>();
    private final List<String> failures = new ArrayList<>();
    private final Map<String, MemoryLimit> memoryLimits = new LinkedHashMap<>();
    private final List<String> notes = new ArrayList<>();
    private final CallPercentiles percentiles = new CallPercentiles();
    private String product;
    private String label;
    private String turnName;
    private int keys;
    private boolean isOrdered;
    private boolean isBulk;
    private boolean isJson;

    /**
     * Prepares the benchmark without running anything.
     *
     * @param workDirectory a directory that is created and deleted for each turn.
     * @param progress receives progress messages.
     * @param results receives each result as soon as it is measured.
     */
    public CapacityRun(final CapacityPlan plan, final Path workDirectory, final Consumer<String> progress, final Consumer<String> results) {
        this.results = results;
        this.plan = plan;
        this.workDirectory = workDirectory;
        this.progress = progress;
    }

    /**
     * Measures one row. If a product fails, the failure is recorded and the others continue.
     *
     * @param row one of {@link #ROWS}.
     * @param products names from {@link #PRODUCTS}.
     * @param values the kind of value, {@code random} or {@code json}.
     * @param isNamed true to prefix the metric names with the kind of value.
     * @throws IOException if the directory cannot be created or deleted.
     */
    public void run(final String row, final List<String> products, final String values, final boolean isNamed) throws IOException {
        isOrdered = "large".equals(row);
        isBulk = "bulk".equals(row);
        isJson = "json".equals(values);
        label = isNamed ? values + ": " : "";
        final boolean hasTurns = "memory".equals(row) || "load".equals(row) && plan.hasGets();
        final boolean isLimited = List.of("load", "bulk", "after-load", "memory", "large").contains(row);
        keys = isLimited ? (int) (plan.sizeBytes() / ServiceData.ENTRY_BYTES) : plan.keys();
        final List<String> names = isOrdered ? products.stream().filter(CapacityRun::isCairn).toList() : products;
        try {
            if (isLimited && plan.memoryBytes() > 0) {
                names.forEach(name -> memoryLimits.put(name, new MemoryLimit(name, plan.memoryBytes())));
            }
            // Under a memory limit, stores can be open at the same time only if each has its own.
            final boolean areOpenTogether = "calls".equals(row) || (hasTurns && !memoryLimits.isEmpty());
            final int together = areOpenTogether ? names.size() : 1;
            for (int run = 1; run <= plan.runs(); run++) {
                for (int i = 0; i < names.size(); i += together) {
                    takeTurn(row, run, names.subList(i, i + together));
                }
            }
        } finally {
            CloseHelper.closeAll(memoryLimits.values());
            memoryLimits.clear();
        }
    }

    private void takeTurn(final String row, final int run, final List<String> names) throws IOException {
        product = names.get(0);
        turnName = label + row + ", run " + run + " of " + plan.runs();
        Files.createDirectories(workDirectory);
        try {
            switch (row) {
                case "open" -> open(run);
                case "reopen" -> measureReopen();
                case "start" -> measureStartup();
                case "archived" -> measureWithClassArchive();
                case "after-load" -> measureAfterLoad();
                case "bulk" -> measureBulkLoad();
                case "restart" -> measureRestart();
                case "compacted" -> measureCompacted();
                case "space" -> measureSpace();
                case "steady" -> measureSteadyState();
                case "speed" -> measureSpeed();
                case "calls" -> measureCalls(names);
                case "load", "memory" -> measureMemory(row, names);
                default -> measureLarge();
            }
        } catch (final IOException ex) {
            fail(product, row, ex);
        } finally {
            FileTrees.delete(workDirectory);
        }
    }

    private void fail(final String name, final String row, final IOException cause) {
        failures.add(name + " in the row " + label + row + ": " + cause.getMessage());
    }

    /** Measures the time to open a store. Each run kills it after a different delay, to sample different points between two snapshots. */
    private void open(final int run) throws IOException {
        try (StoreProcess store = start()) {
            recordMetric("open an empty directory, ms", sendRequest(store, "create") / NS_PER_MS);
            sendRequest(store, "load");
            recordMetric("close after the load, ms", sendRequest(store, "close") / NS_PER_MS);
        }
        try (StoreProcess store = start()) {
            recordMetric("launch to first get after a clean close, ms", sendRequest(store, "open") / NS_PER_MS);
            sendRequest(store, "steady " + plan.rate());
            store.await(plan.steadyNs() * (plan.runs() + run) / (2L * plan.runs()));
        }
        try (StoreProcess store = start()) {
            recordMetric("launch to first get after SIGKILL, ms", sendRequest(store, "open") / NS_PER_MS);
        }
    }

    private void measureReopen() throws IOException {
        try (StoreProcess store = start("create")) {
            // An fsync could otherwise wait for what the turn before has left to write.
            store.sync();
            sendRequest(store, "load");
            recordMetric("close, fsync and reopen to first get, ms", sendRequest(store, "reopen") / NS_PER_MS);
        }
    }

    /** Measures opening in a JVM that maps the product's classes from an archive, which a short run of that product has recorded. */
    private void measureWithClassArchive() throws IOException {
        final Path archive = workDirectory.resolve("classes.jsa");
        keys = NEW_STORE_KEYS;
        try (StoreProcess store = start(List.of("-XX:ArchiveClassesAtExit=" + archive), "create", "load", "close", "open", "close")) {
            store.exit();
        }
        if (!Files.exists(archive)) {
            throw new IOException("the JVM wrote no class archive; use a JDK with class-data sharing, and a class path of only jars");
        }
        FileTrees.delete(workDirectory.resolve(product));
        keys = plan.keys();
        // Without -Xshare:on, a JVM that cannot use the archive would silently start without it.
        final List<String> options = List.of("-XX:SharedArchiveFile=" + archive, "-Xshare:on");
        try (StoreProcess store = start(options)) {
            recordMetric("class archive, open an empty directory, ms", sendRequest(store, "create") / NS_PER_MS);
            sendRequest(store, "load");
            sendRequest(store, "close");
        }
        try (StoreProcess store = start(options)) {
            recordMetric("class archive, first get after a clean close, ms", sendRequest(store, "open") / NS_PER_MS);
        }
    }

    /** Measures the latency of a paced mix in a new JVM, from the moment that the store is open. */
    private void measureStartup() throws IOException {
        try (StoreProcess store = start("create", "load", "close")) {
            store.evictFiles();
        }
        try (StoreProcess store = start()) {
            recordMetric("start, first get with a cold page cache, ms", sendRequest(store, "open synced") / NS_PER_MS);
            for (final String phase : List.of("first", "next")) {
                sendRequest(store, "paced " + START_CALLS_PER_SECOND + " " + START_THREADS + " " + START_PHASE_NS);
                for (final String percentile : List.of("p90", "p99")) {
                    recordPercentile("start, " + percentile + " of the " + phase + " 2 s, us", percentile, store);
                }
            }
        }
    }

    /** Measures one reader directly after a load beyond memory, while the store finishes its background work. */
    private void measureAfterLoad() throws IOException {
        try (StoreProcess store = start("create")) {
            recordMetric("after a load, the load, puts/s", load(store));
            final long partNs = (plan.sustainNs() > 0 ? plan.sustainNs() : AFTER_LOAD_NS) / AFTER_LOAD_PARTS;
            for (int part = 1; part <= AFTER_LOAD_PARTS; part++) {
                recordMetric("after a load, gets/s, part " + part + " of " + AFTER_LOAD_PARTS, sendRequest(store, "get uniform 1 " + partNs + " 0"));
            }
        }
    }

    private void measureRestart() throws IOException {
        try (StoreProcess store = start("create")) {
            final long startNs = System.nanoTime();
            sendRequest(store, "load");
            recordMetric("restart, random load, puts/s", keys * NS_PER_S / (System.nanoTime() - startNs));
        }
        try (StoreProcess store = start()) {
            recordMetric("restart, SIGKILL after the load, first get, ms", sendRequest(store, "open") / NS_PER_MS);
        }
    }

    private void measureCompacted() throws IOException {
        keys = NEW_STORE_KEYS;
        try (StoreProcess store = start("create")) {
            store.startSampling();
            sendRequest(store, "load");
            store.await(Math.min(SETTLE_NS, plan.idleNs()));
            recordMetric("new store with 1,000 keys, peak disk, MiB", store.peakDiskBytes() / MIB);
        }
        FileTrees.delete(workDirectory.resolve(product));
        keys = plan.keys();
        try (StoreProcess store = start("create")) {
            final long liveBytes = sendRequest(store, "load");
            sendRequest(store, "compact");
            final long diskBytes = store.diskBytes();
            recordMetric("compacted, keys and values, MiB", liveBytes / MIB);
            recordMetric("compacted, disk, MiB", diskBytes / MIB);
            recordMetric("compacted, disk / live", (double) diskBytes / liveBytes);
        }
    }

    private void measureSteadyState() throws IOException {
        try (StoreProcess store = start("create")) {
            final long liveBytes = sendRequest(store, "load");
            final String name = product + ": " + label;
            new SteadyPhase(store, device(), liveBytes, line -> results.accept(name + "warm-up, " + line))
                .run(plan.rate(), plan.warmUpNs(), (figure, value) -> { });
            final SteadyPhase phase = new SteadyPhase(store, device(), liveBytes, line -> results.accept(name + "steady, " + line));
            phase.run(plan.rate(), plan.sustainNs() > 0 ? plan.sustainNs() : STEADY_NS, (figure, value) -> recordMetric("steady, " + figure, value));
            recordPercentile("steady, put p50, us", "p50", store);
            recordPercentile("steady, put p99, us", "p99", store);
            if (isCairn(product)) {
                recordMetric("steady, times that all snapshots were replaced", phase.turnovers());
            }
        }
    }

    /** Measures load, get and put rates. The stores do not alternate here, because suspending a process would change when its snapshots are due. */
    private void measureSpeed() throws IOException {
        try (StoreProcess store = start("create")) {
            recordMetric("speed, random load, puts/s", load(store));
            sendRequest(store, "close");
            store.sync();
        }
        try (StoreProcess store = start()) {
            recordMetric("speed, first get after a clean close, ms", sendRequest(store, "open") / NS_PER_MS);
            sendRequest(store, "read");
            final String callers = " uniform " + plan.threads() + " ";
            final long putsNs = plan.sustainNs() > 0 ? plan.sustainNs() : SPEED_PUTS_NS;
            recordMetric("speed, uniform gets/s", sendRequest(store, "get" + callers + plan.durationNs()));
            recordMetric("speed, sustained puts/s", sendRequest(store, "put" + callers + putsNs + " " + plan.durationNs() / 2));
        }
    }

    /** Measures gets and puts, without and then with fsync. Warm JVMs in short turns show differences that the machine's drift would hide. */
    private void measureCalls(final List<String> names) throws IOException {
        final Map<String, StoreProcess> stores = new LinkedHashMap<>();
        final StoreTurns turns = new StoreTurns((name, cause) -> fail(name, "calls", cause));
        try {
            for (final String name : names) {
                product = name;
                stores.put(name, start("create", "load"));
                turns.add(name, stores.get(name));
            }
            for (final boolean isSynced : List.of(false, true)) {
                progress.accept(turnName + ": open");
                turns.send("close", isSynced ? "open synced" : "open", "finish", "read");
                final String name = isSynced ? "calls with fsync, " : "calls without fsync, ";
                for (final String call : List.of("get", "put")) {
                    measure(turns, name + call + "s/s", call + " uniform", plan.durationNs() / 2, plan.durationNs());
                }
            }
        } finally {
            stores.values().forEach(StoreProcess::close);
        }
    }

    private void measureSpace() throws IOException {
        try (StoreProcess store = start("create")) {
            store.startSamplingWithMemory();
            long liveBytes = sendRequest(store, "load");
            final long startNs = System.nanoTime();
            for (int i = 0; i < plan.overwrites(); i++) {
                liveBytes = sendRequest(store, "load");
            }
            recordMetric("overwrites, puts/s", (double) keys * plan.overwrites() * NS_PER_S / (System.nanoTime() - startNs));
            recordMetric("overwrites, keys and values, MiB", liveBytes / MIB);
            recordMetric("overwrites, peak disk, MiB", store.peakDiskBytes() / MIB);
            recordMetric("overwrites, peak anonymous memory, MiB", store.peakMemoryBytes() / MIB);
            if (isCairn(product)) {
                recordMetric("overwrites, peak state memory, MiB", store.peakStateBytes() / MIB);
            }
            recordMetric("90 % deleted, keys and values, MiB", sendRequest(store, "delete") / MIB);
            progress.accept(turnName + ", " + product + ": idle");
            store.await(plan.idleNs());
            recordMetric("90 % deleted and idle, disk, MiB", store.diskBytes() / MIB);
            recordMetric("90 % deleted and idle, anonymous memory, MiB", store.memoryBytes() / MIB);
            sendRequest(store, "compact");
            recordMetric("90 % deleted and compacted, disk, MiB", store.diskBytes() / MIB);
        }
    }

    private void measureMemory(final String row, final List<String> names) throws IOException {
        final StoreTurns turns = new StoreTurns((name, cause) -> fail(name, row, cause));
        final List<StoreProcess> stores = new ArrayList<>();
        try {
            for (final String name : names) {
                product = name;
                final StoreProcess store = start();
                stores.add(store);
                if (!tryPrepare(row, store, turns)) {
                    store.close();
                    FileTrees.delete(workDirectory.resolve(name));
                }
            }
            final long durationNs = plan.durationNs();
            measure(turns, "memory limit, uniform gets/s", "get uniform", WARM_UP_FACTOR * durationNs, durationNs);
            if ("memory".equals(row)) {
                measure(turns, "memory limit, Zipfian gets/s", "get zipfian", WARM_UP_FACTOR * durationNs, durationNs);
                measure(turns, "memory limit, 50 % puts, uniform, operations/s", "mix uniform", WARM_UP_FACTOR * durationNs, durationNs);
                measure(turns, "memory limit, the same sustained, operations/s", "mix uniform", 0, SUSTAINED_FACTOR * durationNs);
            }
        } finally {
            stores.forEach(StoreProcess::close);
        }
    }

    /** Loads a store and adds it to the alternating turns. Returns false if its load failed or timed out, or if only the load is measured. */
    private boolean tryPrepare(final String row, final StoreProcess store, final StoreTurns turns) {
        try {
            sendRequest(store, "create");
            final boolean hasTurns = loadBeyondMemory(store) && ("memory".equals(row) || plan.hasGets());
            if (hasTurns) {
                sendRequest(store, "finish");
                turns.add(product, store);
            }
            return hasTurns;
        } catch (final IOException ex) {
            fail(product, row, ex);
            return false;
        }
    }

    /** Loads a store and records its rate, disk use and write amplification. Returns false if the load hit the time limit. */
    private boolean loadBeyondMemory(final StoreProcess store) throws IOException {
        final long durationNs = measureLoad(store, "memory limit, load", "load " + (isCairn(product) ? Long.MAX_VALUE : plan.loadLimitNs()), null);
        final long loaded = store.sendRequest("loaded");
        recordMetric("memory limit, random load, puts/s", loaded * NS_PER_S / durationNs);
        recordMetric("memory limit, random load, % of the keys", 100 * loaded / keys);
        return loaded == keys;
    }

    /** Measures a load in random order beside a reader. The products that have no sorted load write batches. */
    private void measureBulkLoad() throws IOException {
        final boolean isSorted = ROCKSDB_SST.equals(product) || isCairn(product) && !BASELINE.equals(product);
        try (StoreProcess store = start("create")) {
            store.sync();
            sendRequest(store, "steady-reader " + BULK_GETS_PER_SECOND);
            recordMetric("bulk load, puts/s", keys * NS_PER_S / measureLoad(store, "bulk load", isSorted ? "bulk" : "load", "steady-stop"));
            recordPercentile("bulk load, p99 of a reader, us", "p99", store);
            sendRequest(store, "read " + BULK_CHECKED_KEYS);
        }
    }

    /**
     * Runs a load, records its disk use and write amplification, and returns its duration.
     *
     * @param lastCommand sent as soon as the load has ended; may be null.
     */
    private long measureLoad(final StoreProcess store, final String name, final String command, final String lastCommand) throws IOException {
        final Optional<BlockDevice> device = device();
        store.sync();
        final long writtenBeforeBytes = device.isPresent() ? device.get().writtenBytes() : 0;
        store.startSampling();
        final long startNs = System.nanoTime();
        final long liveBytes = sendRequest(store, command);
        final long durationNs = System.nanoTime() - startNs;
        if (lastCommand != null) {
            store.sendRequest(lastCommand);
        }
        final long peakBytes = store.peakDiskBytes();
        store.stopSampling();
        recordMetric(name + ", peak disk, MiB", peakBytes / MIB);
        recordMetric(name + ", peak disk / live", (double) peakBytes / liveBytes);
        if (device.isPresent()) {
            store.sync();
            recordMetric(name + ", bytes written / bytes put", (double) (device.get().writtenBytes() - writtenBeforeBytes) / liveBytes);
        }
        return durationNs;
    }

    private Optional<BlockDevice> device() throws IOException {
        final Optional<BlockDevice> device = BlockDevice.containing(workDirectory);
        final String remark =
            "bytes written are not measured: " + workDirectory.getParent() + " has no device in /sys/dev/block; give a --data-dir on ext4 or XFS";
        if (device.isEmpty() && !notes.contains(remark)) {
            notes.add(remark);
            results.accept(remark);
        }
        return device;
    }

    private void measure(final StoreTurns turns, final String figure, final String command, final long warmUpNs, final long durationNs) {
        progress.accept(turnName + ": " + command);
        final String workload = command + " " + plan.threads();
        if (warmUpNs > 0) {
            turns.measure(workload, warmUpNs);
        }
        turns.measure(workload, durationNs).forEach((name, rate) -> {
            product = name;
            recordMetric(figure, rate);
        });
    }

    private void measureLarge() throws IOException {
        try (StoreProcess store = start("create")) {
            store.startSampling();
            recordMetric("large, load in key order, puts/s", load(store));
            recordMetric("large, peak disk, MiB", store.peakDiskBytes() / MIB);
            sendRequest(store, "close");
        }
        try (StoreProcess store = start()) {
            recordMetric("large, launch to first get, ms", sendRequest(store, "open") / NS_PER_MS);
            // The verifier is internal, so another build may have it in another package.
            if (!BASELINE.equals(product)) {
                recordMetric("large, verify files and rows, s", sendRequest(store, "verify") / NS_PER_S);
            }
            recordMetric("large, backup, s", sendRequest(store, "backup") / NS_PER_S);
            recordMetric("large, backup, MiB", Footprint.diskBytes(workDirectory.resolve("backup")) / MIB);
        }
    }

    private double load(final StoreProcess store) throws IOException {
        final long startNs = System.nanoTime();
        sendRequest(store, "load");
        final long durationNs = System.nanoTime() - startNs;
        return store.sendRequest("loaded") * NS_PER_S / durationNs;
    }

    /** Returns true if the product is a build or configuration of Cairn. */
    public static boolean isCairn(final String name) {
        return "cairn".equals(name) || FALLBACK.equals(name) || NO_FALLBACK.equals(name) || BASELINE.equals(name);
    }

    private long sendRequest(final StoreProcess store, final String command) throws IOException {
        progress.accept(turnName + ", " + product + ": " + command.split(" ")[0]);
        return store.sendRequest(command);
    }

    private StoreProcess start(final String... firstCommands) throws IOException {
        return start(List.of(), firstCommands);
    }

    private StoreProcess start(final List<String> jvmOptions, final String... firstCommands) throws IOException {
        final Path directory = Files.createDirectories(workDirectory.resolve(product));
        final MemoryLimit limit = memoryLimits.get(product);
        final long memoryBytes = limit != null ? plan.memoryBytes() :
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
        final List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(JVM_FLAGS);
        command.addAll(jvmOptions);
        // Cairn keeps its page tables on the heap, so the heap grows with the data. Every product gets the same heap.
        command.add("-Xmx" + heapMib() + "m");
        final String classPath = switch (product) {
            case BASELINE -> BaselineBuild.workerClassPath(plan.baseline());
            // It uses Cairn's external sort.
            case "rocksdb-sst" -> ClassPaths.of("rocksdb", "cairn");
            default -> ClassPaths.of(isCairn(product) ? "cairn" : product);
        };
        command.addAll(List.of("-cp", classPath, StoreWorker.class.getName()));
        command.addAll(List.of(isCairn(product) ? "cairn" : product, directory.toString(), Integer.toString(keys), Long.toString(memoryBytes)));
        plan.cairnSettings().forEach((key, value) -> command.add(key + "=" + value));
        if (NO_FALLBACK.equals(product)) {
            command.add(ConfigKeys.SNAPSHOT_FALLBACK.name() + "=false");
        } else if (FALLBACK.equals(product)) {
            command.add(ConfigKeys.SNAPSHOT_FALLBACK.name() + "=auto");
        }
        final StoreProcess store = new StoreProcess(limit == null ? command : limit.wrap(command), directory.toRealPath());
        try {
            store.sendRequest("data " + (isOrdered ? "ordered" : "scattered") + (isJson ? " json" : " random"));
            for (final String first : firstCommands) {
                sendRequest(store, first);
            }
            return store;
        } catch (final IOException ex) {
            store.close();
            throw ex;
        }
    }

    /**
     * Returns the heap size that the manual recommends. An ordered or sorted load needs less, because it fills pages completely and does not modify
     * them during a snapshot.
     */
    private long heapMib() {
        final long mibPerGib = isOrdered || isBulk ? HEAP_MIB_PER_GIB * 2 / 3 : HEAP_MIB_PER_GIB;
        return Math.max(HEAP_MIB_MIN, HEAP_MIB_MIN / 4 + (mibPerGib * keys * ServiceData.ENTRY_BYTES >> 30));
    }

    private void recordPercentile(final String figure, final String percentile, final StoreProcess store) throws IOException {
        recordMetric(figure, percentiles.add(label + figure, product, percentile, store.lastCalls()));
    }

    private void recordMetric(final String figure, final double value) {
        metrics.computeIfAbsent(label + figure, name -> new LinkedHashMap<>()).computeIfAbsent(product, name -> new ArrayList<>()).add(value);
        results.accept(product + ": " + label + figure + ": " + format(figure, value));
    }

    /** Formats a metric's value with two decimals for a ratio, one for microseconds, and none otherwise. */
    public static String format(final String figure, final double value) {
        return String.format(Locale.ROOT, figure.contains(" / ") ? "%,.2f" : figure.endsWith(", us") ? "%,.1f" : "%,.0f", value);
    }

    /** Returns notes about metrics that could not be measured on this machine. */
    public List<String> notes() {
        return notes;
    }

    /** Returns the value from each run, by metric and then by product. */
    public Map<String, Map<String, List<Double>>> metrics() {
        return metrics;
    }

    public CallPercentiles percentiles() {
        return percentiles;
    }

    /** Returns one line per failed turn, starting with the product's name. */
    public List<String> failures() {
        return failures;
    }
}
