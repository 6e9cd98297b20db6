/**
 * The implementation of {@code io.cairn.engine.Backup}. {@link io.cairn.engine.node.backup.BackupWriter} copies a source into a backup directory,
 * {@link io.cairn.engine.node.backup.BackupCatalog} determines what can be restored from it, and {@link io.cairn.engine.node.backup.RestoreWriter}
 * creates a data directory from it. {@link io.cairn.engine.node.backup.LogFollower} keeps a backup current, and
 * {@link io.cairn.engine.node.backup.CheckpointWriter} creates a data directory from a node. docs/formats/backup.md describes the files. This package
 * starts no threads.
 */
package io.cairn.engine.node.backup;
