package io.cairn.wal.io.disk;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;

/** Recursive operations on directory trees in the real file system. */
public final class FileTrees {
    private FileTrees() {
    }

    /**
     * Deletes a file or a directory tree, if it exists. Symbolic links are deleted, not followed. Nothing is fsynced.
     *
     * @throws IOException if a directory cannot be listed or a file cannot be deleted.
     */
    public static void delete(final Path root) throws IOException {
        if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(final Path file, final BasicFileAttributes attributes) throws IOException {
                DirectoryOwner.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(final Path directory, final IOException failure) throws IOException {
                if (failure != null) {
                    throw failure;
                }
                DirectoryOwner.deleteIfExists(directory);
                return FileVisitResult.CONTINUE;
            }
        });
    }
}
