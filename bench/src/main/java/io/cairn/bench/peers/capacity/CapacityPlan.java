package io.cairn.bench.peers.capacity;

import java.util.Map;

/**
 * What {@link CapacityRun} measures with.
 *
 * @param keys          of the rows open and space.
 * @param sizeBytes     of keys and values in the rows memory and large.
 * @param memoryBytes   limit of a process in those rows; 0 for the limit that this process has.
 * @param overwrites    of all keys in the row space.
 * @param idleNs        after the deletes.
 * @param rate          puts per second before a kill.
 * @param steadyNs      longest time of those puts.
 * @param threads       that get and put in the row memory.
 * @param durationNs    of each of its phases.
 * @param loadLimitNs   after which a peer's load in the row memory is cut off.
 * @param runs          of each row.
 * @param cairnSettings what differs from Cairn's defaults, by key.
 */
public record CapacityPlan(
    int keys, long sizeBytes, long memoryBytes, int overwrites, long idleNs, long rate, long steadyNs, int threads, long durationNs,
    long loadLimitNs, int runs, Map<String, String> cairnSettings) {
}
