package io.cairn.engine;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.StateMachine;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A hand-driven node or cluster on simulated volumes and a virtual clock, with a record of what it has acknowledged. The default sizes and the
 * engine's own thresholds are divided by {@link #SCALE}, so a volume of 4 MiB behaves like one of 2 GiB.
 */
final class VolumeRig implements AutoCloseable {
    static final int SCALE = 512;
    static final int VALUE_BYTES = 900;
    static final Path DATA = Path.of("/data");

    private static final int SNAPSHOTTER = 4;
    private static final int WINDOW = 4;
    private static final int CYCLES_MAX = 30_000;
    private static final long CYCLE_NS = 1_000_000;
    private static final long START_MS = 1_700_000_000_000L;

    final SimulatedStorageIo[] disks;
    final StorageEngine[] members;
    /** The version of each key's acknowledged value. */
    final TreeMap<Integer, Long> versions = new TreeMap<>();
    final SplittableRandom random = new SplittableRandom(Long.getLong("volume.seed", 1));
    /** Runs after every duty cycle. */
    Runnable check = () -> { };
    /** The Snapshotter gets no turn while this is true. */
    BooleanSupplier isSnapshotterBlocked = () -> false;
    long nowNs;

    private final MemoryNetwork network;
    private final Map<String, String> settings = new TreeMap<>();
    private Supplier<StateMachine> machine;
    private long lastVersion;
    private long looks;
    private int status;
    private byte[] body;

    VolumeRig(final int memberCount, final long capacityBytes) {
        network = new MemoryNetwork(memberCount, true);
        members = new StorageEngine[memberCount];
        disks = IntStream.range(0, memberCount).mapToObj(id -> new SimulatedStorageIo(id).capacityBytes(capacityBytes))
            .toArray(SimulatedStorageIo[]::new);
    }

    VolumeRig set(final String name, final String value) {
        settings.put(name, value);
        return this;
    }

    /** Its commands are a key for a delete, or a key and a value for a put. Its query is a key. */
    VolumeRig machine(final Supplier<StateMachine> supplier) {
        machine = supplier;
        return this;
    }

    VolumeRig launch() {
        IntStream.range(0, members.length).forEach(this::launch);
        leader();
        return this;
    }

    void launch(final int id) {
        final EngineContext context = context(disks[id]);
        if (members.length > 1) {
            final ClusterContext cluster =
                new ClusterContext().memberId(id).bootstrap(true).transport(clusterId -> network.join(id, clusterId), random.nextLong());
            for (int member = 0; member < members.length; member++) {
                cluster.member(member, "127.0.0.1:" + (20_000 + 10 * member));
            }
            context.cluster(cluster);
        }
        members[id] = StorageEngine.launch(context);
    }

    EngineContext context(final SimulatedStorageIo disk) {
        final EngineContext context = new EngineContext().dataDirectory(DATA).storageIo(disk).handDriven(random.nextLong())
            .clocks(this::timeMs, new Clock()).profile("small").set("threading.mode", "invoker")
            .set("wal.segment.size", scaled(64)).set("wal.segments.ahead", "2").set("wal.record.max", "4k")
            .set("log.trailing.bytes.max", scaled(64))
            .set("state.page.size", "4k").set("state.extent.size", "64k").set("state.memory.max", "64m").set("ingress.ring.size", "128k")
            .set("reply.ring.size", "128k").set("client.inflight.max", "" + WINDOW).set("error.log.size", "16k").set("snapshot.rate", scaled(128))
            .set("snapshot.close.timeout", "0");
        settings.forEach(context::set);
        return machine == null ? context : context.stateMachine("rows", machine);
    }

    private static String scaled(final long mebibytes) {
        return Long.toString((mebibytes << 20) / SCALE);
    }

    long timeMs() {
        return START_MS + nowNs / 1_000_000;
    }

    /** The member's disk stays as a kill or a power loss leaves it. */
    void crash(final int id, final boolean losesPower) {
        final SimulatedStorageIo after = losesPower ? disks[id].afterPowerLoss(random.nextLong()) : disks[id].afterProcessCrash();
        stop(id);
        disks[id].close();
        disks[id] = after;
    }

    void stop(final int id) {
        network.leave(id);
        CloseHelper.close(members[id]);
        members[id] = null;
    }

    void cycle() {
        nowNs += CYCLE_NS;
        for (final StorageEngine member : members) {
            if (member != null) {
                member.doWork();
            }
        }
        check.run();
    }

