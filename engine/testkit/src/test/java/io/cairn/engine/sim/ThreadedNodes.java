package io.cairn.engine.sim;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.ThreadedDisk;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** A single node with default settings, or a cluster on the loopback with two remote clients. Any thread may connect, and one injects faults. */
final class ThreadedNodes implements AutoCloseable {
    private static final int PORT_FIRST = 20_000;
    private static final int PORTS = 12_000;

    private final Path directory;
    private final ThreadedDisk[] disks;
    private final AtomicReferenceArray<StorageEngine> engines;
    private final AtomicReferenceArray<Throwable> failures;
    private final List<String> endpoints = new ArrayList<>();
    private final List<CairnClient> clients = new ArrayList<>();

    ThreadedNodes(final Path directory, final int count) {
        this.directory = directory;
        disks = new ThreadedDisk[count];
        engines = new AtomicReferenceArray<>(count);
        failures = new AtomicReferenceArray<>(count);
    }

    void start(final SplittableRandom random) {
        if (disks.length > 1) {
            // Below the ephemeral ports, so that no client takes the port of a member that is down.
            new SplittableRandom().ints(PORTS, 0, PORTS / 10).map(row -> PORT_FIRST + 10 * row).distinct().filter(ThreadedNodes::isFree)
                .limit(disks.length).forEach(port -> endpoints.add("127.0.0.1:" + port));
        }
        for (int id = 0; id < disks.length; id++) {
            disks[id] = new ThreadedDisk(new SimulatedStorageIo(random.nextLong()));
            launch(id);
        }
        leader();
        while (!endpoints.isEmpty() && clients.size() < 2) {
            clients.add(CairnClient.connect(new CairnClientContext().cluster(String.join(",", endpoints)).bufferLength(1 << 20)));
        }
    }

    private static boolean isFree(final int port) {
        try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress("127.0.0.1", port))) {
            return socket.isBound();
        } catch (final IOException taken) {
            return false;
        }
    }

    private void launch(final int id) {
        failures.set(id, null);
        final EngineContext context = new EngineContext().dataDirectory(directory.resolve("node-" + id)).storageIo(disks[id].io())
            .failureHandler(failure -> failures.set(id, failure));
        if (!endpoints.isEmpty()) {
            final ClusterContext cluster = new ClusterContext().memberId(id);
            IntStream.range(0, disks.length).forEach(member -> cluster.member(member, endpoints.get(member)));
            context.cluster(cluster).profile("small");
        }
        engines.set(id, StorageEngine.launch(context));
    }

    static void await(final String what, final BooleanSupplier condition) {
        final long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - startNs < TimeUnit.MINUTES.toNanos(2), "waited too long for " + what);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
    }

    private int leader() {
        final AtomicInteger found = new AtomicInteger();
        await("a leader", () -> {
            found.set(IntStream.range(0, disks.length).filter(id -> failures.get(id) == null && engines.get(id).isLeader()).findAny().orElse(-1));
            return found.get() >= 0;
        });
        return found.get();
    }

    /** Returns a store of a remote client or of the leader's engine, depending on the caller's number. */
    KeyValueStore connect(final int caller) {
        final int client = caller % (clients.size() + 1);
        return client < clients.size() ? clients.get(client).keyValueStore() : engines.get(leader()).keyValueStore();
    }

    /** Kills the leader while it takes writes. Starts it again, in a cluster once another member leads, and returns true in that case. */
    boolean killLeader(final SplittableRandom random) {
        final int id = leader();
        final ThreadedDisk dead = disks[id];
        disks[id] = dead.crash(random);
        await("the node to stop", () -> failures.get(id) != null);
        engines.get(id).close();
        dead.close();
        final boolean hasFailedOver = disks.length > 1 && leader() != id;
        launch(id);
        return hasFailedOver;
    }

    void setFull(final boolean isFull) {
        Stream.of(disks).forEach(disk -> disk.setFull(isFull));
    }

    void checkRunning() {
        for (int id = 0; id < disks.length; id++) {
            if (failures.get(id) != null) {
                throw new AssertionError("node " + id + " stopped without being killed", failures.get(id));
            }
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(clients);
        IntStream.range(0, disks.length).forEach(id -> CloseHelper.closeAll(engines.get(id), disks[id]));
    }
}
