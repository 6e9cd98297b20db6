/**
 * Detects members whose custom state machine has diverged. The leader appends a <i>mark</i> entry about once a second. Each member hashes the table
 * writes and replies between two marks ({@link io.cairn.engine.divergence.EffectHash}) and sends the result in its Hello messages. The leader appends
 * the hash that a majority of voters agrees on ({@link io.cairn.engine.divergence.HashVote}), and a member whose own hash differs stops when it
 * applies that entry. Because the majority's hash is in the log, members that catch up or replay are checked too. Internal.
 */
package io.cairn.engine.divergence;
