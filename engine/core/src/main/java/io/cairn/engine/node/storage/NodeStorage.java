package io.cairn.engine.node.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.LoadedSnapshot;
import io.cairn.snapshot.PageCache;
import io.cairn.snapshot.RestoreReport;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Everything a node has on disk, opened: the data directory's lock, the log, the snapshots, and the state as of the newest snapshot that is
 * intact. The entries after it are applied by the pipeline.
 *
 * <p>Errors: {@link EngineException} with one line that says what is wrong, where, and the remedy. Nothing stays open or locked then, and
 * nothing that was stored is touched.
 */
public final class NodeStorage implements AutoCloseable {
    /** Directory of the log below the data directory. */
    public static final String WAL_DIRECTORY = "wal";
    /** Directory of the snapshots below the data directory. */
    public static final String SNAPSHOT_DIRECTORY = "snapshots";
    /** Directory of the scratch file below the data directory. */
    public static final String STATE_DIRECTORY = "state";

    private final NodeSettings settings;
    private final EffectiveConfiguration configuration;
    private final StorageIo storageIo;
    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final NodeRecovery recovery;
    private WriteAheadLog log;
    private SnapshotStore snapshots;
    private final GradualRemoval snapshotRemoval;
    private final StateFactory states;
    /** Written before the threads start, and by the Snapshotter when a snapshot is installed. */
    private final AtomicReference<NodeState> state = new AtomicReference<>();
    private LogPlace place;
    private LogCursor applierCursor;
    private long appliedIndex;
    private long singleHistoryId;
    private int singleFeatureLevel;

    private NodeStorage(final NodeSettings settings, final List<String> earlierDamage) {
        this.settings = settings;
        this.configuration = settings.configuration();
        this.storageIo = settings.storageIo();
        this.states = new StateFactory(settings);
        snapshotRemoval = new GradualRemoval(storageIo, snapshotDirectory(settings));
        open.push(snapshotRemoval);
        recovery = new NodeRecovery(settings, states, snapshotRemoval, state, open::push, earlierDamage);
    }

    /**
     * Open a data directory, or format an empty one.
     *
     * @param settings concluded.
     * @return the storage.
     */
    public static NodeStorage open(final NodeSettings settings) {
        final List<String> damage = new ArrayList<>();
        final List<String> notes = new ArrayList<>();
        for (boolean isFirst = true; ; isFirst = false) {
            final NodeStorage storage = new NodeStorage(settings, damage);
            try {
                final List<String> takenBack = storage.openFiles(isFirst);
                if (takenBack.isEmpty()) {
                    storage.openState();
                    notes.forEach(storage::warn);
                    return storage;
                }
                takenBack.forEach(name -> notes.add("the snapshot " + name + " had been set aside as damaged; it is intact and was taken back"));
            } catch (final Throwable ex) {
                try (storage) {
                    // Each further round sets a snapshot aside, so this ends.
                    if (!(ex instanceof RuntimeException) || !storage.recovery.setAsideDamagedPage(damage)) {
                        throw ex;
                    }
                }
            }
            storage.close();
        }
    }

    /** @return the snapshots that were taken back. If there are any, the files must be opened again. */
    private List<String> openFiles(final boolean mayTakeBack) {
        final Path dir = settings.dataDirectory();
        storageIo.createDirectories(dir);
        storageIo.overwriteInPlace(dir);
        final DirectoryLock lock = storageIo.lock(dir);
        open.push(lock);
        RestoreMarker.check(storageIo, dir);
        new DivergedMarker(storageIo, dir).check();
        MachineIdentity.check(storageIo, dir, settings.stateMachineName());
        founding().refuseNewer();
        singleHistoryId = settings.member() ? 0 : History.read(storageIo, dir);
        place = new LogPlace(storageIo, dir, walDirectory());
        place.check(snapshotDirectory(), settings.member());
        return recovery.open(mayTakeBack);
    }

    private void openState() {
        final Path dir = settings.dataDirectory();
        recovery.restore();
        log = recovery.log();
        snapshots = recovery.snapshots();
        appliedIndex = state().index();
        openMachine();
        positionCursor();
        MachineIdentity.claim(storageIo, dir, settings.stateMachineName());
        singleFeatureLevel = place.note(log.clusterId(), settings.member() ? FeatureLevel.BASE : FeatureLevel.CURRENT);
        if (singleHistoryId == 0) {
            singleHistoryId = state().manifest() == null ? log.clusterId() : History.of(state().manifest());
        }
    }

    /** @return the {@link History} of a single node; a member has that of its cluster instead. */
    public long singleHistoryId() {
        return singleHistoryId;
    }

    /** @return the {@link FeatureLevel} that a single node may use: programs below it refuse the directory. */
    public int singleFeatureLevel() {
        return singleFeatureLevel;
    }

