/** Reads the snapshots and the log to be copied: from a node in this process, a data directory or a remote member. */
package io.cairn.engine.node.backup.source;
