package io.cairn.engine.node.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.LoadedSnapshot;
import io.cairn.snapshot.PageCache;
import io.cairn.snapshot.RestoreReport;
import io.cairn.snapshot.SnapshotContext;
import io.cairn.snapshot.SnapshotFinding;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.LogCursor;
import io.cairn.wal.WalContext;
import io.cairn.wal.WalException;
import io.cairn.wal.WalFinding;
import io.cairn.wal.WalVerifier;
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

    /** A state of this size is read in a few milliseconds, so it is always preloaded. */
    private static final long PRELOAD_BYTES = 16 << 20;
    private static final int SNAPSHOT_SLICE_MIN = 128 << 10;
    private static final int SNAPSHOT_SLICE_MAX = 1 << 20;
    private static final long SNAPSHOT_FORCE_MIN = 1 << 20;
    private static final long SNAPSHOT_FORCE_MAX = 8 << 20;

    /** Forces of a snapshot per second, about. */
    private static final int SNAPSHOT_FORCE_RATE = 128;

    private final NodeSettings settings;
    private final EffectiveConfiguration configuration;
    private final StorageIo storageIo;
    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final List<String> warnings = new ArrayList<>();
    /** What earlier attempts to open have met while they read the state. */
    private List<String> earlierDamage;
    private WriteAheadLog log;
    private SnapshotStore snapshots;
    private RestoreReport restoreReport;
    private final GradualRemoval snapshotRemoval;
    private final StateFactory states;
    /** Written before the threads start, and by the Snapshotter when a snapshot is installed. */
    private volatile NodeState state;
    private LogCursor applierCursor;
    private long appliedIndex;
    private long appliedTerm;
    private boolean needsSnapshot;
    private long singleHistoryId;
    private int singleFeatureLevel;

    private NodeStorage(final NodeSettings settings) {
        this.settings = settings;
        this.configuration = settings.configuration();
        this.storageIo = settings.storageIo();
        this.states = new StateFactory(settings);
        snapshotRemoval = new GradualRemoval(storageIo, snapshotDirectory(settings));
        open.push(snapshotRemoval);
    }

    /**
     * Open a data directory, or format an empty one.
     *
     * @param settings concluded.
     * @return the storage.
     */
    public static NodeStorage open(final NodeSettings settings) {
        final List<String> damage = new ArrayList<>();
        while (true) {
            final NodeStorage storage = new NodeStorage(settings);
            storage.earlierDamage = List.copyOf(damage);
            try {
                storage.openAll();
                return storage;
            } catch (final Throwable ex) {
                try (storage) {
                    // Each round sets a snapshot aside, so this ends.
                    if (!(ex instanceof RuntimeException) || storage.state == null || !storage.setAsideDamaged(storage.state, damage)) {
                        throw ex;
                    }
                }
            }
        }
    }

    /** @return true if opening the state has met a damaged page, and its snapshot was set aside. */
    private boolean setAsideDamaged(final NodeState opened, final List<String> lines) {
        final List<SnapshotFinding> found = snapshots.setAsideDamaged(opened.tables().arena());
        found.forEach(finding -> lines.add(finding.toString()));
        return !found.isEmpty() && !storageIo.exists(snapshotDirectory().resolve(found.get(0).snapshot()));
    }

    private void openAll() {
        final Path dir = settings.dataDirectory();
        storageIo.createDirectories(dir);
        storageIo.overwriteInPlace(dir);
        final DirectoryLock lock = storageIo.lock(dir);
        open.push(lock);
        RestoreMarker.check(storageIo, dir);
        MachineIdentity.check(storageIo, dir, settings.stateMachineName());
        founding().refuseNewer();
        singleHistoryId = settings.member() ? 0 : History.read(storageIo, dir);
        final LogPlace place = new LogPlace(storageIo, dir, walDirectory());
        place.check(snapshotDirectory(), settings.member());
        openLog(dir);
        if (snapshots == null) {
            openSnapshots(log.clusterId());
        }
        if (configuration.bool(ConfigKeys.VERIFY_ON_OPEN)) {
            verifyAll(dir);
        }
        if (restoreReport == null) {
            restoreState();
        }
        finishInstallation(dir);
        checkLogMeetsSnapshot();
        relieveLog();
        openMachine();
        positionCursor();
        MachineIdentity.claim(storageIo, dir, settings.stateMachineName());
        singleFeatureLevel = place.note(log.clusterId(), settings.member() ? FeatureLevel.BASE : FeatureLevel.CURRENT);
        if (singleHistoryId == 0) {
            singleHistoryId = state.manifest() == null ? log.clusterId() : History.of(state.manifest());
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
     * Opens the log; where it refuses because of damage, the newest whole snapshot is restored first, and the log is opened without what that covers:
     * a bad record behind a valid snapshot never stops a start.
     */
    private void openLog(final Path dir) {
        if (settings.member()) {
            openLogOfMember(dir);
            return;
        }
        try {
            log = new WriteAheadLog(walContext().conclude());
        } catch (final WalException ex) {
            if (ex.kind() != WalException.Kind.CORRUPT && ex.kind() != WalException.Kind.LOST ||
                !WriteAheadLog.isFormatted(storageIo, walDirectory())) {
                throw ex;
            }
            openSnapshots(WriteAheadLog.clusterIdOf(storageIo, walDirectory()));
            restoreState();
            if (appliedIndex == 0) {
                throw ex;
            }
            log = new WriteAheadLog(walContext().coveredIndex(appliedIndex).conclude());
            // What a crash tore is no damage.
            if (log.repairs().count() > 0 || log.recovery().isEndLost() || log.recovery().tornIndex() <= 0) {
                log.recovery().findings().forEach(finding -> warnings.add(finding.toString()));
            }
        }
        if (warnings.isEmpty() && log.recovery().undecidedIndex() > 0) {
            log.recovery().findings().forEach(finding -> warnings.add(finding.toString()));
        }
        open.push(log);
    }

    /**
     * A member starts over damage that no snapshot covers: it repairs it from the others. Where it does not know any more what it promised, a copy of
     * the file that is damaged does not say so either: it has to come back as a new one.
     */
    private void openLogOfMember(final Path dir) {
        try {
            if (WriteAheadLog.isFormatted(storageIo, walDirectory())) {
                openSnapshots(WriteAheadLog.clusterIdOf(storageIo, walDirectory()));
                restoreState();
            }
            final WalContext context = walContext();
            if (appliedIndex > 0) {
                context.covered(appliedIndex, appliedTerm, state.chain());
            }
            log = new WriteAheadLog(context.conclude());
        } catch (final WalException ex) {
            if (ex.kind() != WalException.Kind.CORRUPT && ex.kind() != WalException.Kind.LOST) {
                throw ex;
            }
            throw new EngineException(ex.finding() + promisesLost(), ex);
        }
        open.push(log);
        log.recovery().findings().forEach(finding -> warnings.add(finding.toString()));
    }

    private String promisesLost() {
        final Path dir = settings.dataDirectory();
        return ": this member's term and vote are lost, and must not be replaced with an older copy: delete " + dir +
            (walDirectory().startsWith(dir) ? "" : " and " + walDirectory()) + " and start the member again, and the other members readmit it and "
                + "send it all data (if there are no others, restore the whole directory from a copy)";
    }

    private void openSnapshots(final long clusterId) {
        snapshots = new SnapshotStore(snapshotContext().clusterId(clusterId).conclude());
        open.push(snapshots);
    }

    private WalContext walContext() {
        return walContext(settings);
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
            .recordBytesMax((int)configuration.sizeBytes(ConfigKeys.WAL_RECORD_MAX))
            .trailingBytes(configuration.sizeBytes(ConfigKeys.LOG_TRAILING_BYTES))
            .segmentsAhead((int)configuration.integer(ConfigKeys.WAL_SEGMENTS_AHEAD))
            .preTouchPages((int)(configuration.sizeBytes(ConfigKeys.WAL_PRETOUCH) / 4096))
            .preparingGently(settings.backgroundThreads())
            .pollingWrites(DevicePolling.suitsWrites(settings))
            .forceMethod(ForceMethods.of(configuration))
            .acknowledgesUnforced(configuration.choice(ConfigKeys.DURABILITY, Durability.class) != Durability.GROUP)
            .epochClockMs(settings.epochClock()::time);
    }

    /** @return what frees the room of removed snapshots; driven by the Snapshotter. */
    public GradualRemoval snapshotRemoval() {
        return snapshotRemoval;
    }

    /**
     * Where the rate is limited, small slices keep the Snapshotter from holding a core for long, and small forces from holding up the log's: a group
     * that is forced meanwhile waits for what is queued before it.
     */
    private SnapshotContext snapshotContext() {
        final long rate = configuration.sizeBytes(ConfigKeys.SNAPSHOT_RATE);
        return new SnapshotContext()
            .anyCluster(settings.member())
            .sliceBytes(rate == 0 ? SNAPSHOT_SLICE_MAX : SNAPSHOT_SLICE_MIN)
            .forceBytes(rate == 0 ? SNAPSHOT_FORCE_MAX : Math.min(SNAPSHOT_FORCE_MAX, Math.max(SNAPSHOT_FORCE_MIN, rate / SNAPSHOT_FORCE_RATE)))
            .dir(snapshotDirectory())
            .storageIo(storageIo)
            .machineName(settings.stateMachineName())
            .retain((int)configuration.integer(ConfigKeys.SNAPSHOT_RETAIN))
            .chainMax((int)configuration.integer(ConfigKeys.SNAPSHOT_CHAIN_MAX))
            .rateBytesPerSecond(rate)
            .removal(rate != 0 && settings.backgroundThreads() ? snapshotRemoval : null)
            .readThreads(settings.backgroundThreads() ? (int)configuration.integer(ConfigKeys.SNAPSHOT_READ_THREADS) : 1)
            .preloadBytes(configuration.bool(ConfigKeys.STATE_PRELOAD) ? Long.MAX_VALUE : PRELOAD_BYTES)
            .memory(CacheSize.memoryBytes(CacheSize.LIMITS), CacheSize.of(configuration))
            .verifyStructure(configuration.bool(ConfigKeys.SNAPSHOT_VERIFY_STRUCTURE))
            .fallback(configuration.bool(ConfigKeys.SNAPSHOT_FALLBACK))
            .releasableLogBytes(index -> LogRetention.releasableBytes(configuration, log, index, Math.max(index, snapshots.newestIndex())));
    }

    /** Every byte on disk, not only what a start reads. A damaged log refuses to start; a damaged snapshot is set aside. */
    private void verifyAll(final Path dir) {
        final List<WalFinding> found = new ArrayList<>(WalVerifier.verify(storageIo, walDirectory()).findings());
        // A spare holds nothing yet; what a crash left in it is overwritten before it is used.
        found.removeIf(finding -> finding.file().getFileName().toString().startsWith("spare-"));
        if (settings.member()) {
            for (final WalFinding finding : found) {
                warnings.add(finding.toString());
                log.repairs().suspect(finding.index());
                log.repairs().examineSuspect();
            }
            found.clear();
        }
        if (!found.isEmpty()) {
            throw new EngineException(
                found.get(0) + (found.size() > 1 ? " (and " + (found.size() - 1) + " more findings)" : "") +
                    "; run 'cairn wal verify " + dir + "', or open without verify.on.open to see what recovery makes of it");
        }
        for (final SnapshotManifest manifest : snapshots.list()) {
            snapshots.verify(manifest).forEach(finding -> warnings.add(finding.toString()));
        }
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

    private void restoreState() {
        restoreReport = snapshots.restoreNewest((pageSize, pageCount) -> states.newArena(pageSize));
        if (restoreReport.loaded().isPresent()) {
            state = new NodeState(states.withFormat(restoreReport.loaded().get()));
            appliedIndex = state.index();
            appliedTerm = state.term();
        } else {
            state = new NodeState(states.newTables());
        }
        open.push(() -> state.close());
    }

    /**
     * A crash between the publication of a snapshot that came from another member and the end of the log before it is finished here: the intent says
     * that the log may end before the snapshot, or before an earlier one of the same chain.
     */
    private void finishInstallation(final Path dir) {
        final InstallIntent intent = InstallIntent.read(storageIo, dir);
        if (intent == null) {
            return;
        }
        final boolean isMeant = intent.index() > appliedIndex || intent.index() == appliedIndex && intent.term() == appliedTerm;
        if (settings.member() && isMeant && !logHolds(appliedIndex, appliedTerm)) {
            log.reset(appliedIndex, appliedTerm, state.chain());
        }
        InstallIntent.remove(storageIo, dir);
    }

    private boolean logHolds(final long index, final long term) {
        return index <= log.lastIndex() && (index < log.firstIndex() - 1 || log.termAt(index) == term);
    }

    /** The log must begin at or before the entry behind the snapshot, and reach at least to the snapshot: a gap refuses to start. */
    private void checkLogMeetsSnapshot() {
        if (log.firstIndex() > appliedIndex + 1) {
            if (settings.member()) {
                if (log.lastIndex() < log.firstIndex() - 1) {
                    throw new EngineException(walDirectory() + ": the log ends at entry " + log.lastIndex() + ", before entry " + log.firstIndex() +
                        " where it starts, and the newest intact snapshot at entry " + appliedIndex + damagedSnapshots() + promisesLost());
                }
                needsSnapshot = true;
                warnings.add("the log starts at entry " + log.firstIndex() + " but the newest intact snapshot ends at entry " + appliedIndex +
                    damagedSnapshots() + ": requesting a snapshot from the other members");
                return;
            }
            throw new EngineException(describeGap());
        }
        if (log.lastIndex() < appliedIndex) {
            throw new EngineException(
                "the log ends at entry " + log.lastIndex() + " before the snapshot at entry " + appliedIndex +
                    ": bring back the log directory, acknowledged entries may be missing");
        }
        final long term = log.termAt(appliedIndex);
        if (appliedIndex > 0 && term >= 0 && term != appliedTerm) {
            throw new EngineException(
                "entry " + appliedIndex + " has term " + term + " in the log and " + appliedTerm + " in the snapshot: " +
                    "they are not of the same history; do not mix directories");
        }
    }

    /**
     * A log without room for another segment keeps nobody from opening it: if what was restored is intact, the log need not reach back
     * before it.
     */
    private void relieveLog() {
        if (!log.allocator().hasRoom() && appliedIndex > 0 && snapshots.isWhole(state.manifest())) {
            log.relievePrefix(appliedIndex);
            log.allocator().doWork();
        }
    }

    /** @return why a node that {@link #needsSnapshot()} cannot start by itself, and the remedy. */
    public String describeGap() {
        return "the log starts at entry " + log.firstIndex() + " but the newest intact snapshot ends at entry " + appliedIndex +
            ": entries between are missing; " + missingSnapshots();
    }

    private String missingSnapshots() {
        return snapshots.list().isEmpty() && damage().isEmpty() ?
            "there is no snapshot in " + snapshotDirectory() + ": mount its disk, set snapshot.dir to where they are, or restore a backup" :
            "bring back a damaged snapshot directory or a backup" + damagedSnapshots();
    }

    private String damagedSnapshots() {
        return damage().isEmpty() ? "" : " (" + damage().get(0) + ")";
    }

    private List<String> damage() {
        final List<String> lines = new ArrayList<>(earlierDamage);
        restoreReport.findings().forEach(finding -> lines.add(finding.toString()));
        return lines;
    }

    private void openMachine() {
        try {
            states.complete(state);
        } catch (final StateFactory.RestoreException | DamagedPageException ex) {
            throw new EngineException(ex.getMessage() + "; move that snapshot aside to start from the one before", ex);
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
        final NodeState before = state;
        state = next;
        return before;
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
        return StateFactory.admittedPages(configuration, state.tables().arena().pageSize(), Runtime.getRuntime().maxMemory());
    }

    /** @return the state in use. Any thread. */
    public NodeState state() {
        return state;
    }

    /** @return the cache of the state in use; null where {@code state.storage} is {@code file}. Any thread. */
    public PageCache cache() {
        return state.cache();
    }

    /** @return true where entries between the newest whole snapshot and the log are missing here: nothing can be applied before another snapshot. */
    public boolean needsSnapshot() {
        return needsSnapshot;
    }

    private void positionCursor() {
        applierCursor = log.newCursor();
        open.push(applierCursor);
        if (!needsSnapshot && !applierCursor.seek(appliedIndex + 1)) {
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
        return state.timestampMs();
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
        return restoreReport;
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
        return new AuthRequiredMarker(storageIo, settings.dataDirectory());
    }

    /** @param line for whoever started the node, among the {@link #warnings}. */
    public void warn(final String line) {
        warnings.add(line);
    }

    /** @return findings about snapshots that were skipped, one line each. */
    public List<String> warnings() {
        final List<String> all = new ArrayList<>(warnings);
        all.addAll(damage());
        return all;
    }

    /** Closes everything in reverse order; the log forces and raises its floor. The first error is thrown, after all were tried. */
    @Override
    public void close() {
        CloseHelper.closeAll(open);
        open.clear();
    }
}
