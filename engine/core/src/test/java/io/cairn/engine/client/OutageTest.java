package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.RemoteCalls.Call;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.RecordingRelay;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.threads.Threads;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Takes all {@link RemoteCalls} at once through an outage of five timeouts. Each is made with the client's timeout, through {@code withTimeout}, and
 * on a patient client, where only an interrupt can end it. Of two members, neither can lead without the other.
 *
 * <p>Time is counted in the ticks of a sleeping thread, so that pauses of this JVM count for little. {@code CallDeadlinesTest} has virtual time.
 */
@Tag("full")
@Timeout(240)
final class OutageTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final Duration PATIENCE = Duration.ofHours(1);
    private static final int TIMEOUT_TICKS = 100;
    private static final long TICK_NS = TIMEOUT.toNanos() / TIMEOUT_TICKS;
    /** Less than a second timeout. */
    private static final int SLACK_TICKS = 85;
    private static final Set<String> WITHOUT_DEADLINE = Set.of("Lease.lock", "Lease.campaign");

    private final Members members = new Members();
    private final List<AutoCloseable> clients = new ArrayList<>();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Queue<String> faults = new ConcurrentLinkedQueue<>();
    private final AtomicInteger nextCounter = new AtomicInteger();
    private final Map<Integer, Integer> incrementStatuses = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> thaw = new CompletableFuture<>();
    private volatile int frozenId = -1;
    private volatile int ticks;
    private volatile boolean isOver;
    private volatile boolean isTicking = true;
    private RecordingRelay relay;
    @TempDir
    private Path dir;

    enum Outage { NO_MEMBER, NO_QUORUM, FROZEN_LEADER, DEAD_PATH }

    @AfterEach
    void close() {
        isOver = true;
        isTicking = false;
        thaw.complete(null);
        CloseHelper.closeAll(() -> CloseHelper.closeAll(clients), () -> CloseHelper.closeAll(resources), members, relay);
    }

    @Test
    void shouldListEveryPublicMethod() {
        assertEquals(List.of(), RemoteCalls.unlistedMethods(), "add these to RemoteCalls.LIST");
    }

    @Test
    void shouldLimitTheWaitForAVersionOfASoundMember() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            // An iterator holds a version only if its range exceeds the first page.
            for (int i = 0; i < 20; i++) {
                store.put(keyOf(i), RemoteCalls.KEY);
            }
            final KeyValueStore timed = store.withTimeout(TIMEOUT.dividedBy(4));
            final List<Callable<AutoCloseable>> ways = List.of(timed::pin, () -> timed.iterate(KeyRange.all()));
            for (final Callable<AutoCloseable> pinning : ways) {
                assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> {
                    for (int i = 0; i < 1_000; i++) {
                        resources.add(pinning.call());
                    }
                }).status());
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldEndEveryCallByItsDeadlineOrInterrupt(final Outage outage) throws Exception {
        launch();
        final CairnClient patient = connect(PATIENCE);
        final KeyValueStore store = patient.keyValueStore();
        for (int i = 0; i < 20; i++) {
            store.put(keyOf(i), RemoteCalls.KEY);
        }
        final KeyValueTable counters = store.createTable("counters");
        final List<Call> endless = prepare(() -> new RemoteCalls(store, PATIENCE).with(patient, endpoint(0), dir.resolve("patient")));
        final CairnClient hasty = connect(TIMEOUT);
        final List<Call> timed = prepare(() -> new RemoteCalls(hasty.keyValueStore(), TIMEOUT).with(hasty, endpoint(0), dir.resolve("hasty")));
        final List<Call> viewed = prepare(() -> new RemoteCalls(store.withTimeout(TIMEOUT), TIMEOUT));
        endless.add(new Call("CairnClient.connect", () -> connectAndClose(PATIENCE)));
        timed.add(new Call("CairnClient.connect", () -> connectAndClose(TIMEOUT)));
        timed.removeIf(call -> WITHOUT_DEADLINE.contains(call.name()));
        final Call closing = prepareClosing();
        final KeyValueTable hastyCounters = retry(() -> hasty.keyValueStore().table("counters"));
        for (int i = 0; i < 8; i++) {
            final boolean isAsync = i % 4 == 0;
            start("increments", () -> incrementUntilOver(hastyCounters, isAsync));
        }
        awaitAcknowledgedIncrement();
        final List<Thread> callers = new ArrayList<>(startContending(hastyCounters.store()));

        final Runnable repair = begin(outage);
        final int startTicks = ticks;
        callers.add(startTimed("", closing, 3 * TIMEOUT_TICKS + SLACK_TICKS));
        timed.forEach(call -> callers.add(startTimed("timeout: ", call, TIMEOUT_TICKS)));
        viewed.forEach(call -> callers.add(startTimed("withTimeout: ", call, TIMEOUT_TICKS)));
        awaitTicks(startTicks + 3 * TIMEOUT_TICKS);
        callers.addAll(startAndInterrupt(endless));
        awaitTicks(Math.max(startTicks + 5 * TIMEOUT_TICKS, ticks + SLACK_TICKS));
        callers.stream().filter(Thread::isAlive).forEach(thread -> faults.add(thread.getName() + " waits at " + List.of(thread.getStackTrace())));
        assertEquals("", String.join("\n", faults));

        repair.run();
        awaitAcknowledgedIncrement();
        isOver = true;
        Members.await(() -> threads.stream().noneMatch(Thread::isAlive) && incrementStatuses.size() == nextCounter.get());
        assertIncrements(counters);
    }

    private void launch() throws IOException {
        members.cluster(cluster -> cluster.member(0, endpoint(0)).member(1, endpoint(1))).engine(engine -> {
            final int id = members.engine(0) == null ? 0 : 1;
            engine.set("cluster.bind", "127.0.0.1").clocks(System::currentTimeMillis, () -> {
                if (frozenId == id) {
                    thaw.join();
                }
                return System.nanoTime();
            });
        }).launch(dir, false, 2);
        final int firstPort = Endpoints.port(endpoint(0));
        relay = new RecordingRelay(IntStream.range(firstPort, firstPort + 2 * TransportChannels.PORTS).boxed().toList());
        members.leader();
        Threads.daemon(() -> {
            while (isTicking) {
                LockSupport.parkNanos(TICK_NS);
                ticks++;
            }
        }, "ticks").start();
    }

    /** Returns what ends the outage. */
    private Runnable begin(final Outage outage) {
        final int leader = members.leader();
        switch (outage) {
            case NO_MEMBER -> {
                List.of(1 - leader, leader).forEach(members::stop);
                return () -> List.of(0, 1).forEach(members::launch);
            }
            case NO_QUORUM -> {
                members.stop(1 - leader);
                return () -> members.launch(1 - leader);
            }
            case FROZEN_LEADER -> {
                frozenId = leader;
                return () -> thaw.complete(null);
            }
            default -> {
                relay.drop(port -> true);
                return () -> relay.drop(port -> false);
            }
        }
    }

    private String endpoint(final int member) {
        return RecordingRelay.ADDRESS + ":" + Endpoints.port(members.endpoint(member));
    }

    private CairnClientContext context(final Duration timeout) {
        return new CairnClientContext().cluster(endpoint(0) + "," + endpoint(1)).bufferLength(1 << 20).timeout(timeout);
    }

    private CairnClient connect(final Duration timeout) throws Exception {
        final CairnClient client = retry(() -> CairnClient.connect(context(timeout)));
        clients.add(client);
        return client;
    }

    private Object connectAndClose(final Duration timeout) {
        CairnClient.connect(context(timeout)).close();
        return null;
    }

    private List<Call> prepare(final Callable<RemoteCalls> source) throws Exception {
        final RemoteCalls prepared = retry(source);
        resources.add(prepared);
        return prepared.calls;
    }

    /** A short timeout can also pass on a busy machine, and a new cluster refuses leases at first. */
    private static <T> T retry(final Callable<T> step) throws Exception {
        for (int attempt = 0; attempt < 10; attempt++) {
            try {
                return step.call();
            } catch (final KeyValueException | EngineException ex) {
                LockSupport.parkNanos(10 * TICK_NS);
            }
        }
        return step.call();
    }

    private Call prepareClosing() throws Exception {
        final CairnClient client = connect(PATIENCE);
        final KeyValueStore store = client.keyValueStore();
        final Leases leases = Leases.of(client);
        final Lease lease = leases.grant(PATIENCE);
        leases.grant(PATIENCE).put(store, RemoteCalls.KEY, RemoteCalls.KEY);
        store.delete(RemoteCalls.KEY);
        final KeyValueStore pinned = store.pin();
        final List<AutoCloseable> all = List.of(
            lease.lock("first"), lease.lock("second"), lease, leases.observe("first", observer -> { }), leases,
            PrefixCache.open(client, store, RemoteCalls.KEY, cache -> { }), store.iterate(KeyRange.all()), pinned, store.begin(), store.bulkLoader(),
            client.subscribe(1), client.machineClient(), store, client);
        return new Call("close", () -> {
            store.getAsync(RemoteCalls.KEY);
            Threads.daemon(() -> outcomeOf(new Call("a pinned read during the close", pinned::count)), "reader").start();
            CloseHelper.closeAll(all);
            return null;
        });
    }

    /** Starts transactions that queue for one key. Each thread ends at its first failure. */
    private List<Thread> startContending(final KeyValueStore store) {
        final AtomicInteger attempts = new AtomicInteger();
        final Call update = new Call("a queued transaction", () -> store.transaction(transaction -> {
            transaction.get(keyOf(0));
            transaction.put(keyOf(0), keyOf(attempts.incrementAndGet()));
            return null;
        }));
        final List<Thread> contenders = Stream.generate(() -> start(update.name(), () -> {
            while (outcomeOf(update) == null) {
                Thread.yield();
            }
        })).limit(12).toList();
        Members.await(() -> attempts.get() > 30 || contenders.stream().noneMatch(Thread::isAlive));
        return contenders;
    }

    private Thread startTimed(final String prefix, final Call call, final int ticksMax) {
        return start(prefix + call.name(), () -> {
            final int startTicks = ticks;
            if (outcomeOf(call) instanceof CompletableFuture<?> future) {
                outcomeOf(new Call(call.name(), future::join));
            }
            if (ticks - startTicks > ticksMax + SLACK_TICKS) {
                faults.add(prefix + call.name() + " took " + (ticks - startTicks) + " ticks");
            }
        });
    }

    /** An asynchronous call must return without an interrupt. */
    private List<Thread> startAndInterrupt(final List<Call> calls) {
        final List<Thread> callers = calls.stream().map(call -> start("interrupt: " + call.name(), () -> {
            final Object outcome = outcomeOf(call);
            if (outcome instanceof RuntimeException failure && failure.getMessage().contains("interrupt") && !Thread.interrupted()) {
                faults.add(call.name() + " cleared the interrupt");
            }
        })).toList();
        for (final Thread caller : callers) {
            Members.await(() -> caller.getState() != Thread.State.RUNNABLE);
        }
        for (int i = callers.size() - 1; i >= 0; i--) {
            if (!callers.get(i).getName().endsWith("Async")) {
                callers.get(i).interrupt();
            }
        }
        return callers;
    }

    /** Returns a call's result or failure, and records a failure that the outage does not explain. */
    private Object outcomeOf(final Call call) {
        try {
            return call.body().call();
        } catch (final Exception | AssertionError thrown) {
            final Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
            final boolean isOutage = failure instanceof KeyValueException refusal &&
                Set.of(ReplyStatus.UNAVAILABLE, ReplyStatus.UNKNOWN, ReplyStatus.CLOSED).contains(refusal.status());
            if (!isOutage && !(failure instanceof EngineException) && !(failure instanceof InterruptedException)) {
                faults.add(call.name() + " threw " + failure);
            }
            return failure;
        }
    }

    private Thread start(final String name, final Runnable task) {
        final Thread thread = Threads.daemon(task, name);
        threads.add(thread);
        thread.start();
        return thread;
    }

    private void awaitTicks(final int until) {
        while (ticks < until && isTicking) {
            LockSupport.parkNanos(TICK_NS);
        }
    }

    private void incrementUntilOver(final KeyValueTable counters, final boolean isAsync) {
        while (!isOver) {
            final int counter = nextCounter.getAndIncrement();
            final CompletableFuture<Long> sum = isAsync ? counters.incrementAsync(keyOf(counter), 1) :
                CompletableFuture.supplyAsync(() -> counters.increment(keyOf(counter), 1), Runnable::run);
            sum.thenApply(value -> ReplyStatus.OK).exceptionally(failure -> ((KeyValueException)failure.getCause()).status())
                .thenAccept(status -> incrementStatuses.put(counter, status));
            awaitTicks(ticks + 2);
        }
    }

    private void awaitAcknowledgedIncrement() throws InterruptedException {
        final int first = nextCounter.get();
        while (incrementStatuses.entrySet().stream().noneMatch(each -> each.getKey() >= first && each.getValue() == ReplyStatus.OK)) {
            Thread.sleep(10);
        }
    }

    private void assertIncrements(final KeyValueTable counters) {
        final List<Integer> all = List.copyOf(incrementStatuses.keySet());
        final List<byte[]> sums = counters.multiGet(all.stream().map(OutageTest::keyOf).toList());
        for (int i = 0; i < all.size(); i++) {
            final int status = incrementStatuses.get(all.get(i));
            final int sum = sums.get(i) == null ? 0 : Integer.parseInt(new String(sums.get(i), US_ASCII));
            final int expected = status == ReplyStatus.UNKNOWN ? Math.min(sum, 1) : status == ReplyStatus.OK ? 1 : 0;
            assertEquals(expected, sum, "an increment that ended with " + ReplyStatus.name(status));
        }
        assertTrue(incrementStatuses.containsValue(ReplyStatus.UNAVAILABLE));
    }

    private static byte[] keyOf(final int number) {
        return Integer.toString(number).getBytes(US_ASCII);
    }
}
