package io.cairn.engine.pipeline.sequencer;

import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.OffHeapRequests;
import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.local.LocalWrites;
import io.cairn.engine.pipeline.replication.Configurations;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.replication.PeerRoutes;
import io.cairn.engine.pipeline.replication.SyncBarrier;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.MachineGuard;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.space.EntryCost;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.salvage.PartialState;
import io.cairn.fsm.session.SessionTable;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.ControlledMessageHandler;
import org.agrona.concurrent.ringbuffer.RingBuffer;

import static io.cairn.engine.pipeline.sequencer.WriteGate.ADMITTED;
import static io.cairn.engine.pipeline.sequencer.WriteGate.WAIT;

/**
 * Admits or refuses each request. A command is validated and appended, and a query is forwarded to the Applier. Each handler returns an outcome:
 * {@link WriteGate#ADMITTED}, {@link WriteGate#WAIT}, or the status with which the request is refused. Owner: the Sequencer.
 */
final class RequestAdmission implements ControlledMessageHandler, RequestSource.Sink {
    private static final int NO_CLIENT = -1;
    /** The default of {@code wal.record.max} in releases at the base feature level. A follower rejects records above its own limit. */
    private static final int BASE_DEFAULT_BYTES = 1536 << 10;

    private final CommandReader batches = new CommandReader(Limits.KEY_BYTES_MAX);
    private final RaftCore core;
    private final Configurations configurations;
    private final PeerRoutes routes;
    private final SyncBarrier syncBarrier;
    private final LogTail tail;
    private final TickSchedule ticks;
    private final UpgradeEntries upgrades;
    private final QueryForwarder queries;
    private final WriteGate gate;
    private final CommandNeeds needs;
    private final TickAdmission tickAdmission;
    private final RingBuffer ingress;
    private final IngressBacklog backlog;
    /** Null on a single node. */
    private final CommitWindow window;
    private final PendingCommands pending;
    private final LocalWrites localWrites;
    private final OffHeapRequests localRequests;
    private final ClientRegistry clients;
    private final ReplyPublisher replies;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final MachineGuard guard;
    private final NodeStorage storage;
    private final boolean isMember;
    private final int baseRecordBytesMax;
    /** Validates commands. It belongs to the current state, or to a replaced one that stays open until the Sequencer has switched. */
    private StateMachine machine;
    /** True while the request at the head of the ring waits. Local writes that arrive meanwhile wait behind it, so neither kind starves. */
    private boolean isRingBlocked;
    /** True if a command has had to wait for its turn since the ring was last read in order. */
    private boolean isTurnAwaited;

    RequestAdmission(
        final NodeSettings settings,
        final MemberCore member,
        final CommandPath path,
        final LogTail tail,
        final WriteGate gate,
        final TickSchedule ticks,
        final UpgradeEntries upgrades,
        final QueryForwarder queries,
        final AgentReports reports) {
        this.tail = tail;
        this.gate = gate;
        this.ticks = ticks;
        this.upgrades = upgrades;
        this.queries = queries;
        core = member.core;
        routes = member.routes;
        configurations = member.configurations;
        syncBarrier = member.syncBarrier;
        pending = path.pending();
        localWrites = path.localWrites();
        localRequests = new OffHeapRequests(settings.runsMachineLocally(), path);
        clients = path.clients();
        replies = new ReplyPublisher(clients);
        positions = path.positions();
        counts = reports.counts();
        guard = new MachineGuard(reports.statistics());
        isMember = settings.member();
        ingress = path.ingress();
        backlog = new IngressBacklog(ingress, clients, this);
        window = isMember ? new CommitWindow(pending.capacity()) : null;
        baseRecordBytesMax = baseRecordBytesMax(settings.configuration());
        storage = member.storage;
        final EntryCost cost = new EntryCost(positions.space, storage.state());
        needs = new CommandNeeds(path.admission(), cost);
        tickAdmission = new TickAdmission(core, tail, path, gate, cost);
        machine = storage.state().machine();
    }

