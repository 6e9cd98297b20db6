/** Compares Cairn's write-ahead log with other append-only logs. */
package io.cairn.bench.peers.log;
