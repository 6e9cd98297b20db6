package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ForceChoice;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.LoadedSnapshot;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.RestoreReport;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.ForceMethod;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.DeferredSyncIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;

/**
 * A node's open storage: the lock on its data directory, the log, the snapshots, and the state restored from the newest intact snapshot. The pipeline
 * applies the entries after that snapshot.
 *
 * <p>If opening fails, an {@link EngineException} states the problem, its location and the remedy in one line. Nothing is then left open or locked,
 * and no stored data is lost.
 */
public final class NodeStorage implements AutoCloseable {
    /** Enough to recycle the log of one snapshot cycle at the default sizes. Each spare holds a file descriptor and a mapping. */
    private static final int SPARE_SEGMENTS_MAX = 96;
    /** A single node's limit from here on is meant for rare commits. Its segments then start as short as with the default limit. */
    private static final int RARE_RECORD_BYTES = 2 << 20;
    private static final int USUAL_RECORD_BYTES = 1 << 20;
    /** The default name of the log's directory within the data directory. */
    public static final String WAL_DIRECTORY = "wal";
    /** The default name of the snapshot directory within the data directory. */
    public static final String SNAPSHOT_DIRECTORY = "snapshots";

    private final NodeSettings settings;
    private final EffectiveConfiguration configuration;
    private final StorageIo storageIo;
    /** For the small files that a start writes, which share one fsync of the data directory. */
    private final DeferredSyncIo startIo;
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final NodeRecovery recovery;
    private WriteAheadLog log;
    private SnapshotStore snapshots;
    private final GradualRemoval snapshotRemoval;
    private final StateFactory states;
    /** The state in use. Set before the agents start, and replaced by {@link #adopt} when a snapshot is installed. */
    private final AtomicReference<NodeState> state = new AtomicReference<>();
    private LogLocation logLocation;
    private SnapshotLocation snapshotLocation;
    private LogCursor applierCursor;
    /** Runs at the close, while the data directory is still locked. */
    private Runnable afterLogClosed = () -> { };
    private long appliedIndex;
    private long singleHistoryId;
    private int singleFeatureLevel;

    private NodeStorage(final NodeSettings settings, final List<String> earlierDamage) {
        this.settings = settings;
        this.configuration = settings.configuration();
        this.storageIo = settings.storageIo();
        this.startIo = new DeferredSyncIo(storageIo, true);
        this.states = new StateFactory(settings);
        snapshotRemoval = new GradualRemoval(storageIo, snapshotDirectory(settings));
        resources.push(snapshotRemoval);
        recovery = new NodeRecovery(settings, states, snapshotRemoval, state, resources::push, earlierDamage);
    }

    /** Opens and recovers a data directory, or formats it if it is empty. */
    public static NodeStorage open(final NodeSettings settings) {
        ForeignFiles.check(settings);
        StoreDirectories.of(settings).checkMounts();
        final MountGuard guard = new MountGuard(settings);
        final NodeSettings guarded = settings.storageIo() instanceof MappedStorageIo io ? settings.withStorageIo(io.guardedBy(guard)) : settings;
        final List<String> damage = new ArrayList<>();
        final List<String> notes = new ArrayList<>();
        NodeRecovery previous = null;
        for (boolean isFirst = true; ; isFirst = false) {
            final NodeStorage storage = new NodeStorage(guarded, damage);
            storage.recovery.continueAfter(previous);
            previous = storage.recovery;
            try {
                final List<String> takenBack = storage.openFiles(isFirst);
                if (takenBack.isEmpty()) {
                    storage.openState();
                    guard.acceptRemountIf(() -> storage.snapshotLocation.hasOwnFiles(settings.storageIo(), storage.snapshots.newestIndex()));
                    notes.forEach(storage::warn);
                    return storage;
                }
                takenBack.forEach(name -> notes.add("the snapshot " + name + " had been set aside as damaged; it is intact and was taken back"));
            } catch (final Throwable ex) {
                try (storage) {
                    // Each retry but the last sets another snapshot aside, so the loop terminates.
                    if (!(ex instanceof RuntimeException) || !storage.recovery.quarantineDamagedSnapshot(damage)) {
                        throw ex;
                    }
                }
            }
            notes.addAll(storage.recovery.logWarnings());
            storage.close();
        }
    }

