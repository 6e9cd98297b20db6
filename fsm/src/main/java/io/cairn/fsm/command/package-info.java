/** Decodes and validates the commands and queries of the key-value machine, and defines the encoding of a stored value. Internal. */
package io.cairn.fsm.command;
