/** Reproduces the election experiment of the Raft paper's figure 16 on virtual time and on real engines, and renders the results. */
package io.cairn.bench.election;
