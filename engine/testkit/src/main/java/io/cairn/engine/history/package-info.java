/**
 * A linearizability checker for recorded histories of a key-value store. It uses no thread, clock or I/O, so that tests, the simulator and tools can
 * share it.
 */
package io.cairn.engine.history;
