/** Compares Cairn and RocksDB as state stores for Kafka Streams. */
package io.cairn.bench.peers.streams;
