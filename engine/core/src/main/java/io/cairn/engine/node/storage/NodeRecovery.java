package io.cairn.engine.node.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.snapshot.RestoreReport;
import io.cairn.snapshot.SnapshotContext;
import io.cairn.snapshot.SnapshotFinding;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.WalContext;
import io.cairn.wal.WalException;
import io.cairn.wal.WalFinding;
import io.cairn.wal.WalVerifier;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Opens the log and the snapshots of a locked data directory, restores the pages of the newest intact snapshot, and checks that the log continues
 * it. An error that may pass refuses the start and sets nothing aside.
 *
 * <p>Owner: the thread that opens the node; read-only afterwards.
 */
final class NodeRecovery {
    /** A state of this size is read in a few milliseconds, so it is always preloaded. */
    private static final long PRELOAD_BYTES = 16 << 20;
    private static final long SMALL_STATE_BYTES = 64 << 20;
    /** For the node's small files. The planner reserves the room of the log. */
    private static final long SPACE_RESERVE_BYTES = 1 << 20;
    private static final int SNAPSHOT_SLICE_MIN = 128 << 10;
    private static final int SNAPSHOT_SLICE_MAX = 1 << 20;
    private static final long SNAPSHOT_FORCE_MIN = 1 << 20;
    private static final long SNAPSHOT_FORCE_MAX = 8 << 20;

    /** Forces of a snapshot per second, about. */
    private static final int SNAPSHOT_FORCE_RATE = 128;

    private final NodeSettings settings;
    private final EffectiveConfiguration configuration;
    private final StorageIo storageIo;
    private final Path walDirectory;
    private final Path snapshotDirectory;
    private final StateFactory states;
    private final GradualRemoval snapshotRemoval;
    private final AtomicReference<NodeState> state;
    private final Consumer<AutoCloseable> resources;
    private final List<String> earlierDamage;
    private final List<String> warnings = new ArrayList<>();
    private WriteAheadLog log;
    private SnapshotStore snapshots;
    private RestoreReport restoreReport;
    private long appliedIndex;
    private long appliedTerm;
    private boolean needsSnapshot;

    /**
     * @param state         receives the restored state, which has no machine yet.
     * @param resources     takes what was opened, to close it in reverse order.
     * @param earlierDamage what earlier attempts to open have met while they read the state.
     */
    NodeRecovery(
        final NodeSettings settings,
        final StateFactory states,
        final GradualRemoval snapshotRemoval,
        final AtomicReference<NodeState> state,
        final Consumer<AutoCloseable> resources,
        final List<String> earlierDamage) {
        this.settings = settings;
        this.states = states;
        this.snapshotRemoval = snapshotRemoval;
        this.state = state;
        this.resources = resources;
        this.earlierDamage = List.copyOf(earlierDamage);
        configuration = settings.configuration();
        storageIo = settings.storageIo();
        walDirectory = NodeStorage.walDirectory(settings);
        snapshotDirectory = NodeStorage.snapshotDirectory(settings);
    }

    /**
     * Opens the log and the snapshot store.
     *
     * @param mayTakeBack whether to take back intact snapshots that an earlier run has set aside.
     * @return those that were taken back. If there are any, everything must be closed and opened again.
     */
    List<String> open(final boolean mayTakeBack) {
        try {
            openLog(settings.dataDirectory());
        } catch (final WalException ex) {
            // A snapshot that was set aside may cover the damage. Those of a single node are never ahead of its log.
            final List<String> taken = mayTakeBack && !settings.member() && snapshots != null && log == null ?
                snapshots.damage().takeBack(manifest -> true) : List.of();
            if (taken.isEmpty()) {
                throw ex;
            }
            return taken;
        }
        if (snapshots == null) {
            openSnapshots(log.clusterId());
        }
        // A member may have set aside a received snapshot that its log never continued.
        return mayTakeBack ? snapshots.damage().takeBack(manifest -> logHolds(manifest.index(), manifest.term())) : List.of();
    }

    /** Restores the state, unless opening the log has needed it, and checks it against the log. */
    void restore() {
        if (configuration.bool(ConfigKeys.VERIFY_ON_OPEN)) {
            verifyAll(settings.dataDirectory());
        }
        if (restoreReport == null) {
            restoreState();
        }
        finishInstallation(settings.dataDirectory());
        checkLogMeetsSnapshot();
        relieveLog();
    }

