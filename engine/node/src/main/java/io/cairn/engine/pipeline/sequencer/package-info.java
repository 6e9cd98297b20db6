/**
 * The Sequencer, the single writer of the log: it admits requests, appends them and publishes what is committed. In a cluster it also runs
 * {@code io.cairn.engine.pipeline.replication}.
 */
package io.cairn.engine.pipeline.sequencer;
