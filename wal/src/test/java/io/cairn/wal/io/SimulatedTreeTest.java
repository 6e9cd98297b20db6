package io.cairn.wal.io;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** The simulated disk forgets what no power loss can bring back. Simulator seed 312 deletes thousands of snapshots. */
final class SimulatedTreeTest {
    private static final int ENTRIES = 2_100;

    @Test
    void shouldForgetRemovalsOnceTheirDirectoryIsDurablyDeleted() {
        final SimulatedTree tree = new SimulatedTree();
        final Path path = Path.of("/snapshot");
        tree.add(path, SimulatedInode.directory());
        for (int i = 0; i < ENTRIES; i++) {
            tree.add(path.resolve("entry" + i), SimulatedInode.directory());
            tree.commit(tree.directory(path));
        }
        for (int i = 0; i < ENTRIES; i++) {
            tree.delete(path.resolve("entry" + i));
        }
        tree.commit(tree.root());
        assertEquals(ENTRIES, tree.pendingChanges());

        tree.delete(path);
        tree.commit(tree.root());
        assertEquals(0, tree.pendingChanges());
    }
}
