/** The Syncer: does the blocking log I/O for the other agents, and decides when a group commit begins. */
package io.cairn.engine.pipeline.syncer;
