package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.plan.FallbackMode;
import io.cairn.snapshot.store.RestoreReport;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WalContext;
import io.cairn.wal.WalException;
import io.cairn.wal.WalFinding;
import io.cairn.wal.WalVerifier;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.GradualRemoval;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.platform.ProcessMemory;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Recovers a locked data directory: opens the log and the snapshot store, restores the newest intact snapshot, and checks that the log continues it.
 * An error that may be transient fails the start without setting any snapshot aside.
 *
 * <p>Used by the thread that opens the node, and read-only afterwards.
 */
final class NodeRecovery {
    private static final String SALVAGE_REMEDY = ", or save what is intact with 'cairn export --salvage' or 'cairn checkpoint --allow-stale'";
    /** A state up to this size is read in a few milliseconds, so it is always preloaded. */
    private static final long PRELOAD_BYTES = 16 << 20;
    private static final long SMALL_STATE_BYTES = 64 << 20;
    /** Disk space that snapshots leave free for the node's small files. The snapshot planner reserves space for the log separately. */
    private static final long SPACE_RESERVE_BYTES = 1 << 20;
    private static final int SNAPSHOT_SLICE_MIN = 128 << 10;
    private static final int SNAPSHOT_SLICE_MAX = 1 << 20;
    private static final long SNAPSHOT_SYNC_BYTES_MIN = 1 << 20;
    private static final long SNAPSHOT_SYNC_BYTES_MAX = 8 << 20;

    /** The approximate number of fsyncs per second while a rate-limited snapshot is written. */
    private static final int SNAPSHOT_SYNCS_PER_SECOND = 128;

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
    /** The refusal of the start if the restored snapshot has a damaged page, and nothing else can replace it; otherwise null. */
    private EngineException lostPage;

    /**
     * @param state receives the restored state, before its state machine is opened.
     * @param resources receives each opened resource, so that the caller can close them in reverse order.
     * @param earlierDamage the damage that earlier attempts to open the node found in its snapshots.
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
        this.earlierDamage = new ArrayList<>(earlierDamage);
        configuration = settings.configuration();
        storageIo = settings.storageIo();
        walDirectory = NodeStorage.walDirectory(settings);
        snapshotDirectory = NodeStorage.snapshotDirectory(settings);
    }

    /**
     * Opens the log and the snapshot store.
     *
     * @param mayTakeBack true to reinstate snapshots that an earlier run set aside as damaged, if they prove to be intact.
     * @return the names of the reinstated snapshots. If there are any, the caller must close everything and open it again.
     */
    List<String> open(final boolean mayTakeBack) {
        try {
            openLog();
        } catch (final WalException ex) {
            // A snapshot that was set aside may cover the log's damage. Any intact one can be reinstated, because a single node's snapshots are never
            // ahead of its log.
            final List<String> taken = mayTakeBack && !settings.member() && snapshots != null && log == null ?
                snapshots.damage().takeBack(manifest -> true) : List.of();
            if (taken.isEmpty()) {
                throw refusalOfStart(ex);
            }
            return taken;
        }
        if (snapshots == null) {
            openSnapshots(log.clusterId());
        }
        // Reinstate only snapshots that match the log, because a member may have set aside a received snapshot that it never installed.
        return mayTakeBack ? snapshots.damage().takeBack(this::matchesLog) : List.of();
    }

    /** Adds the way out of damage. A node that cannot tell what it has acknowledged is refused like one whose log is missing. */
    private static RuntimeException refusalOfStart(final WalException refusal) {
        if (refusal.kind() != WalException.Kind.CORRUPT) {
            return refusal;
        }
        final String message = refusal.getMessage() + SALVAGE_REMEDY;
        return refusal.isEndUnknown() ? new EngineException(message, refusal) : new WalException(refusal.kind(), message, refusal);
    }

    private boolean matchesLog(final SnapshotManifest manifest) {
        return logContains(manifest.index(), manifest.term()) && !LogContinuity.contradicts(log, manifest);
    }

