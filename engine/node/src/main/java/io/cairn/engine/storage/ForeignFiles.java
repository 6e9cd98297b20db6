package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.LogFormat;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.ReadRetry;
import io.cairn.wal.lock.LockFile;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;

import static io.cairn.engine.storage.NodeStorage.countersFile;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

/**
 * Refuses to open a node that would change a file which Cairn did not create, or start among the files of another storage engine. Other files may
 * share a node's directories. It runs before anything is created.
 *
 * <p>A file that has one of a node's names is judged by its first bytes. In a new directory it must be what an interrupted start or a restore leaves.
 * In an existing store it may also be damaged, which the code that reads it handles, so there only text without Cairn's signature counts as foreign,
 * and a file that is much longer than Cairn's. Segments and snapshots need no check, because nothing else has names like theirs.
 */
public final class ForeignFiles {
    private static final int HEAD_BYTES = 8192;
    private static final String TEMPORARY = ".tmp";
    private static final Pattern TEXT = Pattern.compile("[^\\x00-\\x08\\x0E-\\x1F\\x7F]+");
    private static final Pattern CHECKED_LINE = Pattern.compile("cairn-[^\n]*\n?|[^\n]* crc=[0-9a-f]{8}\n?");
    /** The file that identifies the directory of each other engine. */
    private static final Map<String, String> OTHER_ENGINES = Map.of(
        "data.mdb", "LMDB", "member/snap", "etcd", "PG_VERSION", "PostgreSQL", "ibdata1", "MySQL", "WiredTiger", "WiredTiger",
        "KEYREGISTRY", "Badger", "je.lck", "Berkeley DB", "meta.properties", "Kafka");

    private final NodeSettings settings;
    private final StorageIo io;
    private final Path dir;
    private final boolean isStore;

    private ForeignFiles(final NodeSettings settings) {
        this.settings = settings;
        io = settings.storageIo();
        dir = settings.dataDirectory();
        final Path machine = dir.resolve(MachineIdentity.FILE_NAME);
        isStore = Files.isRegularFile(machine) && CHECKED_LINE.matcher(head(machine)).matches() ||
            WriteAheadLog.isFormatted(io, dir.resolve(NodeStorage.WAL_DIRECTORY));
    }

    /** @throws EngineException if a file is in the way, or a directory is a backup. A simulated disk holds no files of others. */
    static void check(final NodeSettings settings) {
        BackupDirectory.checkNotUsedBy(settings);
        if (settings.storageIo().isSystem() && !areDirectoriesEmpty(settings)) {
            new ForeignFiles(settings).check();
        }
    }

    /** Returns true if every directory of the node is missing or empty, so that there is nothing to check. */
    private static boolean areDirectoriesEmpty(final NodeSettings settings) {
        for (final Path place : List.of(settings.dataDirectory(), NodeStorage.walDirectory(settings), NodeStorage.snapshotDirectory(settings))) {
            final String[] names = place.toFile().list();
            if (names == null ? place.toFile().exists() : names.length > 0) {
                return false;
            }
        }
        return !countersFile(settings).toFile().exists();
    }

    /** Refuses to replace another program's file with a {@link CheckedLine}, in a real directory that holds nothing of Cairn's yet. */
    public static void checkNewLine(final Path file) {
        if (Files.isRegularFile(file) && !CHECKED_LINE.matcher(head(file)).matches()) {
            throw collision(file);
        }
    }

    private void check() {
        final Path wal = NodeStorage.walDirectory(settings);
        checkNoLogStore(wal);
        if (!isStore) {
            List.of(dir, NodeStorage.snapshotDirectory(settings)).forEach(this::checkNoLogStore);
            List.of(dir, wal, NodeStorage.snapshotDirectory(settings)).forEach(ForeignFiles::checkEngine);
            checkLock(dir);
            List.of(History.FILE_NAME, "diverged").forEach(this::checkLine);
        }
        List.of(MachineIdentity.FILE_NAME, LogLocation.FILE_NAME).forEach(this::checkLine);
        checkReplaced(ClockFile.FILE_NAME, head -> head.startsWith("CAIRNCLK") && head.length() <= ClockFile.LENGTH, "CAIRNCLK");
        checkScratch(dir.resolve("outcomes/current.tmp"), head -> !isText(head));
        if (settings.member()) {
            List.of("proof", "tls", "tls-members").forEach(this::checkLine);
            checkReplaced(BootstrapFile.FILE_NAME, head -> head.startsWith("CAIRNFND"), "CAIRNFND");
        }
        checkReplaced("install.intent", head -> head.startsWith("CNCRIENT"), "CNCRIENT");
        if (!WriteAheadLog.isFormatted(io, wal)) {
            checkLock(wal);
            List.of("stable", "identity.tmp").forEach(name -> checkScratch(wal.resolve(name), head -> !isText(head)));
        }
        final Path counters = countersFile(settings);
        if (settings.backgroundThreads()) {
            checkScratch(counters, head -> isOwnCountersFile(counters, head));
        }
    }

