package io.cairn.snapshot.store;

import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotManifest;

/**
 * A state restored from a snapshot.
 *
 * @param manifest the snapshot's manifest.
 * @param tables the restored tables, with their original page ids and epochs. The caller owns them and their arena.
 * @param source the state machine's own files, already verified. Read them before the next snapshot is published.
 * @param bytesRead how many bytes the restore read from disk.
 */
public record LoadedSnapshot(SnapshotManifest manifest, Tables tables, SnapshotSource source, long bytesRead) {
}
