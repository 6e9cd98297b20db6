package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.GroupSchedulers;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.wal.io.SimulatedStorageIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * One life of a single node on virtual time, whose stores the threads of a {@link SimulatedProcess} use. Only one thread runs at a time, and never
 * stops inside the engine.
 */
final class VirtualNode implements AutoCloseable, CycleArbiter.Scheduler {
    private static final long CAPACITY_BYTES = 1L << 40;
    private static final long SESSION_TIMEOUT_NS = 600_000 * Timeline.MS;

    /** True while the engine does no work, as if its disk hung. */
    boolean isStalled;

    private final Timeline timeline;
    private final SimulatedProcess process;
    private final SimulatedStorageIo disk;
    private final SplittableRandom random;
    private final List<StoreGroup> groups = new ArrayList<>();
    private StorageEngine engine;
    private boolean hasCrashed;
    private long workCount;

    VirtualNode(final Timeline timeline, final SimulatedProcess process, final SimulatedStorageIo disk, final SplittableRandom random) {
        this.timeline = timeline;
        this.process = process;
        this.disk = disk;
        this.random = random;
        timeline.runBlocking(() -> engine = StorageEngine.launch(EngineAccess.newSimulatedContext().dataDirectory(Path.of("/data")).storageIo(disk)
            .handDriven(random.nextLong(), random.nextInt(-1, 3)).clocks(() -> 1 + timeline.readClock() / Timeline.MS, timeline::readClock)
            .set("threading.mode", "invoker").set("durability", "group").set("wal.segment.size", "64k").set("wal.record.max", "4k")
            .set("state.cache.size", "64m").set("state.extent.size", "64k").set("state.memory.max", "4m").set("ingress.ring.size", "64k")
            .set("reply.ring.size", "64k").set("client.inflight.max", "16").set("error.log.size", "16k")));
    }

    /**
     * Returns stores whose transactions queue behind each other, and chain their commits.
     *
     * @param isLocal true to read and write on the caller's thread, as an embedded store does; false to send every request, as a remote one does.
     */
    StoreGroup newGroup(final boolean isLocal, final boolean canPin, final VirtualScheduler scheduler) {
        final StoreGroup group = new StoreGroup(() -> new EmbeddedClient(EngineAccess.link(engine, this::isOpen, this::awaitWork), null),
            SESSION_TIMEOUT_NS, true, true, isLocal ? EngineAccess.localReads(engine, this::isOpenAfterPreemption, false, new LongAdder()) : null,
            canPin ? this::version : leastIndex -> {
                throw new KeyValueException(ReplyStatus.UNSUPPORTED);
            });
        groups.add(group.writingWith(isLocal ? EngineAccess.localWriter(engine, this::isOpen, this) : null));
        GroupSchedulers.set(group, scheduler);
        return group;
    }

    boolean isOpen() {
        return !hasCrashed;
    }

    /** A read on the caller's thread never waits, so no write would otherwise come between two of them. */
    private boolean isOpenAfterPreemption() {
        if (random.nextInt(12) == 0) {
            process.park(random.nextLong(Timeline.MS / 2));
        }
        return isOpen();
    }

    private Version version(final long leastIndex) {
        process.await(() -> hasCrashed || engine.appliedIndex() >= leastIndex, SimulatedProcess.FOREVER);
        if (hasCrashed) {
            throw new KeyValueException(ReplyStatus.UNAVAILABLE);
        }
        return ViewVersion.local(EngineAccess.view(engine));
    }

    private void awaitWork() {
        final long seen = workCount;
        process.await(() -> workCount != seen || hasCrashed, isStalled ? SimulatedProcess.FOREVER : Timeline.MS);
    }

    @Override
    public boolean givesUp() {
        return hasCrashed;
    }

    @Override
    public boolean triesCycle() {
        return !isStalled && random.nextInt(8) == 0;
    }

    @Override
    public void park(final long timeoutNs) {
        awaitWork();
    }

    void step() {
        for (int cycles = random.nextInt(8); cycles > 0 && !isStalled && !hasCrashed; cycles--) {
            workCount += engine.doWork();
        }
    }

    void setFull(final boolean isFull) {
        disk.capacityBytes(isFull ? 0 : CAPACITY_BYTES);
    }

    /** Ends the calls of all stores, and returns what a killed process or a power loss leaves. */
    SimulatedStorageIo crash() {
        hasCrashed = true;
        return random.nextBoolean() ? disk.afterProcessCrash() : disk.afterPowerLoss(random.nextLong());
    }

    @Override
    public void close() {
        hasCrashed = true;
        timeline.runBlocking(engine::close);
        CloseHelper.closeAll(groups);
        disk.close();
    }
}
