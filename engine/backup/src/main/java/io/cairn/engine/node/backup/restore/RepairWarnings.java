package io.cairn.engine.node.backup.restore;

import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;

import java.util.List;
import java.util.function.Consumer;

/** The owner of an empty target, which accepts any copy and warns of each source file that had to be read with the help of its parity. */
public record RepairWarnings(Consumer<String> onWarning) implements SnapshotCopy.Target {
    @Override
    public void prepare(final List<SnapshotManifest> incoming) {
        // An empty directory has no history that the copy must continue.
    }

    @Override
    public void onRepaired(final String what) {
        onWarning.accept(what);
    }
}
