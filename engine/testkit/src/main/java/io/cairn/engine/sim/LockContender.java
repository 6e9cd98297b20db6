package io.cairn.engine.sim;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.queue.QueueEntry;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * A client of a {@link LeaseScenario} that takes a lock with the batches of the library, writes under it and releases it. Its clock runs up to a
 * tenth too fast or too slowly. It is sometimes paused for longer than its lease, and then writes on as if nothing had happened. Single-threaded.
 */
final class LockContender implements Workload {
    private static final byte[] PREFIX = QueueEntry.prefix("lock");
    private static final long THINK_MAX_NS = 40 * Timeline.MS;
    private static final int WRITES_PER_PAUSE = 15;

    final SimulatedClient client;

    private final int id;
    private final LeaseScenario scenario;
    private final SplittableRandom random;
    private final Timeline timeline;
    private final Coverage coverage;
    private final double clockRate;
    /** What to do next, apart from renewing, and what is being done. */
    private Step state = Step.GRANT;
    private Step step;
    private long leaseId;
    private long sentNs;
    private long renewedNs;
    private long dueNs;
    private QueueEntry entry;
    private long token;
    private boolean isRetired;

    private enum Step { GRANT, RENEW, ENQUEUE, WAIT, WRITE, RELEASE, LIST, DONE }

    LockContender(
        final int id, final LeaseScenario scenario, final SplittableRandom random, final SimulatedCluster.Shared shared, final FaultMix mix) {
        this.id = id;
        this.scenario = scenario;
        this.random = random;
        timeline = shared.timeline();
        coverage = shared.coverage();
        clockRate = random.nextDouble(0.9, 1.1);
        client = new SimulatedClient(id, random.split(), shared, mix, this);
        client.useLongestTimeout();
    }

    void resumeIfDue() {
        if (timeline.nowNs() >= dueNs && state != Step.DONE) {
            client.resume();
        } else {
            client.stop();
        }
    }

    /** Stops renewing, and from now on only asks whether any lease is left. */
    void retire() {
        isRetired = true;
    }

    boolean hasSeenAllLeasesEnd() {
        return state == Step.DONE;
    }

    boolean isCertainHolder() {
        return state == Step.WRITE && !isRetired && sinceRenewalNs() < LeaseRules.certainMs(LeaseRules.TTL_MIN_MS) * Timeline.MS;
    }

    long token() {
        return token;
    }

    private double sinceRenewalNs() {
        return (timeline.nowNs() - renewedNs) * clockRate;
    }

    @Override
    public void next(final int life) {
        final boolean writesFirst = state == Step.WRITE && step != Step.RENEW && sinceRenewalNs() > LeaseScenario.TTL_NS && random.nextInt(4) > 0;
        final boolean isRenewalDue = state != Step.GRANT && sinceRenewalNs() > LeaseScenario.TTL_NS / 4.0 && !writesFirst;
        step = isRetired ? Step.LIST : isRenewalDue ? Step.RENEW : state;
        sentNs = timeline.nowNs();
        if (step == Step.GRANT) {
            leaseId = LeaseRules.idOf(random.nextLong());
        } else if (step == Step.ENQUEUE) {
            entry = new QueueEntry(0, PREFIX, sentNs + random.nextLong(2 * THINK_MAX_NS), random.nextLong(), leaseId);
        }
    }

    @Override
    public boolean isQuery() {
        return step == Step.WAIT || step == Step.LIST;
    }

    @Override
    public int encode(final MutableDirectBuffer buffer) {
        return switch (step) {
            case GRANT -> copy(LeaseCommands.grant(leaseId, LeaseRules.TTL_MIN_MS), buffer);
            case RENEW -> copy(LeaseCommands.renew(leaseId), buffer);
            case ENQUEUE -> Payloads.copy(entry.enqueue(new byte[0]), buffer);
            case WAIT -> new KeyValueCommands().encodeScan(buffer, 0, 0, selfAndPredecessor());
            case WRITE -> Payloads.copy(entry.fence(new WriteBatch()).delete(Rows.bytes("fenced")), buffer);
            case RELEASE -> random.nextInt(8) == 0 ? revoke(buffer) : Payloads.copy(new WriteBatch().delete(entry.key()), buffer);
            default -> copy(LeaseCommands.list(LeaseRules.FIRST_ID, 1), buffer);
        };
    }

    private int revoke(final MutableDirectBuffer buffer) {
        state = Step.GRANT;
        return copy(LeaseCommands.revoke(leaseId), buffer);
    }

    private ScanRange selfAndPredecessor() {
        final ScanRange range = new ScanRange().reverse(true).rowsMax(2);
        final byte[] to = entry.selfAndPredecessor().to();
        range.from().wrap(new UnsafeBuffer(PREFIX), 0, PREFIX.length);
        range.to().wrap(new UnsafeBuffer(to), 0, to.length);
        return range;
    }

    private static int copy(final byte[] command, final MutableDirectBuffer buffer) {
        buffer.putBytes(0, command);
        return command.length;
    }

    @Override
    public void onAnswer(final long index, final int status, final DirectBuffer buffer, final int offset, final int length) {
        if (status < 0) {
            throw new AssertionError(this + " was refused: " + ReplyStatus.name(status));
        }
        dueNs = timeline.nowNs() + random.nextLong(THINK_MAX_NS);
        client.stop();
        final KeyValueReplies reply = new KeyValueReplies().wrap(buffer, offset, length);
        if (step == Step.LIST) {
            state = length == 0 ? Step.DONE : Step.LIST;
        } else if (step == Step.RELEASE) {
            state = state == Step.GRANT ? Step.GRANT : Step.ENQUEUE;
        } else if (status == ApplyStatus.OK) {
            onSuccess(index, reply);
        } else if (step != Step.ENQUEUE || reply.failedCondition() == QueueEntry.LEASE_CONDITION) {
            coverage.add(Coverage.Event.FORMER_HOLDER_REFUSED, step == Step.WRITE ? 1 : 0);
            onLeaseEnded();
        }
    }

    private void onSuccess(final long index, final KeyValueReplies reply) {
        if (step == Step.GRANT || step == Step.RENEW) {
            renewedNs = sentNs;
            state = step == Step.GRANT ? Step.ENQUEUE : state;
        } else if (step == Step.ENQUEUE) {
            token = reply.number();
            state = Step.WAIT;
        } else if (step == Step.WRITE) {
            scenario.onWrite(index, token);
            if (random.nextInt(WRITES_PER_PAUSE) == 0) {
                dueNs += random.nextLong(LeaseScenario.TTL_NS / 2, 3 * LeaseScenario.TTL_NS);
            } else if (random.nextInt(3) == 0) {
                state = Step.RELEASE;
            }
        } else if (!reply.nextRow() || !Arrays.equals(reply.rowKey(new Bytes()).toArray(), entry.key())) {
            onLeaseEnded();
        } else if (reply.rows() == 1) {
            coverage.add(Coverage.Event.LOCK_ACQUIRED);
            scenario.onAcquired(this);
            state = Step.WRITE;
        }
    }

    private void onLeaseEnded() {
        scenario.onLeaseEnded(this, renewedNs);
        state = Step.GRANT;
    }

    /** An entry that may be in the queue is left to end with its lease. */
    @Override
    public void onUnknown() {
        if (step == Step.ENQUEUE) {
            state = Step.GRANT;
        }
    }

    @Override
    public String toString() {
        return "contender " + id + " at " + step + " with lease " + Long.toHexString(leaseId) + " and token " + token;
    }
}
