package io.cairn.engine.sim;

import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.MachineClient.Answer;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.port.Scheduler;
import io.cairn.engine.lease.port.Watch;
import io.cairn.engine.lease.queue.QueueRequests;
import io.cairn.fsm.page.DamagedPageException;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Connects the production {@link Leases} and {@link PrefixCache} of one {@link SimulatedProcess} to the cluster. One thread at a time. */
final class SimulatedBackend implements Backend {
    final SimulatedProcess process;
    final RequestLane orderedLane;
    final RequestLane urgentLane;

    private final SimulatedCluster.Shared shared;
    private final List<RequestLane> lanes;
    private Loaded loaded;

    /** Takes two client ids. */
    SimulatedBackend(final int firstId, final SplittableRandom random, final SimulatedCluster.Shared shared, final FaultMix mix) {
        this.shared = shared;
        process = new SimulatedProcess(shared.timeline(), random.split());
        orderedLane = new RequestLane(firstId, process, random.split(), shared, mix);
        urgentLane = new RequestLane(firstId + 1, process, random.split(), shared, mix);
        lanes = List.of(orderedLane, urgentLane);
        lanes.forEach(lane -> shared.clients().add(lane.client));
    }

    Leases newLeases() {
        return create(Leases.class, this);
    }

    PrefixCache newCache(final String table) {
        final Consumer<PrefixCache> listener = changed -> { };
        return create(PrefixCache.class, this, table, new byte[0], listener);
    }

    /** Calls the factory that takes a backend, which is no part of the public API. */
    private static <T> T create(final Class<T> type, final Object... arguments) {
        final Method factory = Stream.of(type.getDeclaredMethods()).filter(method -> "on".equals(method.getName())).findAny().orElseThrow();
        factory.setAccessible(true);
        try {
            return type.cast(factory.invoke(null, arguments));
        } catch (final ReflectiveOperationException ex) {
            throw ex.getCause() instanceof KeyValueException failed ? failed : new IllegalStateException(ex);
        }
    }

    void step() {
        process.step();
        lanes.forEach(RequestLane::step);
    }

    void heal() {
        lanes.forEach(RequestLane::heal);
    }

    /** Ends the process, which releases nothing. */
    void kill() {
        process.kill();
        for (final RequestLane lane : lanes) {
            lane.client.crash();
            shared.clients().remove(lane.client);
        }
    }

    @Override
    public Scheduler scheduler() {
        return process;
    }

    @Override
    public KeyValueStore store() {
        throw new UnsupportedOperationException("a simulated process sends its own writes as encoded batches");
    }

    @Override
    public MachineClient ordered() {
        return ordered(SimulatedProcess.FOREVER);
    }

    @Override
    public MachineClient ordered(final long timeoutNs) {
        return orderedLane.withTimeout(timeoutNs);
    }

    @Override
    public MachineClient urgent() {
        return urgentLane.withTimeout(SimulatedProcess.FOREVER);
    }

    @Override
    public Loaded load(final String table, final byte[] prefix) {
        final Answer found = ordered().query(QueueRequests.findTable(table));
        process.await(() -> shared.members().stream().anyMatch(member -> tryLoad(member, found, prefix)), SimulatedProcess.FOREVER);
        return loaded;
    }

    private boolean tryLoad(final SimulatedMember member, final Answer table, final byte[] prefix) {
        if (!member.isAwake() || !member.hasState() || member.engine().appliedIndex() < table.index()) {
            return false;
        }
        final int tableId = QueueRequests.replyOf(table).tableId();
        loaded = new Loaded(tableId, historyId(), member.engine().appliedIndex(), 0, new TreeMap<>(Arrays::compareUnsigned));
        try {
            Rows.copyOf(member.engine(), tableId).forEach((key, value) -> {
                if (key.startsWith(Rows.text(prefix))) {
                    loaded.rows().put(Rows.bytes(key), Rows.bytes(value.text()));
                }
            });
            return true;
        } catch (final DamagedPageException ex) {
            member.requireExplained(ex);
            return false;
        }
    }

    @Override
    public Watch watch(
        final long fromIndex, final long historyId, final long term, final int tableId, final byte[] prefix,
        final Consumer<KeyValueChange> consumer) {
        return new SimulatedWatch(process, shared.members(), fromIndex, new KeyValueChanges(tableId, prefix, consumer));
    }

    /** No process lives through a restore. */
    @Override
    public long historyId() {
        return 0;
    }

    @Override
    public void close() {
        // The process is used until it is killed.
    }
}
