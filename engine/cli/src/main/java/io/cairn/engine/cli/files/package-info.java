/** The commands that inspect and maintain a node's files: {@code wal}, {@code snapshot} and {@code compact}. */
package io.cairn.engine.cli.files;
