/** Internal counts of a state's pages and of a batch's operations, from which the disk space of a command is bounded. */
package io.cairn.fsm.census;
