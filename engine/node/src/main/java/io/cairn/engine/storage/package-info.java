/**
 * Opens the data directory and restores the state: the newest intact snapshot first, then the log after it.
 *
 * <ol>
 * <li>Lock the data directory, read {@code identity} and {@code stable}, and finish any interrupted truncation or reset.
 * <li>Link the segments, and decide whether a bad record is torn or corrupt ({@code docs/formats/wal.md}).
 * <li>Load the page index of the newest intact snapshot ({@code docs/formats/snapshot.md}).
 * <li>Check that the log continues that snapshot, by the chain value of its last entry. Call {@code StateMachine.open} and {@code restore}.
 * <li>A single node elects itself, logs a no-op and replays the log before {@code launch} returns. A member returns earlier, and replays once it
 * learns the commit index.
 * </ol>
 */
package io.cairn.engine.storage;
