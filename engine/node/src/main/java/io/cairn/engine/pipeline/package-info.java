/**
 * Wires the agents together and runs them. The algorithms are in {@code io.cairn.engine.raft}, {@code io.cairn.fsm} and {@code io.cairn.snapshot}.
 * Each agent has its own package and does not know the others. They communicate through the packages {@code link}, {@code local}, {@code mailbox},
 * {@code outcome}, {@code signal} and {@code space}.
 */
package io.cairn.engine.pipeline;
