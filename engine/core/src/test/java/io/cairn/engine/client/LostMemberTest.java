package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.client.RemoteCalls.Call;
import io.cairn.engine.fixture.MemberProcesses;
import io.cairn.engine.fixture.MemberProcesses.Signal;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Leases;
import io.cairn.threads.Threads;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * Makes all {@link RemoteCalls} while each of three members in turn is stopped, killed or frozen. One set of calls begins just before the loss, and
 * another right after it. The client lists the lost member first, because it asks there first for versions and watches.
 *
 * <p>The member stays away until the calls have ended, and the client's timeout is an hour. So a call that waits for either never ends, and the limit
 * can be far longer than a failover on a busy machine.
 */
@Tag("full")
@EnabledOnOs({OS.LINUX, OS.MAC})
@Timeout(900)
final class LostMemberTest {
    private static final Duration TIMEOUT = Duration.ofHours(1);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    /** For the calls that take a duration, such as a poll that finds nothing. */
    private static final Duration GIVEN_WAIT = Duration.ofSeconds(1);
    private static final int ROUNDS = Signal.values().length * MemberProcesses.COUNT;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** docs/remote-client.md names the calls of these two patterns. These read a version that was pinned before the loss. */
    private static final Pattern HOLDS_VERSION = Pattern.compile("RowIterator\\..*|pinned\\..*");
    /** These pin a version and read it, so they wait only if the loss comes between. */
    private static final Pattern PINS_VERSION = Pattern.compile(
        "KeyValueStore\\.(iterate|export.*)|TypedTable\\.(iterate|forEach.*|stream.*)|TableIndex\\.(stream|distinctKeys)|Backup\\.take");
    /** These end with {@link #GIVEN_WAIT}, fail if a busy machine breaks their connection, or are refused by the key-value machine. */
    private static final Pattern MAY_FAIL = Pattern.compile("Lease\\.tryLock|CairnClient\\.admin.*|EventStream\\.poll");
    /** These may hold a version for a moment, so they are repeated until the loss. */
    private static final Pattern REPEATED = Pattern.compile("KeyValueStore\\.count.*|.* of several replies|PrefixCache\\.open|a change .*");
    private static final List<byte[]> WIDE_KEYS = IntStream.range(0, 40).mapToObj(i -> new byte[] {(byte)i}).toList();

    private final Queue<String> faults = new ConcurrentLinkedQueue<>();
    private final Set<String> succeeded = ConcurrentHashMap.newKeySet();
    private final Map<String, String> refusals = new ConcurrentHashMap<>();
    private final Map<String, Long> slowestMs = new ConcurrentHashMap<>();
    private volatile boolean isLost;
    private int roundCount;
    /** Of the first rows only, so that an import leaves the tables of other calls alone. */
    private byte[] export;
    @TempDir
    private Path dir;

    @Test
    void shouldEndEveryCallSoonAfterAMemberIsLost() throws Exception {
        assertEquals(List.of(), RemoteCalls.unlistedMethods(), "add these to RemoteCalls.LIST");
        try (MemberProcesses members = new MemberProcesses(dir)) {
            for (final Signal signal : Signal.values()) {
                // The leader goes first. Of the other two, the follower goes next, so that each signal meets both roles.
                final List<Integer> left = new ArrayList<>(List.of(0, 1, 2));
                while (!left.isEmpty()) {
                    final int leader = members.leader();
                    final int follower = left.stream().filter(id -> id != leader).findFirst().orElse(leader);
                    final Integer victim = left.size() == MemberProcesses.COUNT ? leader : follower;
                    left.remove(victim);
                    callThroughLoss(members, victim, signal, signal + " of " + (victim == leader ? "leader " : "follower ") + victim);
                }
            }
        }
        refusals.keySet().removeAll(succeeded);
        assertEquals(Set.of(), refusals.keySet(), "calls that never succeed show nothing: " + new TreeMap<>(refusals));
    }

    private void callThroughLoss(final MemberProcesses members, final int victim, final Signal signal, final String round) throws Exception {
        final List<String> endpoints = IntStream.range(0, MemberProcesses.COUNT).mapToObj(members::endpoint).collect(Collectors.toList());
        Collections.rotate(endpoints, -victim);
        final Path backups = dir.resolve(round);
        isLost = false;
        slowestMs.clear();
        try (CairnClient client = connect(endpoints)) {
            final KeyValueStore store = client.keyValueStore();
            WIDE_KEYS.forEach(key -> store.put(key, key));
            export = export == null ? RemoteCalls.exportOf(store) : export;
            final List<Call> across = prepare(client, store, endpoints, backups.resolve("across"));
            final List<Call> after = prepare(client, store, endpoints, backups.resolve("after"));
            after.add(new Call("CairnClient.connect", () -> connect(endpoints)));
            final List<Thread> bounded = new ArrayList<>();
            final List<Thread> named = new ArrayList<>();
            for (final Call call : across) {
                final boolean isNamed = matches(HOLDS_VERSION, call) || matches(PINS_VERSION, call);
                (isNamed ? named : bounded).add(start(call, () -> runAcrossLoss(call, isNamed)));
            }

            // Each round loses its member at another point of the calls.
            final int endedCount = across.size() * roundCount++ / ROUNDS / 2;
            Members.await(() -> slowestMs.size() >= endedCount);
            members.lose(victim, signal);
            isLost = true;
            for (final Call call : after) {
                final boolean isNamed = matches(HOLDS_VERSION, call);
                (isNamed ? named : bounded).add(start(call, () -> run(call, isNamed)));
            }
            awaitEnd(bounded);
            System.out.println(round + ", slowest in ms: " +
                slowestMs.entrySet().stream().sorted(Map.Entry.<String, Long>comparingByValue().reversed()).limit(5).toList());

            members.bringBack(victim);
            assertEquals("", String.join("\n", faults), round);
            awaitEnd(named);
            assertEquals("", String.join("\n", faults), round + ", once it is back");
        }
    }

