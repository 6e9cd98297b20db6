/** The session table, which lets every state machine apply a command exactly once. Internal. */
package io.cairn.fsm.session;
