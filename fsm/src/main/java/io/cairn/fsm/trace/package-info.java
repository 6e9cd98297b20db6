/** Lets the engine see the logical writes to the tables of a state. Internal. */
package io.cairn.fsm.trace;
