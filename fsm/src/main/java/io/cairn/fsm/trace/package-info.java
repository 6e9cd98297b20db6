/** Internal hooks through which the engine observes the logical writes to a state's tables. */
package io.cairn.fsm.trace;
