package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.SessionIdentity;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.fsm.ApplyStatus;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;

import java.nio.charset.StandardCharsets;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A client with at most one operation in flight. It finds the leader, opens or resumes its session, and retries with the same sequence number if a
 * reply is lost. It reports each outcome to its workload. On a single node it may instead write on its own thread, which needs no session.
 * Single-threaded.
 */
final class SimulatedClient implements ReplyHandler {
    private static final long REPLY_TIMEOUT_MAX_NS = 1_000_000_000L;
    private static final int WINDOW = 8;
    private static final int NONE = -1;
    /** A write on the caller's thread may complete in one step, so it waits about as many steps as one through the rings takes. */
    private static final int STEPS_PER_CALLER_WRITE = 6;

    private final int id;
    private final SplittableRandom random;
    private final LongSupplier clock;
    private final Coverage coverage;
    private final Workload workload;
    private final long sessionTimeoutMs;
    private final boolean writesOnOwnThread;
    private final boolean hasTransientErrors;
    private final List<SimulatedMember> members;
    private final int ignoreLeaderPercent;
    private final int reconnectPercent;
    private long replyTimeoutNs;
    private final ExpandableArrayBuffer command = new ExpandableArrayBuffer(256);
    private final ExpandableArrayBuffer query = new ExpandableArrayBuffer(64);
    /**
     * Caches idle connections. A client looking for the leader switches members thousands of times a second, and each new connection would allocate a
     * reply ring.
     */
    private final Map<StorageEngine, EmbeddedClient> idleLinks = new IdentityHashMap<>();

    private StorageEngine engine;
    private EmbeddedClient link;
    /** The write that this client has run on its own thread, until it takes the result; otherwise null. */
    private LocalWrite ownWrite;
    private CallerWrites ownWriter;
    private int restartCount;
    private long awaitedId = NONE;
    private long sentNs;
    private boolean isOpening;
    /** The correlation id of a read that was pipelined after a write, or {@code NONE}. */
    private long readBack = NONE;

    private boolean isBusy;
    private int commandLength;
    private long sequenceNumber;
    private long sessionId;
    private boolean isSent;
    private long acknowledgedCount;
    private boolean isStopped;
    private SessionIdentity session;
    /** If true, the client keeps using its old session after a restore from backup, like a client that has not noticed the restore. */
    private boolean keepsOldSession;

    SimulatedClient(
        final int id, final SplittableRandom random, final SimulatedCluster.Shared shared, final FaultMix mix, final Workload workload) {
        this.id = id;
        this.random = random;
        this.workload = workload;
        clock = shared.timeline()::readClock;
        coverage = shared.coverage();
        members = shared.members();
        sessionTimeoutMs = mix.sessionTimeoutMs();
        writesOnOwnThread = id % 2 == 1 && shared.machine().isKeyValue() && mix.variant().hasCallerClients();
        hasTransientErrors = mix.variant().passingErrorMeanNs() > 0;
        ignoreLeaderPercent = random.nextInt(100);
        reconnectPercent = random.nextInt(3) == 0 ? random.nextInt(100) : 0;
        replyTimeoutNs = (long)(REPLY_TIMEOUT_MAX_NS * Math.exp(-4.6 * random.nextDouble()));
    }

    /** Returns the number of operations that received a reply. */
    long acknowledgedCount() {
        return acknowledgedCount;
    }

    /** Stops the client from starting new operations. */
    void stop() {
        isStopped = true;
    }

    void resume() {
        isStopped = false;
    }

    /** Notifies the client that the cluster was replaced by one restored from backup. */
    void onRestored() {
        keepsOldSession = sessionId != 0 && random.nextInt(4) > 0;
        workload.onRestored();
    }

    /** Raises the client's reply timeout to the maximum. */
    void useLongestTimeout() {
        replyTimeoutNs = Math.max(replyTimeoutNs, REPLY_TIMEOUT_MAX_NS);
    }

    boolean isIdle() {
        return !isBusy;
    }

    /** Drops the client's connections to an engine that has stopped. */
    void onEngineStopped(final StorageEngine gone) {
        idleLinks.remove(gone);
        if (engine == gone && ownWrite != null) {
            abandonOwnWrite();
        }
        if (engine == gone) {
            resetConnection();
        }
    }

    private void resetConnection() {
        engine = null;
        link = null;
        ownWriter = null;
        ownWrite = null;
        awaitedId = NONE;
        isOpening = false;
        readBack = NONE;
    }

