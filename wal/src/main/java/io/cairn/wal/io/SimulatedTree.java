package io.cairn.wal.io;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/** The directory tree of a simulated disk, and the ordered list of directory changes that are not durable yet. */
final class SimulatedTree {
    private static final int PENDING_SWEEP_COUNT = 2_048;

    private final SimulatedInode root;
    private final List<DirectoryChange> pending = new ArrayList<>();
    /** The files that have at least one name that the process can see, each once. */
    private final List<SimulatedContent> named = new ArrayList<>();

    SimulatedTree() {
        this(SimulatedInode.directory());
    }

    private SimulatedTree(final SimulatedInode root) {
        this.root = root;
    }

    SimulatedInode root() {
        return root;
    }

    /** Gives a file or an empty directory a new name. */
    void add(final Path path, final SimulatedInode inode) {
        final SimulatedInode directory = directory(path.getParent());
        final String name = name(path);
        if (directory.entries().putIfAbsent(name, inode) != null) {
            throw new StorageException(StorageException.Kind.EXISTS, path, "the file is there already");
        }
        countNames(inode, 1);
        pending.add(DirectoryChange.added(directory, name, inode));
    }

    /** Removes an entry durably, with all that is below it. */
    void lose(final Path path) {
        final SimulatedInode directory = directory(path.getParent());
        countNames(directory.entries().remove(name(path)), -1);
        directory.durableEntries().remove(name(path));
    }

    /** Records that an inode, if there is one, and all files below it have gained or lost a name. */
    private void countNames(final SimulatedInode inode, final int change) {
        if (inode == null) {
            return;
        }
        if (inode.isDirectory()) {
            inode.entries().values().forEach(child -> countNames(child, change));
            return;
        }
        final SimulatedContent content = inode.content();
        if (content.nameCount() == 0) {
            named.add(content);
        }
        content.addNames(change);
        if (content.nameCount() == 0) {
            named.remove(content);
        }
    }

    /** Counts the names of a new tree, whose files belong to no other. */
    private SimulatedTree withNamesCounted() {
        countNames(root, 1);
        return this;
    }

