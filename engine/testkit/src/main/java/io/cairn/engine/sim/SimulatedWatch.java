package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.lease.port.Watch;
import io.cairn.wal.WalException;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.StorageException;

import java.util.List;
import java.util.SplittableRandom;

/** The watch of a {@link SimulatedProcess}. It reads the change stream of a random member, which may lag or be cut off. One thread at a time. */
final class SimulatedWatch implements Watch {
    private static final long POLL_MAX_NS = 20 * Timeline.MS;
    private static final long STAY_MAX_NS = 1_000 * Timeline.MS;
    private static final int STALL_ONE_IN = 50;

    private final SimulatedProcess process;
    private final List<SimulatedMember> members;
    private final SplittableRandom random;
    private final KeyValueChanges handler;
    private SimulatedMember member;
    private long nextIndex;
    private long dueNs;
    private long moveNs;
    private boolean isCompacted;

    SimulatedWatch(final SimulatedProcess process, final List<SimulatedMember> members, final long fromIndex, final KeyValueChanges handler) {
        this.process = process;
        this.members = members;
        this.handler = handler;
        random = new SplittableRandom(process.randomLong());
        nextIndex = fromIndex;
    }

    @Override
    public boolean poll(final long timeoutNs) {
        process.await(this::tryRead, timeoutNs);
        return !isCompacted;
    }

    private boolean tryRead() {
        final long nowNs = process.nanoTime();
        if (nowNs < dueNs) {
            return false;
        }
        dueNs = nowNs + random.nextLong(random.nextInt(STALL_ONE_IN) == 0 ? STAY_MAX_NS : POLL_MAX_NS);
        if (nowNs >= moveNs || !member.hasState()) {
            member = members.get(random.nextInt(members.size()));
            moveNs = nowNs + random.nextLong(STAY_MAX_NS);
        }
        if (!member.isAwake() || !member.hasState() || member.engine().appliedIndex() < nextIndex) {
            return false;
        }
        try (ChangeStream stream = EngineAccess.subscribe(member.engine(), nextIndex)) {
            isCompacted = stream.poll(handler, 1 + random.nextInt(256)) < 0;
            nextIndex = stream.nextIndex();
        } catch (final SimulatedCrash | WalException | EngineException | StorageException ex) {
            if (!member.explains(ex)) {
                throw ex;
            }
            isCompacted = true;
        }
        return true;
    }

    @Override
    public long nextIndex() {
        return nextIndex;
    }

    @Override
    public void close() {
        // No stream is open between polls.
    }
}
