/**
 * The state machine SPI, and the built-in ordered key-value machine with its encoders and readers.
 *
 * <p>All code in this module is deterministic: it starts no threads, reads no clock, draws no random numbers and accesses no files. Time comes from
 * the timestamp of the entry being applied, so the same log produces the same state on every replica.
 */
package io.cairn.fsm;