    /**
     * @param settings of a node.
     * @return how its log is opened; not concluded.
     */
    public static WalContext walContext(final NodeSettings settings) {
        final EffectiveConfiguration configuration = settings.configuration();
        return new WalContext()
            .dir(walDirectory(settings))
            .storageIo(settings.storageIo())
            .newClusterId(settings.newClusterId())
            .singleMember(!settings.member())
            .segmentBytes((int)configuration.sizeBytes(ConfigKeys.WAL_SEGMENT_SIZE))
            .sizingByLoad(true)
            .recordBytesMax((int)configuration.sizeBytes(ConfigKeys.WAL_RECORD_MAX))
            .trailingBytes(configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES))
            .segmentsAhead((int)configuration.integer(ConfigKeys.WAL_SEGMENTS_AHEAD))
            .preTouchPages((int)(configuration.sizeBytes(ConfigKeys.WAL_PRETOUCH) / 4096))
            .preparingGently(settings.backgroundThreads())
            .forceMethod(ForceMethods.of(configuration))
            .acknowledgesUnforced(configuration.choice(ConfigKeys.DURABILITY, Durability.class) != Durability.GROUP)
            .epochClockMs(settings.epochClock()::time);
    }

    /** @return what frees the room of removed snapshots; driven by the Snapshotter. */
    public GradualRemoval snapshotRemoval() {
        return snapshotRemoval;
    }

    /**
     * @param settings of a node.
     * @return where its log is.
     */
    public static Path walDirectory(final NodeSettings settings) {
        return settings.configuration().directory(ConfigKeys.WAL_DIR, settings.dataDirectory().resolve(WAL_DIRECTORY));
    }

    private Path walDirectory() {
        return walDirectory(settings);
    }

    /**
     * @param settings of a node.
     * @return where its snapshots are.
     */
    public static Path snapshotDirectory(final NodeSettings settings) {
        return settings.configuration().directory(ConfigKeys.SNAPSHOT_DIR, settings.dataDirectory().resolve(SNAPSHOT_DIRECTORY));
    }

    /** @return where the snapshots are. */
    public Path snapshotDirectory() {
        return snapshotDirectory(settings);
    }

    /** @return why a node that {@link #needsSnapshot()} cannot start by itself, and the remedy. */
    public String describeGap() {
        return recovery.describeGap();
    }

    private void openMachine() {
        try {
            states.complete(state());
        } catch (final StateFactory.RestoreException | DamagedPageException ex) {
            throw new EngineException(ex.getMessage() + "; if that happens again, move that snapshot aside to start from the one before", ex);
        }
    }

    /**
     * A state from a snapshot that was received, beside the one in use. Snapshotter.
     *
     * @param manifest of the store's.
     * @return the state, with a machine of its own; nobody uses it yet.
     */
    public NodeState restore(final SnapshotManifest manifest) {
        final NodeState restored = new NodeState(load(manifest));
        try {
            return states.complete(restored);
        } catch (final RuntimeException ex) {
            try {
                // A damaged snapshot that stayed would be taken for the one that is sent again, and the member would never recover.
                snapshots.setAsideDamaged(restored.tables().arena());
            } finally {
                restored.close();
            }
            throw ex;
        }
    }

    /**
     * A state to take the place of one with a damaged page. Snapshots that turn out damaged too are set aside. Snapshotter.
     *
     * @param indexMax last entry that it may include.
     * @return of the newest snapshot that can be restored; blank if there is none.
     */
    public NodeState restoreAtMost(final long indexMax) {
        // Each round sets a snapshot aside. The same one may come again, on top of a merged base in place of a damaged one.
        for (SnapshotManifest next = newestAtMost(indexMax); next != null; next = newestAtMost(indexMax)) {
            final NodeState restored = tryRestore(next);
            if (restored != null) {
                return restored;
            }
        }
        snapshots.onStateBlank();
        return states.complete(new NodeState(states.newTables()));
    }

    private SnapshotManifest newestAtMost(final long indexMax) {
        return snapshots.list().stream().filter(manifest -> manifest.index() <= indexMax).reduce((older, newer) -> newer).orElse(null);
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
     * The pages of a snapshot of this member, beside those in use, to be changed. Snapshotter.
     *
     * @param manifest of the store's.
     * @return the tables; whoever takes them closes their arena.
     */
    public Tables restorePages(final SnapshotManifest manifest) {
        return load(manifest).tables();
    }

    private LoadedSnapshot load(final SnapshotManifest manifest) {
        return states.withFormat(snapshots.restore(manifest, (pageSize, pageCount) -> states.newArena(pageSize)));
    }

    /**
     * A state of pages that were changed and published as a snapshot. Snapshotter.
     *
     * @param tables   frozen as they were published.
     * @param manifest of what was published.
     * @return the state, with a machine of its own; nobody uses it yet.
     */
    public NodeState completeState(final Tables tables, final SnapshotManifest manifest) {
        return states.complete(new NodeState(tables, manifest));
    }

    /**
     * Another state is in use from now on. Applier, between two entries.
     *
     * @param next in use; closed with this storage.
     * @return the one before, to be closed by the caller once nobody uses it but through views, which stay valid.
     */
    public NodeState adopt(final NodeState next) {
        return state.getAndSet(next);
    }

    /**
     * A snapshot that ends behind the log is about to be published. Snapshotter.
     *
     * @param index last entry that it includes.
     * @param term  of that entry.
     */
    public void intendInstallation(final long index, final long term) {
        InstallIntent.write(storageIo, settings.dataDirectory(), new InstallIntent(index, term));
    }

    /** The log continues the snapshot now, or the snapshot was not needed. Snapshotter. */
    public void installationDone() {
        InstallIntent.remove(storageIo, settings.dataDirectory());
    }

    /**
     * @param view          of this node's state.
     * @param includeSystem whether sessions count.
     * @return its digest. Without sessions, the tables of a custom machine count byte by byte, as in a replay.
     */
    public long digest(final ReadView view, final boolean includeSystem) {
        return includeSystem || settings.isKeyValue() ? StateDigest.of(view, includeSystem) : StateDigest.ofBytes(view);
    }

    /** @return name of the state machine. */
    public String machineName() {
        return settings.stateMachineName();
    }

    /** @return way to the file system. */
    public StorageIo storageIo() {
        return storageIo;
    }

    /** @return pages that {@code state.memory.max} and the heap admit to the state; its arena is larger. */
    public int admittedPages() {
        return StateFactory.admittedPages(configuration, state().tables().arena().pageSize(), Runtime.getRuntime().maxMemory());
    }

    /** @return the state in use. Any thread. */
    public NodeState state() {
        return state.get();
    }

    /** @return the cache of the state in use; null where {@code state.storage} is {@code file}. Any thread. */
    public PageCache cache() {
        return state().cache();
    }

    /** @return true where entries between the newest whole snapshot and the log are missing here: nothing can be applied before another snapshot. */
    public boolean needsSnapshot() {
        return recovery.needsSnapshot();
    }

    private void positionCursor() {
        applierCursor = log.newCursor();
        open.push(applierCursor);
        if (!needsSnapshot() && !applierCursor.seek(appliedIndex + 1)) {
            throw new EngineException("entry " + (appliedIndex + 1) + " cannot be found in the log; run 'cairn wal verify'");
        }
    }

    /**
     * Log time of the last entry in the log, or of the snapshot when there is none behind it.
     *
     * @return milliseconds since the epoch; 0 for an empty log.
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

    /** @return log time of the first entry in the log, in milliseconds since the epoch; 0 where there is none that can be read. */
    public long firstTimestampMs() {
        try (LogCursor first = log.newCursor()) {
            return log.lastIndex() >= log.firstIndex() && first.seek(log.firstIndex()) && first.next() ? first.timestampMs() : 0;
        }
    }

    /** @return the log. */
    public WriteAheadLog log() {
        return log;
    }

    /** @return what the members were when the cluster was founded. */
    public BootstrapFile founding() {
        return new BootstrapFile(storageIo, settings.dataDirectory());
    }

    /** @return the snapshots. */
    public SnapshotStore snapshots() {
        return snapshots;
    }

    /** @return what restoring found. */
    public RestoreReport restoreReport() {
        return recovery.report();
    }

    /** @return stands before the first entry to be applied. */
    public LogCursor applierCursor() {
        return applierCursor;
    }

    /** @return last entry the restored state includes. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** @return last entry that is known to be committed: what a snapshot includes is, and so is what was released from the log. */
    public long committedFloor() {
        return Math.max(appliedIndex, log.firstIndex() - 1);
    }

    /** @return whether the other members must prove who they are. */
    public AuthRequiredMarker proofMark() {
        return new AuthRequiredMarker(storageIo, settings.dataDirectory(), "proof");
    }

    /** @return whether this member required TLS at its last start. */
    public AuthRequiredMarker tlsMark() {
        return new AuthRequiredMarker(storageIo, settings.dataDirectory(), "tls");
    }

    /** @param line for whoever started the node, among the {@link #warnings}. */
    public void warn(final String line) {
        recovery.warn(line);
    }

    /** @return findings about snapshots that were skipped, one line each. */
    public List<String> warnings() {
        return recovery.warnings();
    }

    /** Closes everything in reverse order; the log forces and raises its floor. The first error is thrown, after all were tried. */
    @Override
    public void close() {
        CloseHelper.closeAll(open);
        open.clear();
    }
}
