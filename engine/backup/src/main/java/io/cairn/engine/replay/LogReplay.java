package io.cairn.engine.replay;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.node.backup.BackupLock;
import io.cairn.engine.node.backup.restore.BackupLog;
import io.cairn.engine.pipeline.applier.EntryApplication;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.BootstrapFile;
import io.cairn.engine.storage.CacheSize;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.MachineVersions;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.engine.storage.StoreDirectories;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.salvage.Losses;
import io.cairn.fsm.salvage.PartialState;
import io.cairn.fsm.session.SessionTable;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.LogReader;
import io.cairn.wal.WalException;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.ProcessDirectoryLock;
import io.cairn.wal.layout.EntryReader;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.CloseHelper;
import org.agrona.collections.MutableLong;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;

/**
 * Replays a stored log offline. It starts from a snapshot or an empty state, and applies each later entry as a running node would, including sessions
 * and expiry. The digest of the state is available after any entry. Use it to check that a state machine is deterministic, or that two
 * implementations agree.
 *
 * <p>The replay only reads the directory, and takes no lock. It refuses a directory that a running process has open. It treats damage as a node
 * does: it refuses the same logs and gives the same {@link #warnings()}. When it meets a damaged page, it rebuilds the state from an older snapshot,
 * in a new state machine.
 *
 * <p>The directory may also be a backup, even one that is being written. The replay then ends where a restore would, and refuses what it refuses.
 * Nothing is pruned from the backup until the replay is closed.
 *
 * <p>A single node commits every entry in its log. A cluster member does not store its commit index, so only the entries covered by a snapshot are
 * known to be committed ({@link #committedIndex()}). In rare cases, later entries are replaced when the member restarts.
 *
 * <p>Use it from one thread; any thread may close it. The position remains available after closing. Errors are reported as {@link EngineException},
 * or as the exceptions of the log and snapshots.
 */
public final class LogReplay implements AutoCloseable {
    /** The name that {@code EngineContext} gives the built-in state machine. */
    private static final String KEY_VALUE = "key-value";
    /** An entry is large if it changes more than this, or than this fraction of the cache. */
    private static final long LARGE_ENTRY_BYTES = 1 << 20;
    private static final int LARGE_ENTRY_DIVISOR = 16;

    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final EntryApplication application = new EntryApplication();
    private final Reply reply = new Reply();
    private final StorageIo storageIo;
    private final Path dataDirectory;
    private final boolean isSalvaging;
    private final boolean isBackup;
    private final boolean allowsLostPages;
    private final boolean allowsWriter;
    /** The checks of the directory that a salvage has passed over. */
    private final List<String> doubts = new ArrayList<>();
    /** Null unless the state lacks pages. */
    private DamagedStart damaged;
    private long to;
    private String machineName;
    private Supplier<StateMachine> supplier;
    private Path walDirectory;
    private int pageSize;
    private long newestSnapshotIndex;
    private EntryReader reader;
    private SnapshotArchive archive;
    private ReplayStart origin;
    private SnapshotManifest start;
    private Tables tables;
    private ReadViews views;
    private SessionTable sessions;
    private StateMachine machine;
    private StateSum sum;
    private UnsafeBuffer answer;
    private long applied;
    private long frozenIndex = -1;
    private long term;
    /** The chain checksum of the log up to the entry {@link #applied}. */
    private int chain;
    private long timestampMs;
    private long commandCount;
    /** What large entries have added to the changed pages. */
    private long largeEntriesBytes;
    /** True while the state is not that of the entry {@link #applied}, and for good if an entry or a rebuild has failed. */
    private boolean isIncomplete;
    private boolean isClosed;

    private LogReplay(final LogReplayContext context) {
        storageIo = context.storageIo();
        dataDirectory = context.dataDirectory();
        to = context.to();
        isSalvaging = context.isSalvaging();
        allowsLostPages = context.allowsLostPages();
        allowsWriter = context.allowsWriter();
        isBackup = BackupDirectory.isBackup(storageIo, dataDirectory);
    }

