/** Creates a data directory from a backup, or reads a backup in place. */
package io.cairn.engine.node.backup.restore;
