/** Replays a stored log without changing it, to check that a state machine reaches the same state again. */
package io.cairn.engine.replay;