    /** Returns the largest payload that a member at the base feature level would accept if it had this member's settings. */
    private static int baseRecordBytesMax(final EffectiveConfiguration configuration) {
        final boolean isDefault = configuration.setting(ConfigKeys.WAL_RECORD_MAX).layer() == EffectiveConfiguration.Layer.DEFAULT;
        return isDefault ? BASE_DEFAULT_BYTES : (int)configuration.sizeBytes(ConfigKeys.WAL_RECORD_MAX);
    }

    /** Returns the admission of ticks, which pass the same gate as commands. */
    TickAdmission tickAdmission() {
        return tickAdmission;
    }

    /** Switches to the state machine of an installed snapshot. */
    void machine(final StateMachine installed) {
        machine = installed;
    }

    /** Switches to the state machine of a rebuilt state. */
    void useCurrentMachine() {
        machine = storage.state().machine();
    }

    /** Call this once per duty cycle, after the peers' messages and before any request. */
    void beginCycle(final long nowNs) {
        if (isMember) {
            window.beginCycle(core.term(), core.commitIndex(), nowNs);
            window.onDurable(tail.syncedIndex());
        }
    }

    /** Offers the requests in the ingress ring, in order unless a client waits for its turn. Returns the amount of work done. */
    int readIngress(final int limit) {
        if (!backlog.isEmpty()) {
            return backlog.read(limit);
        }
        isTurnAwaited = false;
        final int count = ingress.controlledRead(this, limit);
        return isTurnAwaited ? count + backlog.read(limit) : count;
    }

    @Override
    public boolean mustAwaitTurn(final int clientId, final int payloadLength) {
        final Verdict verdict = core.acceptsCommands() ? turnOf(clientId, payloadLength) : Verdict.FITS;
        gate.waiting.onTurn(clientId, verdict);
        return verdict != Verdict.FITS;
    }

    private Verdict turnOf(final int clientId, final int payloadLength) {
        final long appliedIndex = positions.applied.get();
        if (tail.lastIndex() - appliedIndex >= positions.backlogMax.get()) {
            // Each client may have one entry in the backlog, so that none starves, and leases are renewed.
            final ClientChannel channel = clients.find(clientId);
            if (channel == null || channel.lastAppendedIndex() > appliedIndex) {
                return Verdict.AWAIT_SLOT;
            }
        }
        final boolean hasWindow = isMember && positions.hasPeers.get() != 0;
        return hasWindow && !window.admits(clientId, payloadLength) ? Verdict.AWAIT_TURN : Verdict.FITS;
    }

    @Override
    public Action onMessage(final int typeId, final MutableDirectBuffer buffer, final int offset, final int length) {
        // A query or sync must follow the local writes that its store made before it.
        admitLocalWrites();
        final int payloadOffset = offset + IngressDescriptor.HEADER_LENGTH;
        final boolean isLong = typeId == IngressDescriptor.LONG_COMMAND;
        final DirectBuffer payload = isLong ? clients.longCommands().get(buffer.getLong(payloadOffset)) : buffer;
        final boolean isTaken = localWrites.peek() == null && take(
            isLong ? IngressDescriptor.COMMAND : typeId,
            IngressDescriptor.clientId(buffer, offset),
            IngressDescriptor.correlationId(buffer, offset),
            IngressDescriptor.flags(buffer, offset),
            IngressDescriptor.payloadCrc(buffer, offset),
            payload,
            isLong ? 0 : payloadOffset,
            isLong ? payload.capacity() : length - IngressDescriptor.HEADER_LENGTH);
        if (isLong && isTaken) {
            clients.longCommands().remove(buffer.getLong(payloadOffset));
        }
        isRingBlocked = !isTaken;
        return isTaken ? Action.CONTINUE : Action.ABORT;
    }

    /** Admits a caller's own write, or queues it behind the requests that wait. Returns true if it was appended or refused. */
    boolean admitOrQueue(final LocalWrite write) {
        admitLocalWrites();
        if (!isRingBlocked && localWrites.peek() == null && take(write)) {
            return true;
        }
        localWrites.offer(write);
        return false;
    }

