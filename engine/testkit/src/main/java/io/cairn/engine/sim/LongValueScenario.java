package io.cairn.engine.sim;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * Writes values that a cluster would refuse to a single node, across crashes at any disk operation and a full disk. After each crash, a read-only
 * open and the restarted node must have the acknowledged values. It runs a new node with the default limits, because the other checkers copy the
 * state too often for such values. Single-threaded.
 */
final class LongValueScenario {
    /** The drawn settings that are scaled down for small values. */
    private static final Set<String> SCALED_KEYS =
        Set.of("wal.record.max", "wal.segment.size", "ingress.ring.size", "reply.ring.size", "state.page.size", "state.memory.max");
    private static final int ROUNDS = 3;
    private static final int KEYS = 2;
    private static final long CAPACITY_BYTES = 1L << 40;
    private static final long STEP_NS = 100_000;
    private static final long PROGRESS_MAX_NS = 120_000 * Timeline.MS;

    private final FaultMix mix;
    private final SplittableRandom random;
    private final Coverage coverage;
    /** The acknowledged value of each key, or null. */
    private final byte[][] values = new byte[KEYS][];
    private SimulatedStorageIo disk;
    /** What the crash of this round leaves, once it has happened. The node runs on until the round ends, and is then closed. */
    private SimulatedStorageIo image;
    private StorageEngine engine;
    /** The write that the crash has interrupted; the value is null if there is none. */
    private int unknownKey;
    private byte[] unknownValue;
    private long nowNs;

    LongValueScenario(final FaultMix mix, final long seed, final Coverage coverage) {
        this.mix = mix;
        this.coverage = coverage;
        random = new SplittableRandom(seed);
        disk = new SimulatedStorageIo(seed).seedIds(seed);
    }

    void check() {
        try {
            start();
            for (int round = 0; round < ROUNDS; round++) {
                writeUntilCrash();
                engine.close();
                disk.close();
                disk = image.capacityBytes(CAPACITY_BYTES);
                image = null;
                try (KeyValueStore reader = Cairn.openReadOnly(context())) {
                    verify(reader, "a read-only open");
                }
                start();
                try (KeyValueStore store = engine.keyValueStore()) {
                    verify(store, "the restarted node");
                }
            }
        } finally {
            CloseHelper.quietCloseAll(engine, image, disk);
        }
    }

    private EngineContext context() {
        final EngineContext context = EngineAccess.newSimulatedContext().set("threading.mode", "invoker").set("durability", mix.durability())
            .set("state.cache.size", mix.cache().cachePages() == 0 ? "64m" : "1m")
            .dataDirectory(SimulatedMember.DATA).storageIo(disk).handDriven(random.nextLong(), mix.bounds().slowAgent())
            .clocks(() -> MemberClocks.EPOCH_MS + nowNs / Timeline.MS, () -> nowNs += 1_000);
        DrawnSettings.draw(mix).values().entrySet().stream().filter(setting -> !SCALED_KEYS.contains(setting.getKey()))
            .forEach(setting -> context.set(setting.getKey(), setting.getValue()));
        return context;
    }

    private void start() {
        MemoryBudget.onLaunch();
        engine = StorageEngine.launch(context());
        final long lastIndex = EngineAccess.log(engine).recovery().lastIndex();
        runUntil(() -> engine.isLeader() && engine.appliedIndex() > lastIndex);
    }

    private void writeUntilCrash() {
        final long operation = disk.operations() + random.nextInt(8 << random.nextInt(5));
        disk.observer((number, kind, path) -> image = number == operation ? crashImage() : image);
        final boolean isShortOfSpace = random.nextInt(4) == 0;
        if (isShortOfSpace) {
            disk.capacityBytes(CAPACITY_BYTES - disk.usableSpaceBytes(SimulatedMember.DATA) + random.nextInt(Limits.CLUSTER_VALUE_BYTES_CAP));
        }
        for (int left = KEYS; left > 0 && image == null; left--) {
            put(random.nextInt(KEYS), isShortOfSpace);
            if (random.nextBoolean() && !isShortOfSpace) {
                runUntil(engine.takeSnapshot()::isDone);
            }
        }
        disk.observer((number, kind, path) -> { }).capacityBytes(CAPACITY_BYTES);
        image = image == null ? crashImage() : image;
    }

    private SimulatedStorageIo crashImage() {
        return "group".equals(mix.durability()) && random.nextBoolean() ? disk.afterPowerLoss(random.nextLong()) : disk.afterProcessCrash();
    }

    private void put(final int key, final boolean mayBeRefused) {
        final int least = random.nextInt(8) == 0 ? Limits.CLUSTER_VALUE_BYTES_CAP : 1_570 << 10;
        final byte[] value = new byte[least + random.nextInt(1 << 20)];
        random.nextBytes(value);
        final UnsafeBuffer command = new UnsafeBuffer(new byte[value.length + 1 + KeyValueCommands.OVERHEAD_BYTES]);
        final int length = new KeyValueCommands().encodePut(
            command, 0, 0, new UnsafeBuffer(keyOf(key)), 0, 1, new UnsafeBuffer(value), 0, value.length, NO_EXPIRY);
        final CallerWrites writes = new CallerWrites(engine, new Coverage());
        final LocalWrite write = writes.write(command, length);
        runUntil(() -> writes.isDone(write));
        if (write.status() != ReplyStatus.OK) {
            if (!mayBeRefused || write.status() != ReplyStatus.NO_SPACE) {
                throw new AssertionError("a value of " + value.length + " bytes is refused with " + ReplyStatus.name(write.status()));
            }
        } else if (image == null) {
            values[key] = value;
        } else {
            unknownKey = key;
            unknownValue = value;
        }
    }

    private static byte[] keyOf(final int key) {
        return new byte[] {(byte)key};
    }

    /** The first reader after a crash decides the outcome of an interrupted write. */
    private void verify(final KeyValueStore store, final String reader) {
        for (int key = 0; key < KEYS; key++) {
            final byte[] found = store.get(keyOf(key));
            if (key == unknownKey && unknownValue != null && Arrays.equals(found, unknownValue)) {
                values[key] = found;
            }
            if (!Arrays.equals(found, values[key])) {
                throw new AssertionError("durability: " + reader + " has a wrong long value of key " + key);
            }
            coverage.add(Coverage.Event.LONG_VALUE_CHECKED, found == null ? 0 : 1);
        }
        unknownValue = null;
    }

    private void runUntil(final BooleanSupplier condition) {
        final long startNs = nowNs;
        while (!condition.getAsBoolean()) {
            nowNs += STEP_NS;
            if (nowNs - startNs > PROGRESS_MAX_NS) {
                throw new AssertionError("no progress with long values: " + EngineAccess.describeSpace(engine));
            }
            engine.doWork();
        }
    }
}
