package io.cairn.bench.tune;

/**
 * What one turn of one value has shown.
 *
 * @param p99Ns 99th percentile of it.
 * @param cores that the engine took: processor time for each time that went by, without the thread that makes the load.
 */
public record Sample(long p50Ns, long p99Ns, double cores) {
}
