/** Reads the trees of a snapshot that has lost pages, and tells which keys are unknown. Internal. */
package io.cairn.fsm.salvage;
