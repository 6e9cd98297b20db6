package io.cairn.bench.peers.capacity;

import java.util.Map;

/**
 * What {@link CapacityRun} measures with.
 *
 * @param keys          of the rows without a memory limit.
 * @param sizeBytes     of keys and values in the rows load, memory and large.
 * @param memoryBytes   limit of a process in those rows; 0 for the limit that this process has.
 * @param overwrites    of all keys in the row space.
 * @param idleNs        after the deletes.
 * @param rate          puts per second before a kill, and in the row steady.
 * @param steadyNs      longest time of the puts before a kill.
 * @param threads       that get and put in the rows speed, load and memory.
 * @param durationNs    of each of their phases.
 * @param loadLimitNs   after which a peer's load in the rows load and memory is cut off.
 * @param runs          of each row.
 * @param cairnSettings what differs from Cairn's defaults, by key.
 * @param warmUpNs      before the recorded puts of the row steady.
 * @param sustainNs     of the recorded puts of the rows steady and speed; 0 for the default of each.
 * @param hasGets       whether the row load compacts and reads after its load.
 * @param baseline      class path of the store baseline, or null.
 */
public record CapacityPlan(
    int keys, long sizeBytes, long memoryBytes, int overwrites, long idleNs, long rate, long steadyNs, int threads, long durationNs,
    long loadLimitNs, int runs, Map<String, String> cairnSettings, long warmUpNs, long sustainNs, boolean hasGets, String baseline) {
}
