/** Starts clusters for benchmarks and fault tests, with members either in this process in invoker mode or in separate processes. */
package io.cairn.bench.cluster;
