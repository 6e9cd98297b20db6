/**
 * A linearizability checker for recorded histories of a key-value store. It uses no threads, clocks or I/O, so tests, the simulator and tools can
 * share it.
 */
package io.cairn.engine.history;
