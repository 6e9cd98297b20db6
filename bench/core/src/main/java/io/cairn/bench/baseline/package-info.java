/** Baselines of the machine ("floors" in the JSON), measured in the same run as Cairn: ring round trip, fsync, sequential write, jitter. */
package io.cairn.bench.baseline;