    /** Opens the directory and loads the starting state. The replay is positioned before the first entry to apply. */
    public static LogReplay open(final LogReplayContext context) {
        final LogReplay replay = new LogReplay(context);
        try {
            replay.openAll(context);
            return replay;
        } catch (final Throwable ex) {
            CloseHelper.quietCloseAll(replay.open);
            throw ex;
        }
    }

    private void openAll(final LogReplayContext context) {
        checkStillUnused();
        final EffectiveConfiguration configuration = context.configuration();
        final Path named = configuration.directory(ConfigKeys.WAL_DIR, dataDirectory.resolve(NodeStorage.WAL_DIRECTORY));
        walDirectory = storageIo.exists(named) ? named : dataDirectory;
        final Path snapshots =
            isBackup ? dataDirectory : configuration.directory(ConfigKeys.SNAPSHOT_DIR, dataDirectory.resolve(NodeStorage.SNAPSHOT_DIRECTORY));
        if (!isBackup) {
            checkDirectories(new StoreDirectories(storageIo, dataDirectory, walDirectory, snapshots));
        }
        reader = isBackup ? openBackup() : openLog();
        open.push(reader);
        open.push(this::closeState);
        archive = new SnapshotArchive(new SnapshotContext().dir(snapshots).storageIo(storageIo).conclude());
        supplier = supplierFor(context);
        pageSize = pageSize(configuration);
        newestSnapshotIndex = archive.list().stream().mapToLong(SnapshotManifest::index).max().orElse(0);
        origin = new ReplayStart(archive, walDirectory, reader.firstIndex(), CacheSize.of(configuration, storageIo));
        sum = new StateSum(KEY_VALUE.equals(machineName));
        answer = RingMemory.allocate((int)configuration.sizeBytes(ConfigKeys.REPLY_RING_SIZE) / 8, ConfigKeys.REPLY_RING_SIZE.name(), false);
        if (salvagesPages()) {
            // What is lost must be known before the first row is exported.
            archive.newestVerified();
        }
        while (!attempt(() -> startAt(context.from(), to))) {
            // Each failed attempt rejects a snapshot, so the loop ends.
        }
        isIncomplete = false;
    }

    private boolean salvagesPages() {
        return isSalvaging && allowsLostPages;
    }

    private void checkDirectories(final StoreDirectories directories) {
        try {
            directories.check();
        } catch (final EngineException | WalException | StorageException refusal) {
            if (!isSalvaging || directories.areMarksIntact()) {
                throw refusal;
            }
            if (!(refusal instanceof StorageException)) {
                directories.checkLogIsCurrent();
            }
            doubts.add(refusal.getMessage());
        }
    }

    private EntryReader openLog() {
        if (allowsWriter) {
            return new LogReader(storageIo, walDirectory).besideWriter();
        }
        final boolean hasLogDirectory = !walDirectory.equals(dataDirectory);
        return isSalvaging && hasLogDirectory ? LogReader.forSalvage(storageIo, walDirectory) :
            new LogReader(storageIo, walDirectory).salvage(isSalvaging);
    }

    private void startAt(final long from, final long indexMax) {
        final LoadedSnapshot loaded;
        try {
            loaded = origin.load(from, indexMax);
        } catch (final EngineException gap) {
            if (!allowsLostPages || !startFromDamaged(indexMax, isSalvaging && tables == null)) {
                throw gap;
            }
            return;
        }
        startFrom(loaded);
    }

