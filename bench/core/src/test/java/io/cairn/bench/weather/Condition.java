package io.cairn.bench.weather;

import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** The kinds of bad weather, and the topologies to which each applies. */
enum Condition {
    GVISOR(GVisor::new, Topology.values()),
    NO_NATIVE_CODE(NoNativeCode::new, Topology.values()),
    BUSY_CORES(BusyCores::new, Topology.values()),
    JITTER(() -> new SlowPath(30, 70, 0, 0), Topology.CLUSTER),
    NEAR_PATH(() -> new SlowPath(2, 2, 0, 0), Topology.CLUSTER),
    LOSSY_PATH(() -> new SlowPath(50, 50, 1, 0), Topology.CLUSTER),
    NARROW_PATH(() -> new SlowPath(20, 20, 0, 20_000_000), Topology.CLUSTER),
    SLOW_SYNCS(SlowSyncs::new, Topology.values()),
    READ_ERROR(ReadError::new, Topology.values()),
    PAUSES(Pauses::new, Topology.values()),
    SMALL_VOLUME(SmallVolume::new, Topology.values()),
    SMALL_SHM(SmallSharedMemory::new, Topology.CLUSTER),
    CPU_LIMIT(CpuLimit::new, Topology.CLUSTER),
    ROLLING_UPGRADE(RollingUpgrade::new, Topology.CLUSTER);

    private final Supplier<Fault> fault;
    private final List<Topology> topologies;

    Condition(final Supplier<Fault> fault, final Topology... topologies) {
        this.fault = fault;
        this.topologies = List.of(topologies);
    }

    Fault newFault() {
        return fault.get();
    }

    List<Topology> topologies() {
        return topologies;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