    /** Restores the state, unless that was already needed to open the log, and checks that the log continues it. */
    void restore() {
        if (configuration.bool(ConfigKeys.VERIFY_ON_OPEN)) {
            verifyAll(settings.dataDirectory());
        }
        if (restoreReport == null) {
            restoreState();
        }
        finishInstallation(settings.dataDirectory());
        if (lostPage != null || log.firstIndex() > appliedIndex + 1) {
            restoreWithLostPages();
        }
        checkLogMeetsSnapshot();
        if (!state.get().hasLostPages()) {
            compactLogIfDiskFull();
        }
    }

    /** Takes over what an earlier attempt to open the node has learned. */
    void continueAfter(final NodeRecovery failed) {
        lostPage = failed == null ? null : failed.lostPage;
    }

    private void restoreWithLostPages() {
        final String damage = damageLines().isEmpty() ? "see 'cairn snapshot verify'" : damageLines().get(0);
        final NodeState partial = new LostPages(settings, states, log).restore(log.lastIndex(), damage);
        if (partial != null) {
            state.getAndSet(partial).close();
            appliedIndex = partial.index();
            appliedTerm = partial.term();
        } else if (lostPage != null) {
            throw lostPage;
        }
    }

    /**
     * Called after a failed start. If a damaged page caused the failure, sets its snapshot aside, provided that the node can recover without it.
     *
     * @param lines receives a description of the damage.
     * @return true if the start should be retried: without that snapshot, or with its pages counted as lost.
     */
    boolean quarantineDamagedSnapshot(final List<String> lines) {
        final List<SnapshotFinding> found = state.get() == null ? List.of() : snapshots.takeDamage(state.get().tables().arena());
        if (found.isEmpty() || !snapshots.damage().isConfirmed(found.get(0))) {
            return false;
        }
        final SnapshotFinding finding = found.get(0);
        lines.add(finding.toString());
        final long leftIndex = snapshots.newestIndexWithout(finding.snapshot());
        if (!settings.member() && log != null && leftIndex + 1 < log.firstIndex()) {
            final boolean isFirst = lostPage == null;
            lostPage = new EngineException(gapText(leftIndex) + damageRemedy() + " (" + finding + ")");
            return isFirst;
        }
        snapshots.setAside(finding);
        return !storageIo.exists(snapshotDirectory.resolve(finding.snapshot()));
    }

    /**
     * Opens the log. If it is damaged, restores the newest intact snapshot and opens the log again, ignoring the entries that the snapshot covers. A
     * bad record before a valid snapshot therefore never prevents a start.
     */
    private void openLog() {
        if (settings.member()) {
            openLogOfMember();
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
        }
        warnings.addAll(logWarnings());
        resources.accept(log);
    }

