package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.EventStream;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.EventGapException;
import io.cairn.fsm.Event;
import io.cairn.wal.WalException;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.StorageException;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Follows a custom machine's events into the {@link EventHistory}, and resumes on any member. After a gap, which must have a cause, it continues from
 * the member's state. It starts once the machine emits. Single-threaded.
 */
final class EventSubscriber {
    private static final int MOVE_ONE_IN = 8;
    private static final int FILTER_ONE_IN = 4;
    private static final int POLL_MAX = 50;

    private final List<SimulatedMember> members;
    private final EventHistory history;
    private final SplittableRandom random;
    private final long pauseMaxNs;
    private final Coverage coverage;
    /** Where the stream reads. All three are null between subscriptions. */
    private SimulatedMember member;
    private StorageEngine engine;
    private EventStream stream;
    private byte[] prefix;
    private long nextIndex = 1;
    private long term;
    private long dueNs;

    /** @param pauseMaxNs the maximum time between polls. A long pause spans snapshots and restarts. */
    EventSubscriber(
        final List<SimulatedMember> members, final EventHistory history, final SplittableRandom random, final long pauseMaxNs,
        final Coverage coverage) {
        this.members = members;
        this.history = history;
        this.random = random;
        this.pauseMaxNs = pauseMaxNs;
        this.coverage = coverage;
    }

    void step(final long nowNs) {
        if (nowNs < dueNs) {
            return;
        }
        final boolean stays = member != null && member.engine() == engine && random.nextInt(MOVE_ONE_IN) > 0;
        final SimulatedMember source = stays ? member : members.get(random.nextInt(members.size()));
        if (source.isAwake() && source.hasState()) {
            dueNs = nowNs + random.nextLong(pauseMaxNs);
            follow(source);
        }
    }

    /** Reads all that a member has applied. */
    void follow(final SimulatedMember source) {
        if (history.lastKey() == null) {
            return;
        }
        try {
            if (source.engine() != engine) {
                subscribe(source);
            }
            catchUp();
        } catch (final EventGapException ex) {
            if (isLogComplete() && history.areAllKept() && ex.index() >= engine.firstIndex()) {
                throw new AssertionError("events have a gap: member " + member.id() + " has its log from entry " + engine.firstIndex(), ex);
            }
            coverage.add(Coverage.Event.EVENT_GAP_REPORTED);
            nextIndex = Math.max(nextIndex, engine.appliedIndex() + 1);
            term = 0;
            unsubscribe();
        } catch (final SimulatedCrash | WalException | EngineException | StorageException ex) {
            if (!source.explains(ex)) {
                throw ex;
            }
            unsubscribe();
        }
    }

    private void subscribe(final SimulatedMember source) {
        unsubscribe();
        final byte[] key = history.lastKey();
        prefix = Arrays.copyOf(key, random.nextInt(FILTER_ONE_IN) == 0 ? random.nextInt(key.length + 1) : 0);
        stream = EngineAccess.subscribeEvents(source.engine(), nextIndex, prefix).requireTerm(term);
        member = source;
        engine = source.engine();
    }

    private void unsubscribe() {
        if (stream != null && member.engine() == engine) {
            stream.close();
        }
        member = null;
        engine = null;
        stream = null;
    }

    private void catchUp() {
        final List<Event> events = new ArrayList<>();
        try {
            int count;
            do {
                count = stream.poll(events::add, 1 + random.nextInt(POLL_MAX));
            } while (count > 0);
        } finally {
            history.onDelivered(new EventHistory.Delivery("a subscriber of member " + member.id(), prefix, nextIndex, stream.nextIndex(), events));
            coverage.add(Coverage.Event.EVENT_DELIVERED, events.size());
            nextIndex = stream.nextIndex();
            term = stream.term();
        }
        if (nextIndex <= engine.appliedIndex() && isLogComplete()) {
            throw new AssertionError("events do not advance: at entry " + nextIndex + ", member " + member.id() + " at " + engine.appliedIndex());
        }
    }

    /** While a snapshot is installed, the state can be past the end of the old log. */
    private boolean isLogComplete() {
        return !member.hasDiskFaults() && engine.appliedIndex() <= EngineAccess.log(engine).lastIndex();
    }
}
