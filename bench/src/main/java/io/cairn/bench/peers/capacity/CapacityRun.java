package io.cairn.bench.peers.capacity;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.service.StoreWorker;
import io.cairn.wal.io.FileTrees;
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
import java.util.function.Consumer;

/** Runs rows for products in turns, each in a new directory, and collects the figures. One thread. */
public final class CapacityRun {
    /** What can be measured; the last is for Cairn only. */
    public static final List<String> ROWS = List.of("open", "space", "memory", "large");

    private static final List<String> JVM_FLAGS = List.of(
        "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
        "--add-opens=java.base/java.nio=ALL-UNNAMED", "--enable-native-access=ALL-UNNAMED");
    private static final long HEAP_MIB_MIN = 128;
    private static final long HEAP_MIB_PER_GIB = 56;
    /** By default long enough for random reads to fill the caches, and for the JIT compiler. */
    private static final int WARM_UP_FACTOR = 2;
    /** The mix goes on for this many times its first phase, so that it includes the compactions that it causes. */
    private static final int SUSTAINED_FACTOR = 40;
    private static final double MIB = 1 << 20;
    private static final double NS_PER_MS = 1e6;
    private static final double NS_PER_S = 1e9;

    private final CapacityPlan plan;
    private final Path place;
    private final Consumer<String> progress;
    private final Consumer<String> results;
    private final Map<String, Map<String, List<Double>>> figures = new LinkedHashMap<>();
    private final List<String> failures = new ArrayList<>();
    private final Map<String, MemoryLimit> limits = new LinkedHashMap<>();
    private String product;
    private String turn;
    private int keys;
    private boolean isOrdered;

    /**
     * Nothing runs yet.
     *
     * @param plan     sizes and times.
     * @param place    a directory that each turn makes and deletes.
     * @param progress is told what goes on.
     * @param results  is told each figure as soon as it is known.
     */
    public CapacityRun(final CapacityPlan plan, final Path place, final Consumer<String> progress, final Consumer<String> results) {
        this.results = results;
        this.plan = plan;
        this.place = place;
        this.progress = progress;
    }

    /**
     * Measures one row. A product that fails is noted, and the others go on.
     *
     * @param row      of {@link #ROWS}.
     * @param products of {@link StoreWorker#PRODUCTS}.
     * @throws IOException if the directory cannot be made or deleted.
     */
    public void run(final String row, final List<String> products) throws IOException {
        isOrdered = "large".equals(row);
        final boolean isLimited = isOrdered || "memory".equals(row);
        keys = isLimited ? (int) (plan.sizeBytes() / StoreWorker.ENTRY_BYTES) : plan.keys();
        final List<String> names = isOrdered ? products.stream().filter("cairn"::equals).toList() : products;
        try {
            if (isLimited && plan.memoryBytes() > 0) {
                names.forEach(name -> limits.put(name, new MemoryLimit(name, plan.memoryBytes())));
            }
            // Stores can be open together only if each has a limit of its own.
            final int together = "memory".equals(row) && !limits.isEmpty() ? names.size() : 1;
            for (int run = 1; run <= plan.runs(); run++) {
                for (int i = 0; i < names.size(); i += together) {
                    takeTurn(row, run, names.subList(i, i + together));
                }
            }
        } finally {
            CloseHelper.closeAll(limits.values());
            limits.clear();
        }
    }

    private void takeTurn(final String row, final int run, final List<String> names) throws IOException {
        product = names.get(0);
        turn = row + ", run " + run + " of " + plan.runs();
        Files.createDirectories(place);
        try {
            switch (row) {
                case "open" -> open(run);
                case "space" -> space();
                case "memory" -> memory(names);
                default -> large();
            }
        } catch (final IOException ex) {
            fail(product, row, ex);
        } finally {
            FileTrees.delete(place);
        }
    }

    private void fail(final String name, final String row, final IOException cause) {
        failures.add(name + " in the row " + row + ": " + cause.getMessage());
    }

    /** Each run is killed at another moment, so that the runs meet different points between two snapshots. */
    private void open(final int run) throws IOException {
        try (StoreProcess store = start()) {
            note("open an empty directory, ms", ask(store, "create") / NS_PER_MS);
            ask(store, "load");
            note("close after the load, ms", ask(store, "close") / NS_PER_MS);
        }
        try (StoreProcess store = start()) {
            note("launch to first get after a clean close, ms", ask(store, "open") / NS_PER_MS);
            ask(store, "steady " + plan.rate());
            store.await(plan.steadyNs() * (plan.runs() + run) / (2L * plan.runs()));
        }
        try (StoreProcess store = start()) {
            note("launch to first get after SIGKILL, ms", ask(store, "open") / NS_PER_MS);
        }
    }

    private void space() throws IOException {
        try (StoreProcess store = start()) {
            ask(store, "create");
            store.watch();
            long liveBytes = ask(store, "load");
            final long startNs = System.nanoTime();
            for (int i = 0; i < plan.overwrites(); i++) {
                liveBytes = ask(store, "load");
            }
            note("overwrites, puts/s", (double) keys * plan.overwrites() * NS_PER_S / (System.nanoTime() - startNs));
            note("overwrites, keys and values, MiB", liveBytes / MIB);
            note("overwrites, peak disk, MiB", store.peakDiskBytes() / MIB);
            note("overwrites, peak anonymous memory, MiB", store.peakMemoryBytes() / MIB);
            if (isCairn()) {
                note("overwrites, peak state memory, MiB", store.peakStateBytes() / MIB);
            }
            note("90 % deleted, keys and values, MiB", ask(store, "delete") / MIB);
            progress.accept(turn + ", " + product + ": idle");
            store.await(plan.idleNs());
            note("90 % deleted and idle, disk, MiB", store.diskBytes() / MIB);
            note("90 % deleted and idle, anonymous memory, MiB", store.memoryBytes() / MIB);
            ask(store, "compact");
            note("90 % deleted and compacted, disk, MiB", store.diskBytes() / MIB);
        }
    }

