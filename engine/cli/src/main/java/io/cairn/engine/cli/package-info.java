/** The command line {@code cairn}. All commands share the exit codes, one line for an error, and {@code --json} alone on standard output. */
package io.cairn.engine.cli;
