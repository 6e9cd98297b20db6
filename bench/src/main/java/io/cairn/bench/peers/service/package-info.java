/** The service suite and the peers of a workload file: many threads share one store. */
package io.cairn.bench.peers.service;