    /** @param takesAny true to accept a snapshot that the log cannot be applied to, and to search for the pages below lost branches. */
    private boolean startFromDamaged(final long indexMax, final boolean takesAny) {
        damaged = takesAny ? DamagedStart.forSalvage(archive, reader.firstIndex(), indexMax) :
            DamagedStart.continued(archive, reader.firstIndex(), indexMax);
        if (damaged != null) {
            open.push(damaged.trees());
            if (takesAny) {
                damaged.trees().adoptOrphans(ReadViews.partialTableRules());
            }
            final Tables overlay = new Tables(origin.newArena(damaged.manifest().pages().pageSize()));
            startFrom(new LoadedSnapshot(damaged.manifest(), overlay, SnapshotSource.EMPTY, 0));
        }
        return damaged != null;
    }

    /** If a damaged log has ended before a damaged snapshot, a salvage goes on from that snapshot. */
    private boolean skipToDamaged() {
        final boolean isBehind = salvagesPages() && damaged == null &&
            DamagedStart.candidates(archive, to).stream().anyMatch(manifest -> manifest.index() > applied);
        final boolean hasSkipped = isBehind && startFromDamaged(to, true);
        isIncomplete = false;
        return hasSkipped;
    }

    private EntryReader openBackup() {
        open.push(BackupLock.forReader(storageIo, dataDirectory));
        final BackupLog log = new BackupLog(storageIo, dataDirectory, to);
        walDirectory = dataDirectory;
        to = log.lastIndex();
        return log;
    }

    /** Replaces the state with that of a snapshot, or with an empty one if it is null, and positions the log after it. */
    private void startFrom(final LoadedSnapshot loaded) {
        isIncomplete = true;
        closeState();
        start = loaded == null ? null : loaded.manifest();
        tables = loaded == null ? new Tables(origin.newArena(pageSize)) : loaded.tables();
        applied = start == null ? 0 : start.index();
        chain = start == null ? 0 : start.walChain();
        term = start == null ? 0 : start.term();
        timestampMs = start == null ? 0 : start.timestampMs();
        frozenIndex = -1;
        largeEntriesBytes = 0;
        if (isContinued()) {
            seek();
        }
        views = new ReadViews(tables);
        if (damaged != null) {
            final StateMachine partial = views.partialMachine(damaged.trees());
            supplier = () -> partial;
        }
        sessions = new SessionTable(tables);
        openMachine(loaded == null ? SnapshotSource.EMPTY : loaded.source());
        application.useState(machine, sessions, tables.arena());
    }

    private boolean isContinued() {
        return damaged == null || damaged.isContinued();
    }

    private void closeState() {
        CloseHelper.closeAll(machine, tables == null ? null : tables.arena());
        machine = null;
    }

    /** Runs an action on the state. Returns false if it has met a damaged page, even one that the machine ignored; that snapshot is then rejected. */
    private boolean attempt(final Runnable action) {
        try {
            action.run();
        } catch (final RuntimeException ex) {
            if (tables == null || !archive.rejectDamaged(tables.arena())) {
                throw ex;
            }
            return false;
        }
        return !archive.rejectDamaged(tables.arena());
    }

    /** Brings a state from an older snapshot to the last applied entry. If there is no such snapshot, the present state stays. */
    private void rebuild() {
        final long lastIndex = applied;
        final int lastChain = chain;
        final long count = commandCount;
        while (!attempt(() -> catchUp(lastIndex))) {
            // Each failed attempt rejects a snapshot, so the loop ends.
        }
        if (chain != lastChain) {
            throw new EngineException(dataDirectory + ": a page is damaged, and the directory now holds another history; open it again");
        }
        commandCount = count;
        isIncomplete = false;
    }

    private void catchUp(final long lastIndex) {
        startAt(LogReplayContext.FROM_LATEST, lastIndex);
        while (applied < lastIndex) {
            if (!reader.next() || exceedsCache()) {
                throw new EngineException(archive.findings().get(0) + "; the state cannot be rebuilt from an older snapshot: " +
                    (reader.end() != null ? reader.end() : "the log after it changes too many pages; raise state.cache.size"));
            }
            apply();
        }
    }

