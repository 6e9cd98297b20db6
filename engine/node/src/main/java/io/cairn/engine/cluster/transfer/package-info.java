/**
 * Snapshot transfer between members. Sender and receiver are state machines that the Snapshotter drives with messages and time.
 */
package io.cairn.engine.cluster.transfer;
