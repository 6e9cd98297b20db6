package io.cairn.engine.memory;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.snapshot.store.CacheBudget;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.platform.ProcessMemory;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Runs stores in the budget of its process, and prints the most that their caches took together. Arguments: the mode, a directory and a seed. */
final class ManyStoresProgram {
    private static final int STORES = 6;
    private static final int KEYS = 24_000;
    private static final int VALUE_BYTES = 1_000;
    private static final int BATCH_ROWS = 100;
    private static final int STEPS = 60;
    private static final long OWN_BYTES = 6 << 20;

    private final Path root;
    private final SplittableRandom random;
    private long peakBytes;
    private long samples;
    private long samplesBeyond;

    /** A directory, and the version of each key in it; 0 if the key is absent. */
    private final class Tenant {
        final int number;
        final int[] versions = new int[KEYS];
        KeyValueStore store;
        int nextKey;

        Tenant(final int number) {
            this.number = number;
        }

        EngineContext context() {
            return new EngineContext().dataDirectory(root.resolve("store-" + number)).set("durability", "os").set("snapshot.trigger.idle", "0")
                .set("state.cache.size", number == STORES - 1 ? Long.toString(OWN_BYTES) : "auto");
        }

        PageCache cache() {
            return EngineInternals.storage(((Cairn)store).engine()).cache();
        }

        byte[] value(final int key) {
            return versions[key] == 0 ? null :
                ByteBuffer.allocate(VALUE_BYTES).putInt(number).putInt(key).putInt(VALUE_BYTES - Integer.BYTES, versions[key]).array();
        }

        void load(final int rows) {
            for (int done = 0; done < rows; done += BATCH_ROWS) {
                final WriteBatch batch = new WriteBatch();
                for (int i = 0; i < BATCH_ROWS; i++) {
                    final int key = nextKey++ % KEYS;
                    versions[key]++;
                    batch.put(key(key), value(key));
                }
                store.write(batch);
                sample();
            }
        }

        void verify(final int stride) {
            for (int key = random.nextInt(stride); key < KEYS; key += stride) {
                check(Arrays.equals(value(key), store.get(key(key))), "store " + number + " has a wrong row " + key);
                if (key % BATCH_ROWS == 0) {
                    sample();
                }
            }
        }

        void close() {
            store.close();
            store = null;
        }
    }

    private ManyStoresProgram(final Path root, final long seed) {
        this.root = root;
        random = new SplittableRandom(seed);
    }

    public static void main(final String[] arguments) {
        final ManyStoresProgram program = new ManyStoresProgram(Path.of(arguments[1]), Long.parseLong(arguments[2]));
        if ("model".equals(arguments[0])) {
            program.runModel();
        } else {
            program.runBesideIdleStore();
        }
        check(budget().cacheCount() == 0, "a closed store is still in the budget");
        System.out.println("peakBytes=" + program.peakBytes);
        System.out.println("percentBeyond=" + 100 * program.samplesBeyond / program.samples);
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static void check(final boolean condition, final String message) {
        if (!condition) {
            System.out.println(message);
            Runtime.getRuntime().halt(1);
        }
    }

    private void sample() {
        final CacheBudget budget = budget();
        final long usedBytes = budget.usedBytes();
        peakBytes = Math.max(peakBytes, usedBytes);
        samples++;
        samplesBeyond += usedBytes > budget.totalBytes() / 16 * 17 ? 1 : 0;
    }

    private static CacheBudget budget() {
        return CacheBudget.ofProcess(ProcessMemory.budgetBytes());
    }

    /** A store is idle while the steps go to others. */
    private void runModel() {
        final List<Tenant> tenants = IntStream.range(0, STORES).mapToObj(Tenant::new).toList();
        for (int step = 0; step < STEPS; step++) {
            final Tenant tenant = tenants.get(random.nextInt(STORES));
            final int choice = random.nextInt(10);
            if (tenant.store == null) {
                tenant.store = tenant.nextKey > 0 && choice < 3 ? Cairn.openReadOnly(tenant.context()) : Cairn.open(tenant.context());
            } else if (choice < 2) {
                tenant.close();
            } else if (choice < 8 && tenant.store instanceof Cairn) {
                tenant.load(random.nextInt(KEYS / 2));
                check(tenant.number != STORES - 1 || tenant.cache().capacityBytes() == OWN_BYTES, "an own size has changed");
            } else {
                tenant.verify(3);
            }
        }
        for (final Tenant tenant : tenants) {
            tenant.store = tenant.store == null ? Cairn.open(tenant.context()) : tenant.store;
            tenant.verify(1);
        }
        tenants.forEach(Tenant::close);
    }

    /** The idle store has changed too little for a snapshot of its own accord. */
    private void runBesideIdleStore() {
        final Tenant idle = new Tenant(0);
        idle.store = Cairn.open(idle.context());
        check(idle.cache().capacityBytes() == budget().totalBytes(), "a single store lacks a part of the budget");
        idle.load(5_000);
        check(idle.cache().dirtyBytes() > 4 << 20, "the store has taken a snapshot already");
        final Tenant busy = new Tenant(1);
        busy.store = Cairn.open(busy.context());
        final long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        busy.load(KEYS);
        while (idle.cache().usedBytes() > 3 << 20) {
            check(System.nanoTime() - deadlineNs < 0, "the idle store keeps " + idle.cache().usedBytes() + " bytes");
            busy.load(BATCH_ROWS);
        }
        check(EngineAccess.snapshots(((Cairn)idle.store).engine()).newestIndex() > 0, "the idle store has no snapshot");
        idle.verify(1);
        idle.load(5_000);
        idle.verify(1);
        busy.close();
        check(idle.cache().capacityBytes() == budget().totalBytes(), "the last store lacks a part of the budget");
        idle.close();
    }
}
