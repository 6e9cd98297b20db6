package io.cairn.bench.cli;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.MemberProcesses;
import io.cairn.bench.cluster.NetworkPath;
import io.cairn.bench.cluster.ProcessCluster;
import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.process.Threads;
import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.FencedLock;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A slow path must make bulk work slower, and do nothing else. Three processes with default settings run in real time, so this needs an idle machine.
 * {@code -Dsoak.seconds} sets the length of the load.
 *
 * <p>A load at full speed, backups and a lock run for two minutes by default, and then a member is added. The test fails on an election, a lock in
 * doubt, a failed write or backup, different digests or a second transfer. To run it on one path:
 * <pre>
 * mvn -B test -pl bench/core -am -DexcludedGroups=none -Dsurefire.failIfNoSpecifiedTests=false -Dtest='SlowPathSoakTest#*Lossy*'
 * </pre>
 */
@Tag("soak")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class SlowPathSoakTest {
    private static final long LOAD_NS = TimeUnit.SECONDS.toNanos(Long.getLong("soak.seconds", 120));
    private static final long MS = TimeUnit.MILLISECONDS.toNanos(1);
    /** The default of {@code wal.record.max}, less what a put needs besides its value. */
    private static final int VALUE_BYTES_MAX = (1_570 << 10) - 1_280;

    @TempDir
    Path directory;

    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Lease.State> lockChanges = new CopyOnWriteArrayList<>();
    private final Set<String> failures = ConcurrentHashMap.newKeySet();
    private final AtomicLong pendingPuts = new AtomicLong();
    private final AtomicLong writtenBytes = new AtomicLong();
    private final AtomicLong backups = new AtomicLong();
    private final long startNs = System.nanoTime();

    @Test
    void shouldStayAvailableOnANearPath() throws InterruptedException {
        soak(new NetworkPath(2 * MS, 0, 0, 0, 1), 500);
    }

    @Test
    void shouldStayAvailableOnALossyPath() throws InterruptedException {
        soak(new NetworkPath(50 * MS, 1, 0, 0, 1), 64);
    }

    @Test
    void shouldStayAvailableOnANarrowPath() throws InterruptedException {
        soak(new NetworkPath(20 * MS, 0, 20_000_000, 64 << 10, 1), 96);
    }

    /** The state takes about 200 KiB for each key. */
    private void soak(final NetworkPath path, final int keys) throws InterruptedException {
        final List<String> arguments = List.of("--mtu", Integer.toString(NetworkPath.MTU));
        try (MemberProcesses processes =
            new MemberProcesses(3, directory, arguments, MemberProcess.NODE_FLAGS, path, ProcessCluster.READY_TIMEOUT_NS)) {
            try (CairnClient loader = connect(processes); CairnClient holder = connect(processes); CairnClient operator = connect(processes);
                Leases leases = Leases.of(holder); Lease lease = leases.grant(Duration.ofSeconds(10)); FencedLock lock = lease.lock("job")) {
                lock.onStateChange(lockChanges::add);
                final KeyValueStore store = loader.keyValueStore();
                final JoinMembers members = new JoinMembers(processes, operator, () -> Threads.sleep(20 * MS));
                final int leader = members.leader();
                final long term = members.status(leader).term();
                print(path + ", member " + leader + " leads");

                loadAndBackUp(members, store, keys);
                check(members, leader, term);
                assertEquals(List.of(), backup().verify());

                join(members, store, leader);
                check(members, leader, term);
                assertTrue(store.write(lock.fence(new WriteBatch()).put(store.id(), new byte[1], new byte[1])).isApplied(), "the lock is held");
                assertEquals(path.lossPercent() > 0, processes.datagrams().lost() > 0);
            } finally {
                processes.terminate();
            }
        }
    }

    private static CairnClient connect(final MemberProcesses processes) {
        return CairnClient.connect(new CairnClientContext().cluster(processes.endpoints()).mtu(NetworkPath.MTU));
    }

    private Backup backup() {
        return new Backup(directory.resolve("backup")).retain(2);
    }

    private void loadAndBackUp(final JoinMembers members, final KeyValueStore store, final int keys) {
        final BackgroundLoop backingUp = new BackgroundLoop("backup", () -> {
            Threads.sleep(1_000 * MS);
            try {
                backup().take(members.client());
                backups.incrementAndGet();
            } catch (final KeyValueException | EngineException ex) {
                failures.add("backup: " + ex);
            }
        });
        backingUp.start();
        try {
            final long loadStartNs = System.nanoTime();
            for (int i = 0; System.nanoTime() - loadStartNs < LOAD_NS; i++) {
                put(store, "bulk" + i % keys, i % 16 == 0 ? VALUE_BYTES_MAX : (int) Math.pow(VALUE_BYTES_MAX, random.nextDouble()));
            }
        } finally {
            backingUp.stop();
        }
    }

    private void join(final JoinMembers members, final KeyValueStore store, final int leader) {
        assertTrue(members.compact(leader), "the load was too short to fill a log segment");
        final Map<String, Long> before = members.transferCounters();
        final JoinMembers loaded = new JoinMembers(members.processes(), members.client(), () -> {
            put(store, "steady" + random.nextInt(100), 2 << 10);
            Threads.sleep(20 * MS);
        });
        final int joining = loaded.startEmpty();
        print("member " + joining + " joins");
        loaded.add(leader, joining);
        loaded.runUntil("the promotion", () -> {
            Threads.await(500 * MS, loaded.runLoad(), () -> false);
            return loaded.status(leader).configuration().membership().isVoter(joining);
        });
        final Map<String, Long> sent = members.transferredSince(before);
        final long stateBytes = members.processes().counter(leader, EngineCounter.STATE_LIVE);
        print("it votes: " + sent + ", for a state of " + stateBytes);
        assertEquals(1, sent.get("snapshotsSent") + sent.get("incrementsSent"), "transfers");
        // A transfer that was abandoned shows only in the bytes.
        assertTrue(sent.get("snapshotBytesSent") + sent.get("incrementBytesSent") < 1.25 * stateBytes, "more than the state was sent");
    }

    private void put(final KeyValueStore store, final String key, final int length) {
        final byte[] value = new byte[length];
        random.nextBytes(value);
        pendingPuts.incrementAndGet();
        store.putAsync(key.getBytes(StandardCharsets.UTF_8), value).whenComplete((index, failure) -> {
            if (failure == null) {
                writtenBytes.addAndGet(length);
            } else {
                failures.add("put: " + failure);
            }
            pendingPuts.decrementAndGet();
        });
    }

    private void check(final JoinMembers members, final int leader, final long term) {
        members.runUntil("the last puts", () -> pendingPuts.get() == 0);
        print((writtenBytes.get() >> 20) + " MiB written, " + backups + " backups, " + (members.term() - term) + " elections, "
            + lockChanges.size() + " changes of the lock, " + members.transferCounters() + "; " + members.processes().datagrams());
        assertAll(
            () -> assertEquals(List.of(), lockChanges, "changes of the lock"),
            () -> assertEquals(Set.of(), failures),
            () -> assertEquals(1, Set.copyOf(members.digests(leader)).size(), "different digests"),
            () -> assertEquals(term, members.term(), () -> "the term; " + members.errorTails()));
    }

    private void print(final String text) {
        System.out.println(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNs) + " s: " + text);
    }
}
