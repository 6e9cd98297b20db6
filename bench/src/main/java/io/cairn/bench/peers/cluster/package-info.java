/** Compares three-member clusters of Cairn, Aeron Cluster and SOFAJRaft. */
package io.cairn.bench.peers.cluster;
