package io.cairn.bench.peers.service;

import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Measures how often one lock changes hands among threads that release it at once. Each thread has its own lease, and all share one client of a
 * cluster of three processes with default settings. The cluster runs until this object is closed.
 */
public final class LockHandovers implements AutoCloseable {
    private static final String NAME = "contended";
    private static final long TTL_S = 3_600;
    private static final long STOP_TIMEOUT_S = 60;

    /** For each contender, a call that acquires the lock and returns what releases it. */
    private final List<Callable<AutoCloseable>> contenders = new ArrayList<>();
    private final List<AutoCloseable> resources = new ArrayList<>();

    /** Returns true if {@code etcd} is on the PATH. */
    public static boolean hasEtcd() {
        return SharedEtcd.find().isPresent();
    }

    /** Starts Cairn, and returns a description of it. */
    public String startCairn(final Path directory, final int count) {
        final SharedCairnCluster cluster = new SharedCairnCluster(false);
        resources.add(0, cluster::close);
        cluster.open(directory, true);
        final Leases leases = Leases.of(cluster.client());
        resources.add(0, leases);
        for (int i = 0; i < count; i++) {
            final Lease lease = leases.grant(Duration.ofSeconds(TTL_S));
            contenders.add(() -> lease.lock(NAME));
        }
        return "cairn node with default settings; Lease.lock";
    }

    /** Starts etcd, and returns a description of it. */
    public String startEtcd(final Path directory, final int count) throws Exception {
        final SharedEtcd cluster = new SharedEtcd(SharedEtcd.find().orElseThrow(), false);
        resources.add(0, cluster::close);
        cluster.open(directory, true);
        final Client client = cluster.client();
        for (int i = 0; i < count; i++) {
            final long leaseId = client.getLeaseClient().grant(TTL_S).get().getID();
            contenders.add(() -> {
                final ByteSequence key = client.getLockClient().lock(ByteSequence.from(NAME, UTF_8), leaseId).get().getKey();
                return () -> client.getLockClient().unlock(key).get();
            });
        }
        return cluster.configuration();
    }

    /** Lets the contenders run for a time, and returns the hand-overs per second. */
    public double measure(final long durationNs) throws Exception {
        final AtomicLong handovers = new AtomicLong();
        final AtomicLong lastHolder = new AtomicLong(-1);
        final AtomicBoolean isOver = new AtomicBoolean();
        final ExecutorService threads = Executors.newFixedThreadPool(contenders.size());
        try {
            final List<Future<?>> running = new ArrayList<>();
            final long startNs = System.nanoTime();
            for (final Callable<AutoCloseable> contender : contenders) {
                final int number = running.size();
                running.add(threads.submit(() -> {
                    while (!isOver.get()) {
                        final AutoCloseable held = contender.call();
                        handovers.addAndGet(lastHolder.getAndSet(number) == number ? 0 : 1);
                        held.close();
                    }
                    return null;
                }));
            }
            TimeUnit.NANOSECONDS.sleep(durationNs);
            final double rate = handovers.get() * 1e9 / (System.nanoTime() - startNs);
            isOver.set(true);
            for (final Future<?> thread : running) {
                thread.get(STOP_TIMEOUT_S, TimeUnit.SECONDS);
            }
            return rate;
        } finally {
            threads.shutdownNow();
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(resources);
    }
}
