/** Benchmarks in which many threads share one store: the service suite, and the peers that run workload files. */
package io.cairn.bench.peers.service;
