/** Copies a source: once into a backup, continuously into a following backup, or into a checkpoint. */
package io.cairn.engine.node.backup.write;