    /**
     * Opens a member's log, which may have damaged entries because the member repairs them from its peers. If the hard state is lost, an older copy
     * of the file cannot replace it, and the member must rejoin with an empty directory.
     */
    private void openLogOfMember() {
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
            throw new EngineException(ex.finding() + hardStateLostText(), ex);
        }
        resources.accept(log);
        log.recovery().findings().forEach(finding -> warnings.add(finding.toString()));
    }

    private String hardStateLostText() {
        final Path dir = settings.dataDirectory();
        return ": this member's term and vote are lost, and must not be replaced with an older copy: move aside " + dir +
            (walDirectory.startsWith(dir) ? "" : " and " + walDirectory) + " and start the member again, and the other members readmit it and "
                + "send it all data (if there are no others, restore the whole directory from a copy)";
    }

    private void openSnapshots(final long clusterId) {
        final SnapshotContext context = snapshotContext(settings, snapshotRemoval).releasableLogBytes(this::compactableLogBytes);
        snapshots = new SnapshotStore(context.clusterId(clusterId).conclude());
        resources.accept(snapshots);
    }

    /**
     * Builds the snapshot store's settings. With a rate limit, small slices keep the Snapshotter from occupying a core for long. Frequent small
     * fsyncs keep it from delaying the log's fsyncs, which wait for the writes queued before them.
     */
    static SnapshotContext snapshotContext(final NodeSettings settings, final GradualRemoval snapshotRemoval) {
        final CacheSize cacheSize = CacheSize.of(settings.configuration(), settings.storageIo());
        final EffectiveConfiguration configuration = settings.configuration();
        final long rate = configuration.sizeBytes(ConfigKeys.SNAPSHOT_RATE);
        return new SnapshotContext()
            .anyCluster(settings.member())
            .writer(settings.memberId(), settings.member() ? Membership.MEMBERS_MAX : 1)
            .sliceBytes(rate == 0 ? SNAPSHOT_SLICE_MAX : SNAPSHOT_SLICE_MIN)
            .forceBytes(
            Math.min(SNAPSHOT_SYNC_BYTES_MAX, rate != 0 ? Math.max(SNAPSHOT_SYNC_BYTES_MIN, rate / SNAPSHOT_SYNCS_PER_SECOND) : Long.MAX_VALUE))
            .dir(NodeStorage.snapshotDirectory(settings))
            .storageIo(settings.storageIo())
            .machineName(settings.stateMachineName())
            .retain((int)configuration.integer(ConfigKeys.SNAPSHOT_RETAIN))
            .chainMax(configuration.bool(ConfigKeys.SNAPSHOT_INCREMENTAL) ? (int)configuration.integer(ConfigKeys.SNAPSHOT_CHAIN_MAX) : 0)
            .rateBytesPerSecond(rate)
            .removal(rate != 0 && settings.backgroundThreads() ? snapshotRemoval : null)
            .readThreads(settings.backgroundThreads() ? (int)configuration.integer(ConfigKeys.SNAPSHOT_READ_THREADS) : 1)
            .preloadBytes(configuration.bool(ConfigKeys.STATE_PRELOAD) ? Long.MAX_VALUE : settings.hooks().scaled(PRELOAD_BYTES))
            .spaceReserveBytes(settings.hooks().scaled(SPACE_RESERVE_BYTES))
            .smallStateBytes(settings.hooks().scaled(SMALL_STATE_BYTES))
            .memory(ProcessMemory.usableBytes(), cacheSize.bytesMax())
            .severalStatesBytes(cacheSize.budget()::severalStatesBytes)
            .verifyStructure(configuration.bool(ConfigKeys.SNAPSHOT_VERIFY_STRUCTURE))
            .fallback(LogRetention.fallbackMode(configuration).isRenewed())
            .fallbackUntilProtected(LogRetention.fallbackMode(configuration) == FallbackMode.INHERITED);
    }

    /** Returns the log bytes that compaction up to {@code coveredIndex} would free. If the volume is short of space, no trailing log is kept. */
    private long compactableLogBytes(final long coveredIndex) {
        return snapshots.upkeep().isShortOfSpace() ? log.sizeBytesBefore(coveredIndex) :
            LogRetention.compactableBytes(configuration, log, coveredIndex, Math.max(coveredIndex, snapshots.newestIndex()));
    }

    /**
     * Verifies every byte of the log and the snapshots, not only what recovery reads. A damaged log fails a single node's start, whereas a member
     * repairs it. A damaged snapshot is set aside.
     */
    private void verifyAll(final Path dir) {
        final List<WalFinding> found = new ArrayList<>(WalVerifier.verify(storageIo, walDirectory).findings());
        // Ignore spare segments. They hold no entries, and anything that a crash left in them is overwritten before use.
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
            snapshots.verify(manifest).forEach(finding -> earlierDamage.add(finding.toString()));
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
     * Completes a snapshot installation that crashed after the snapshot was published but before the log was reset. The {@link InstallIntent} shows
     * that the log may legitimately end before that snapshot, or before an earlier one of its chain.
     */
    private void finishInstallation(final Path dir) {
        final InstallIntent intent = InstallIntent.read(storageIo, dir);
        if (intent == null) {
            return;
        }
        final boolean isMeant = intent.index() > appliedIndex || intent.index() == appliedIndex && intent.term() == appliedTerm;
        if (settings.member() && isMeant && !logContains(appliedIndex, appliedTerm)) {
            log.reset(appliedIndex, appliedTerm, state.get().chain());
        }
        // Keep the intent while a skipped snapshot is still in place, because that snapshot may be readable at the next start.
        if (restoreReport.skipped().stream().noneMatch(name -> storageIo.exists(snapshotDirectory.resolve(name)))) {
            InstallIntent.remove(storageIo, dir);
        }
    }

    private boolean logContains(final long index, final long term) {
        return index <= log.lastIndex() && (index < log.firstIndex() - 1 || log.termAt(index) == term);
    }

    /**
     * Checks that the log starts no later than the entry after the snapshot, and reaches at least the snapshot's index. A mismatch fails the start,
     * except that a member with a gap before its log requests a snapshot from its peers.
     */
    private void checkLogMeetsSnapshot() {
        if (log.firstIndex() > appliedIndex + 1) {
            if (settings.member()) {
                if (log.lastIndex() < log.firstIndex() - 1) {
                    throw new EngineException(walDirectory + ": the log ends at entry " + log.lastIndex() + ", before entry " + log.firstIndex() +
                        " where it starts, and the newest intact snapshot at entry " + appliedIndex + damagedSnapshots() + hardStateLostText());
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
        final SnapshotManifest restored = state.get().manifest();
        if (appliedIndex > 0 && LogContinuity.contradicts(log, restored)) {
            throw new EngineException(walDirectory + ": the log does not continue the snapshot " + snapshotDirectory.resolve(restored.name()) +
                ": they are not of the same history; set wal.dir and snapshot.dir to this store's own directories");
        }
    }

    /**
     * Compacts the log if the disk has no space for another segment. If the restored snapshot is intact, earlier entries are not needed, unless the
     * user has explicitly enabled the fallback snapshot.
     */
    private void compactLogIfDiskFull() {
        if (!log.allocator().hasRoom() && appliedIndex > 0 && snapshots.isIntact(state.get().manifest())) {
            log.relievePrefix(LogRetention.fallbackMode(configuration) == FallbackMode.MANDATORY ? snapshots.releasableIndex() : appliedIndex);
            log.allocator().doWork();
        }
    }

    String describeGap() {
        return gapText(appliedIndex) + missingSnapshots();
    }

    private String gapText(final long snapshotIndex) {
        return "the log starts at entry " + log.firstIndex() + " but the newest intact snapshot ends at entry " + snapshotIndex +
            ": entries between are missing; ";
    }

    private String missingSnapshots() {
        return snapshots.list().isEmpty() && damageLines().isEmpty() ?
            "there is no snapshot in " + snapshotDirectory + ": mount its disk, set snapshot.dir to where they are, or restore a backup" :
            damageRemedy() + damagedSnapshots();
    }

    private String damageRemedy() {
        return "bring back a damaged snapshot directory or a backup" + (settings.isKeyValue() ? ", or try 'cairn export --salvage'" : "");
    }

    private String damagedSnapshots() {
        return damageLines().isEmpty() ? "" : " (" + damageLines().get(0) + ")";
    }

    private List<String> damageLines() {
        final List<String> lines = new ArrayList<>(earlierDamage);
        restoreReport.findings().forEach(finding -> lines.add(finding.toString()));
        return lines;
    }

    /** Returns what the open of the log has warned of. It has repaired that, so a later attempt to open the node does not find it again. */
    List<String> logWarnings() {
        return log == null ? List.of() : log.recovery().warnings().stream().map(String::valueOf).toList();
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
        all.addAll(damageLines());
        return all;
    }
}
