package io.cairn.engine.pipeline.syncer;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.mailbox.RequestSlot;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.report.Invariants;
import io.cairn.engine.pipeline.signal.BackgroundPark;
import io.cairn.engine.pipeline.signal.Backoff;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.storage.BootstrapFile;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.wal.AppendAlarm;
import io.cairn.wal.LogRepair;
import io.cairn.wal.StableStore;
import io.cairn.wal.WalException;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.IoBudget;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;

/**
 * Performs the blocking log I/O: fsyncs appended records, stores the hard state, and truncates and compacts the log.
 *
 * <p>A failed fsync is fatal and is never retried. The kernel marks the pages clean, so a successful retry would prove nothing (<i>Can Applications
 * Recover from fsync Failures?</i>, ATC'20). The exception propagates from {@link #doWork()} and stops the node.
 */
public final class SyncerAgent implements Agent {
    private static final long PARK_GROUP_COMMIT_NS = TimeUnit.MICROSECONDS.toNanos(1);
    private static final long PARK_BUSY_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long PARK_IDLE_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final WriteAheadLog log;
    private final LogRepair repairs;
    private final StableStore stableStore;
    private final BootstrapFile bootstrapFile;
    private final ClockFile clockFile;
    private final SyncerRequests requests;
    private final Durability durability;
    private final long intervalNs;
    private final Wakeup sequencerWakeup;
    private final NanoClock clock;
    private final EngineStatistics statistics;

    private final GroupCommit groupCommit;
    private final BackgroundPark park;
    private final Backoff backoff = new Backoff();
    private final Span hardStateSpan = new Span(Operation.FSYNC);
    /** Told about each fsync, so that background I/O can yield to commits. Null if commits wait for no fsync, or the engine is simulated. */
    private final IoBudget budget;
    /** When the last call of {@link #sync} ended, or else when the agent was created. The interval of durability counts from here. */
    private long lastSyncNs;

    /**
     * Creates the Syncer.
     *
     * @param sequencerWakeup is signalled after each request and each fsync.
     * @param isInline true if the Sequencer's thread runs this agent.
     * @param blockedCallers supplies the number of callers that group commit waits for.
     */
    public SyncerAgent(
        final NodeSettings settings,
        final NodeStorage storage,
        final SyncerRequests requests,
        final Wakeup sequencerWakeup,
        final EngineStatistics statistics,
        final boolean isInline,
        final IntSupplier blockedCallers) {
        this.requests = requests;
        this.sequencerWakeup = sequencerWakeup;
        this.statistics = statistics;
        log = storage.log();
        repairs = log.repairs();
        stableStore = log.stableStore();
        bootstrapFile = storage.bootstrapFile();
        clockFile = new ClockFile(storage.storageIo(), settings.dataDirectory());
        clock = settings.nanoClock();
        lastSyncNs = clock.nanoTime();
        final EffectiveConfiguration configuration = settings.configuration();
        durability = configuration.choice(ConfigKeys.DURABILITY, Durability.class);
        intervalNs = configuration.durationNs(ConfigKeys.DURABILITY_INTERVAL);
        park = new BackgroundPark(log, PARK_BUSY_NS, PARK_IDLE_NS);
        budget = durability == Durability.GROUP && settings.backgroundThreads() && clock instanceof SystemNanoClock ? log.ioBudget() : null;
        // Delay fsyncs only if they run inline. A Syncer thread blocks no appends, and without background threads the time between cycles is
        // arbitrary.
        groupCommit = new GroupCommit(
            isInline && settings.backgroundThreads() ? configuration.durationNs(ConfigKeys.DURABILITY_GATHER) : 0, blockedCallers);
    }

    @Override
    public int doWork() {
        int work = 0;
        if (requests.hardState.isDue()) {
            hardStateSpan.begin();
            stableStore.store(requests.hardState.request().term(), requests.hardState.request().vote());
            if (hardStateSpan.end()) {
                hardStateSpan.commit("hard state");
            }
            Invariants.checkEqual(stableStore.term(), requests.hardState.request().term(), "the term was not stored");
            Invariants.checkEqual(stableStore.vote(), requests.hardState.request().vote(), "the vote was not stored");
            work += complete(requests.hardState);
        }
        if (requests.truncation.isDue()) {
            log.truncateSuffix(requests.truncation.request());
            Invariants.checkEqual(log.lastIndex(), requests.truncation.request() - 1, "the truncated log ends at the wrong entry");
            work += complete(requests.truncation);
        }
        if (requests.reset.isDue()) {
            final SyncerRequests.LastIncluded last = requests.reset.request();
            log.reset(last.index(), last.term(), last.chain());
            Invariants.checkEqual(log.firstIndex(), last.index() + 1, "the reset log does not start after the snapshot");
            Invariants.checkEqual(log.lastIndex(), last.index(), "the reset log is not empty");
            work += complete(requests.reset);
        }
        if (requests.discard.isDue()) {
            final long firstIndex = log.firstIndex();
            log.relievePrefix(requests.discard.request());
            work += log.firstIndex() == firstIndex ? complete(requests.discard) : 1;
        }
        if (requests.bootstrap.isDue()) {
            bootstrapFile.write(requests.bootstrap.request());
            work += complete(requests.bootstrap);
        }
        if (requests.storeClock(clockFile)) {
            sequencerWakeup.signal();
            work++;
        }
        work += repairDamage();
        if (isSyncDue()) {
            work += sync();
        } else if (durability != Durability.GROUP) {
            work += log.forceFull();
        } else if (log.appendedPosition() != log.durablePosition()) {
            // Group commit is waiting for more commands. Report work, because a full park would overshoot its deadline.
            if (!groupCommit.isDraining() && !backoff.tryYield()) {
                LockSupport.parkNanos(PARK_GROUP_COMMIT_NS);
            }
            work++;
        }
        final long compactBelow = requests.compactBelow();
        if (compactBelow > requests.compactedBelow()) {
            log.releasePrefix(compactBelow);
            requests.onCompacted(compactBelow);
            work++;
        }
        return work + log.sealShortened(requests.compactedBelow()) + compactIfDiskFull();
    }