    private static CairnClient connect(final List<String> endpoints) {
        return CairnClient.connect(new CairnClientContext().cluster(String.join(",", endpoints)).bufferLength(1 << 20).timeout(TIMEOUT));
    }

    /** Adds calls that reach further than those of the list do. Closing the client ends all that they hold. */
    private List<Call> prepare(final CairnClient client, final KeyValueStore store, final List<String> endpoints, final Path backup)
        throws Exception {
        awaitLeases(client);
        // Writes to one row of an index that keeps being dropped and built would conflict for longer than a failover takes.
        final List<Call> calls = new RemoteCalls(store, GIVEN_WAIT, export, method -> "typed." + method).with(client, endpoints.get(1), backup).calls;
        final KeyValueTable wide = store.createTable("wide");
        WIDE_KEYS.forEach(key -> wide.put(key, new byte[8 << 10]));
        calls.add(new Call("multiGet of several replies", () -> wide.multiGet(WIDE_KEYS)));
        calls.add(new Call("multiGetAsync of several replies", () -> wide.multiGetAsync(WIDE_KEYS)));
        calls.add(new Call("scan of several replies", () -> wide.scan(KeyRange.all())));
        calls.add(new Call("scanAsync of several replies", () -> wide.scanAsync(KeyRange.all())));
        final ChangeStream changes = client.subscribe(client.position(), wide.id(), RemoteCalls.KEY);
        calls.add(new Call("a change reaches a watch", () -> {
            final long index = wide.put(RemoteCalls.KEY, RemoteCalls.KEY);
            while (changes.nextIndex() <= index) {
                if (changes.poll((at, term, timeMs, command, offset, length) -> { }, 1_000, GIVEN_WAIT) < 0) {
                    throw new EngineException("the watch has ended");
                }
            }
            return null;
        }));
        return calls;
    }

    /** A new cluster refuses leases until it has raised its feature level. */
    private static void awaitLeases(final CairnClient client) {
        try (Leases leases = Leases.of(client)) {
            Members.await(() -> {
                try {
                    leases.grant(TIMEOUT).close();
                    return true;
                } catch (final KeyValueException ex) {
                    assertEquals(ReplyStatus.UNSUPPORTED, ex.status());
                    return false;
                }
            });
        }
    }

    private static boolean matches(final Pattern names, final Call call) {
        return names.matcher(call.name()).matches();
    }

    private static Thread start(final Call call, final Runnable task) {
        final Thread thread = Threads.daemon(task, call.name());
        thread.start();
        return thread;
    }

    private void runAcrossLoss(final Call call, final boolean isNamed) {
        run(call, isNamed);
        while (!isLost && matches(REPEATED, call)) {
            LockSupport.parkNanos(PAUSE_NS);
            run(call, isNamed);
        }
    }

    /** The calls disturb each other, for example by dropping a table. So only a failure that tells of an outage is a fault. */
    private void run(final Call call, final boolean isNamed) {
        final long startNs = System.nanoTime();
        try {
            final Object result = call.body().call();
            if (result instanceof CompletableFuture<?> future) {
                future.join();
            } else if (result instanceof AutoCloseable resource) {
                resource.close();
            }
            succeeded.add(call.name());
        } catch (final Exception | AssertionError thrown) {
            final Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
            refusals.put(call.name(), failure.toString());
            if (isOutage(failure) && !isNamed && !matches(MAY_FAIL, call)) {
                faults.add(call.name() + " threw " + failure);
            }
        }
        slowestMs.merge(call.name(), TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs), Math::max);
    }

    private static boolean isOutage(final Throwable failure) {
        if (failure instanceof KeyValueException refusal) {
            return Set.of(ReplyStatus.UNAVAILABLE, ReplyStatus.UNKNOWN, ReplyStatus.CLOSED, ReplyStatus.NOT_LEADER).contains(refusal.status());
        }
        return failure instanceof EngineException;
    }

    private void awaitEnd(final List<Thread> callers) throws InterruptedException {
        final long deadlineNs = System.nanoTime() + LIMIT.toNanos();
        for (final Thread caller : callers) {
            TimeUnit.NANOSECONDS.timedJoin(caller, deadlineNs - System.nanoTime());
            if (caller.isAlive()) {
                faults.add(caller.getName() + " waits at " + List.of(caller.getStackTrace()));
            }
        }
    }
}
