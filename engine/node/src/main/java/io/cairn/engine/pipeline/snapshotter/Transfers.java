package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.cluster.transfer.IncrementalFiles;
import io.cairn.engine.cluster.transfer.SnapshotReceiver;
import io.cairn.engine.cluster.transfer.SnapshotSender;
import io.cairn.engine.cluster.transfer.TransferCodec;
import io.cairn.engine.cluster.transfer.TransferMessage;
import io.cairn.engine.cluster.transfer.TransferOutlet;
import io.cairn.engine.cluster.transfer.TransferSettings;
import io.cairn.engine.cluster.transfer.TransferSource;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.net.peer.TransferChannel;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.TransferMailbox;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RunningTime;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.SnapshotLease;
import io.cairn.snapshot.store.SnapshotStore;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * Sends snapshots to peers and receives them, at most {@link #SENDERS_MAX} outgoing and one incoming at a time. All file I/O for transfers happens
 * here. The Sequencer only reports which peers need a snapshot, and is notified of the outcome.
 *
 * <p>Runs on the Snapshotter. Any thread may read the counters.
 */
final class Transfers implements TransferOutlet, AutoCloseable {
    private static final int SENDERS_MAX = 2;
    private static final int POLL_LIMIT = 256;
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long REQUEST_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long STEP_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long CONNECTION_KEPT_NS = TimeUnit.SECONDS.toNanos(10);
    /** How long a snapshot that was verified intact is not verified again, even if a receiver keeps rejecting it. */
    private static final long REVERIFY_NS = TimeUnit.SECONDS.toNanos(60);

    private final TransferChannel channel;
    private final TransferCodec codec;
    private final TransferSettings settings;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final TransferMailbox mailbox;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final EngineStatistics statistics;
    private final SnapshotReceiver receiver;
    private final IncrementalSnapshotPreparer incrementals;
    private final ToLongFunction<TransferMessage> baseIndexSource;
    private final SnapshotReceiver.Host host;
    /** For each peer, its running transfer, or null. */
    private final SnapshotSender[] senders = new SnapshotSender[Membership.MEMBERS_MAX];
    /** For each peer, the last full snapshot that a transfer began to send, or null. */
    private final SnapshotLease[] sentSnapshots = new SnapshotLease[Membership.MEMBERS_MAX];
    /** For each peer, true if it requested its last transfer. Such a transfer continues even if this member is not the leader. */
    private final boolean[] wasRequested = new boolean[Membership.MEMBERS_MAX];
    /** For each peer, the earliest start of its next transfer; 0 for no limit. */
    private final long[] notBeforeNs = new long[Membership.MEMBERS_MAX];
    private final CatchUpRetention retention = new CatchUpRetention();
    private final CatchUpChoice choice;
    /** For each peer, when a transfer message was last sent to it or received from it. */
    private final long[] lastMessageNs = new long[Membership.MEMBERS_MAX];
    private final TransferMessage message = new TransferMessage();
    private final TransferMessage outgoing = new TransferMessage();
    private final UnsafeBuffer prefix = new UnsafeBuffer(new byte[TransferCodec.PREFIX_LENGTH]);
    private final UnsafeBuffer noData = new UnsafeBuffer(0, 0);
    private final TransferChannel.Receiver handler = this::onTransfer;
    /** A bit mask of the peers that were sent a message since their connection was last released. */
    private long connectedMask;
    /** The number of {@link #senders} that are not null. */
    private int senderCount;
    /** The last transfer id. It only increases. */
    private long transferCount;
    /** The bytes of the full and of the incremental snapshots whose transfers have ended. */
    private long endedFullBytes;
    private long endedIncrementalBytes;
    /** When this member last tried to request a snapshot. */
    private long requestedNs;
    /** The peer that was last asked while no leader was known. */
    private int lastRequestedPeer;
    /** True if a new snapshot has become necessary since the last {@link #takeSnapshotWanted}. */
    private boolean isSnapshotWanted;
    /** A snapshot whose transfer suggested damage and that awaits verification, or null. */
    private SnapshotLease suspectSnapshot;
    /** The snapshot that the last verification found intact, or null. It is not verified again before {@link #reverifyAtNs}. */
    private SnapshotManifest verifiedSnapshot;
    private long reverifyAtNs;
    private final RunningTime runningTime;
    /** The running and the monotonic time of the last {@link #doWork}. The receiver has the latter, as it also acknowledges during a long step. */
    private long nowNs;
    private long monotonicNs;

    /**
     * @param mailbox tells which peers need a snapshot, and receives the outcome of each transfer.
     * @param applier captures the state for an incremental snapshot.
     * @param host installs received snapshots.
     * @param baseIndexSource answers a sender's request for a base index: 0 if there is none, or negative if the answer is not ready yet.
     */
    Transfers(
        final NodeSettings node,
        final TransferSettings settings,
        final TransferChannel channel,
        final NodeStorage storage,
        final TransferMailbox mailbox,
        final ApplierRequests applier,
        final PipelinePositions positions,
        final AgentReports reports,
        final SnapshotReceiver.Host host,
        final ToLongFunction<TransferMessage> baseIndexSource) {
        this.settings = settings;
        this.channel = channel;
        this.storage = storage;
        this.mailbox = mailbox;
        this.positions = positions;
        this.host = host;
        this.baseIndexSource = baseIndexSource;
        counts = reports.counts();
        statistics = reports.statistics();
        store = storage.snapshots();
        choice = new CatchUpChoice(node.configuration(), storage, positions);
        codec = new TransferCodec(positions.clusterId::get);
        final IncrementalFiles files = new IncrementalFiles(storage.storageIo(), storage.snapshotDirectory());
        receiver = new SnapshotReceiver(settings, store, files, this, host);
        incrementals = new IncrementalSnapshotPreparer(
            settings, node.configuration().bool(ConfigKeys.CLUSTER_SNAPSHOT_INCREMENTS), storage, files, this, mailbox, applier, statistics);
        nowNs = node.nanoClock().nanoTime();
        runningTime = new RunningTime(STEP_MAX_NS, nowNs);
        requestedNs = nowNs - REQUEST_INTERVAL_NS;
        // Derive transfer ids from the wall clock, so that a restarted process does not reuse them.
        transferCount = node.epochClock().time() << 16;
    }

    /**
     * Performs one slice of work, and returns the amount done.
     *
     * @param needsSnapshot true while this member lacks log entries after its state, in which case it requests a snapshot from a peer.
     */
    int doWork(final long now, final boolean needsSnapshot) {
        monotonicNs = now;
        nowNs = runningTime.advance(now);
        int work = channel.poll(handler, POLL_LIMIT);
        work += receiver.doWork(monotonicNs);
        counts.snapshotBytesReceived.set(receiver.receivedBytes());
        counts.incrementalBytesReceived.set(receiver.incrementalBytes());
        final long due = mailbox.snapshotDueMask();
        for (long rest = due; rest != 0; rest &= rest - 1) {
            work += send(Long.numberOfTrailingZeros(rest), mailbox.snapshotIndexMin(), false);
        }
        work += prepareIncremental();
        if (senderCount != 0) {
            work += driveSenders();
        }
        if (suspectSnapshot != null && host.mayPublish()) {
            work += verifySuspect();
        }
        final long roomBytes = positions.space.grants.wantedSnapshotBytesMax;
        if ((needsSnapshot || roomBytes > 0) && !receiver.isProgressing(monotonicNs) && nowNs - requestedNs >= REQUEST_INTERVAL_NS) {
            work += requestSnapshot(needsSnapshot ? 0 : roomBytes);
        }
        releaseConnections();
        followReplication();
        return work;
    }

    private void followReplication() {
        for (long rest = mailbox.otherMembers(); rest != 0; rest &= rest - 1) {
            final int peer = Long.numberOfTrailingZeros(rest);
            if (senders[peer] == null) {
                final long matchIndex = mailbox.matchIndex(peer);
                retention.onReplicated(peer, matchIndex, mailbox.behindNs(peer), nowNs);
                isSnapshotWanted |= choice.onReplicated(peer, matchIndex, nowNs);
                if (maySend(peer) && choice.isSnapshotDue(peer, matchIndex)) {
                    sendFull(peer, 0, false);
                }
            }
        }
    }

    /** Returns true if a transfer is running or due, so that messages must be polled frequently. */
    boolean isActive() {
        return senderCount != 0 || mailbox.snapshotDueMask() != 0 || receiver.isActive();
    }

    private int prepareIncremental() {
        final int work = incrementals.doWork(nowNs);
        final int peer = incrementals.peer();
        final TransferSource source = incrementals.takeReady();
        if (source == null) {
            return work;
        }
        if (senderCount < SENDERS_MAX && senders[peer] == null) {
            begin(peer, source, false);
        } else {
            // Other transfers have begun meanwhile. If the peer still needs a snapshot after them, another is prepared.
            source.close();
        }
        return work;
    }

    private int driveSenders() {
        int work = 0;
        long bytes = endedFullBytes;
        long incrementBytes = endedIncrementalBytes;
        for (int peer = 0; peer < senders.length; peer++) {
            final SnapshotSender sender = senders[peer];
            if (sender != null) {
                if (!wasRequested[peer] && !mailbox.isLeading()) {
                    sender.abort("this member leads no more");
                }
                work += sender.doWork(nowNs);
                if (sender.isIncremental()) {
                    incrementBytes += sender.sentBytes();
                } else {
                    bytes += sender.sentBytes();
                }
                if (sender.isFinished()) {
                    onSenderEnded(peer, sender);
                    work++;
                }
            }
        }
        counts.snapshotBytesSent.set(bytes);
        counts.incrementalBytesSent.set(incrementBytes);
        return work;
    }

    private void onSenderEnded(final int peer, final SnapshotSender sender) {
        senders[peer] = null;
        senderCount--;
        final boolean isDone = sender.state() == SnapshotSender.State.DONE;
        incrementals.onTransferEnded(peer, isDone, sender.isRefused(), sender.isIncremental());
        notBeforeNs[peer] = nowNs + RETRY_NS;
        retention.onTransferEnded(peer, nowNs);
        choice.onTransferEnded(peer, isDone);
        if (sender.isIncremental()) {
            endedIncrementalBytes += sender.sentBytes();
            counts.incrementalsSent.set(counts.incrementalsSent.getPlain() + (isDone ? 1 : 0));
        } else {
            final boolean isTrusted = sentSnapshots[peer].top() == verifiedSnapshot && nowNs - reverifyAtNs < 0;
            suspectSnapshot = sender.mayBeDamaged() && !isTrusted ? sentSnapshots[peer] : suspectSnapshot;
            endedFullBytes += sender.sentBytes();
            counts.snapshotsSent.set(counts.snapshotsSent.getPlain() + (isDone ? 1 : 0));
        }
        statistics.onTransferEnded(peer, sender.index(), sender.sentBytes(), sender.isIncremental(), isDone ? null : sender.failure());
        mailbox.onEnded(peer);
    }

    /** Verifies a snapshot that a receiver rejected or that could not be read, so that a corrupt one is not resent forever. */
    private int verifySuspect() {
        boolean isDamaged = false;
        for (final SnapshotManifest manifest : suspectSnapshot.manifests()) {
            isDamaged |= store.contains(manifest) && Scrubber.isDamaged(store, manifest, statistics);
        }
        verifiedSnapshot = isDamaged ? null : suspectSnapshot.top();
        reverifyAtNs = nowNs + REVERIFY_NS;
        isSnapshotWanted |= isDamaged;
        suspectSnapshot = null;
        return 1;
    }

    /** Starts sending a snapshot to a peer, unless a transfer to it is running or no suitable snapshot exists. */
    private int send(final int peer, final long indexMin, final boolean onRequest) {
        if (!maySend(peer)) {
            return 0;
        }
        // A peer that waits before an unsendable entry has only a single node's entries, of which it can take no snapshot as a base.
        final boolean isBeforeUnsendable = indexMin >= storage.log().firstIndex();
        if (!onRequest && !isBeforeUnsendable && incrementals.isWorthTrying(peer)) {
            return incrementals.isIdle() ? incrementals.prepare(peer, ++transferCount, nowNs) : 0;
        }
        return sendFull(peer, indexMin, onRequest);
    }

    private boolean maySend(final int peer) {
        final boolean isTooSoon = nowNs - notBeforeNs[peer] < 0 && notBeforeNs[peer] != 0;
        return senders[peer] == null && senderCount < SENDERS_MAX && !isTooSoon;
    }

    private int sendFull(final int peer, final long indexMin, final boolean onRequest) {
        final SnapshotManifest newest = store.newest().orElse(null);
        if (newest == null || newest.index() < indexMin || newest.index() < storage.log().firstIndex() - 1) {
            isSnapshotWanted |= positions.stateIndex() >= indexMin;
            return 0;
        }
        try {
            sentSnapshots[peer] = store.lease(newest);
            begin(peer, TransferSource.ofChain(sentSnapshots[peer]), onRequest);
        } catch (final SnapshotException ex) {
            notBeforeNs[peer] = nowNs + RETRY_NS;
            statistics.onSnapshotFailure(ex);
        }
        return 1;
    }

    private void begin(final int peer, final TransferSource source, final boolean onRequest) {
        notBeforeNs[peer] = nowNs + RETRY_NS;
        senders[peer] = new SnapshotSender(settings, source, this, peer, mailbox.term(), ++transferCount, nowNs);
        wasRequested[peer] = onRequest;
        senderCount++;
        // A peer that is catching up from the log goes on with that if the transfer fails.
        final long matchIndex = onRequest ? 0 : mailbox.matchIndex(peer);
        retention.onTransferBegun(peer, matchIndex == 0 ? source.index() : matchIndex, nowNs);
        mailbox.onBegun(peer, source.index());
    }

    private void answerBase() {
        final long base = baseIndexSource.applyAsLong(message);
        outgoing.begin(TransferMessage.BASE, settings.selfId(), message.from, mailbox.term(), message.transferId);
        outgoing.index = Math.max(0, base);
        outgoing.reason = base < 0 ? TransferMessage.BUSY : 0;
        send(outgoing, noData, 0, 0);
    }

    /**
     * Requests a snapshot from the leader, even if the leader is not in this member's configuration. Without a known leader, it asks the peers in
     * turn.
     *
     * @param bytesMax 0 for a snapshot of any size.
     */
    private int requestSnapshot(final long bytesMax) {
        requestedNs = nowNs;
        final long others = mailbox.otherMembers();
        int peer = mailbox.leaderId();
        if (peer < 0 || peer == settings.selfId()) {
            if (others == 0) {
                return 0;
            }
            do {
                lastRequestedPeer = (lastRequestedPeer + 1) % Membership.MEMBERS_MAX;
            } while ((others & 1L << lastRequestedPeer) == 0);
            peer = lastRequestedPeer;
        }
        outgoing.begin(TransferMessage.REQUEST, settings.selfId(), peer, mailbox.term(), 0);
        outgoing.index = Math.max(storage.log().firstIndex() - 1, positions.stateIndex() + 1);
        outgoing.limit = bytesMax;
        return send(outgoing, noData, 0, 0) ? 1 : 0;
    }

    private void onTransfer(final DirectBuffer buffer, final int offset, final int length) {
        if (!codec.decode(buffer, offset, length, message) || message.to != settings.selfId()) {
            counts.transferMessagesDropped.set(codec.droppedCount());
            return;
        }
        lastMessageNs[message.from] = nowNs;
        switch (message.type) {
            case TransferMessage.OFFER, TransferMessage.CHUNK -> receive(buffer);
            case TransferMessage.REQUEST -> onRequest();
            case TransferMessage.BASE_REQUEST -> answerBase();
            case TransferMessage.BASE -> incrementals.onBase(message, nowNs);
            case TransferMessage.ABORT -> {
                forwardToSender();
                receive(buffer);
            }
            default -> forwardToSender();
        }
    }

    /** A member that lacks only space gets no snapshot that cannot fit, and none is taken for it: this node's disk may be as full. */
    private void onRequest() {
        final SnapshotManifest newest = store.newest().orElse(null);
        final boolean isSuitable = newest != null && newest.index() >= message.index && store.chainBytes(newest) <= message.limit;
        if (message.limit == 0 || isSuitable) {
            send(message.from, message.index, true);
        }
    }

    private void receive(final DirectBuffer buffer) {
        receiver.onMessage(message, buffer, codec.dataOffset(), codec.dataLength(), monotonicNs);
    }

    private void forwardToSender() {
        if (senders[message.from] != null) {
            senders[message.from].onMessage(message, nowNs);
            retention.onTransferAcknowledged(message.from, message.position, Math.max(store.liveBytes(), store.allBytes()), nowNs);
        }
    }

    @Override
    public boolean send(final TransferMessage out, final DirectBuffer data, final int offset, final int length) {
        codec.encodePrefix(out, length, prefix, 0);
        connectedMask |= 1L << out.to;
        lastMessageNs[out.to] = nowNs;
        return channel.send(out.to, prefix, TransferCodec.PREFIX_LENGTH, data, offset, length);
    }

    private void releaseConnections() {
        for (long rest = connectedMask; rest != 0; rest &= rest - 1) {
            final int peer = Long.numberOfTrailingZeros(rest);
            if (nowNs - lastMessageNs[peer] > CONNECTION_KEPT_NS) {
                channel.release(peer);
                connectedMask &= ~(1L << peer);
            }
        }
    }

    /** Aborts the transfers that read stored snapshots, which lets retention delete those. */
    void abortSnapshots(final String reason) {
        for (final SnapshotSender sender : senders) {
            if (sender != null && !sender.isIncremental()) {
                sender.abort(reason);
            }
        }
    }

    void limitIncrementalFile(final long bytesMax) {
        incrementals.limitFile(bytesMax);
    }

    SnapshotReceiver receiver() {
        return receiver;
    }

    /** Returns true if a peer waits for a new snapshot, or for the check of an old one. Neither begins before the snapshot in progress has ended. */
    boolean awaitsSnapshot() {
        return isSnapshotWanted || suspectSnapshot != null;
    }

    /** Returns true if, since the last call, a peer needed a snapshot and none was suitable. */
    boolean takeSnapshotWanted() {
        final boolean taken = isSnapshotWanted;
        isSnapshotWanted = false;
        return taken;
    }

    /** Returns the lowest index of at least {@code indexMin} from which an advancing peer needs the log, or else {@link Long#MAX_VALUE}. */
    long logNeededFrom(final long indexMin) {
        final long preparedIndex = incrementals.logNeededFrom();
        return Math.min(preparedIndex >= indexMin ? preparedIndex : Long.MAX_VALUE, retention.neededFrom(indexMin, nowNs));
    }

    @Override
    public void close() {
        receiver.close();
        incrementals.close();
        for (final SnapshotSender sender : senders) {
            if (sender != null) {
                sender.abort("this member is closing");
            }
        }
    }
}
