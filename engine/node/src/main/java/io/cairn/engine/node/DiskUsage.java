package io.cairn.engine.node;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Measures a node's directories as {@code du} does: in whole blocks, counting hard-linked files once, and following symbolic links only at the top
 * level. Java cannot read a file's block count, so sizes are rounded up and holes in sparse files are counted.
 *
 * <p>The directory tree is cached. A directory is listed again only after its modification time changes, and a published snapshot is never examined
 * again. If no names have changed, a measurement costs one {@code stat} per remaining file and allocates nothing.
 *
 * <p>Not thread-safe. Calls may block on the disk.
 */
final class DiskUsage {
    private static final long BLOCK_BYTES = 4096;
    /** The coarsest resolution of file modification times. A second change within this interval may leave the time unchanged. */
    private static final long RESOLUTION_NS = TimeUnit.SECONDS.toNanos(2);
    private static final int DEPTH_MAX = 8;
    /**
     * The maximum number of files and directories examined, several times what a node has. It bounds the work if the directory also holds unrelated
     * files.
     */
    private static final int ENTRIES_MAX = 50_000;
    private static final int ATTEMPTS = 3;
    /** Matches the directory name of a published snapshot. Snapshots that are being written or removed have a suffix and do not match. */
    private static final Pattern PUBLISHED = Pattern.compile("\\d+-\\d+-\\d+");
    private static final Entry[] NO_ENTRIES = {};

    private final Entry[] roots;
    private final Set<File> rootFiles = new HashSet<>();
    private int entryCount;
    private int statCount;
    private boolean hasListed;
    private boolean hasMissedAFile;
    private long snapshotBytes;
    private long logBytes;
    private long totalBytes;

    /** @param others additional directories and files to count. Paths may be nested in one another, and need not exist yet. */
    DiskUsage(final Path snapshots, final Path log, final List<Path> others) {
        final List<Path> paths = new ArrayList<>(List.of(snapshots, log));
        paths.addAll(others);
        roots = paths.stream().map(path -> new Entry(path.toAbsolutePath().normalize().toFile(), 0, false)).toArray(Entry[]::new);
        for (final Entry root : roots) {
            rootFiles.add(root.file);
        }
    }

    void measure(final long nowNs) {
        hasListed = false;
        hasMissedAFile = true;
        // Retry if a file vanished during the walk, because a snapshot that was renamed meanwhile would not be counted.
        for (int attempt = 0; attempt < ATTEMPTS && hasMissedAFile; attempt++) {
            hasMissedAFile = false;
            statCount = 0;
            entryCount = 0;
            for (final Entry root : roots) {
                refresh(root, nowNs);
            }
        }
        if (hasListed) {
            final Set<Object> seen = new HashSet<>();
            for (final Entry root : roots) {
                markDuplicates(root, seen);
            }
        }
        snapshotBytes = sum(roots[0]);
        logBytes = sum(roots[1]);
        totalBytes = snapshotBytes + logBytes;
        for (int i = 2; i < roots.length; i++) {
            totalBytes += sum(roots[i]);
        }
    }

    long snapshotBytes() {
        return snapshotBytes;
    }

    /** Returns the part of {@link #snapshotBytes} that was set aside as damaged. */
    long damagedBytes() {
        long bytes = 0;
        for (final Entry child : roots[0].children) {
            bytes += child.file.getPath().endsWith(".damaged") ? sum(child) : 0;
        }
        return bytes;
    }

    long logBytes() {
        return logBytes;
    }

    long totalBytes() {
        return totalBytes;
    }

    /** Returns the number of files and directories that the last measurement examined with {@code stat}. */
    int statCount() {
        return statCount;
    }

