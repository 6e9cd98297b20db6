/**
 * Full and incremental snapshots of a paged state. Snapshots are written in the background, published atomically, fully checksummed, and restored
 * with their original page ids and epochs.
 *
 * <p>All file access goes through {@link io.cairn.wal.io.StorageIo}, and the caller supplies the time. No thread is started unless
 * {@link io.cairn.snapshot.catalog.SnapshotContext#readThreads(int)} is above 1. The file format is described in {@code docs/formats/snapshot.md}.
 *
 * <p>{@code store} restores, compacts and deletes snapshots. It uses {@code write}, which writes one, and that uses {@code catalog} (manifests,
 * chains, verification). {@code plan} decides when a snapshot is due, and {@code cache} is the page cache.
 */
package io.cairn.snapshot;
