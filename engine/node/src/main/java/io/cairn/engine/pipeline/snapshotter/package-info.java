/** The Snapshotter agent, which writes, transfers and scrubs snapshots, and decides how far the log may be compacted. */
package io.cairn.engine.pipeline.snapshotter;
