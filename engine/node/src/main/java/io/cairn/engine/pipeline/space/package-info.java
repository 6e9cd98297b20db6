/**
 * The account of disk space that the agents share: what an entry can cost, and how much may still be written. The Snapshotter measures the disk, and
 * {@code io.cairn.snapshot.plan} decides on the limits.
 */
package io.cairn.engine.pipeline.space;
