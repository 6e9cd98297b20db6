/**
 * The files of a backup directory, which docs/formats/backup.md describes. {@link io.cairn.engine.node.backup.BackupCatalog} determines what can be
 * restored from them. The subpackages implement {@code io.cairn.engine.Backup} on top of this one: {@code write} uses {@code source},
 * {@code retention} and {@code restore}. None of them starts threads.
 *
 * <p>The module's other packages also read a node's files without changing them: {@code replay} runs a stored log through a state machine, and
 * {@code readonly} opens the directory of a running or stopped node.
 */
package io.cairn.engine.node.backup;