    /** Admits the waiting local writes in order, up to the first that cannot be accepted yet. Returns how many it appended or refused. */
    int admitLocalWrites() {
        if (!isRingBlocked) {
            localWrites.queueArrived();
        }
        int count = 0;
        while (localWrites.peek() != null && take(localWrites.peek())) {
            count++;
        }
        return count;
    }

    private boolean take(final LocalWrite write) {
        final long index = tail.lastIndex() + 1;
        final DirectBuffer command = localRequests.bufferOf(write);
        final long outcome = command == null ? ReplyStatus.TOO_LARGE : onCommand(NO_CLIENT, 0, 0, write.crc(), command, 0, write.length());
        if (outcome == WAIT) {
            return false;
        }
        localRequests.onTaken();
        if (outcome != ADMITTED) {
            countRefusal();
            localWrites.refuse(write, (int)outcome);
            return true;
        }
        localWrites.onLogged(write, index);
        if (write.readerChannel() != null) {
            write.readerChannel().lastAppendedIndex(index);
        }
        return true;
    }

    @Override
    public boolean take(
        final int type,
        final int clientId,
        final long correlationId,
        final int flags,
        final int payloadCrc,
        final DirectBuffer buffer,
        final int payloadOffset,
        final int payloadLength) {
        final long outcome = switch (type) {
            case IngressDescriptor.COMMAND -> onCommand(clientId, correlationId, flags, payloadCrc, buffer, payloadOffset, payloadLength);
            case IngressDescriptor.QUERY -> onQuery(clientId, correlationId, flags, buffer, payloadOffset, payloadLength);
            case IngressDescriptor.OPEN_SESSION, IngressDescriptor.CLOSE_SESSION, IngressDescriptor.KEEP_ALIVE_SESSION ->
                onSessionChange(type, clientId, correlationId, payloadCrc, buffer, payloadOffset, payloadLength);
            default -> ApplyStatus.MALFORMED;
        };
        if (outcome != ADMITTED && outcome != WAIT) {
            refuse(clientId, correlationId, (int)outcome);
        }
        return outcome != WAIT;
    }

    private long onCommand(
        final int clientId,
        final long correlationId,
        final int flags,
        final int payloadCrc,
        final DirectBuffer buffer,
        final int payloadOffset,
        final int payloadLength) {
        final int headerLength = EntryDescriptor.commandOffset(flags);
        if (payloadLength < headerLength) {
            return ApplyStatus.MALFORMED;
        }
        // The whole state comes back a moment before its machine is used here.
        if (storage.state().hasLostPages() || machine instanceof PartialState) {
            // A refused batch's buffer is reused, so a repaired state must not locate it.
            gate.waiting.abandon();
            return ReplyStatus.DAMAGED;
        }
        needs.begin(RecordDescriptor.COMMAND, payloadCrc, payloadLength, ticks.isTimerDue(tail.timestampMs()));
        if (upgrades.isPending()) {
            return await(Verdict.AWAIT_UPGRADE);
        }
        if (gate.holdsBack(needs)) {
            return WAIT;
        }
        if (mustAwaitTurn(clientId, payloadLength)) {
            isTurnAwaited = true;
            return WAIT;
        }
        long outcome = examine(buffer, payloadOffset + headerLength, payloadLength - headerLength);
        if (outcome == ADMITTED) {
            outcome = appendEntry(RecordDescriptor.COMMAND, flags, clientId, correlationId, payloadCrc, buffer, payloadOffset, payloadLength);
        }
        if (outcome != WAIT) {
            gate.waiting.end(needs.id);
        }
        if (outcome == ADMITTED && needs.pages >= 0) {
            tickAdmission.append(ticks.ticksAfterCommand(needs.ticks));
        }
        return outcome;
    }

