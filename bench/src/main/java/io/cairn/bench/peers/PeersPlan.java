package io.cairn.bench.peers;

/**
 * The benchmark parameters, which are the same for every peer.
 *
 * @param keys the number of keys in a key-value store.
 * @param recordBytes the length of a log record, and of a command to a cluster that only echoes.
 * @param batch the number of puts in one atomic batch.
 * @param rate operations per second in the open loop without fsync.
 * @param syncedRate operations per second in the open loop with fsync, low enough for a blocking API to keep up.
 * @param inFlight the number of operations in flight when measuring throughput.
 * @param runs the number of recorded turns per peer and durability.
 * @param warmUpNs the unrecorded load before each recorded phase.
 * @param compileNs the unrecorded load on a newly started JVM, for JIT compilation.
 * @param operationsMax the operation limit of each phase without a fixed rate, which bounds disk use.
 * @param snapshotBytes the total size of the keys and values that each cluster member snapshots.
 */
public record PeersPlan(
    int keys,
    int keyBytes,
    int valueBytes,
    int recordBytes,
    int batch,
    long rate,
    long syncedRate,
    int inFlight,
    int runs,
    long durationNs,
    long warmUpNs,
    long compileNs,
    long operationsMax,
    long snapshotBytes,
    long seed) {

    /** Returns a plan for peers that take their sizes, rates and durations from a workload file. */
    public static PeersPlan forWorkload(final int keys, final int runs, final long seed) {
        return new PeersPlan(keys, 0, 0, 0, 0, 0, 0, 0, runs, 0, 0, 0, 0, 0, seed);
    }
}