    private boolean isOwnCountersFile(final Path counters, final String head) {
        // The signature is written last, into a file of zeros.
        if (head.startsWith("CRNCTRS1") || head.startsWith("\0".repeat(Long.BYTES))) {
            return true;
        }
        return isStore && dir.equals(counters.getParent()) && !isText(head);
    }

    /** A LogStore has the format of a node's log, so a node would append to it, and delete its entries after a snapshot. */
    private void checkNoLogStore(final Path place) {
        if (LogFormat.isLogStore(io, place)) {
            throw new EngineException(place + ": this directory holds a LogStore, not the files of an engine; choose another directory");
        }
    }

    private static void checkEngine(final Path place) {
        final Path current = place.resolve("CURRENT");
        final String engine = Files.isRegularFile(current) && head(current).startsWith("MANIFEST-") ? "RocksDB or LevelDB" :
            OTHER_ENGINES.keySet().stream().filter(name -> Files.exists(place.resolve(name))).sorted().map(OTHER_ENGINES::get).findFirst()
                .orElse(null);
        if (engine != null) {
            throw new EngineException(place + ": this directory holds the data of " + engine + ", which Cairn cannot read; choose another directory");
        }
    }

    /**
     * An empty lock file is taken for the remains of a crash, unless the directory has other files and no log. A locked file is not read, because
     * that could release this process's lock; taking the lock reports it.
     */
    private void checkLock(final Path place) {
        final Path lock = place.resolve(MappedStorageIo.LOCK_FILE_NAME);
        if (Files.isDirectory(lock)) {
            throw collision(lock);
        }
        if (Files.isRegularFile(lock) && io.lockHolder(place) == null) {
            final String head = head(lock);
            final List<String> names = io.list(place);
            final boolean isAmongOthers = !names.contains(NodeStorage.WAL_DIRECTORY) && !names.contains("stable") &&
                names.stream().anyMatch(name -> !name.equals(MappedStorageIo.LOCK_FILE_NAME) && !name.startsWith(".") && !"lost+found".equals(name));
            if (LockFile.isForeignText(head) || head.isEmpty() && isAmongOthers) {
                throw collision(lock);
            }
        }
    }

    private void checkLine(final String name) {
        checkReplaced(name, head -> CHECKED_LINE.matcher(head).matches(), "cairn-");
    }

    /** Checks a small file that is replaced by renaming a temporary one, and that temporary file. */
    private void checkReplaced(final String name, final Predicate<String> isOwn, final String signature) {
        final Path file = dir.resolve(name);
        if (Files.isDirectory(file) ? !isStore : Files.isRegularFile(file) && !isOwnOrDamaged(head(file), isOwn, signature)) {
            throw collision(file);
        }
        checkScratch(dir.resolve(name + TEMPORARY), head -> signature.startsWith(head) || isOwnOrDamaged(head, isOwn, signature));
    }

    private boolean isOwnOrDamaged(final String head, final Predicate<String> isOwn, final String signature) {
        if (isOwn.test(head)) {
            return true;
        }
        final boolean isTruncated = signature.startsWith(head);
        final boolean isShortBinary = !isText(head) && head.length() < HEAD_BYTES;
        return isStore && (isTruncated || isShortBinary);
    }

    /** Checks a file that a crash may leave empty or filled with zeros. */
    private static void checkScratch(final Path file, final Predicate<String> isOwn) {
        if (Files.isRegularFile(file)) {
            final String head = head(file);
            if (!head.chars().allMatch(c -> c == 0) && !isOwn.test(head)) {
                throw collision(file);
            }
        }
    }

    private static boolean isText(final String head) {
        return TEXT.matcher(head).matches();
    }

    /** Returns the first bytes of a file, one character each. A file of a store that has a bad sector counts as empty, so as damaged. */
    private static String head(final Path file) {
        final StorageIo files = new MappedStorageIo();
        try (StorageFile opened = files.open(file, OpenMode.READ)) {
            final ByteBuffer bytes = ByteBuffer.allocate(HEAD_BYTES);
            opened.read(0, bytes);
            return new String(bytes.array(), 0, bytes.position(), ISO_8859_1);
        } catch (final StorageException ex) {
            // A running node may have renamed the file.
            final boolean isGone = ex.kind() == StorageException.Kind.NOT_FOUND;
            if (isGone || ReadRetry.startsOnBadSector(files, file, file.resolveSibling(MachineIdentity.FILE_NAME))) {
                return "";
            }
            throw ex;
        }
    }

    private static EngineException collision(final Path file) {
        return new EngineException(file + ": Cairn needs this name, and the file there is not Cairn's or is damaged; move it, or choose another " +
            "directory");
    }
}
