package io.cairn.bench.peers.capacity;

import java.util.Map;

/**
 * The parameters of a {@link CapacityRun}. A "row" is one of the benchmarks in {@link CapacityRun#ROWS}.
 *
 * @param keys the number of keys in the rows without a memory limit.
 * @param sizeBytes the total size of keys and values in the rows load, memory and large.
 * @param memoryBytes the memory limit of a store's process in those rows, or 0 to inherit this process's limit.
 * @param overwrites how many times the row space overwrites every key.
 * @param idleNs how long the row space waits after its deletes.
 * @param rate puts per second in the rows open and steady.
 * @param steadyNs the longest time for which the row open puts before the kill.
 * @param threads the number of calling threads in the rows speed, load and memory.
 * @param durationNs the length of each phase of those rows.
 * @param loadLimitNs the time limit for loading a peer in the rows load and memory.
 * @param runs how many times each row is repeated.
 * @param cairnSettings overrides of Cairn's default configuration.
 * @param warmUpNs the length of the warm-up in the row steady.
 * @param sustainNs how long the rows steady and speed record puts, or 0 for each row's default.
 * @param hasGets true if the row load also compacts and reads after loading.
 * @param baseline the class path of another Cairn build to compare with, or null.
 */
public record CapacityPlan(
    int keys, long sizeBytes, long memoryBytes, int overwrites, long idleNs, long rate, long steadyNs, int threads, long durationNs,
    long loadLimitNs, int runs, Map<String, String> cairnSettings, long warmUpNs, long sustainNs, boolean hasGets, String baseline) {
}