    /** Validates a command, and fills in its {@link #needs} if the outcome is {@link #ADMITTED}. */
    private long examine(final DirectBuffer command, final int offset, final int length) {
        try {
            final int verdict = needs.validate(machine, command, offset, length);
            if (verdict != ApplyStatus.OK) {
                return verdict;
            }
            final boolean isSupported = needs.featureLevel <= positions.featureLevel.get();
            final boolean mayBeLarge =
                needs.featureLevel == FeatureLevel.LARGE_BATCHES || isSupported && needs.featureLevel > FeatureLevel.LARGE_BATCHES;
            if (mayBeLarge && hasTooManyRows(command, offset, length)) {
                return refuseUntilUpgraded(ApplyStatus.BATCH_TOO_LARGE);
            }
            if (!isSupported) {
                return refuseUntilUpgraded(statusBelowLevel(command, offset, length));
            }
            needs.estimate(machine, command, offset, length);
            return ADMITTED;
        } catch (final Throwable ex) {
            return guard.onFailure(ex);
        }
    }

    /** Below its feature level, a command gets the same answer as from an older leader. */
    private int statusBelowLevel(final DirectBuffer command, final int offset, final int length) {
        final int templateId = batches.read(command, offset, length, Limits.CLUSTER_VALUE_BYTES_CAP);
        if (templateId == ApplyStatus.VALUE_TOO_LONG) {
            return ApplyStatus.VALUE_TOO_LONG;
        }
        return templateId == BatchDecoder.TEMPLATE_ID && batches.batch().countsManyKeys() ? ApplyStatus.BATCH_TOO_LARGE : ReplyStatus.UNSUPPORTED;
    }

    /** Checks a command that needs at least the level of large batches. Below that level, a batch gets the same answer as from an older leader. */
    private boolean hasTooManyRows(final DirectBuffer command, final int offset, final int length) {
        final boolean isSupported = positions.featureLevel.get() >= FeatureLevel.LARGE_BATCHES;
        if (isSupported && !isMember) {
            return false;
        }
        if (needs.batch != null) {
            return !isSupported || !needs.batch.fitsCluster;
        }
        // A custom machine may pass its commands on to the key-value machine.
        final boolean isBatch = batches.read(command, offset, length, Limits.VALUE_BYTES_CAP) == BatchDecoder.TEMPLATE_ID;
        return isBatch && !(isSupported && batches.batchFitsCluster());
    }

    private long onSessionChange(
        final int type,
        final int clientId,
        final long correlationId,
        final int payloadCrc,
        final DirectBuffer buffer,
        final int payloadOffset,
        final int payloadLength) {
        final int flags = switch (type) {
            case IngressDescriptor.OPEN_SESSION -> EntryDescriptor.FLAG_OPEN;
            case IngressDescriptor.CLOSE_SESSION -> EntryDescriptor.FLAG_CLOSE;
            default -> EntryDescriptor.FLAG_KEEP_ALIVE;
        };
        if (!EntryDescriptor.isValidSessionChange(flags, payloadLength)) {
            return ApplyStatus.MALFORMED;
        }
        final boolean isNamedOpening = flags == EntryDescriptor.FLAG_OPEN && payloadLength > EntryDescriptor.OPEN_HEADER_LENGTH;
        if (isNamedOpening && machine instanceof PartialState partial && !partial.hasSessions()) {
            gate.waiting.abandon();
            return ReplyStatus.DAMAGED;
        }
        needs.begin(RecordDescriptor.SESSION, payloadCrc, payloadLength, ticks.isTimerDue(tail.timestampMs()));
        needs.pages(flags == EntryDescriptor.FLAG_OPEN ? SessionTable.OPENING_PAGES_BOUND : 0);
        final boolean isSync = SyncBarrier.isSync(RecordDescriptor.SESSION, flags, buffer, payloadOffset, payloadLength);
        final long outcome = isSync && positions.featureLevel.get() == FeatureLevel.BASE ? refuseUntilUpgraded(ReplyStatus.UNSUPPORTED) :
            appendEntry(RecordDescriptor.SESSION, flags, clientId, correlationId, payloadCrc, buffer, payloadOffset, payloadLength);
        if (outcome != WAIT) {
            gate.waiting.end(needs.id);
        }
        if (isSync && outcome == ADMITTED) {
            syncBarrier.onAppended(tail.lastIndex());
        }
        return outcome;
    }

