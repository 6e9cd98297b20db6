package io.cairn.wal.io;

import io.cairn.wal.io.disk.WindowsStorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * An in-memory file system that can lose power, for tests and for simulating an entire node. It is deterministic: the same seed and calls give the
 * same states. It reads no clock and is not thread-safe.
 *
 * <p><b>Model.</b> Each file has a page cache, which {@link StorageFile#map} exposes, and a disk image. An fsync copies the 4 KiB pages that it
 * covers to the disk image. Directory entries are guaranteed to be on disk only after {@link #forceDirectory}. A power loss keeps:
 * <ul>
 * <li>any subset of the unsynced 512-byte sectors, each atomically, so records that span sectors can be torn;</li>
 * <li>for a file whose length change is unsynced, the old, the shortest or the new length, or one in between, with unwritten bytes reading as
 * zero;</li>
 * <li>either a prefix of the unsynced directory changes, as a journal would, or any subset that preserves their order per name and per file.</li>
 * </ul>
 * A process crash keeps the page cache and all directory entries. Handles from before a crash throw when used. A failed fsync leaves its pages
 * readable but clean, so the next fsync succeeds without writing them, as on ext4, XFS and Btrfs.
 *
 * <p><b>Use.</b> {@link #afterPowerLoss} and {@link #afterProcessCrash} return a new disk and leave this one unchanged, so one run of a workload can
 * test every crash point. Call them between operations, or from an {@link #observer(OperationObserver)}, which runs before each mutating operation.
 * {@link #powerLoss} and {@link #processCrash} crash this disk in place. {@link #losePowerAt} makes operations throw {@link SimulatedCrash} from a
 * given point on. Close disks that are no longer needed, so that their memory is reused.
 */
public final class SimulatedStorageIo implements StorageIo, AutoCloseable {
    private static final long NEVER = Long.MAX_VALUE;
    private static final long DEFAULT_CAPACITY_BYTES = 1L << 40;

    private final MemoryPool pool;
    private final SplittableRandom random;
    /** The contents of the open files, with one element per open handle. */
    private final List<SimulatedContent> openFiles = new ArrayList<>();
    private SimulatedTree tree = new SimulatedTree();
    private Map<Path, Integer> locks = new HashMap<>();
    /** The directory of each shared lock that is held. */
    private final Map<Object, Path> sharedLocks = new HashMap<>();
    private OperationObserver observer = OperationObserver.NONE;
    private FaultPlan faults = FaultPlan.NONE;
    private long operations;
    private long powerLossAt = NEVER;
    private long capacityBytes = DEFAULT_CAPACITY_BYTES;
    private SplittableRandom idRandom;
    private Path mount;
    private long mountCapacityBytes;
    private int bootCount = 1;
    private int processGeneration = 1;
    private int openRegions;
    private int writeBackOneOf;
    private boolean linksSupported = true;
    private boolean countsOpenFiles;
    private int damageRunBytes = StorageIo.super.damageRunBytes();

    /** Creates an empty disk whose random choices derive from {@code seed}. */
    public SimulatedStorageIo(final long seed) {
        this(seed, new MemoryPool());
    }

    private SimulatedStorageIo(final long seed, final MemoryPool pool) {
        this.random = new SplittableRandom(seed);
        this.pool = pool;
    }

    // ---------------------------------------------------------------- test controls and inspection

    /** Returns the number of mutating operations so far, which is also the number of the next crash point. */
    public long operations() {
        return operations;
    }

    /** Sets the observer that is called before each mutating operation. It must not be null. */
    public SimulatedStorageIo observer(final OperationObserver value) {
        observer = value;
        return this;
    }

    /** Sets the plan that decides which operations fail. It must not be null. */
    public SimulatedStorageIo faults(final FaultPlan value) {
        faults = value;
        return this;
    }

    /**
     * Schedules a power loss. The given mutating operation and all later operations throw {@link SimulatedCrash}, until {@link #powerLoss} or
     * {@link #processCrash} is called.
     *
     * @param operation the number of the first operation that does not take place.
     */
    public SimulatedStorageIo losePowerAt(final long operation) {
        powerLossAt = operation;
        return this;
    }

    /** Sets the disk's capacity: the total number of bytes that its files may occupy. */
    public SimulatedStorageIo capacityBytes(final long value) {
        capacityBytes = value;
        return this;
    }

    /** Mounts a separate volume of {@code value} bytes at {@code dir}. Files below that directory count only against this capacity. */
    public SimulatedStorageIo capacityBytes(final Path dir, final long value) {
        mount = dir;
        mountCapacityBytes = value;
        return this;
    }

    /** Sets {@link #damageRunBytes()} to a power of two, so that parity takes its usual share of files that are scaled down. */
    public SimulatedStorageIo damageRunBytes(final int value) {
        damageRunBytes = value;
        return this;
    }

    @Override
    public int damageRunBytes() {
        return damageRunBytes;
    }

    /** Sets whether a deleted file occupies space until it is closed, as on a real disk. Off by default. */
    public SimulatedStorageIo countsOpenFiles(final boolean value) {
        countsOpenFiles = value;
        return this;
    }

    /**
     * Enables background write-back, which persists some dirty sectors and directory changes at random. Data that is overwritten before its fsync can
     * then still reach the disk.
     *
     * @param oneOf write-back runs before one in this many mutating operations on average, or never if 0.
     */
    public SimulatedStorageIo writeBackOneOf(final int oneOf) {
        writeBackOneOf = oneOf;
        return this;
    }

    /** Makes {@link #randomId} deterministic, on this disk and on the disks that its crashes produce. Use a different seed for each disk. */
    public SimulatedStorageIo seedIds(final long seed) {
        idRandom = new SplittableRandom(seed);
        return this;
    }

    /** Sets whether hard links are supported. If not, {@link #link} fails with {@link StorageException.Kind#UNSUPPORTED}. */
    public SimulatedStorageIo linksSupported(final boolean value) {
        linksSupported = value;
        return this;
    }

    /**
     * Returns a view of this disk through the I/O layer that Cairn uses on Windows. An operation that Windows would refuse, because its file is open
     * or mapped, throws {@link AssertionError}. The view represents one process, so create a new one after each crash.
     */
    public StorageIo onWindows() {
        return new WindowsStorageIo(new WindowsFileRules(this));
    }

    /** Returns the number of files, mappings and locks that were opened since the last crash and have not been closed. */
    public int openHandles() {
        return openFiles.size() + openRegions + locks.size();
    }

    /** Returns the paths of all files that the process can see, in sorted order. */
    public List<Path> files() {
        final List<Path> paths = new ArrayList<>();
        tree.collectFiles(paths);
        return paths;
    }

    /** Returns the length of a file in bytes, as the process sees it. */
    public long sizeOf(final Path path) {
        return tree.file(path).content().size();
    }

    /** Returns a hash of the names, lengths and cached contents of an existing file or directory tree. */
    public long fingerprint(final Path path) {
        return tree.find(path).fingerprint();
    }

    /** Returns a file's contents from the page cache, bypassing injected faults, or an empty array if there is no such file. */
    public byte[] bytesOf(final Path path) {
        final SimulatedInode inode = tree.find(path);
        if (inode == null || inode.isDirectory()) {
            return new byte[0];
        }
        final byte[] bytes = new byte[(int)inode.content().size()];
        inode.content().cache().getBytes(0, bytes);
        return bytes;
    }

    /** Returns one byte of a file from the page cache. */
    public byte byteAt(final Path path, final int offset) {
        return tree.file(path).content().cache().getByte(offset);
    }

    /** Injects corruption by overwriting one byte of a file, both in the page cache and on disk. */
    public void damage(final Path path, final int offset, final byte value) {
        tree.file(path).content().putDurable(offset, value);
    }

    /**
     * Injects bad sectors. The pages that overlap the byte range lose their contents and fail every read until they are entirely overwritten. Through
     * a mapping, where a real process would crash, they read as garbage. As on Linux, the first attempt at a read fails for the whole
     * folio of 256 KiB around them.
     */
    public void damageUnreadable(final Path path, final int offset, final int length) {
        tree.file(path).content().makeUnreadable(offset, length);
    }

    /** Returns true if an unreadable page of the file was modified through a mapping, which would have crashed a real process. */
    public boolean isUnreadableTouched(final Path path) {
        return tree.file(path).content().isUnreadableTouched();
    }

    /** Injects damage by durably changing a file's length. This does not count as an operation. */
    public void damageSize(final Path path, final long sizeBytes) {
        final SimulatedContent content = tree.file(path).content();
        content.resize(sizeBytes);
        content.sync(0, sizeBytes);
    }

    /** Injects damage by durably removing a file. This does not count as an operation. */
    public void damageByLoss(final Path path) {
        tree.lose(path);
    }

    /** Injects damage by durably swapping two files. This does not count as an operation. */
    public void damageBySwap(final Path a, final Path b) {
        final SimulatedInode fileA = tree.file(a);
        final SimulatedInode fileB = tree.file(b);
        tree.directory(a.getParent()).entries().put(SimulatedTree.name(a), fileB);
        tree.directory(a.getParent()).durableEntries().put(SimulatedTree.name(a), fileB);
        tree.directory(b.getParent()).entries().put(SimulatedTree.name(b), fileA);
        tree.directory(b.getParent()).durableEntries().put(SimulatedTree.name(b), fileA);
    }

    /** Returns the number of unsynced sectors and directory changes, each of which a power loss may keep or lose. */
    public int unforced() {
        int count = tree.pendingChanges();
        for (final Path path : files()) {
            count += tree.file(path).content().dirtySectors();
        }
        return count;
    }

    // ---------------------------------------------------------------- crashes

    /**
     * Returns a new disk in a state that a power loss could leave at this moment. It has a new boot id, and no open handles or fault plan. This disk
     * is unchanged.
     *
     * @param seed determines which unsynced data survives.
     */
    public SimulatedStorageIo afterPowerLoss(final long seed) {
        final SplittableRandom draw = new SplittableRandom(seed);
        final SimulatedStorageIo after = newDiskAfterCrash();
        after.tree = tree.afterPowerLoss(draw, new SectorSurvival(draw));
        after.bootCount++;
        return after;
    }

    /**
     * Returns a new disk as if the volume had been detached and reattached. Unsynced data is lost as by {@link #afterPowerLoss}, but the boot id
     * stays the same. This disk is unchanged.
     *
     * @param seed determines which unsynced data survives.
     */
    public SimulatedStorageIo afterLostPages(final long seed) {
        final SimulatedStorageIo after = afterPowerLoss(seed);
        after.bootCount = bootCount;
        return after;
    }

    /**
     * Returns a new disk in the state that a process crash leaves: all written data is visible, whether fsynced or not. It has the same boot id, and
     * no open handles or fault plan. This disk is unchanged.
     */
    public SimulatedStorageIo afterProcessCrash() {
        final SimulatedStorageIo after = newDiskAfterCrash();
        after.tree = tree.copy();
        return after;
    }

    /** Works like {@link #afterProcessCrash()} followed by {@link #close()}, but moves the files to the new disk instead of copying them. */
    public SimulatedStorageIo handOverAfterProcessCrash() {
        final SimulatedStorageIo after = newDiskAfterCrash();
        tree.forEachContent(SimulatedContent::detachRegions);
        after.tree = tree;
        tree = new SimulatedTree();
        processGeneration++;
        return after;
    }

    /**
     * Returns a new disk as if the process had died in the middle of its stores: only a random subset of the changed 4-byte words is present.
     *
     * @param before a copy of this disk from {@link #afterProcessCrash()}, taken before the stores.
     * @param seed determines which words are present.
     */
    public SimulatedStorageIo afterTornStores(final SimulatedStorageIo before, final long seed) {
        final SplittableRandom draw = new SplittableRandom(seed);
        final SimulatedStorageIo after = afterProcessCrash();
        final int mode = draw.nextInt(3);
        for (final Path path : after.files()) {
            final SimulatedInode old = before.tree.find(path);
            if (old != null && !old.isDirectory()) {
                after.tree.file(path).content().tearStores(old.content(), draw, mode);
            }
        }
        return after;
    }

    /**
     * Simulates a power loss on this disk, which invalidates all open handles.
     *
     * @param seed determines which unsynced data survives.
     */
    public void powerLoss(final long seed) {
        takeStateFrom(afterPowerLoss(seed));
    }

    /** Simulates a process crash on this disk, which invalidates all open handles and keeps the page cache. */
    public void processCrash() {
        takeStateFrom(afterProcessCrash());
    }

    /** Returns this disk's memory to the pool for other disks. The disk and its handles must not be used afterwards. */
    @Override
    public void close() {
        tree.forEachContent(SimulatedContent::freeMemory);
        tree = new SimulatedTree();
        processGeneration++;
    }

    // ---------------------------------------------------------------- StorageIo

    /** @hidden */
    @Override
    public boolean isSimulated() {
        return true;
    }

    @Override
    public void createDirectories(final Path dir) {
        Path path = Path.of("/");
        for (final Path element : dir.normalize()) {
            path = path.resolve(element);
            final boolean isNew = tree.find(path) == null;
            createDirectory(path);
            if (isNew) {
                forceDirectory(path.getParent());
            }
        }
    }

    /** @hidden */
    @Override
    public void createDirectory(final Path dir) {
        final SimulatedInode existing = tree.find(dir);
        if (existing == null) {
            beforeOperation(SimulatedOperation.MAKE_DIRECTORY, dir);
            tree.add(dir, SimulatedInode.directory());
        } else if (!existing.isDirectory()) {
            throw new StorageException(StorageException.Kind.EXISTS, dir, "is a file, not a directory");
        }
    }

    @Override
    public boolean exists(final Path path) {
        checkPower();
        return tree.find(path) != null;
    }

    @Override
    public List<String> list(final Path dir) {
        beforeOperation(SimulatedOperation.LIST, dir);
        final SimulatedInode directory = tree.find(dir);
        return directory == null || !directory.isDirectory() ? List.of() : List.copyOf(directory.entries().keySet());
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        if (mode == OpenMode.CREATE_NEW) {
            beforeOperation(SimulatedOperation.CREATE, path);
            final SimulatedInode created = SimulatedInode.file(new SimulatedContent(pool));
            tree.add(path, created);
            return new SimulatedFile(this, path, created.content(), true);
        }
        beforeOperation(SimulatedOperation.OPEN, path);
        return new SimulatedFile(this, path, tree.file(path).content(), mode == OpenMode.READ_WRITE);
    }

    @Override
    public void rename(final Path from, final Path to) {
        beforeOperation(SimulatedOperation.RENAME, from);
        tree.rename(from, to);
    }

    @Override
    public void delete(final Path path) {
        beforeOperation(SimulatedOperation.DELETE, path);
        tree.delete(path);
    }

    @Override
    public void link(final Path existing, final Path link) {
        beforeOperation(SimulatedOperation.LINK, link);
        if (!linksSupported) {
            throw new StorageException(StorageException.Kind.UNSUPPORTED, link, "this file system has no hard links");
        }
        tree.add(link, tree.file(existing));
    }

    @Override
    public void forceDirectory(final Path dir) {
        beforeOperation(SimulatedOperation.FORCE_DIRECTORY, dir);
        tree.commit(tree.directory(dir));
    }

    @Override
    public DirectoryLock lock(final Path dir) {
        checkPower();
        final Path key = dir.normalize();
        if (sharedLocks.containsValue(key) || locks.putIfAbsent(key, processGeneration) != null) {
            throw new StorageException(StorageException.Kind.LOCKED, dir, "the directory is in use by process 1");
        }
        final int holder = processGeneration;
        return () -> {
            if (holder == processGeneration) {
                locks.remove(key);
            }
        };
    }

    @Override
    public DirectoryLock lockShared(final Path dir) {
        StorageIo.super.lockShared(dir);
        final Object holder = new Object();
        sharedLocks.put(holder, dir.normalize());
        return () -> sharedLocks.remove(holder);
    }

    @Override
    public String lockHolder(final Path dir) {
        return locks.containsKey(dir.normalize()) ? "1" : null;
    }

    @Override
    public long randomId() {
        return idRandom == null ? StorageIo.super.randomId() : idRandom.nextLong(1, Long.MAX_VALUE);
    }

    @Override
    public String bootId() {
        return "boot-" + bootCount;
    }

    @Override
    public long reusableBytes(final Path file) {
        return sizeOf(file);
    }

    @Override
    public boolean isUnshared(final Path file) {
        final SimulatedInode inode = tree.find(file);
        return inode != null && !inode.isDirectory() && inode.content().nameCount() == 1 && !openFiles.contains(inode.content());
    }

    @Override
    public boolean hasOtherLinks(final Path file) {
        final SimulatedInode inode = tree.find(file);
        return inode != null && !inode.isDirectory() && inode.content().nameCount() > 1;
    }

    @Override
    public long usableSpaceBytes(final Path dir) {
        final long mounted = mount == null ? 0 : tree.usedBytes(mount);
        if (mount != null && dir.startsWith(mount)) {
            return Math.max(0, mountCapacityBytes - mounted);
        }
        return Math.max(0, capacityBytes - tree.usedBytes(countsOpenFiles ? openFiles : List.of()) + mounted);
    }

    // ---------------------------------------------------------------- called by files and regions

    @Override
    public boolean isRegularFile(final Path path) {
        final SimulatedInode inode = tree.find(path);
        return inode != null && !inode.isDirectory();
    }

    /** Returns true if the file, or any file below the directory, is open or mapped. */
    boolean isInUse(final Path path) {
        final SimulatedInode inode = tree.find(path);
        return inode != null && inode.hasContent(content -> content.isMapped() || openFiles.contains(content));
    }

    int processGeneration() {
        return processGeneration;
    }

    SplittableRandom random() {
        return random;
    }

    /** Returns true if {@code bytes} more bytes fit. Counting the used bytes visits every file, so it is skipped on a disk too large to fill. */
    boolean hasSpace(final Path path, final long bytes) {
        final boolean isTooLargeToFill = mount == null && capacityBytes >= DEFAULT_CAPACITY_BYTES;
        return bytes <= 0 || isTooLargeToFill || bytes <= usableSpaceBytes(path);
    }

    void handleOpened(final SimulatedContent content) {
        openFiles.add(content);
    }

    void handleClosed(final SimulatedContent content) {
        openFiles.remove(content);
    }

    void regionOpened() {
        openRegions++;
    }

    void regionClosed() {
        openRegions--;
    }

    void beforeOperation(final SimulatedOperation operation, final Path path) {
        final StorageException failure = injectedFailure(operation, path);
        if (failure != null) {
            throw failure;
        }
    }

    StorageException injectedFailure(final SimulatedOperation operation, final Path path) {
        checkPower();
        final long number = operations;
        if (operation.isChanging()) {
            operations++;
            if (number >= powerLossAt) {
                throw new SimulatedCrash(number);
            }
            if (writeBackOneOf > 0 && random.nextInt(writeBackOneOf) == 0) {
                writeBack();
            }
            observer.before(number, operation, path);
        }
        final StorageException.Kind kind = faults.decide(number, operation, path);
        return kind == null ? null : new StorageException(kind, path, operation + ": injected failure at operation " + number);
    }

    private void checkPower() {
        if (operations > powerLossAt) {
            throw new SimulatedCrash(operations);
        }
    }

    // ---------------------------------------------------------------- internals

    private SimulatedStorageIo newDiskAfterCrash() {
        final SimulatedStorageIo after = new SimulatedStorageIo(operations, pool);
        after.capacityBytes = capacityBytes;
        after.idRandom = idRandom;
        after.mount = mount;
        after.mountCapacityBytes = mountCapacityBytes;
        after.bootCount = bootCount;
        after.linksSupported = linksSupported;
        after.countsOpenFiles = countsOpenFiles;
        after.damageRunBytes = damageRunBytes;
        return after;
    }

    private void takeStateFrom(final SimulatedStorageIo other) {
        close();
        tree = other.tree;
        locks = new HashMap<>();
        sharedLocks.clear();
        bootCount = other.bootCount;
        powerLossAt = NEVER;
        openFiles.clear();
        openRegions = 0;
    }

    private void writeBack() {
        for (final Path path : files()) {
            tree.file(path).content().writeBack(random, 1 + random.nextInt(3), 0, Long.MAX_VALUE);
        }
        if (random.nextBoolean()) {
            tree.commitPrefix(random);
        }
    }
}