    /**
     * Locks and checks the data directory, and opens the log and the snapshot store. Returns the names of reinstated snapshots; if there are any, the
     * files must be opened again.
     */
    private List<String> openFiles(final boolean mayTakeBack) {
        final Path dir = settings.dataDirectory();
        storageIo.createDirectories(dir);
        final DirectoryLock lock = storageIo.lock(dir);
        resources.push(lock);
        resources.push(() -> afterLogClosed.run());
        // An existing data directory may have copy-on-write disabled as a whole, and with it the checksums of Btrfs.
        storageIo.copyOnWrite(snapshotDirectory().startsWith(dir) ? List.of(dir, snapshotDirectory()) : List.of(dir));
        RestoreMarker.check(storageIo, dir);
        new DivergedMarker(storageIo, dir).check();
        MachineIdentity.check(storageIo, dir, settings.stateMachineName());
        bootstrapFile().refuseNewer();
        singleHistoryId = settings.member() ? 0 : History.read(storageIo, dir);
        logLocation = new LogLocation(startIo, dir, walDirectory(settings));
        logLocation.check(snapshotDirectory(), settings.member());
        StoreDirectories.of(settings).check();
        UnsyncedCopy.sync(settings);
        PageRoom.deleteLeftover(settings);
        return recovery.open(mayTakeBack);
    }

    private void openState() {
        final Path dir = settings.dataDirectory();
        recovery.restore();
        log = recovery.log();
        snapshots = recovery.snapshots();
        appliedIndex = state().index();
        if (!state().hasLostPages()) {
            openMachine();
        }
        positionCursor();
        // These files need not be durable in any order, only before the first append.
        MachineIdentity.claim(startIo, dir, settings.stateMachineName());
        StoreDirectories.of(settings).bind(startIo::flush);
        snapshotLocation = new SnapshotLocation(settings);
        singleFeatureLevel = logLocation.recordLocation(log.clusterId(), settings.member() ? FeatureLevel.BASE : FeatureLevel.CURRENT);
        afterLogClosed = LogSerial.recordStart(storageIo, startIo, dir, walDirectory(settings), log);
        // Also if nothing was renamed, because a killed start may have done so.
        startIo.forceDirectory(dir);
        startIo.flush();
        if (singleHistoryId == 0) {
            singleHistoryId = state().manifest() == null ? log.clusterId() : History.of(state().manifest());
        }
    }

    /** Returns the {@link History} id of a single node. A member uses its cluster id instead. */
    public long singleHistoryId() {
        return singleHistoryId;
    }

    /** Returns the {@link FeatureLevel} that a single node may use. Releases below that level refuse to open the directory. */
    public int singleFeatureLevel() {
        return singleFeatureLevel;
    }

