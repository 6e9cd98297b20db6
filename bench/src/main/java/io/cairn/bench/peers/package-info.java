/** Compares Cairn with other stores, logs and clusters ("peers"): the interface that they implement, the alternating turns, and the verdicts. */
package io.cairn.bench.peers;
