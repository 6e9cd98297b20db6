package io.cairn.bench.tune;

/**
 * The result of one turn, which measures one value of a setting.
 *
 * @param cores the engine's CPU time divided by elapsed time, excluding the generator thread.
 */
public record Sample(long p50Ns, long p99Ns, long calls, double cores) {
}
