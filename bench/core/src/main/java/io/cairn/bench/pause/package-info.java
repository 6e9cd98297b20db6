/** Finds the pauses that a CPU quota imposes on the whole process, and the latency of the calls between them. */
package io.cairn.bench.pause;
