/**
 * Measures the restart time, disk use and memory use of embedded stores, and their speed with more data than memory. Each store runs in its own
 * process, so that it can be killed or given a memory limit.
 */
package io.cairn.bench.peers.capacity;