    private Supplier<StateMachine> supplierFor(final LogReplayContext context) {
        machineName = isSalvaging ? MachineIdentity.nameIfIntact(storageIo, dataDirectory) : MachineIdentity.nameOf(storageIo, dataDirectory);
        if (machineName == null) {
            machineName = archive.list().isEmpty() ? KEY_VALUE : archive.list().get(0).machineName();
        }
        if (context.stateMachine() != null) {
            return context.stateMachine();
        }
        if (!KEY_VALUE.equals(machineName)) {
            throw new EngineException(
                "the directory " + dataDirectory + " belongs to the state machine '" + machineName + "', which is not built in: name its class");
        }
        return KeyValueStateMachine::new;
    }

    /** Uses the snapshots' page size if there is one, because the page size determines the maximum key length, and so which commands are rejected. */
    private int pageSize(final EffectiveConfiguration configuration) {
        return archive.list().stream().filter(manifest -> manifest.index() > 0).map(manifest -> manifest.pages().pageSize()).findFirst()
            .orElse((int)configuration.sizeBytes(ConfigKeys.STATE_PAGE_SIZE));
    }

    private void seek() {
        reader.seek(applied + 1);
        if (reader.index() < applied && !isSalvaging) {
            throw new EngineException(walDirectory + ": the log ends at entry " + reader.index() + ", before the snapshot at entry " + applied);
        }
        // The chain checksum covers the term.
        if (applied > 0 && reader.index() == applied && reader.end() == null && reader.chain() != start.walChain()) {
            throw new EngineException(
                walDirectory + ": the log does not continue the snapshot " + start.name() + ": they are not of the same history");
        }
    }

    private void openMachine(final SnapshotSource source) {
        try {
            machine = supplier.get();
            MachineVersions.check(machine, sessions.machineVersion(), "the snapshot at entry " + applied + " has state machine");
            machine.open(new StateMachineContext().tables(tables).machineVersion(sessions.machineVersion()).conclude());
            machine.restore(source);
        } catch (final MachineVersions.TooOldException ex) {
            throw ex;
        } catch (final RuntimeException | LinkageError ex) {
            throw new EngineException(
                (start == null ? "the state machine could not be opened: " : "the state machine could not be restored from the snapshot " +
                    start.name() + ": ") + describe(ex), ex);
        }
    }

    private static String describe(final Throwable ex) {
        return ex.getClass().getSimpleName() + (ex.getMessage() == null ? "" : ": " + ex.getMessage());
    }

    /**
     * Applies the next entry.
     *
     * @return false if there are no more entries.
     * @throws EngineException if the state machine throws.
     */
    public synchronized boolean next() {
        checkOpen();
        final long index = applied + 1;
        while (applied < index) {
            if (applied >= to || !isContinued() || !reader.next()) {
                return skipToDamaged();
            }
            isIncomplete = true;
            if (!attempt(this::apply)) {
                rebuild();
            }
            isIncomplete = false;
        }
        return true;
    }

    private void apply() {
        final long index = reader.index();
        final int type = reader.type();
        timestampMs = reader.timestampMs();
        term = reader.term();
        reply.wrap(answer, 0, answer.capacity());
        final PageCache cache = origin.cache();
        final long dirtyBefore = cache.dirtyBytes();
        final long changedBefore = cache.changedBytes(tables.arena());
        try {
            // Only within a batch are pages spilled.
            tables.arena().memory().beginBatch();
            application.expireSessions(timestampMs, type, reader.flags(), reader.payload(), 0, reader.payload().capacity());
            application.apply(type, reader.flags(), index, term, timestampMs, reader.payload(), 0, reader.payload().capacity(), reply);
        } catch (final MachineVersions.TooOldException ex) {
            throw ex;
        } catch (final RuntimeException | LinkageError ex) {
            throw new EngineException("the state machine did not apply entry " + index + ": " + describe(ex), ex);
        } finally {
            tables.arena().memory().endBatch();
        }
        if (cache.changedBytes(tables.arena()) - changedBefore > Math.min(LARGE_ENTRY_BYTES, cache.capacityBytes() / LARGE_ENTRY_DIVISOR)) {
            largeEntriesBytes += Math.max(0, cache.dirtyBytes() - dirtyBefore);
        }
        applied = index;
        chain = reader.chain();
        commandCount += type == RecordDescriptor.COMMAND ? 1 : 0;
    }

