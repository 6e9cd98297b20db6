/**
 * Wires the agents together and runs them. The algorithms are in {@code io.cairn.engine.raft}, {@code io.cairn.fsm} and {@code io.cairn.snapshot}.
 * Each agent has its own package and communicates with the others only through {@code io.cairn.engine.pipeline.link}.
 */
package io.cairn.engine.pipeline;