    private void refresh(final Entry entry, final long nowNs) {
        if (entry.isImmutable) {
            entryCount += entry.subtreeCount;
            return;
        }
        final int countBefore = entryCount++;
        statCount++;
        if (entry.key == null) {
            final boolean isMissingRoot = entry.depth == 0 && !entry.file.exists();
            if (isMissingRoot || !readFileKey(entry)) {
                return;
            }
        }
        final long modifiedMs = entry.file.lastModified();
        if (modifiedMs == 0 && !entry.file.exists()) {
            hasMissedAFile = true;
            entry.reset();
            return;
        }
        if (!entry.isDirectory) {
            entry.bytes = (entry.file.length() + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
            return;
        }
        if (entry.isListingDue(modifiedMs, nowNs)) {
            list(entry);
        }
        for (final Entry child : entry.children) {
            refresh(child, nowNs);
        }
        entry.isImmutable = entry.isPublishedSnapshot && !hasMissedAFile;
        entry.subtreeCount = entryCount - countBefore;
    }

    private boolean readFileKey(final Entry entry) {
        hasListed = true;
        try {
            final Path path = entry.file.toPath();
            final BasicFileAttributes attributes = entry.depth == 0 ? Files.readAttributes(path, BasicFileAttributes.class) :
                Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            entry.key = attributes.fileKey() == null ? entry.file : attributes.fileKey();
            entry.isDirectory = attributes.isDirectory();
            entry.isImmutable = !attributes.isDirectory() && !attributes.isRegularFile();
            return !entry.isImmutable;
        } catch (final IOException gone) {
            hasMissedAFile = true;
            return false;
        }
    }

    private void list(final Entry dir) {
        hasListed = true;
        final File[] files = dir.depth < DEPTH_MAX ? dir.file.listFiles() : null;
        final Map<File, Entry> known = new HashMap<>();
        for (final Entry child : dir.children) {
            known.put(child.file, child);
        }
        final List<Entry> children = new ArrayList<>();
        for (int i = 0; files != null && i < files.length && entryCount + i < ENTRIES_MAX; i++) {
            final Entry child = known.get(files[i]);
            if (child != null && child.isDirectory) {
                children.add(child);
            } else if (!rootFiles.contains(files[i])) {
                // Always look up a file's inode again, because another file may have been renamed over it.
                children.add(new Entry(files[i], dir.depth + 1, dir == roots[0] && PUBLISHED.matcher(files[i].getName()).matches()));
            }
        }
        dir.children = children.toArray(NO_ENTRIES);
        // Round down, because a directory smaller than a block is stored in its inode or in memory.
        dir.bytes = dir.file.length() / BLOCK_BYTES * BLOCK_BYTES;
        hasMissedAFile |= files == null && !dir.file.exists();
    }

    private static void markDuplicates(final Entry entry, final Set<Object> seen) {
        entry.isDuplicate = entry.key != null && !seen.add(entry.key);
        for (int i = 0; i < entry.children.length && !entry.isDuplicate; i++) {
            markDuplicates(entry.children[i], seen);
        }
    }

    private static long sum(final Entry entry) {
        if (entry.isDuplicate) {
            return 0;
        }
        long bytes = entry.bytes;
        for (final Entry child : entry.children) {
            bytes += sum(child);
        }
        return bytes;
    }

    /** A file or directory in the cached tree. */
    private static final class Entry {
        private final File file;
        private final int depth;
        private final boolean isPublishedSnapshot;
        /** The file's device and inode, or null if it is not known to exist. */
        private Object key;
        private boolean isDirectory;
        /** True if the entry can no longer change, so measurements skip it. {@code subtreeCount} is then the number of entries in its subtree. */
        private boolean isImmutable;
        private int subtreeCount;
        /** True if the same inode is already counted under another name. */
        private boolean isDuplicate;
        private long bytes;
        private Entry[] children = NO_ENTRIES;
        private long modifiedMs = Long.MIN_VALUE;
        private long changedNs;
        private long listedNs;

        Entry(final File file, final int depth, final boolean isPublishedSnapshot) {
            this.file = file;
            this.depth = depth;
            this.isPublishedSnapshot = isPublishedSnapshot;
        }

        /**
         * Returns true if the directory must be listed again: after its modification time changes, and then at doubling intervals until
         * {@link #RESOLUTION_NS} has passed.
         */
        boolean isListingDue(final long modifiedNowMs, final long nowNs) {
            if (modifiedNowMs != modifiedMs) {
                modifiedMs = modifiedNowMs;
                changedNs = nowNs;
            } else if (listedNs - changedNs >= RESOLUTION_NS || nowNs - listedNs < listedNs - changedNs) {
                return false;
            }
            listedNs = nowNs;
            return true;
        }

        void reset() {
            key = null;
            bytes = 0;
            children = NO_ENTRIES;
            modifiedMs = Long.MIN_VALUE;
        }
    }
}
