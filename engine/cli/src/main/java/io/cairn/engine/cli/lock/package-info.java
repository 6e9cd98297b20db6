/** The command {@code lock}, and the processes that it runs. */
package io.cairn.engine.cli.lock;