    void driveUntil(final String what, final BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertTrue(i < CYCLES_MAX, () -> "in vain: " + what + describe());
            cycle();
        }
    }

    void driveFor(final long durationMs) {
        final long endMs = timeMs() + durationMs;
        driveUntil("time passes", () -> timeMs() >= endMs);
    }

    <T> T await(final CompletableFuture<T> future) {
        driveUntil("the future completes", future::isDone);
        return future.join();
    }

    String describe() {
        final StringBuilder text = new StringBuilder(" at " + nowNs / 1_000_000 + " ms with " + versions.size() + " keys");
        for (int id = 0; id < members.length; id++) {
            if (members[id] != null) {
                text.append(String.format("%n  member %d: free %d, headroom %d, full %b, log %d, snapshots %d for %d live, applied %d of %d, %s", id,
                    disks[id].usableSpaceBytes(DATA), members[id].positions().headroomBytes.get(), isFull(id),
                    members[id].storage().log().diskBytes(), snapshots(id).allBytes(), snapshots(id).liveStoredBytes(), members[id].appliedIndex(),
                    members[id].appendedIndex(), members[id].errors()));
            }
        }
        return text.toString();
    }

    int leader() {
        driveUntil("somebody leads", () -> leading() >= 0);
        return leading();
    }

    private int leading() {
        return IntStream.range(0, members.length).filter(id -> members[id] != null && members[id].isLeader()).findFirst().orElse(-1);
    }

    boolean isFull(final int id) {
        return members[id].positions().volumeFull.get() != 0;
    }

    SnapshotStore snapshots(final int id) {
        return members[id].storage().snapshots();
    }

    /** Puts new keys until a write is refused, and returns that status. */
    int fill() {
        final int[] next = {versions.isEmpty() ? 0 : versions.lastKey() + 1};
        return write(100_000, () -> next[0]++, false);
    }

    /** Puts the keys from 0 on. */
    void load(final int count) {
        final int[] next = {0};
        assertEquals(ReplyStatus.OK, write(count, () -> next[0]++, false), this::describe);
    }

    /** Puts keys at random below a bound. */
    void overwrite(final int count, final int bound) {
        assertEquals(ReplyStatus.OK, write(count, () -> random.nextInt(bound), false), this::describe);
    }

    /** Writes with a full window until all are acknowledged or one is refused, and returns that status. */
    int write(final int count, final IntSupplier keys, final boolean isDelete) {
        final Map<Long, Runnable> open = new HashMap<>();
        status = ReplyStatus.OK;
        try (AsyncKeyValue client = members[leader()].newClient()) {
            for (int sent = 0; sent < count && status == ReplyStatus.OK || !open.isEmpty();) {
                for (; sent < count && status == ReplyStatus.OK && open.size() < WINDOW; sent++) {
                    final int key = keys.getAsInt();
                    final long version = ++lastVersion;
                    final long id = send(client, key(key), isDelete ? new byte[0] : value(version));
                    assertTrue(id >= 0, () -> ReplyStatus.name((int)id));
                    open.put(id, () -> versions.compute(key, (same, before) -> isDelete ? null : version));
                }
                driveUntil("a reply", () -> client.poll((id, replyStatus, index, buffer, offset, length) -> {
                    final Runnable record = open.remove(id);
                    if (replyStatus >= 0) {
                        record.run();
                    } else if (status == ReplyStatus.OK) {
                        status = replyStatus;
                    }
                }, WINDOW) > 0);
            }
        }
        return status;
    }

    private long send(final AsyncKeyValue client, final byte[] key, final byte[] value) {
        if (machine != null) {
            final byte[] command = ByteBuffer.allocate(key.length + value.length).put(key).put(value).array();
            return client.command(new UnsafeBuffer(command), 0, command.length);
        }
        return value.length == 0 ? client.delete(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(key), 0, key.length) :
            client.put(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(key), 0, key.length, new UnsafeBuffer(value), 0, value.length);
    }

    /** Sends one request to the leader, and returns its status. */
    int call(final ToLongFunction<AsyncKeyValue> request) {
        try (AsyncKeyValue client = members[leader()].newClient()) {
            assertTrue(request.applyAsLong(client) >= 0);
            driveUntil("a reply", () -> client.poll(this::onReply, 1) > 0);
            return status;
        }
    }

    private void onReply(final long id, final int replyStatus, final long index, final DirectBuffer buffer, final int offset, final int length) {
        status = replyStatus;
        body = new byte[length];
        buffer.getBytes(offset, body);
    }

    /** Every acknowledged value can be read, and the members' states are equal. */
    void verify() {
        try (AsyncKeyValue client = members[leader()].newClient()) {
            versions.forEach((number, version) -> {
                final UnsafeBuffer key = new UnsafeBuffer(key(number));
                assertTrue((machine == null ? client.get(AsyncKeyValue.DEFAULT_TABLE, key, 0, Integer.BYTES) :
                    client.query(key, 0, Integer.BYTES)) >= 0);
                driveUntil("a reply", () -> client.poll(this::onReply, 1) > 0);
                assertEquals(ReplyStatus.OK, status, "key " + number);
                assertArrayEquals(value(version), Arrays.copyOfRange(body, body.length - VALUE_BYTES, body.length), "key " + number);
            });
        }
        driveUntil("members apply the same", () -> distinct(StorageEngine::appliedIndex) == 1);
        assertEquals(1, distinct(EngineAccess::digest));
    }

    private long distinct(final ToLongFunction<StorageEngine> property) {
        return Arrays.stream(members).filter(Objects::nonNull).mapToLong(property).distinct().count();
    }

    static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** Incompressible. */
    private static byte[] value(final long version) {
        final byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(version).nextBytes(value);
        return value;
    }

    @Override
    public void close() {
        IntStream.range(0, members.length).forEach(this::stop);
        CloseHelper.closeAll(disks);
    }

    /** Advances a little with every look, so that the timeouts of a close end. */
    private final class Clock implements NanoClock, SimulationHooks {
        @Override
        public long nanoTime() {
            return nowNs + looks++;
        }

        @Override
        public long scaled(final long threshold) {
            return (threshold + SCALE - 1) / SCALE;
        }

        @Override
        public int pendingCommandsMax(final int count) {
            return 1_024;
        }

        @Override
        public boolean isBlocked(final int agent) {
            return agent == SNAPSHOTTER && isSnapshotterBlocked.getAsBoolean();
        }
    }
}