    private void disconnect() {
        if (link != null && link.inFlight() == 0) {
            link.session(null);
            idleLinks.put(engine, link);
        } else if (link != null) {
            link.close();
        }
        resetConnection();
    }

    /** Simulates a crash of the client. Its pending operation gets no reply, and its session is never closed. */
    void crash() {
        coverage.add(Coverage.Event.CLIENT_CRASH);
        disconnect();
        if (isBusy) {
            abandonOperation();
        }
        restartCount++;
        sessionId = 0;
        keepsOldSession = false;
        sequenceNumber = 0;
    }

    private void abandonOperation() {
        coverage.add(Coverage.Event.OPERATION_UNKNOWN);
        if (isSent) {
            workload.onUnknown();
        }
        isBusy = false;
        sequenceNumber = 0;
    }

    /** Returns the engine that the client is connected to, or null. Each call of the client also runs that engine's agents. */
    StorageEngine connectedEngine() {
        return link == null ? null : engine;
    }

    /** Performs one step: connects, sends a request, or polls for a reply. */
    void step(final Supplier<List<StorageEngine>> engines) {
        if (link == null) {
            if (!isStopped || isBusy) {
                connect(engines.get());
            }
        } else if (awaitedId != NONE) {
            awaitAnswer();
        } else if (ownWrite != null) {
            awaitOwnWrite();
        } else if (!isBusy) {
            if (!isStopped) {
                begin();
            }
        } else if (!workload.isQuery() && writesOnOwnThread) {
            writeOnOwnThread();
        } else if (!workload.isQuery() && link.session() == null) {
            open();
        } else {
            send();
        }
    }

    private void connect(final List<StorageEngine> engines) {
        if (engines.isEmpty()) {
            return;
        }
        StorageEngine chosen = engines.get(random.nextInt(engines.size()));
        if (random.nextInt(100) >= ignoreLeaderPercent) {
            // Several members may believe that they are the leader, so pick one of them at random.
            int leaders = 0;
            for (final StorageEngine one : engines) {
                if (one.isLeader() && random.nextInt(++leaders) == 0) {
                    chosen = one;
                }
            }
        }
        engine = chosen;
        final EmbeddedClient idle = idleLinks.remove(engine);
        link = idle != null ? idle : (EmbeddedClient)engine.newClient();
        if (keepsOldSession) {
            link.session(session);
        }
    }

    private void awaitAnswer() {
        if (link.poll(this, 1) == 0 && link != null && clock.getAsLong() - sentNs > replyTimeoutNs) {
            disconnect();
        }
    }

    private void writeOnOwnThread() {
        if (random.nextInt(STEPS_PER_CALLER_WRITE) == 0) {
            ownWriter = ownWriter != null ? ownWriter : new CallerWrites(engine, coverage);
            ownWrite = ownWriter.write(command, commandLength);
            isSent |= ownWrite != null;
        }
    }

    /** Runs the engine until the write is done. There is no timeout, because the engine finishes every write that it has accepted. */
    private void awaitOwnWrite() {
        final LocalWrite write = ownWrite;
        if (!ownWriter.isDone(write)) {
            link.poll(this, 1);
        } else if (write.status() == ReplyStatus.UNKNOWN) {
            abandonOwnWrite();
        } else if (write.status() == ReplyStatus.UNSUPPORTED) {
            crash();
        } else if (isRetryable(write.status())) {
            disconnect();
        } else {
            ownWrite = null;
            coverage.add(Coverage.Event.CALLER_THREAD_WRITE_CHECKED);
            onAnswer(write.index(), write.status(), write.buffer(), 0, write.length());
        }
    }

    /** Without a session, a write whose outcome is unknown cannot be repeated. */
    private void abandonOwnWrite() {
        ownWrite = null;
        abandonOperation();
        restartCount++;
    }

    private boolean isRetryable(final int status) {
        if (status == ReplyStatus.DAMAGED) {
            return hasTransientErrors && EngineAccess.hasLostPages(engine) || members.stream().anyMatch(one -> one.errors().hasCausedLostPages());
        }
        return status == ReplyStatus.NOT_LEADER || status == ReplyStatus.CLOSED || status == ReplyStatus.NO_SPACE || status == ApplyStatus.STATE_FULL;
    }

    private void open() {
        isOpening = true;
        await(link.openSession(sessionTimeoutMs, WINDOW, ("client-" + id + "-" + restartCount).getBytes(StandardCharsets.US_ASCII)));
    }