    /** Returns the digest of the state as of {@link #index()}. */
    public synchronized long digest() {
        checkOpen();
        try {
            final MutableLong digest = new MutableLong();
            while (!attempt(() -> digest.set(sumInBatch()))) {
                rebuild();
            }
            return digest.get();
        } catch (final RuntimeException ex) {
            throw new EngineException("no digest of the state at entry " + applied + ": " + describe(ex), ex);
        }
    }

    /** The digest brings back every spilled page, so others must be spilled meanwhile. */
    private long sumInBatch() {
        try {
            tables.arena().memory().beginBatch();
            return sum.of(views, machine, applied, timestampMs);
        } finally {
            tables.arena().memory().endBatch();
        }
    }

    /**
     * Returns a view of the tables as of {@link #index()}, which the caller must close. Any thread may call this. If a view throws a
     * {@link DamagedPageException}, call this again: it rebuilds the state first, or throws if it cannot.
     *
     * @param logTimeMs keys that have expired by this time, or by that of the last entry, are absent.
     */
    public synchronized ReadView readView(final long logTimeMs) {
        checkOpen();
        while (!attempt(() -> freeze(logTimeMs))) {
            rebuild();
        }
        return views.open(logTimeMs);
    }

    /** Freezes the state if it has changed, and opens a first view, which reads the list of tables. */
    private void freeze(final long logTimeMs) {
        if (frozenIndex != applied) {
            views.freeze(applied, timestampMs);
            frozenIndex = applied;
            views.open(logTimeMs).close();
        }
    }

    /** Returns true once the changed pages fill three quarters of {@code state.cache.size}. They cannot be evicted, so going on exceeds that size. */
    public boolean isCacheFull() {
        return origin.cache().dirtyRoomAloneBytes() <= 0;
    }

    /**
     * Like {@link #isCacheFull}, but leaves out large entries, as the cache of a node grows for them too. They must fit in memory, because a
     * read that brings pages back from the spill file could exhaust it.
     *
     * @hidden
     */
    public boolean exceedsCache() {
        return isCacheFull() && (origin.cache().dirtyRoomAloneBytes() + largeEntriesBytes <= 0 || origin.cache().spilledBytes() > 0);
    }

    /** Throws if a process has opened the directory since the replay began. Every record is verified, but that process may have changed the log. */
    public void checkStillUnused() {
        if (!storageIo.exists(dataDirectory)) {
            throw new EngineException("no directory " + dataDirectory + "; name a data directory");
        }
        RestoreMarker.check(storageIo, dataDirectory);
        final String holder = isBackup || allowsWriter ? null : storageIo.lockHolder(dataDirectory);
        if (holder != null) {
            throw new EngineException("the directory " + dataDirectory + " is " + ProcessDirectoryLock.describeUse(dataDirectory, holder) +
                ", or replay a copy of a stopped one's");
        }
    }

    /** Returns the index of the last applied entry. */
    public long index() {
        return applied;
    }

    /** Returns the term of the last applied entry. */
    public long term() {
        return term;
    }

    /** Returns the number of commands applied so far. */
    public long commandCount() {
        return commandCount;
    }

    /** Returns the snapshot that the replay started from, or null if it started from an empty state. */
    public SnapshotManifest start() {
        return start;
    }

    /** Returns the damage found in snapshots so far. */
    public List<SnapshotFinding> findings() {
        return archive.findings();
    }