    private void memory(final List<String> names) throws IOException {
        final StoreTurns turns = new StoreTurns((name, cause) -> fail(name, "memory", cause));
        final List<StoreProcess> stores = new ArrayList<>();
        try {
            for (final String name : names) {
                product = name;
                final StoreProcess store = start();
                stores.add(store);
                if (!tryPrepare(store, turns)) {
                    store.close();
                    FileTrees.delete(place.resolve(name));
                }
            }
            final long durationNs = plan.durationNs();
            measure(turns, "memory limit, uniform gets/s", "get uniform", WARM_UP_FACTOR * durationNs, durationNs);
            measure(turns, "memory limit, Zipfian gets/s", "get zipfian", WARM_UP_FACTOR * durationNs, durationNs);
            measure(turns, "memory limit, 50 % puts, uniform, operations/s", "mix uniform", WARM_UP_FACTOR * durationNs, durationNs);
            measure(turns, "memory limit, the same sustained, operations/s", "mix uniform", 0, SUSTAINED_FACTOR * durationNs);
        } finally {
            stores.forEach(StoreProcess::close);
        }
    }

    /** @return false if the load failed or was cut off. */
    private boolean tryPrepare(final StoreProcess store, final StoreTurns turns) {
        try {
            ask(store, "create");
            note("memory limit, random load, puts/s", load(store, isCairn() ? Long.MAX_VALUE : plan.loadLimitNs()));
            final long loaded = store.ask("loaded");
            note("memory limit, random load, % of the keys", 100 * loaded / keys);
            if (loaded == keys) {
                ask(store, "finish");
                turns.add(product, store);
            }
            return loaded == keys;
        } catch (final IOException ex) {
            fail(product, "memory", ex);
            return false;
        }
    }

    private void measure(final StoreTurns turns, final String figure, final String command, final long warmUpNs, final long durationNs) {
        progress.accept(turn + ": " + command);
        final String workload = command + " " + plan.threads();
        if (warmUpNs > 0) {
            turns.measure(workload, warmUpNs);
        }
        turns.measure(workload, durationNs).forEach((name, rate) -> {
            product = name;
            note(figure, rate);
        });
    }

    private void large() throws IOException {
        try (StoreProcess store = start()) {
            store.ask("ordered");
            ask(store, "create");
            store.watch();
            note("large, load in key order, puts/s", load(store, Long.MAX_VALUE));
            note("large, peak disk, MiB", store.peakDiskBytes() / MIB);
            ask(store, "close");
        }
        try (StoreProcess store = start()) {
            store.ask("ordered");
            note("large, launch to first get, ms", ask(store, "open") / NS_PER_MS);
            note("large, verify files and rows, s", ask(store, "verify") / NS_PER_S);
            note("large, backup, s", ask(store, "backup") / NS_PER_S);
            note("large, backup, MiB", Footprint.diskBytes(place.resolve("backup")) / MIB);
        }
    }

    private double load(final StoreProcess store, final long limitNs) throws IOException {
        final long startNs = System.nanoTime();
        ask(store, "load " + limitNs);
        final long durationNs = System.nanoTime() - startNs;
        return store.ask("loaded") * NS_PER_S / durationNs;
    }

    private boolean isCairn() {
        return "cairn".equals(product);
    }

    private long ask(final StoreProcess store, final String command) throws IOException {
        progress.accept(turn + ", " + product + ": " + command.split(" ")[0]);
        return store.ask(command);
    }

    private StoreProcess start() throws IOException {
        final Path directory = Files.createDirectories(place.resolve(product));
        final MemoryLimit limit = limits.get(product);
        final long memoryBytes = limit != null ? plan.memoryBytes() :
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
        final List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(JVM_FLAGS);
        // Cairn keeps its page tables on the heap. All products get the same.
        command.add("-Xmx" + heapMib() + "m");
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), StoreWorker.class.getName()));
        command.addAll(List.of(product, directory.toString(), Integer.toString(keys), Long.toString(memoryBytes)));
        plan.cairnSettings().forEach((key, value) -> command.add(key + "=" + value));
        return new StoreProcess(limit == null ? command : limit.wrap(command), directory.toRealPath());
    }

    /** As the manual advises. Keys in order fill their pages, and do not change them during a snapshot. */
    private long heapMib() {
        final long mibPerGib = isOrdered ? HEAP_MIB_PER_GIB * 2 / 3 : HEAP_MIB_PER_GIB;
        return Math.max(HEAP_MIB_MIN, HEAP_MIB_MIN / 4 + (mibPerGib * keys * StoreWorker.ENTRY_BYTES >> 30));
    }

    private void note(final String figure, final double value) {
        figures.computeIfAbsent(figure, name -> new LinkedHashMap<>()).computeIfAbsent(product, name -> new ArrayList<>()).add(value);
        results.accept(String.format(Locale.ROOT, "%s: %s: %,.0f", product, figure, value));
    }

    /**
     * What was measured.
     *
     * @return by figure and product, the value of each run.
     */
    public Map<String, Map<String, List<Double>>> figures() {
        return figures;
    }

    /**
     * The turns that did not end.
     *
     * @return a line for each, which begins with the product.
     */
    public List<String> failures() {
        return failures;
    }
}
