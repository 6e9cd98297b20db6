package io.cairn.engine.sim;

import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EventStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.EventGapException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.rpc.client.Watches;
import io.cairn.engine.rpc.protocol.KeyFilter;
import io.cairn.fsm.Event;
import io.cairn.fsm.command.CommandChanges;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.wal.WalException;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.StorageException;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A remote client whose subscribers share their requests: one that polls often, and one that stops until its buffer is full. They follow a custom
 * machine's events into the {@link EventHistory}, or mirror the key-value store. Single-threaded.
 */
final class RemoteSubscribers {
    private static final long TIMEOUT_NS = 2_000 * Timeline.MS;
    private static final long DRAIN_NS = 30_000 * Timeline.MS;
    private static final long FAST_PAUSE_NS = 4 * Timeline.MS;
    private static final long SLOW_PAUSE_NS = 800 * Timeline.MS;
    private static final long COMPARISON_PAUSE_NS = 100 * Timeline.MS;
    /** So small that a few entries fill a buffer, and use up a request's credit. */
    private static final int BUFFER_BYTES_MIN = 2 << 10;
    private static final int BUFFER_DOUBLINGS_MAX = 6;
    private static final int POLL_MAX = 50;

    private final List<SimulatedMember> members;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final SimulatedWatchNetwork network;
    private final Watches watches;
    private final List<Subscriber> subscribers = new ArrayList<>();
    private long nowNs;
    private boolean isDraining;

    /** @param events null for the key-value machine. */
    RemoteSubscribers(final List<SimulatedMember> members, final EventHistory events, final SplittableRandom random, final Coverage coverage) {
        this.members = members;
        this.random = random;
        this.coverage = coverage;
        network = new SimulatedWatchNetwork(members, random.split(), coverage);
        watches = new Watches(network, TIMEOUT_NS, BUFFER_BYTES_MIN << random.nextInt(BUFFER_DOUBLINGS_MAX));
        for (final long pauseMaxNs : List.of(FAST_PAUSE_NS, SLOW_PAUSE_NS)) {
            subscribers.add(events == null ? new OfChanges(pauseMaxNs) : new OfEvents(events, pauseMaxNs));
        }
    }

    void onWork(final SimulatedMember member) {
        network.onWork(member);
    }

    void step(final long simulatedNs) {
        nowNs = simulatedNs;
        network.step(nowNs);
        if (!network.isFrozen()) {
            watches.deliver();
            watches.doWork(nowNs);
            subscribers.forEach(Subscriber::step);
        }
    }

    /** Records a restore from backup, after which no stream may go on. */
    void onRestored() {
        subscribers.forEach(subscriber -> subscriber.isFromBeforeRestore = subscriber.isOpen);
    }

    /** Runs the settled cluster until every subscriber has all that its members have applied so far. None stops meanwhile. */
    void drain(final FeatureScenario.Host host) {
        final long index = members.stream().filter(SimulatedMember::isUp).mapToLong(member -> member.engine().appliedIndex()).max().orElse(0);
        final long endNs = host.simulatedNs() + DRAIN_NS;
        setDraining(true);
        while (!subscribers.stream().allMatch(subscriber -> subscriber.hasPassed(index))) {
            if (host.simulatedNs() > endNs) {
                throw new AssertionError(
                    "a remote stream does not advance: it has not reached entry " + index + "; " + SimulatedMember.describe(members));
            }
            host.advance();
        }
        setDraining(false);
    }

    private void setDraining(final boolean value) {
        isDraining = value;
        network.setHealed(value);
    }

    /** A stream, which starts again from a member's state whenever it cannot go on. */
    private abstract class Subscriber {
        boolean isOpen;
        boolean isFromBeforeRestore;

        private final long pauseMaxNs;
        private long dueNs;

        Subscriber(final long pauseMaxNs) {
            this.pauseMaxNs = pauseMaxNs;
        }

        /** Subscribes after the member's state. */
        abstract void open(StorageEngine engine);

        /** Reads and checks what has arrived. Returns false if the next entry is no longer available. */
        abstract boolean read();

        abstract long nextIndex();

        abstract void close();

        boolean hasPassed(final long index) {
            return isOpen && !isFromBeforeRestore && nextIndex() > index;
        }

        void step() {
            if (nowNs < dueNs && !isDraining) {
                return;
            }
            dueNs = nowNs + random.nextLong(pauseMaxNs);
            if (!isOpen) {
                final SimulatedMember source = members.get(random.nextInt(members.size()));
                isOpen = tryOn(source, () -> open(source.engine()));
                isFromBeforeRestore = false;
            } else if (!tryRead()) {
                close();
                isOpen = false;
            }
        }

