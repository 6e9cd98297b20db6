/** The Applier: applies committed entries to the state, answers queries, and freezes or replaces the state between two entries. */
package io.cairn.engine.pipeline.applier;
