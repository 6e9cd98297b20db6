/** Compares Cairn with other embedded key-value stores on a single thread. */
package io.cairn.bench.peers.kv;
