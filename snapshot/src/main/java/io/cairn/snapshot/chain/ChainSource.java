package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.parity.Repair;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.function.Consumer;

/** A directory of snapshots whose readers repair damage from parity, and tell {@code onRepair} on their own threads. */
public record ChainSource(StorageIo io, Path snapshots, Consumer<Repair> onRepair) {
    Findings newFindings(final SnapshotLayout layout) {
        return new Findings(layout.name(), onRepair);
    }

    ChainElement open(final SnapshotLayout layout, final Findings findings) {
        return ChainElement.open(io, snapshots.resolve(layout.name()), layout, findings);
    }
}
