package io.cairn.snapshot.store;

import io.cairn.snapshot.catalog.SnapshotFinding;

import java.util.List;
import java.util.Optional;

/**
 * The outcome of restoring the newest snapshot.
 *
 * @param loaded the newest intact snapshot, or empty if there is none.
 * @param skipped the names of newer snapshots that are damaged.
 * @param findings the damage in those snapshots, with file and offset. Report it to the operator even though the node starts.
 */
public record RestoreReport(Optional<LoadedSnapshot> loaded, List<String> skipped, List<SnapshotFinding> findings) {
}