    void rename(final Path from, final Path to) {
        final SimulatedInode fromDirectory = directory(from.getParent());
        final SimulatedInode toDirectory = directory(to.getParent());
        final SimulatedInode inode = fromDirectory.entries().get(name(from));
        if (inode == null) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, from, "no such file");
        }
        final SimulatedInode replaced = toDirectory.entries().get(name(to));
        if (replaced != null && replaced.isDirectory() && !replaced.entries().isEmpty()) {
            throw new StorageException(StorageException.Kind.EXISTS, to, "the directory is not empty");
        }
        if (replaced == inode) {
            return;
        }
        fromDirectory.entries().remove(name(from));
        toDirectory.entries().put(name(to), inode);
        countNames(replaced, -1);
        pending.add(new DirectoryChange(fromDirectory, name(from), toDirectory, name(to), inode, replaced));
    }

    void delete(final Path path) {
        final SimulatedInode directory = directory(path.getParent());
        final SimulatedInode inode = directory.entries().get(name(path));
        if (inode == null) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, path, "no such file");
        }
        if (inode.isDirectory() && !inode.entries().isEmpty()) {
            throw new StorageException(StorageException.Kind.EXISTS, path, "the directory is not empty");
        }
        directory.entries().remove(name(path));
        countNames(inode, -1);
        pending.add(DirectoryChange.removed(directory, name(path), inode));
    }

    int pendingChanges() {
        return pending.size();
    }

    /** Simulates an fsync of a directory: its pending changes become durable, along with the earlier changes that they depend on. */
    void commit(final SimulatedInode directory) {
        commit(i -> pending.get(i).changesDirectory(directory));
        if (pending.size() > PENDING_SWEEP_COUNT) {
            // Nobody can fsync a deleted directory, so these would keep their files in memory for good.
            pending.removeIf(DirectoryChange::isRemovalFromDeletedDirectory);
        }
    }

    /** Makes a random prefix of the pending changes durable, as a periodic journal commit would. */
    void commitPrefix(final SplittableRandom draw) {
        final int count = draw.nextInt(pending.size() + 1);
        commit(i -> i < count);
    }

    /** Returns a deep copy of the tree, including file contents and pending changes. */
    SimulatedTree copy() {
        return copy(true).withNamesCounted();
    }

    /** Returns a random one of the trees that a power loss could leave on disk. */
    SimulatedTree afterPowerLoss(final SplittableRandom draw, final SectorSurvival survival) {
        final SimulatedTree onDisk = copy(false);
        onDisk.commitRandomChanges(draw);
        return new SimulatedTree(inodeAfterPowerLoss(onDisk.root, draw, survival, new IdentityHashMap<>())).withNamesCounted();
    }

    /**
     * Returns the bytes allocated to all files in the tree.
     *
     * @param open the open files, which count even if they have been deleted.
     */
    long usedBytes(final List<SimulatedContent> open) {
        long sum = 0;
        for (final SimulatedContent content : named) {
            sum += content.allocatedBytes();
        }
        for (int i = 0; i < open.size(); i++) {
            final SimulatedContent content = open.get(i);
            sum += content.nameCount() == 0 && open.indexOf(content) == i ? content.allocatedBytes() : 0;
        }
        return sum;
    }

    /** Returns the bytes allocated to the files below a directory, or 0 if it does not exist. */
    long usedBytes(final Path dir) {
        final SimulatedInode inode = find(dir);
        return inode == null ? 0 : usedBytes(inode, new IdentityHashMap<>());
    }

    /** Runs an action once for each file that has a directory entry, whether visible to the process or only on disk. */
    void forEachContent(final Consumer<SimulatedContent> action) {
        forEachContent(root, action, new IdentityHashMap<>());
    }

    void collectFiles(final List<Path> paths) {
        collectFiles(root, Path.of("/"), paths);
    }

    SimulatedInode find(final Path path) {
        SimulatedInode inode = root;
        for (final Path element : path.normalize()) {
            if (inode == null || !inode.isDirectory()) {
                return null;
            }
            inode = element.toString().isEmpty() ? inode : inode.entries().get(element.toString());
        }
        return inode;
    }

    SimulatedInode file(final Path path) {
        final SimulatedInode inode = find(path);
        if (inode == null || inode.isDirectory()) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, path, inode == null ? "no such file" : "is a directory");
        }
        return inode;
    }

    SimulatedInode directory(final Path path) {
        final SimulatedInode inode = path == null ? root : find(path);
        if (inode == null || !inode.isDirectory()) {
            throw new StorageException(StorageException.Kind.NOT_FOUND, path, "no such directory");
        }
        return inode;
    }

    static String name(final Path path) {
        return path.getFileName().toString();
    }

    /** Makes a random selection of the pending changes durable: either a prefix, or any subset that respects their dependencies. */
    private void commitRandomChanges(final SplittableRandom draw) {
        if (draw.nextBoolean()) {
            commitPrefix(draw);
        } else {
            commit(i -> draw.nextInt(3) == 0);
        }
    }

    private void commit(final IntPredicate isChosen) {
        final boolean[] chosen = new boolean[pending.size()];
        for (int i = 0; i < chosen.length; i++) {
            chosen[i] = isChosen.test(i);
        }
        final DirectoryChange[] changes = pending.toArray(new DirectoryChange[0]);
        int first = chosen.length;
        for (int i = chosen.length - 1; i >= 0; i--) {
            if (chosen[i]) {
                first = i;
                for (int j = 0; j < i; j++) {
                    chosen[j] = chosen[j] || changes[i].dependsOn(changes[j]);
                }
            }
        }
        pending.subList(first, chosen.length).clear();
        for (int i = first; i < chosen.length; i++) {
            if (chosen[i]) {
                changes[i].applyToDisk();
            } else {
                pending.add(changes[i]);
            }
        }
    }

    private SimulatedTree copy(final boolean contents) {
        final Map<SimulatedInode, SimulatedInode> copies = new IdentityHashMap<>();
        final SimulatedTree copy = new SimulatedTree(copyOf(root, contents, copies));
        for (final DirectoryChange change : pending) {
            change.forEachInode(inode -> copyOf(inode, contents, copies));
            copy.pending.add(change.copy(copies));
        }
        return copy;
    }

    private static SimulatedInode copyOf(
        final SimulatedInode inode, final boolean contents, final Map<SimulatedInode, SimulatedInode> copies) {
        final SimulatedInode known = copies.get(inode);
        if (known != null) {
            return known;
        }
        if (!inode.isDirectory()) {
            final SimulatedInode copy = contents ? SimulatedInode.file(inode.content().copy()) : inode;
            copies.put(inode, copy);
            return copy;
        }
        final SimulatedInode copy = SimulatedInode.directory();
        copies.put(inode, copy);
        inode.entries().forEach((name, child) -> copy.entries().put(name, copyOf(child, contents, copies)));
        inode.durableEntries().forEach((name, child) -> copy.durableEntries().put(name, copyOf(child, contents, copies)));
        return copy;
    }

    private static SimulatedInode inodeAfterPowerLoss(
        final SimulatedInode inode,
        final SplittableRandom draw,
        final SectorSurvival survival,
        final Map<SimulatedInode, SimulatedInode> survivors) {
        final SimulatedInode known = survivors.get(inode);
        if (known != null) {
            return known;
        }
        if (!inode.isDirectory()) {
            survival.nextFile();
            final SimulatedInode after = SimulatedInode.file(inode.content().afterPowerLoss(draw, survival));
            survivors.put(inode, after);
            return after;
        }
        final SimulatedInode after = SimulatedInode.directory();
        survivors.put(inode, after);
        for (final Map.Entry<String, SimulatedInode> entry : inode.durableEntries().entrySet()) {
            final SimulatedInode child = inodeAfterPowerLoss(entry.getValue(), draw, survival, survivors);
            after.entries().put(entry.getKey(), child);
            after.durableEntries().put(entry.getKey(), child);
        }
        return after;
    }

    private static void forEachContent(final SimulatedInode inode, final Consumer<SimulatedContent> action, final Map<SimulatedInode, Boolean> seen) {
        if (seen.put(inode, Boolean.TRUE) != null) {
            return;
        }
        if (!inode.isDirectory()) {
            action.accept(inode.content());
            return;
        }
        inode.entries().values().forEach(child -> forEachContent(child, action, seen));
        inode.durableEntries().values().forEach(child -> forEachContent(child, action, seen));
    }

    private static long usedBytes(final SimulatedInode inode, final Map<SimulatedContent, Boolean> seen) {
        if (!inode.isDirectory()) {
            return seen.put(inode.content(), Boolean.TRUE) == null ? inode.content().allocatedBytes() : 0;
        }
        long sum = 0;
        for (final SimulatedInode child : inode.entries().values()) {
            sum += usedBytes(child, seen);
        }
        return sum;
    }

    private static void collectFiles(final SimulatedInode directory, final Path path, final List<Path> paths) {
        for (final Map.Entry<String, SimulatedInode> entry : directory.entries().entrySet()) {
            final Path child = path.resolve(entry.getKey());
            if (entry.getValue().isDirectory()) {
                collectFiles(entry.getValue(), child, paths);
            } else {
                paths.add(child);
            }
        }
    }
}
