package io.cairn.bench.tune;

/**
 * The load and duration with which each value of a setting is measured.
 *
 * @param runs the number of recorded turns per value.
 * @param durationNs the recorded time of each turn.
 * @param warmUpNs the unrecorded load at the start of each turn.
 * @param compileNs the extra load before the very first turn, for JIT compilation.
 */
public record TunePlan(long rate, int runs, long durationNs, long warmUpNs, long compileNs, int keys, int valueBytes) {
}
