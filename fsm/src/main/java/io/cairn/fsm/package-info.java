/**
 * The state machine SPI, and the built-in ordered key-value machine with its encoders and readers.
 *
 * <p>All code in this module is deterministic: it starts no threads, reads no clock, draws no random numbers and accesses no files. Time comes from
 * the timestamp of the entry being applied, so the same log produces the same state on every replica.
 *
 * <p>{@code page} has the pages and B+trees. {@code kv} (tables, operations, expiry, leases) uses {@code session} (exactly-once), {@code command}
 * (decoding) and {@code state} (size, epochs). A documented type never moves, so this package holds both the users of those subpackages and the types
 * that they are built on.
 */
package io.cairn.fsm;
