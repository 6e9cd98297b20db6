package io.cairn.wal.io;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A file or directory on the simulated disk. A directory holds its entries twice: as the process sees them and as they are on disk. */
final class SimulatedInode {
    private final SimulatedContent content;
    private final TreeMap<String, SimulatedInode> entries;
    private final TreeMap<String, SimulatedInode> durableEntries;
    private boolean isDurablyDeleted;

    private SimulatedInode(final SimulatedContent content) {
        this.content = content;
        entries = content == null ? new TreeMap<>() : null;
        durableEntries = content == null ? new TreeMap<>() : null;
    }

    static SimulatedInode directory() {
        return new SimulatedInode(null);
    }

    static SimulatedInode file(final SimulatedContent content) {
        return new SimulatedInode(content);
    }

    boolean isDirectory() {
        return content == null;
    }

    /** Returns true for a directory that no power loss can bring back. */
    boolean isDurablyDeleted() {
        return isDurablyDeleted;
    }

    void onDurablyDeleted() {
        isDurablyDeleted = true;
    }

    SimulatedContent content() {
        return content;
    }

    /** Returns true if this file, or any file below this directory, satisfies the predicate. */
    boolean hasContent(final Predicate<SimulatedContent> test) {
        return isDirectory() ? entries.values().stream().anyMatch(child -> child.hasContent(test)) : test.test(content);
    }

    long fingerprint() {
        if (!isDirectory()) {
            return content.fingerprint();
        }
        long hash = 0;
        for (final Map.Entry<String, SimulatedInode> entry : entries.entrySet()) {
            hash = (hash * 31 + entry.getKey().hashCode()) * 0x9E37_79B9_7F4A_7C15L + entry.getValue().fingerprint();
        }
        return hash;
    }

    TreeMap<String, SimulatedInode> entries() {
        return entries;
    }

    TreeMap<String, SimulatedInode> durableEntries() {
        return durableEntries;
    }
}
