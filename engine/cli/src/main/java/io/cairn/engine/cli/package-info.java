/**
 * The {@code cairn} command-line program. All commands use the same exit codes and report an error in one line. With {@code --json}, standard output
 * contains only JSON.
 */
package io.cairn.engine.cli;
