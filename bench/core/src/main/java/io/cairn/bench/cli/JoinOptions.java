package io.cairn.bench.cli;

import picocli.CommandLine.Option;

/** Command-line options for measuring a member that joins the cluster or returns to it. */
final class JoinOptions {
    private static final long CHANGED_SHARE = 100;

    @Option(names = "--join", description = {
        "Instead, measure a join: an empty member is added under --rate puts a second and is promoted automatically. Reports latency before, during "
            + "and after, the bytes sent, and the time until it votes. Implies --processes; --keys and --value-size set the size of the state, "
            + "--duration the time before and after."})
    boolean isJoin;

    @Option(names = "--away", description = {
        "The same for a follower that is stopped and started again: first after --duration under --rate, which the log covers; then after the log "
            + "was compacted, while --changed keys were overwritten repeatedly. Implies --processes; can be combined with --join."})
    boolean isAway;

    @Option(names = "--changed", paramLabel = "N", converter = Converters.Count.class,
        description = "With --away: keys that are written (default: a hundredth of --keys).")
    Long changed;

    @Option(names = "--adjacent", description = "With --away: the changed keys form one range, instead of being scattered over the state.")
    boolean isAdjacent;

    boolean isEnabled() {
        return isJoin || isAway;
    }

    int changedKeyCount(final long keys) {
        return (int) Math.max(1, Math.min(keys, changed == null ? keys / CHANGED_SHARE : changed));
    }

    void prepare(final ClusterOptions cluster) {
        cluster.isProcesses = true;
        // The log is compacted up to the older of two full snapshots. The trailing log that remains must be smaller than the state.
        cluster.overrides.putIfAbsent("snapshot.incremental", "false");
        cluster.overrides.putIfAbsent("log.trailing.entries", Long.toString(cluster.keys / CHANGED_SHARE));
    }
}
