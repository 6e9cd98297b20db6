package io.cairn.streams;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.apache.kafka.common.utils.Utils;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Manages one store's files in its task directory, including files that a RocksDB store of the same name left there. */
record StoreDirectory(StorageIo io, Path taskDir, String name, Path storeDir) {
    StoreDirectory(final Path taskDir, final String name) {
        this(new MappedStorageIo(), taskDir, name, taskDir.resolve("cairn").resolve(name));
    }

    Path snapshots() {
        return storeDir.resolve("snapshots");
    }

    /** Returns the directories of the RocksDB store with the same name; empty if there are none. */
    List<Path> rocksDbFiles() {
        final List<Path> found = new ArrayList<>();
        final Path table = taskDir.resolve("rocksdb").resolve(name);
        if (Files.isDirectory(table)) {
            found.add(table);
        }
        final Path segments = taskDir.resolve(name);
        final List<String> all = Files.isDirectory(segments) ? io.list(segments) : List.of();
        final List<Path> matching = all.stream().filter(Pattern.compile(Pattern.quote(name) + "\\.-?\\d+").asMatchPredicate())
            .map(segments::resolve).toList();
        // If the directory holds only this store's segments, return the directory itself so that they are removed atomically.
        found.addAll(!matching.isEmpty() && matching.size() == all.size() ? List.of(segments) : matching);
        return found;
    }

    /**
     * Deletes both Cairn's and RocksDB's copy of the store. Cairn removes RocksDB's files when it opens a store with a changelog, so their presence
     * means that RocksDB ran last. Neither copy may be reused, because the changelog may have compacted away tombstones that a stale copy has missed.
     * Cairn's copy is deleted first, so that after a crash RocksDB's files trigger this step again.
     */
    void takeOverFromRocksDb(final List<Path> files) throws IOException {
        discard();
        Files.deleteIfExists(taskDir.resolve(name + ".position"));
        for (final Path file : files) {
            remove(file);
        }
    }

    /** Removes all snapshots. */
    void discard() throws IOException {
        if (Files.exists(snapshots())) {
            remove(snapshots());
        }
    }

    /** Deletes the remains of a removal that a crash interrupted, and the scratch files of earlier releases. */
    void deleteLeftovers() throws IOException {
        Utils.delete(trashDir().toFile());
        Utils.delete(storeDir.resolve("scratch").toFile());
    }

    private Path trashDir() {
        return storeDir.resolve("removed");
    }

    /** Deletes a directory atomically: it is renamed first, so a crash cannot leave part of it under its old name. */
    private void remove(final Path directory) throws IOException {
        io.createDirectories(storeDir);
        Files.move(directory, trashDir(), StandardCopyOption.ATOMIC_MOVE);
        io.forceDirectory(directory.getParent());
        Utils.delete(trashDir().toFile());
    }
}