        private boolean tryRead() {
            try {
                return read();
            } catch (final HistoryChangedException ex) {
                if (!isFromBeforeRestore) {
                    throw ex;
                }
                return false;
            } catch (final EngineException ex) {
                if (!ex.getMessage().startsWith("no reachable member is up to date")) {
                    throw ex;
                }
                return false;
            }
        }

        /** Reads a member's state. Returns false if it has none, or an injected fault has prevented that. */
        boolean tryOn(final SimulatedMember member, final Runnable reading) {
            if (!member.isAwake() || !member.hasState() || member.engine().appliedIndex() == 0) {
                return false;
            }
            try {
                reading.run();
                return true;
            } catch (final SimulatedCrash | WalException | EngineException | StorageException | DamagedPageException ex) {
                if (!member.explains(ex)) {
                    throw ex;
                }
                return false;
            }
        }
    }

    private final class OfEvents extends Subscriber {
        private final EventHistory history;
        private EventStream stream;
        private byte[] prefix;

        OfEvents(final EventHistory history, final long pauseMaxNs) {
            super(pauseMaxNs);
            this.history = history;
        }

        @Override
        void open(final StorageEngine engine) {
            final byte[] key = history.lastKey();
            prefix = key == null || random.nextBoolean() ? new byte[0] : Arrays.copyOf(key, random.nextInt(key.length + 1));
            final StreamPosition position = engine.position();
            stream = EngineAccess.eventStream(watches.open(position.index() + 1, new KeyFilter(KeyFilter.EVENTS, prefix)), prefix)
                .requireHistory(position.historyId()).requireTerm(position.term());
        }

        @Override
        boolean read() {
            final long fromIndex = stream.nextIndex();
            final List<Event> events = new ArrayList<>();
            try {
                int count;
                do {
                    count = stream.poll(events::add, 1 + random.nextInt(POLL_MAX));
                } while (count > 0);
                return true;
            } catch (final EventGapException ex) {
                coverage.add(Coverage.Event.EVENT_GAP_REPORTED);
                return false;
            } finally {
                if (stream.nextIndex() != fromIndex || !events.isEmpty()) {
                    history.onDelivered(new EventHistory.Delivery("a remote subscriber", prefix, fromIndex, stream.nextIndex(), events));
                }
            }
        }

        @Override
        long nextIndex() {
            return stream.nextIndex();
        }

        @Override
        void close() {
            stream.close();
        }
    }

    private final class OfChanges extends Subscriber {
        private Rows rows;
        private final KeyValueChanges changes = new KeyValueChanges(change -> Mirror.apply(change, rows, coverage));
        private ChangeStream stream;
        private long comparedIndex;
        private long comparisonNs;

        OfChanges(final long pauseMaxNs) {
            super(pauseMaxNs);
        }

        @Override
        void open(final StorageEngine engine) {
            rows = Rows.copyOf(engine);
            final StreamPosition position = engine.position();
            comparedIndex = position.index();
            stream = EngineAccess.changeStream(watches.open(position.index() + 1, new KeyFilter(CommandChanges.NO_TABLE, new byte[0])))
                .requireHistory(position.historyId()).requireTerm(position.term());
        }

        @Override
        boolean read() {
            int count;
            do {
                count = stream.poll(changes, 1 + random.nextInt(POLL_MAX));
            } while (count > 0);
            for (int id = 0; id < members.size() && nowNs >= comparisonNs && !isFromBeforeRestore; id++) {
                final SimulatedMember member = members.get(id);
                if (member.isUp() && member.engine().appliedIndex() == nextIndex() - 1 && nextIndex() - 1 != comparedIndex) {
                    tryOn(member, () -> compareWith(member));
                }
            }
            return count == 0;
        }

        private void compareWith(final SimulatedMember member) {
            final String difference = rows.differenceFrom(Rows.copyOf(member.engine()));
            if (difference != null) {
                throw new AssertionError("remote mirror differs from the store: member " + member.id() + " at entry " + (nextIndex() - 1) +
                    ", equal at entry " + comparedIndex + ": " + difference);
            }
            comparedIndex = nextIndex() - 1;
            comparisonNs = nowNs + COMPARISON_PAUSE_NS;
            coverage.add(Coverage.Event.REMOTE_MIRROR_COMPARED);
        }

        @Override
        long nextIndex() {
            return stream.nextIndex();
        }

        @Override
        void close() {
            stream.close();
        }
    }
}
