/** Fault testing of real member processes, which are killed, paused and restarted while clients record a history for the linearizability check. */
package io.cairn.bench.torture;
