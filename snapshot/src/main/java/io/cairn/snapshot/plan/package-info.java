/**
 * The snapshot policy, as pure functions. {@link io.cairn.snapshot.plan.Planner} decides when and how fast to write, and
 * {@link io.cairn.snapshot.plan.CleaningPace} decides how much of its chain a snapshot copies. Internal.
 */
package io.cairn.snapshot.plan;
