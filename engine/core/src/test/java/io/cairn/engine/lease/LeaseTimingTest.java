package io.cairn.engine.lease;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.port.Scheduler;
import io.cairn.engine.lease.port.Watch;
import io.cairn.fsm.lease.LeaseCommands;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A client of leases on a real store, with a clock and timers that the test moves. */
@Timeout(120)
final class LeaseTimingTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final long PERIOD_NS = TTL.toNanos() / 4;
    private static final long CERTAIN_NS = TTL.toNanos() * 2 / 3;

    private final Cairn cairn = Cairn.temporary();
    private final VirtualTime time = new VirtualTime();
    private final SilentWatches backend = new SilentWatches(StoreBackend.of(cairn.engine()), time);
    private final Leases leases = Leases.on(backend);
    private final Lease lease = leases.grant(TTL);

    @AfterEach
    void close() {
        backend.requests = 0;
        leases.close();
        cairn.close();
    }

    @Test
    void shouldRenewEveryQuarterOfTheTimeToLiveAndDoubtAfterTwoThirds() {
        assertEquals(TTL, lease.timeToLive());
        for (int renewal = 0; renewal < 2; renewal++) {
            time.advance(PERIOD_NS - 1);
            assertEquals(CERTAIN_NS - PERIOD_NS + 1, lease.validForNs());
            time.advance(1);
            assertEquals(CERTAIN_NS, lease.validForNs());
        }
        time.park(CERTAIN_NS - 1);
        assertEquals(Lease.State.VALID, lease.state());
        time.park(1);
        assertEquals(Lease.State.IN_DOUBT, lease.state());
        time.advance(0);
        assertEquals(Lease.State.VALID, lease.state());
    }

    @Test
    @Tag("full")
    void shouldNotCallACacheCurrentThatIsAheadOfItsStore() {
        final Backend real = StoreBackend.of(cairn.engine());
        final SilentWatches ahead = new SilentWatches(real, real.scheduler());
        ahead.undoneEntries = 1_000_000;
        ahead.onPoll = timeoutNs -> { };
        try (PrefixCache cache = PrefixCache.on(ahead, cairn.name(), new byte[0], changed -> { })) {
            Members.await(() -> cache.staleness().toMillis() > 1_500);
        }
    }

    @Test
    void shouldTellItsLocksWhenARenewalFindsTheLeaseRevoked() throws InterruptedException {
        final List<Lease.State> states = new ArrayList<>();
        time.advance(PERIOD_NS - 1);
        lease.lock("job").onStateChange(states::add);
        time.advance(0);
        revoke();
        time.advance(1);
        assertEquals(Lease.State.LOST, lease.state());
        assertEquals(List.of(Lease.State.LOST), states);
    }

    @Test
    void shouldWatchItsPredecessorAndReadTheQueueOnceASecond() throws InterruptedException {
        final List<Long> waitsNs = new ArrayList<>();
        leases.grant(TTL).lock("job");
        backend.onPoll = waitsNs::add;
        assertNull(lease.tryLock("job", Duration.ofMillis(2_500)));
        assertEquals(List.of(1_000_000_000L, 1_000_000_000L, 500_000_000L), waitsNs);
    }

    /** The keys of an ended lease may stay for several entries, so being first in the queue is not enough. */
    @Test
    void shouldCheckItsLeaseAfterTheReadThatFindsItFirst() throws InterruptedException {
        final FencedLock first = leases.grant(TTL).lock("job");
        backend.onPoll = waitNs -> {
            first.close();
            backend.beforeRequests.addAll(List.of(() -> { }, this::revoke));
        };
        assertThrows(LeaseLostException.class, () -> lease.lock("job"));
    }

    private void revoke() {
        backend.real.ordered().command(LeaseCommands.revoke(lease.id()));
    }

    private static final class VirtualTime implements Scheduler {
        private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueNs));
        private final SplittableRandom random = new SplittableRandom(1);
        /** Negative, as {@link System#nanoTime} may be. */
        private long nowNs = -Duration.ofDays(1).toNanos();
        private long epochMicros;

        private record Timer(long dueNs, Runnable task) {
        }

        /** Like {@link #park}, and then runs the timers that are due. */
        void advance(final long durationNs) {
            park(durationNs);
            while (!timers.isEmpty() && timers.peek().dueNs() <= nowNs) {
                timers.poll().task().run();
            }
        }

        @Override
        public long nanoTime() {
            return nowNs;
        }

        @Override
        public long epochMicros() {
            return ++epochMicros;
        }

        @Override
        public long randomLong() {
            return random.nextLong();
        }

        @Override
        public void park(final long timeoutNs) {
            nowNs += timeoutNs;
        }

        @Override
        public Future<?> send(final Runnable task, final long delayNs) {
            final FutureTask<Void> future = new FutureTask<>(task, null);
            timers.add(new Timer(nowNs + delayNs, future));
            return future;
        }

        @Override
        public Future<?> report(final Runnable task, final long delayNs) {
            return send(task, delayNs);
        }

        @Override
        public Runnable start(final Runnable task, final String name) {
            throw new AssertionError("leases and locks start no threads");
        }
    }

    /** A store whose watches report nothing, like those of a member that is cut off. Its requests take no virtual time, and never time out. */
    private static final class SilentWatches implements Backend {
        private static final int REQUESTS_MAX = 100;

        private final Backend real;
        private final Scheduler scheduler;
        /** Each ordered request first runs one of these. */
        private final Queue<Runnable> beforeRequests = new ArrayDeque<>();
        private Consumer<Long> onPoll;
        private int requests;
        /** How many entries the watches have passed that the store lacks. */
        private int undoneEntries;

        SilentWatches(final Backend real, final Scheduler scheduler) {
            this.real = real;
            this.scheduler = scheduler;
        }

        @Override
        public Scheduler scheduler() {
            return scheduler;
        }

        @Override
        public KeyValueStore store() {
            return real.store();
        }

        @Override
        public MachineClient ordered() {
            assertTrue(++requests < REQUESTS_MAX, "the client polls the store without a pause");
            if (!beforeRequests.isEmpty()) {
                beforeRequests.poll().run();
            }
            return real.ordered();
        }

        @Override
        public MachineClient ordered(final long timeoutNs) {
            return ordered();
        }

        /** Returns only completed futures, so that their callbacks run on the test's thread. */
        @Override
        public MachineClient urgent() {
            return (MachineClient)Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {MachineClient.class}, (proxy, call, values) -> {
                final Object result = call.invoke(real.urgent(), values);
                return result instanceof CompletableFuture<?> future ? CompletableFuture.completedFuture(future.join()) : result;
            });
        }

        @Override
        public Loaded load(final String table, final byte[] prefix) {
            return real.load(table, prefix);
        }

        @Override
        public Watch watch(
            final long fromIndex, final long historyId, final long term, final int tableId, final byte[] prefix,
            final Consumer<KeyValueChange> sink) {
            return new Watch() {
                @Override
                public boolean poll(final long timeoutNs) {
                    onPoll.accept(timeoutNs);
                    scheduler.park(timeoutNs);
                    return true;
                }

                @Override
                public long nextIndex() {
                    return fromIndex + undoneEntries;
                }

                @Override
                public void close() {
                }
            };
        }

        @Override
        public long historyId() {
            return real.historyId();
        }

        @Override
        public void close() {
            real.close();
        }
    }
}
