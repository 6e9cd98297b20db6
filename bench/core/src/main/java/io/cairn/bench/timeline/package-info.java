/** Records latency over time with the events of the engine, the JVM and the host, and attributes the worst spikes to them. */
package io.cairn.bench.timeline;