    /** Builds the log's settings from the node's. The caller may adjust the context, and must conclude it. */
    public static WalContext walContext(final NodeSettings settings) {
        final EffectiveConfiguration configuration = settings.configuration();
        final int recordBytesMax = settings.commitBytesMax();
        return withForceMethod(new WalContext(), configuration)
            .dir(walDirectory(settings))
            .storageIo(settings.storageIo())
            .newClusterId(settings.newClusterId())
            .singleMember(!settings.member())
            .segmentBytes((int)configuration.sizeBytes(ConfigKeys.WAL_SEGMENT_SIZE))
            .sizingByLoad(true)
            .recordBytesMax(recordBytesMax)
            .usualRecordBytes(settings.member() || recordBytesMax < RARE_RECORD_BYTES ? recordBytesMax : USUAL_RECORD_BYTES)
            .trailingBytes(configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES))
            .segmentsAhead((int)configuration.integer(ConfigKeys.WAL_SEGMENTS_AHEAD))
            .recycledMax(SPARE_SEGMENTS_MAX)
            .preTouchPages((int)(configuration.sizeBytes(ConfigKeys.WAL_PRETOUCH) / 4096))
            .throttlePreparation(settings.backgroundThreads())
            .acknowledgesUnforced(configuration.choice(ConfigKeys.DURABILITY, Durability.class) != Durability.GROUP)
            .epochClockMs(settings.epochClock()::time);
    }

    /**
     * Maps the setting {@code wal.force.method} to the log's fsync method.
     *
     * <p>For {@code auto}, group commit uses pwrite and fdatasync, which is fastest when every command waits for an fsync. At the other durability
     * levels only the cost of an append matters, so the log keeps its default. That writes through the memory mapping where this is safe, and
     * avoids a system call of about a microsecond per batch.
     */
    private static WalContext withForceMethod(final WalContext context, final EffectiveConfiguration configuration) {
        return switch (configuration.choice(ConfigKeys.WAL_FORCE_METHOD, ForceChoice.class)) {
            case AUTO -> configuration.choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP ?
                context.forceMethod(ForceMethod.PWRITE_FDATASYNC) : context;
            case MSYNC -> context.forceMethod(ForceMethod.MSYNC_RANGE);
            case FDATASYNC -> context.forceMethod(ForceMethod.FDATASYNC);
            case PWRITE -> context.forceMethod(ForceMethod.PWRITE_FDATASYNC);
        };
    }

    /** Returns the component that gradually frees the disk space of removed snapshots. The Snapshotter drives it. */
    public GradualRemoval snapshotRemoval() {
        return snapshotRemoval;
    }

    /** Returns the log's directory: {@code wal.dir}, or the default within the data directory. */
    public static Path walDirectory(final NodeSettings settings) {
        return settings.configuration().directory(ConfigKeys.WAL_DIR, settings.dataDirectory().resolve(WAL_DIRECTORY));
    }

    /** Returns the snapshot directory: {@code snapshot.dir}, or the default within the data directory. */
    public static Path snapshotDirectory(final NodeSettings settings) {
        return settings.configuration().directory(ConfigKeys.SNAPSHOT_DIR, settings.dataDirectory().resolve(SNAPSHOT_DIRECTORY));
    }

    public Path snapshotDirectory() {
        return snapshotDirectory(settings);
    }

    public SnapshotLocation snapshotLocation() {
        return snapshotLocation;
    }

    public static Path countersFile(final NodeSettings settings) {
        final EffectiveConfiguration configuration = settings.configuration();
        return configuration.directory(ConfigKeys.COUNTERS_DIR, settings.dataDirectory()).resolve(configuration.text(ConfigKeys.COUNTERS_FILE));
    }

    /** Returns an error message, with the remedy, for a node that {@link #needsSnapshot()} but has no peer to get one from. */
    public String describeGap() {
        return recovery.describeGap();
    }

    private void openMachine() {
        try {
            if (log.lastIndex() == 0) {
                states.completeNew(state());
            } else {
                states.complete(state());
            }
        } catch (final StateFactory.RestoreException | DamagedPageException ex) {
            throw new EngineException(ex.getMessage() + "; if that happens again, move that snapshot aside to start from the one before", ex);
        }
    }

    /**
     * Restores a received snapshot from the store into a new state with its own state machine, alongside the state in use. Called by the Snapshotter.
     */
    public NodeState restore(final SnapshotManifest manifest) {
        final NodeState restored = new NodeState(load(manifest));
        try {
            return states.complete(restored);
        } catch (final RuntimeException ex) {
            try {
                // Set a damaged snapshot aside. Otherwise it would be mistaken for the copy that is sent again, and the member would never recover.
                snapshots.setAsideDamaged(restored.tables().arena());
            } finally {
                restored.close();
            }
            throw ex;
        }
    }

    /**
     * Restores a replacement for a state that has a damaged page, setting aside any snapshots that prove to be damaged too. Called by the
     * Snapshotter.
     *
     * @param indexMax the highest log index that the replacement may include.
     * @return the state of the newest restorable snapshot, or an empty state if there is none.
     */
    public NodeState restoreAtMost(final long indexMax) {
        // Each failed attempt sets a snapshot aside. The same snapshot may be tried again if a merged base replaces its damaged one.
        for (SnapshotManifest next = newestAtMost(indexMax); next != null; next = newestAtMost(indexMax)) {
            final NodeState restored = tryRestore(next);
            if (restored != null) {
                return restored;
            }
        }
        snapshots.onStateBlank();
        return states.complete(new NodeState(states.newTables()));
    }

    /** Like {@link #restoreAtMost}, if no intact snapshot is left; see {@link LostPages}. Returns null if not even reads can be served. */
    public NodeState restoreWithLostPages(final long indexMax, final String damage) {
        return new LostPages(settings, states, log).restore(indexMax, damage);
    }

    private SnapshotManifest newestAtMost(final long indexMax) {
        return snapshots.list().stream().filter(manifest -> manifest.index() <= indexMax)
            .sorted(Comparator.comparing(SnapshotManifest::name).reversed())
            .filter(manifest -> !LogContinuity.nextEntryContradicts(log, manifest)).findFirst().orElse(null);
    }

    private NodeState tryRestore(final SnapshotManifest manifest) {
        final int countBefore = snapshots.list().size();
        NodeState restored = null;
        try {
            restored = new NodeState(load(manifest));
            return states.complete(restored);
        } catch (final RuntimeException ex) {
            if (restored != null) {
                snapshots.setAsideDamaged(restored.tables().arena());
                restored.close();
            }
            if (snapshots.list().size() == countBefore) {
                throw ex;
            }
            return null;
        }
    }

    /**
     * Restores the tables of a local snapshot alongside the state in use, so that an incremental snapshot can be applied to them. The caller must
     * close their arena. Called by the Snapshotter.
     */
    public Tables restorePages(final SnapshotManifest manifest) {
        return load(manifest).tables();
    }

    private LoadedSnapshot load(final SnapshotManifest manifest) {
        return states.withFormat(snapshots.restore(manifest, (pageSize, pageCount) -> states.newArena(pageSize)));
    }

    /**
     * Creates a state with its own state machine from tables that an incremental snapshot was applied to. Called by the Snapshotter.
     *
     * @param tables must be frozen and already published as the snapshot {@code manifest}.
     */
    public NodeState completeState(final Tables tables, final SnapshotManifest manifest) {
        return states.complete(new NodeState(tables, manifest));
    }

    /**
     * Replaces the state in use. Called by the Applier between two entries.
     *
     * @param next the new state, which is closed together with this storage.
     * @return the previous state. The caller closes it once only read views still use it; those stay valid.
     */
    public NodeState adopt(final NodeState next) {
        return state.getAndSet(next);
    }

    /**
     * Durably writes the {@link InstallIntent} for a received snapshot with the given last entry, which may be ahead of the log. The Snapshotter
     * calls this before it publishes the snapshot.
     */
    public void writeInstallIntent(final long index, final long term) {
        InstallIntent.write(storageIo, settings.dataDirectory(), new InstallIntent(index, term));
    }

    /**
     * Removes the {@link InstallIntent} once the log continues the received snapshot, or the snapshot proved unnecessary. Called by the Snapshotter.
     */
    public void removeInstallIntent() {
        InstallIntent.remove(storageIo, settings.dataDirectory());
    }

    /**
     * Computes the digest of a read view of this node's state.
     *
     * @param includeSystem true to include sessions. If false, a custom state machine's tables are hashed byte by byte, as in a replay.
     */
    public long digest(final ReadView view, final boolean includeSystem) {
        return includeSystem || settings.isKeyValue() ? StateDigest.of(view, includeSystem) : StateDigest.ofBytes(view);
    }

    public NodeSettings settings() {
        return settings;
    }

    public String machineName() {
        return settings.stateMachineName();
    }

    /** Returns the file system for the node's own directories, which refuses their paths while their volume is detached. */
    public StorageIo storageIo() {
        return storageIo;
    }

    /** Returns the number of pages that the state may use now, given {@code state.memory.max} and the heap. The arena itself is larger. */
    public int admittedPages() {
        return stateLimit().getAsInt();
    }

    /** Returns a cheap reader of {@link #admittedPages()}, which changes as the process's other stores grow and close. */
    public IntSupplier stateLimit() {
        return states.limitOf(cache());
    }

    /** Returns the state in use. May be called from any thread. */
    public NodeState state() {
        return state.get();
    }

    /** Returns the page cache of the state in use. May be called from any thread. */
    public PageCache cache() {
        return state().cache();
    }

    /** Returns true if entries are missing between the newest intact snapshot and the log. Nothing can be applied until a peer sends a snapshot. */
    public boolean needsSnapshot() {
        return recovery.needsSnapshot();
    }

    private void positionCursor() {
        applierCursor = log.newCursor();
        resources.push(applierCursor);
        if (!needsSnapshot() && !applierCursor.seek(appliedIndex + 1)) {
            throw new EngineException("entry " + (appliedIndex + 1) + " cannot be found in the log; run 'cairn wal verify'");
        }
    }

    /**
     * Returns the timestamp of the last log entry, or that of the snapshot if no entry follows it.
     *
     * @return milliseconds since the epoch, or 0 for an empty node.
     */
    public long lastTimestampMs() {
        if (log.lastIndex() > appliedIndex) {
            try (LogCursor last = log.newCursor()) {
                if (last.seek(log.lastIndex()) && last.next()) {
                    return last.timestampMs();
                }
            }
        }
        return state().timestampMs();
    }

    /** Returns the timestamp of the first log entry in milliseconds since the epoch, or 0 if it does not exist or cannot be read. */
    public long firstTimestampMs() {
        try (LogCursor first = log.newCursor()) {
            return log.lastIndex() >= log.firstIndex() && first.seek(log.firstIndex()) && first.next() ? first.timestampMs() : 0;
        }
    }

    public WriteAheadLog log() {
        return log;
    }

    /** Returns the file that stores the cluster's first configuration. */
    public BootstrapFile bootstrapFile() {
        return new BootstrapFile(storageIo, settings.dataDirectory());
    }

    public SnapshotStore snapshots() {
        return snapshots;
    }

    /** Returns the configuration in the snapshot that the state was restored from, even if that has lost pages. */
    public Optional<ClusterConfiguration> snapshotConfiguration() {
        return Optional.ofNullable(state().manifest()).map(manifest -> ConfigurationCodec.decode(manifest.configuration()));
    }

    /** Returns the report on which snapshot was restored at startup and what damage was found. */
    public RestoreReport restoreReport() {
        return recovery.report();
    }

    /** Returns the Applier's log cursor, initially positioned before the first entry to apply. */
    public LogCursor applierCursor() {
        return applierCursor;
    }

    /** Returns the last log index included in the state that was restored at startup. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /**
     * Returns the highest index known to be committed at startup. Entries that are in a snapshot or were compacted from the log must be committed.
     */
    public long knownCommitIndex() {
        return Math.max(appliedIndex, log.firstIndex() - 1);
    }

    /** Returns the marker file that records whether peers must authenticate their messages with a MAC. */
    public AuthRequiredMarker macMarker() {
        return new AuthRequiredMarker(storageIo, settings.dataDirectory(), "proof");
    }

    /** Returns the marker file that records whether this member required TLS at its last start. */
    public AuthRequiredMarker tlsMarker() {
        return new AuthRequiredMarker(storageIo, settings.dataDirectory(), "tls");
    }

    /** Returns the marker file that an earlier release wrote once all members used TLS, while clients did not have to. */
    public AuthRequiredMarker memberTlsMarker() {
        return new AuthRequiredMarker(storageIo, settings.dataDirectory(), "tls-members");
    }

    /** Adds a line to the startup {@link #warnings}. */
    public void warn(final String line) {
        recovery.warn(line);
    }

    /** Returns the warnings from opening the storage, such as damaged snapshots that were skipped, one line each. */
    public List<String> warnings() {
        return recovery.warnings();
    }

    /**
     * Closes all resources in reverse order of opening. The log is fsynced and records its durable index. If several fail, the first error is thrown
     * after all have been tried.
     */
    @Override
    public void close() {
        CloseHelper.closeAll(resources);
        resources.clear();
    }
}