    /** Returns the park timeout of the Syncer's thread after an idle cycle. A request ends the park early. */
    public long parkNs() {
        final long parkNs = park.nextNs(log.allocator().isOutOfSpace());
        if (durability != Durability.INTERVAL) {
            return parkNs;
        }
        final long durable = log.durablePosition();
        final boolean isIdle = parkNs > PARK_BUSY_NS && log.appendedPosition() == durable && log.syncerAlarm().set(WriteAheadLog.index(durable) + 1);
        return isIdle ? parkNs : Math.min(intervalNs, PARK_BUSY_NS);
    }

    /** Returns the alarm with which an append ends a long park under {@code interval}. */
    public AppendAlarm alarm() {
        return log.syncerAlarm();
    }

    /** While space is short, compacts one segment per cycle of those that {@code log.trailing.bytes} would keep. */
    private int compactIfDiskFull() {
        final long firstIndex = log.firstIndex();
        final boolean lacksRoom = log.allocator().isOutOfSpace() || log.allocator().isTrimming();
        if (!lacksRoom || requests.compactIfFullBelow() <= firstIndex) {
            return 0;
        }
        log.relievePrefix(requests.compactIfFullBelow());
        return log.firstIndex() == firstIndex ? 0 : 1;
    }

    /** Examines records that are suspected to be damaged, and writes the intact copies that peers have sent. */
    private int repairDamage() {
        int work = 0;
        if (repairs.isAnySuspect()) {
            if (repairs.examineSuspect()) {
                statistics.onDamage(new WalException(
                    WalException.Kind.CORRUPT, repairs.newlyFound() + "; it is being repaired from the other members"));
            }
            work++;
        }
        if (requests.repair.isDue()) {
            requests.repair.complete(repair(requests.repair.request()));
            work++;
        }
        if (requests.endRecovered.isDue()) {
            repairs.endFound();
            requests.endRecovered.complete(null);
            work++;
        }
        if (requests.logVerified.isDue()) {
            repairs.verified();
            requests.logVerified.complete(null);
            work++;
        }
        if (work > 0) {
            sequencerWakeup.signal();
        }
        return work;
    }

    private SyncerRequests.Repaired repair(final SyncerRequests.Repair request) {
        int at = 0;
        int done = 0;
        int result = LogRepair.REPAIRED;
        while (done < request.count() && result == LogRepair.REPAIRED) {
            result = repairs.repair(request.index() + done, request.records(), at, request.length() - at);
            at += RecordDescriptor.alignedLength(request.records().getInt(at) - RecordDescriptor.HEADER_LENGTH);
            done += result == LogRepair.REPAIRED ? 1 : 0;
        }
        return new SyncerRequests.Repaired(done, result);
    }

    private int complete(final RequestSlot<?, Void> slot) {
        slot.complete(null);
        sequencerWakeup.signal();
        return 1;
    }

    private boolean isSyncDue() {
        final long durable = log.durablePosition();
        if (log.appendedPosition() == durable) {
            return false;
        }
        return switch (durability) {
            case GROUP -> groupCommit.isSyncDue(
                WriteAheadLog.index(log.appendedPosition()) - WriteAheadLog.index(durable), clock.nanoTime());
            case INTERVAL -> clock.nanoTime() - lastSyncNs >= intervalNs ||
                requests.syncRequestedUpTo() > WriteAheadLog.index(durable);
            case OS -> requests.syncRequestedUpTo() > WriteAheadLog.index(durable);
        };
    }

    private int sync() {
        final long startNs = clock.nanoTime();
        final int entries = log.force();
        final long endNs = clock.nanoTime();
        lastSyncNs = endNs;
        groupCommit.onSynced(startNs, endNs, entries);
        sequencerWakeup.signal();
        if (budget != null) {
            budget.onLogSynced(endNs, groupCommit.typicalSyncNs());
        }
        if (entries > 0) {
            statistics.onSync(endNs - startNs, entries);
        }
        return entries;
    }

    @Override
    public String roleName() {
        return "cairn-syncer";
    }
}
