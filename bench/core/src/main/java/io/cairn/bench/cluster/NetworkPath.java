package io.cairn.bench.cluster;

/**
 * The properties of an emulated network path. Loss, bandwidth and queue apply to each direction.
 *
 * @param bitsPerSecond the bandwidth, including IP and UDP headers, or 0 for no limit.
 * @param queueBytes how much may wait for the bandwidth before further datagrams are dropped.
 * @param seed the seed of the random loss.
 */
public record NetworkPath(long roundTripNs, double lossPercent, long bitsPerSecond, long queueBytes, long seed) {
    /** Cairn's default datagram length outside the loopback. Members and clients must be given it, because they see loopback addresses. */
    public static final int MTU = 1_216;
}
