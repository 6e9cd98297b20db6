package io.cairn.engine.sim;

import io.cairn.snapshot.SnapshotFinding;
import io.cairn.snapshot.SnapshotVerifier;
import io.cairn.wal.io.SimulatedStorageIo;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Verifies the snapshots that a member has published. A member recovers from a bad snapshot, so no other check notices that it wrote one. Owner: one
 * thread.
 */
final class SnapshotChecker {
    private final int id;
    private final Path dir;
    /** The fingerprint of each directory that has verified. */
    private Map<String, Long> verified = Map.of();

    SnapshotChecker(final int id, final Path dir) {
        this.id = id;
        this.dir = dir;
    }

    /** Skips a directory whose bytes have verified before, except the newest, which must still have its whole chain. */
    void verify(final SimulatedStorageIo disk) {
        final SnapshotVerifier verifier = new SnapshotVerifier(disk);
        final List<String> names = verifier.names(dir);
        final Map<String, Long> present = new HashMap<>();
        names.forEach(name -> present.put(name, disk.fingerprint(dir.resolve(name))));
        for (final String name : names) {
            if (!present.get(name).equals(verified.get(name)) || name.equals(names.get(names.size() - 1))) {
                final List<SnapshotFinding> findings = verifier.verify(dir, name);
                if (!findings.isEmpty()) {
                    throw new AssertionError("member " + id + " has a damaged snapshot on an intact disk: " + findings.get(0));
                }
            }
        }
        verified = present;
    }
}
