/**
 * Decisions about snapshots, as pure functions: {@link io.cairn.snapshot.plan.Planner} says when to write and how fast, and
 * {@link io.cairn.snapshot.plan.CleaningPace} how much of the chain a snapshot copies. Internal.
 */
package io.cairn.snapshot.plan;
