/**
 * A node's snapshots over time. {@link io.cairn.snapshot.store.SnapshotStore} starts writers, installs, restores, compacts, scrubs and deletes;
 * {@link io.cairn.snapshot.store.SnapshotArchive} only reads. Internal.
 */
package io.cairn.snapshot.store;
