/** Opens the store that a command works on: a data directory, a read-only view of one, or a cluster. */
package io.cairn.engine.cli.store;