    /** Returns what a node would warn of when it opens the directory, as far as it has been read, and what a salvage has lost; one line each. */
    public synchronized List<String> warnings() {
        final List<String> warnings = new ArrayList<>(doubts);
        warnings.addAll(reader.warnings());
        if (endsBeforeSnapshot()) {
            warnings.add("the log ends before the snapshot " + start.name() + ": entries from " + (start.index() + 1) + " on may be missing");
        }
        archive.findings().forEach(finding -> warnings.add(finding.toString()));
        archive.repairs().forEach(finding -> warnings.add(finding + "; check the disk, and run cairn compact or cairn backup --repair"));
        warnings.addAll(damaged == null ? List.of() : damaged.warnings());
        return warnings;
    }

    /**
     * Returns true if a repair has added to the {@link #warnings()} since the last call. Any thread may call this.
     *
     * @hidden
     */
    public boolean takeNewRepairs() {
        return archive.takeNewRepairs();
    }

    /**
     * Returns what is unknown because of lost pages. Call it once, after the last entry. It reads all rows if there are such pages.
     *
     * @hidden
     */
    public synchronized Losses findLosses() {
        final Losses losses = machine instanceof PartialState partial ? partial.losses() : Losses.NONE;
        if (isContinued()) {
            return losses;
        }
        reader.seek(reader.firstIndex());
        long lastIndex = reader.floor();
        while (reader.next()) {
            lastIndex = Math.max(lastIndex, reader.index());
        }
        return new Losses(losses.keys(), lastIndex > applied ? List.of(new Losses.Entries(applied + 1, lastIndex)) : List.of());
    }

    private boolean endsBeforeSnapshot() {
        return start != null && isContinued() && reader.index() < start.index();
    }

    /** Returns true if acknowledged writes may have followed the end of this replay, because of damage that {@link #warnings()} names. */
    public synchronized boolean isSalvaged() {
        return reader.mayLackEntries() || endsBeforeSnapshot() || !isContinued() || !doubts.isEmpty();
    }

    /**
     * Returns true if the state lacks pages; see {@link LogReplayContext#allowLostPages}.
     *
     * @hidden
     */
    public synchronized boolean hasLostPages() {
        return damaged != null;
    }

    /**
     * Closes deleted snapshot files if their volume needs the space. Returns true while the state holds any file. Any thread may call this.
     *
     * @hidden
     */
    public boolean releaseFilesIfNeeded() {
        archive.releaseFilesIfNeeded();
        return archive.holdsFiles();
    }

    /**
     * Returns true if {@link #releaseFilesIfNeeded} has closed a file.
     *
     * @hidden
     */
    public boolean hasReleasedFiles() {
        return archive.hasReleasedFiles();
    }

    /** Returns the name of the state machine that the directory belongs to. */
    public String machineName() {
        return machineName;
    }

    /** Returns the index of the first entry in the log. */
    public long firstIndex() {
        return reader.firstIndex();
    }

    /** Returns the durable index: the highest index known to have been fsynced. */
    public long floor() {
        return reader.floor();
    }

    /** Returns true if the log was closed cleanly. */
    public boolean isClosedInOrder() {
        return reader.isClosedInOrder();
    }

    /** Returns true if the directory belongs to a cluster member. */
    public boolean isMember() {
        return storageIo.exists(dataDirectory.resolve(BootstrapFile.FILE_NAME));
    }

    /** Returns the last index known to be committed; {@link Long#MAX_VALUE} for a single node, which commits its entire log. */
    public long committedIndex() {
        return isMember() ? newestSnapshotIndex : Long.MAX_VALUE;
    }

    /** Returns why reading stopped: an empty string at the normal end of the log, or null if the end has not been reached. */
    public String end() {
        return reader.end();
    }

    private void checkOpen() {
        if (isClosed) {
            throw new EngineException("the replay is closed");
        }
        if (isIncomplete) {
            throw new EngineException(dataDirectory + ": the replay has failed, and its state is incomplete; open it again");
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        CloseHelper.closeAll(open);
        open.clear();
    }
}
