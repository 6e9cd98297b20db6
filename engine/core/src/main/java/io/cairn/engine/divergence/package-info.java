/**
 * Finds members whose custom state machine has diverged. The leader logs a mark about once a second. Each member hashes the table writes and replies
 * between two marks ({@link io.cairn.engine.divergence.EffectHash}) and sends the result with its introductions. The leader logs the hash that a
 * majority of the voters agree on ({@link io.cairn.engine.divergence.HashVote}), and a member that applies this entry with another hash stops.
 * Because the majority's hash is in the log, a member that catches up or replays is checked too. Internal.
 */
package io.cairn.engine.divergence;