    private void await(final long correlationId) {
        if (correlationId >= 0) {
            awaitedId = correlationId;
            sentNs = clock.getAsLong();
        } else if (correlationId != ReplyStatus.BACK_PRESSURED) {
            disconnect();
        }
    }

    private void begin() {
        workload.next(restartCount);
        isBusy = true;
        isSent = false;
        commandLength = workload.encode(command);
    }

    private void send() {
        if (isSent) {
            coverage.add(Coverage.Event.OPERATION_RETRIED);
        }
        if (sequenceNumber == 0 && !workload.isQuery()) {
            sequenceNumber = link.session().nextSerial();
        }
        final long correlationId = workload.isQuery() ? link.query(command, 0, commandLength) :
            link.sessionCommand(sequenceNumber, sequenceNumber - 1, command, 0, commandLength);
        isSent |= correlationId >= 0;
        await(correlationId);
        final int length = correlationId >= 0 && !workload.isQuery() ? workload.encodeReadBack(query) : 0;
        readBack = length > 0 ? link.query(query, 0, length) : NONE;
    }

    @Override
    public void onReply(
        final long correlationId, final int status, final long index, final DirectBuffer buffer, final int offset, final int length) {
        if (readBack != NONE && correlationId == readBack) {
            readBack = NONE;
            workload.onReadBack(status, buffer, offset, length);
            return;
        }
        if (correlationId != awaitedId) {
            return;
        }
        awaitedId = NONE;
        if (status == ReplyStatus.UNKNOWN || isRetryable(status)) {
            disconnect();
        } else if (status == ReplyStatus.UNSUPPORTED) {
            // Give up the operation: the leader does not know every member's feature level, and a missing member may never return.
            crash();
        } else if (isOpening) {
            onOpened(status, buffer, offset);
        } else if (status == ApplyStatus.SESSION_EXPIRED) {
            coverage.add(Coverage.Event.SESSION_EXPIRED);
            coverage.add(Coverage.Event.OLD_SESSION_REFUSED, keepsOldSession ? 1 : 0);
            keepsOldSession = false;
            abandonOperation();
            restartCount++;
            sessionId = 0;
            disconnect();
        } else {
            onAnswer(index, status, buffer, offset, length);
        }
    }

    private void onOpened(final int status, final DirectBuffer buffer, final int offset) {
        isOpening = false;
        if (status < 0) {
            throw new AssertionError("client " + id + " was refused a session: " + ReplyStatus.name(status));
        }
        final long lastSerial = buffer.getLong(offset + Long.BYTES);
        // Compare session ids too: the old session may have expired and been reopened under the same name, with that reply lost.
        final boolean isResumed = status == ApplyStatus.SESSION_RESUMED && (sessionId == 0 || buffer.getLong(offset) == sessionId);
        sessionId = buffer.getLong(offset);
        if (sequenceNumber != 0) {
            if (isResumed && lastSerial != sequenceNumber && lastSerial != sequenceNumber - 1) {
                throw new AssertionError("client " + id + " is at serial " + sequenceNumber + ", its session at " + lastSerial);
            }
            if (!isResumed) {
                // The session in which the pending command was sent has expired, or never existed.
                if (isSent && sequenceNumber > 1) {
                    coverage.add(Coverage.Event.SESSION_EXPIRED);
                }
                if (isSent) {
                    abandonOperation();
                } else {
                    sequenceNumber = 0;
                }
            }
        }
        session = new SessionIdentity(sessionId, lastSerial + 1, isResumed);
        link.session(session);
    }

    private void onAnswer(final long index, final int status, final DirectBuffer buffer, final int offset, final int length) {
        workload.onAnswer(index, status, buffer, offset, length);
        isBusy = false;
        if (index >= 0 && !workload.isQuery()) {
            sequenceNumber = 0;
        }
        acknowledgedCount++;
        coverage.add(Coverage.Event.OPERATION_ACKNOWLEDGED);
        if (random.nextInt(100) < reconnectPercent) {
            disconnect();
        }
    }

    @Override
    public String toString() {
        return "client " + id + (isBusy ? " " + workload : " idle") + ", serial " + sequenceNumber + (link == null ? ", no link" : "") +
            (awaitedId == NONE ? "" : ", awaits since " + sentNs / 1_000_000 + " ms") + ", " + acknowledgedCount + " acknowledged";
    }
}
