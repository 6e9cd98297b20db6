package io.cairn.bench.tune;

/**
 * How long and how hard each value is tried.
 *
 * @param runs       recorded turns of each value.
 * @param durationNs of the recorded part of a turn.
 * @param warmUpNs   of load before it.
 * @param compileNs  of load before the first turn of all, in which the JVM compiles what runs.
 */
public record TunePlan(long rate, int runs, long durationNs, long warmUpNs, long compileNs, int keys, int valueBytes) {
}
