package io.cairn.wal.io;

import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** An atomic change to a simulated directory that may not be durable yet. It removes an entry, adds one, or does both for a rename. */
record DirectoryChange(
    SimulatedInode fromDirectory, String fromName, SimulatedInode toDirectory, String toName, SimulatedInode inode, SimulatedInode replaced) {

    static DirectoryChange added(final SimulatedInode directory, final String name, final SimulatedInode inode) {
        return new DirectoryChange(null, null, directory, name, inode, null);
    }

    static DirectoryChange removed(final SimulatedInode directory, final String name, final SimulatedInode inode) {
        return new DirectoryChange(directory, name, null, null, inode, null);
    }

    boolean changesDirectory(final SimulatedInode directory) {
        return fromDirectory == directory || toDirectory == directory;
    }

    /** Returns true if this change cannot reach the disk before the earlier one. File systems keep changes to the same name or file in order. */
    boolean dependsOn(final DirectoryChange earlier) {
        final boolean replacesEarlierFile = replaced != null && replaced == earlier.inode;
        final boolean changesReplacedFile = earlier.replaced != null && inode == earlier.replaced;
        return inode == earlier.inode ||
            replacesEarlierFile ||
            changesReplacedFile ||
            changesName(earlier.fromDirectory, earlier.fromName) ||
            changesName(earlier.toDirectory, earlier.toName) ||
            changesDirectory(earlier.inode);
    }

    void applyToDisk() {
        if (fromDirectory != null) {
            fromDirectory.durableEntries().remove(fromName, inode);
        }
        if (toDirectory != null) {
            toDirectory.durableEntries().put(toName, inode);
        } else if (inode.isDirectory()) {
            inode.onDurablyDeleted();
        }
    }

    boolean isRemovalFromDeletedDirectory() {
        return toDirectory == null && fromDirectory.isDurablyDeleted();
    }

    void forEachInode(final Consumer<SimulatedInode> consumer) {
        for (final SimulatedInode each : new SimulatedInode[]{fromDirectory, toDirectory, inode, replaced}) {
            if (each != null) {
                consumer.accept(each);
            }
        }
    }

    DirectoryChange copy(final Map<SimulatedInode, SimulatedInode> copies) {
        return new DirectoryChange(copies.get(fromDirectory), fromName, copies.get(toDirectory), toName, copies.get(inode), copies.get(replaced));
    }

    private boolean changesName(final SimulatedInode directory, final String name) {
        if (directory == null) {
            return false;
        }
        final boolean isSource = directory == fromDirectory && Objects.equals(name, fromName);
        final boolean isTarget = directory == toDirectory && Objects.equals(name, toName);
        return isSource || isTarget;
    }
}
