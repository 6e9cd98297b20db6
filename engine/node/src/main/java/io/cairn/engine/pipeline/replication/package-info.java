/**
 * Connects the Raft core to the log and the network: replication, repair, snapshot installation and membership changes. Everything here runs on the
 * Sequencer's thread.
 */
package io.cairn.engine.pipeline.replication;