    /**
     * After a failed start.
     *
     * @param lines takes the damage.
     * @return true if the start has met a damaged page, and its snapshot was set aside because the node can do without it.
     */
    boolean setAsideDamagedPage(final List<String> lines) {
        final List<SnapshotFinding> found = state.get() == null ? List.of() : snapshots.takeDamage(state.get().tables().arena());
        if (found.isEmpty() || !snapshots.damage().isConfirmed(found.get(0))) {
            return false;
        }
        final SnapshotFinding finding = found.get(0);
        lines.add(finding.toString());
        final long leftIndex = snapshots.newestIndexWithout(finding.snapshot());
        if (!settings.member() && log != null && leftIndex + 1 < log.firstIndex()) {
            throw new EngineException(gap(leftIndex) + "bring back a damaged snapshot directory or a backup (" + finding + ")");
        }
        snapshots.setAside(finding);
        return !storageIo.exists(snapshotDirectory.resolve(finding.snapshot()));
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
            log = new WriteAheadLog(NodeStorage.walContext(settings).conclude());
        } catch (final WalException ex) {
            if (ex.kind() != WalException.Kind.CORRUPT && ex.kind() != WalException.Kind.LOST ||
                !WriteAheadLog.isFormatted(storageIo, walDirectory)) {
                throw ex;
            }
            openSnapshots(WriteAheadLog.clusterIdOf(storageIo, walDirectory));
            restoreState();
            if (appliedIndex == 0) {
                throw ex;
            }
            log = new WriteAheadLog(NodeStorage.walContext(settings).coveredIndex(appliedIndex).conclude());
            // What a crash tore is no damage.
            if (log.repairs().count() > 0 || log.recovery().isEndLost() || log.recovery().tornIndex() <= 0) {
                log.recovery().findings().forEach(finding -> warnings.add(finding.toString()));
            }
        }
        if (warnings.isEmpty() && log.recovery().undecidedIndex() > 0) {
            log.recovery().findings().forEach(finding -> warnings.add(finding.toString()));
        }
        resources.accept(log);
    }

    /**
     * A member starts over damage that no snapshot covers: it repairs it from the others. Where it does not know any more what it promised, a copy of
     * the file that is damaged does not say so either: it has to come back as a new one.
     */
    private void openLogOfMember(final Path dir) {
        try {
            if (WriteAheadLog.isFormatted(storageIo, walDirectory)) {
                openSnapshots(WriteAheadLog.clusterIdOf(storageIo, walDirectory));
                restoreState();
            }
            final WalContext context = NodeStorage.walContext(settings);
            if (appliedIndex > 0) {
                context.covered(appliedIndex, appliedTerm, state.get().chain());
            }
            log = new WriteAheadLog(context.conclude());
        } catch (final WalException ex) {
            if (ex.kind() != WalException.Kind.CORRUPT && ex.kind() != WalException.Kind.LOST) {
                throw ex;
            }
            throw new EngineException(ex.finding() + promisesLost(), ex);
        }
        resources.accept(log);
        log.recovery().findings().forEach(finding -> warnings.add(finding.toString()));
    }

    private String promisesLost() {
        final Path dir = settings.dataDirectory();
        return ": this member's term and vote are lost, and must not be replaced with an older copy: delete " + dir +
            (walDirectory.startsWith(dir) ? "" : " and " + walDirectory) + " and start the member again, and the other members readmit it and "
                + "send it all data (if there are no others, restore the whole directory from a copy)";
    }

    private void openSnapshots(final long clusterId) {
        snapshots = new SnapshotStore(snapshotContext().clusterId(clusterId).conclude());
        resources.accept(snapshots);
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
            .forceBytes(Math.min(SNAPSHOT_FORCE_MAX, rate != 0 ? Math.max(SNAPSHOT_FORCE_MIN, rate / SNAPSHOT_FORCE_RATE) : Long.MAX_VALUE))
            .dir(snapshotDirectory)
            .storageIo(storageIo)
            .machineName(settings.stateMachineName())
            .retain((int)configuration.integer(ConfigKeys.SNAPSHOT_RETAIN))
            .chainMax(configuration.bool(ConfigKeys.SNAPSHOT_INCREMENTAL) ? (int)configuration.integer(ConfigKeys.SNAPSHOT_CHAIN_MAX) : 0)
            .rateBytesPerSecond(rate)
            .removal(rate != 0 && settings.backgroundThreads() ? snapshotRemoval : null)
            .readThreads(settings.backgroundThreads() ? (int)configuration.integer(ConfigKeys.SNAPSHOT_READ_THREADS) : 1)
            .preloadBytes(configuration.bool(ConfigKeys.STATE_PRELOAD) ? Long.MAX_VALUE : settings.hooks().scaled(PRELOAD_BYTES))
            .spaceReserveBytes(settings.hooks().scaled(SPACE_RESERVE_BYTES))
            .smallStateBytes(settings.hooks().scaled(SMALL_STATE_BYTES))
            .memory(CacheSize.memoryBytes(CacheSize.LIMITS), CacheSize.of(configuration))
            .verifyStructure(configuration.bool(ConfigKeys.SNAPSHOT_VERIFY_STRUCTURE))
            .fallback(configuration.bool(ConfigKeys.SNAPSHOT_FALLBACK))
            .releasableLogBytes(this::releasableLogBytes);
    }

    /** A volume that is short of space keeps no trailing log. */
    private long releasableLogBytes(final long coveredIndex) {
        return snapshots.upkeep().isShortOfSpace() ? log.sizeBytesBefore(coveredIndex) :
            LogRetention.releasableBytes(configuration, log, coveredIndex, Math.max(coveredIndex, snapshots.newestIndex()));
    }

    /** Every byte on disk, not only what a start reads. A damaged log refuses to start; a damaged snapshot is set aside. */
    private void verifyAll(final Path dir) {
        final List<WalFinding> found = new ArrayList<>(WalVerifier.verify(storageIo, walDirectory).findings());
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
        for (final SnapshotManifest manifest : snapshots.listWithParts()) {
            snapshots.verify(manifest).forEach(finding -> warnings.add(finding.toString()));
        }
    }

    private void restoreState() {
        restoreReport = snapshots.restoreNewest((pageSize, pageCount) -> states.newArena(pageSize));
        if (restoreReport.loaded().isPresent()) {
            state.set(new NodeState(states.withFormat(restoreReport.loaded().get())));
            appliedIndex = state.get().index();
            appliedTerm = state.get().term();
        } else {
            state.set(new NodeState(states.newTables()));
        }
        resources.accept(() -> state.get().close());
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
            log.reset(appliedIndex, appliedTerm, state.get().chain());
        }
        // A received snapshot that was skipped may still have its name, and be readable at the next start.
        if (restoreReport.skipped().stream().noneMatch(name -> storageIo.exists(snapshotDirectory.resolve(name)))) {
            InstallIntent.remove(storageIo, dir);
        }
    }

    private boolean logHolds(final long index, final long term) {
        return index <= log.lastIndex() && (index < log.firstIndex() - 1 || log.termAt(index) == term);
    }

    /** The log must begin at or before the entry behind the snapshot, and reach at least to the snapshot: a gap refuses to start. */
    private void checkLogMeetsSnapshot() {
        if (log.firstIndex() > appliedIndex + 1) {
            if (settings.member()) {
                if (log.lastIndex() < log.firstIndex() - 1) {
                    throw new EngineException(walDirectory + ": the log ends at entry " + log.lastIndex() + ", before entry " + log.firstIndex() +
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
     * Frees a segment if the log has no room for another one. If the restored snapshot is intact, the log need not reach back before it, unless the
     * user has asked for the fallback.
     */
    private void relieveLog() {
        if (!log.allocator().hasRoom() && appliedIndex > 0 && snapshots.isWhole(state.get().manifest())) {
            log.relievePrefix(LogRetention.isFallbackRequired(configuration) ? snapshots.releasableIndex() : appliedIndex);
            log.allocator().doWork();
        }
    }

    String describeGap() {
        return gap(appliedIndex) + missingSnapshots();
    }

    private String gap(final long snapshotIndex) {
        return "the log starts at entry " + log.firstIndex() + " but the newest intact snapshot ends at entry " + snapshotIndex +
            ": entries between are missing; ";
    }

    private String missingSnapshots() {
        return snapshots.list().isEmpty() && damage().isEmpty() ?
            "there is no snapshot in " + snapshotDirectory + ": mount its disk, set snapshot.dir to where they are, or restore a backup" :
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

    WriteAheadLog log() {
        return log;
    }

    SnapshotStore snapshots() {
        return snapshots;
    }

    RestoreReport report() {
        return restoreReport;
    }

    boolean needsSnapshot() {
        return needsSnapshot;
    }

    void warn(final String line) {
        warnings.add(line);
    }

    List<String> warnings() {
        final List<String> all = new ArrayList<>(warnings);
        all.addAll(damage());
        return all;
    }
}
