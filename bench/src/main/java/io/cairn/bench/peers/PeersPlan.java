package io.cairn.bench.peers;

/**
 * What is the same for every peer.
 *
 * @param keys          in the state of a key-value store.
 * @param recordBytes   of every record of a log, and of every command of a cluster that only echoes.
 * @param batch         puts in one atomic batch.
 * @param rate          operations per second of the open loop.
 * @param forcedRate    the same where each of them is forced, and somebody whose calls block can still keep up.
 * @param inFlight      operations in flight where throughput is measured.
 * @param runs          recorded turns of each peer for each durability.
 * @param warmUpNs      of the phase before it, which is not recorded.
 * @param compileNs     of load on a JVM that has just been started, before anything else: until then its compiler is what is measured.
 * @param operationsMax of each phase that is not at a fixed rate, which bounds the disk used.
 * @param snapshotBytes of the state that every member of a cluster snapshots: keys and values.
 */
public record PeersPlan(
    int keys,
    int keyBytes,
    int valueBytes,
    int recordBytes,
    int batch,
    long rate,
    long forcedRate,
    int inFlight,
    int runs,
    long durationNs,
    long warmUpNs,
    long compileNs,
    long operationsMax,
    long snapshotBytes,
    long seed) {

    /** A plan for peers that take their sizes, rates and durations from a workload file. */
    public static PeersPlan of(final int keys, final int runs, final long seed) {
        return new PeersPlan(keys, 0, 0, 0, 0, 0, 0, 0, runs, 0, 0, 0, 0, 0, seed);
    }
}
