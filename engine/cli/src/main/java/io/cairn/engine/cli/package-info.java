/**
 * The entry point of the {@code cairn} program. All commands use the same exit codes and report an error in one line. With {@code --json}, standard
 * output contains only JSON. The packages {@code command}, {@code options} and {@code store} hold what commands share; each other package holds
 * related commands.
 */
package io.cairn.engine.cli;