    /**
     * Refuses a request that needs a higher feature level. A new leader may raise the level after its first commit, so until then the request waits.
     */
    private long refuseUntilUpgraded(final int status) {
        if (!core.acceptsCommands()) {
            return ReplyStatus.NOT_LEADER;
        }
        return core.servesReads() ? status : await(Verdict.AWAIT_UPGRADE);
    }

    private long await(final Verdict verdict) {
        gate.waiting.await(needs, verdict);
        return WAIT;
    }

    private long appendEntry(
        final int type,
        final int flags,
        final int clientId,
        final long correlationId,
        final int payloadCrc,
        final DirectBuffer buffer,
        final int payloadOffset,
        final int payloadLength) {
        if (!core.acceptsCommands()) {
            return core.isReadOnly() ? ReplyStatus.NO_SPACE : ReplyStatus.NOT_LEADER;
        }
        if (payloadLength > baseRecordBytesMax && positions.featureLevel.get() == FeatureLevel.BASE) {
            return refuseUntilUpgraded(ReplyStatus.TOO_LARGE);
        }
        final int skipped = needs.isCommand() ? EntryDescriptor.commandOffset(flags) : 0;
        needs.price(buffer, payloadOffset + skipped, payloadLength - skipped, positions.space.demands.footprintRequest);
        final long outcome = gate.admit(needs, buffer, payloadOffset + skipped);
        if (outcome != ADMITTED) {
            return outcome;
        }
        final long index = tail.append(type, flags, payloadCrc, buffer, payloadOffset, payloadLength);
        if (index < 0) {
            return onEntryRefused(index);
        }
        gate.onLogged(needs);
        if (isMember && needs.isCommand()) {
            window.onLogged(clientId, payloadLength, index);
        }
        pending.put(index, core.term(), clientId, correlationId, needs.pages);
        final ClientChannel channel = clients.find(clientId);
        if (channel != null) {
            channel.lastAppendedIndex(index);
        }
        return ADMITTED;
    }

    private long onEntryRefused(final long result) {
        if (tail.onRefused(result)) {
            return ReplyStatus.NOT_LEADER;
        }
        if (result == WriteAheadLog.NO_SPACE) {
            return gate.awaitSpace(needs, false);
        }
        if (result == WriteAheadLog.NO_SPACE_FOR_RECORD) {
            return gate.refuseAsFull(needs);
        }
        if (result == WriteAheadLog.SEGMENT_EMPTY) {
            tail.appendControl(RecordDescriptor.TICK, 0);
            return await(Verdict.AWAIT_SEGMENT);
        }
        return result == WriteAheadLog.NOT_READY ? await(Verdict.AWAIT_SEGMENT) : ReplyStatus.TOO_LARGE;
    }

    private long onQuery(
        final int clientId,
        final long correlationId,
        final int flags,
        final DirectBuffer buffer,
        final int payloadOffset,
        final int payloadLength) {
        final boolean isLocal = (flags & IngressDescriptor.FLAG_LOCAL) != 0;
        final long ticket = isLocal || !isMember && core.servesReads() ? 0 : core.beginRead();
        if (ticket < 0) {
            return ReplyStatus.NOT_LEADER;
        }
        return queries.forward(clientId, correlationId, ticket, flags, buffer, payloadOffset, payloadLength) ? ADMITTED : WAIT;
    }

    @Override
    public void refuse(final int clientId, final long correlationId, final int status) {
        countRefusal();
        replies.refuse(clientId, correlationId, status);
    }

    private void countRefusal() {
        counts.refusedRequests.set(counts.refusedRequests.getPlain() + 1);
    }

    @Override
    public boolean acceptsCommands() {
        // A sole voter that is read-only for lack of space refuses commands itself, because there is no other leader to redirect them to.
        return core.acceptsCommands() || core.isReadOnly();
    }

    @Override
    public boolean servesReads() {
        return core.servesReads();
    }

    @Override
    public int leaderId() {
        return core.leaderId();
    }

    @Override
    public boolean isRemoved() {
        return routes.isRemoved();
    }

    @Override
    public long term() {
        return core.term();
    }

    @Override
    public ClusterConfiguration configuration() {
        return configurations.current();
    }
}
