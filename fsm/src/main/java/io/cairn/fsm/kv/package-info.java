/** The parts of {@link io.cairn.fsm.KeyValueStateMachine}: its tables, the admission and the operations of commands, expiry and leases. Internal. */
package io.cairn.fsm.kv;
