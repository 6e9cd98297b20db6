/**
 * The Raft protocol core: roles, terms, votes, quorums and the commit rule, as a deterministic state machine that takes events and returns actions.
 *
 * <p>This package uses no threads, files, sockets, clocks or random sources: time, seeds and I/O completions are arguments. The same code therefore
 * runs in production, in unit tests and in the simulator. Section numbers refer to Ongaro, <i>Consensus: Bridging Theory and Practice</i> (2014),
 * mainly chapters 3, 4 and 6.
 */
package io.cairn.engine.raft;
