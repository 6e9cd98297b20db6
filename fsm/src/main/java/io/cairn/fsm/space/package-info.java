/** Internal bounds on the disk space that a command of the key-value state machine can take. */
package io.cairn.fsm.space;
