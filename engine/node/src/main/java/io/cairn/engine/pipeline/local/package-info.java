/**
 * Writes that run on their callers' threads: their queues, their limits and the writer's lock. {@code CycleArbiter} states the protocol, and
 * {@code io.cairn.engine.pipeline.LocalWriter} runs the agents by it.
 */
package io.cairn.engine.pipeline.local;
