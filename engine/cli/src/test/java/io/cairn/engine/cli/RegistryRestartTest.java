package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * A hundred services, each with a client, a lease and a cache, through a rolling restart of three processes that come back at new addresses. All
 * settings are the defaults, and the clients' DNS never learns of the moves. Prints what a client costs.
 */
@Tag("soak")
@Timeout(900)
final class RegistryRestartTest {
    private static final int MEMBERS = 3;
    private static final int CLIENTS = Integer.getInteger("registry.clients", 100);
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(10);
    /** Just below the pause that the readiness probe of the Kubernetes manifest makes between two pods. */
    private static final Duration MIN_READY = Duration.ofSeconds(15);

    @TempDir
    Path scratch;

    private final int port = Members.freePorts(10 * MEMBERS);
    private final String[] addresses = {"127.0.0.10", "127.0.0.11", "127.0.0.12"};
    private final CairnProcess[] processes = new CairnProcess[MEMBERS];
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final List<Lease> leases = new ArrayList<>();
    private final List<PrefixCache> caches = new ArrayList<>();
    private final AtomicInteger doubts = new AtomicInteger();

    @AfterEach
    void stop() {
        CloseHelper.quietCloseAll(opened);
        CloseHelper.quietCloseAll(processes);
    }

    @Test
    void shouldLoseNoLease() throws IOException, InterruptedException {
        publishNames();
        for (int id = 0; id < MEMBERS; id++) {
            start(id);
        }
        IntStream.range(0, MEMBERS).forEach(this::awaitReady);
        final long idleBytes = sharedBytesOfMembers();
        final List<KeyValueTable> tables = IntStream.range(0, CLIENTS).mapToObj(this::register).toList();
        printCost("at the start", idleBytes);
        holdLeases(MIN_READY);
        printCost("settled", idleBytes);

        for (int id = MEMBERS - 1; id >= 0; id--) {
            processes[id].terminate();
            processes[id].await();
            addresses[id] = "127.0.0.2" + id;
            publishNames();
            start(id);
            awaitReady(id);
            holdLeases(MIN_READY);
            awaitClients(id);
        }
        holdLeases(TIME_TO_LIVE);
        IntStream.range(0, CLIENTS).forEach(service -> leases.get(service).put(tables.get(service), new byte[] {(byte)service, 1}, new byte[1]));
        Members.await(() -> caches.stream().allMatch(cache -> cache.toMap().size() == 2 * CLIENTS));
        Members.await(() -> IntStream.range(0, MEMBERS).allMatch(id -> connections(id) == CLIENTS));
        printCost("after the restart", idleBytes);
    }

    private KeyValueTable register(final int service) {
        final CairnClientContext context = new CairnClientContext().cluster(list(this::endpoint, ","));
        EngineInternals.hostLookup(context, host -> InetAddress.getAllByName("127.0.0.1" + host.charAt("cairn-".length())));
        final CairnClient client = keep(CairnClient.connect(context));
        final KeyValueTable services = client.keyValueStore().createTable("services");
        final Lease lease = keep(Leases.of(client)).grant(TIME_TO_LIVE);
        lease.onStateChange(state -> doubts.addAndGet(state == Lease.State.IN_DOUBT ? 1 : 0));
        lease.put(services, new byte[] {(byte)service}, new byte[1]);
        leases.add(lease);
        caches.add(keep(PrefixCache.open(client, services, new byte[0], changed -> { })));
        if (leases.size() % 20 == 0) {
            System.out.println(leases.size() + " clients have registered");
        }
        return services;
    }

    private <T extends AutoCloseable> T keep(final T resource) {
        opened.push(resource);
        return resource;
    }

    private void holdLeases(final Duration duration) throws InterruptedException {
        for (long second = 0; second < duration.toSeconds(); second++) {
            TimeUnit.SECONDS.sleep(1);
            assertEquals(0, leases.stream().filter(lease -> lease.state() == Lease.State.LOST).count(), "lost leases");
        }
    }

    /** A client that is still reconnecting to a member when that becomes the leader keeps a second connection to it. */
    private void awaitClients(final int id) {
        Members.await(() -> connections(id) >= CLIENTS);
    }

    private void printCost(final String when, final long idleBytes) throws IOException {
        final double divisor = CLIENTS << 20;
        System.out.printf(Locale.ROOT, "%d clients %s: connections %s; for each, %.1f MiB on all members and %.1f MiB of its own; %d doubts%n",
            CLIENTS, when, list(id -> Long.toString(connections(id)), "+"), (sharedBytesOfMembers() - idleBytes) / divisor,
            sharedBytes(ProcessHandle.current().pid()) / divisor, doubts.get());
    }

    private long sharedBytesOfMembers() throws IOException {
        long bytes = 0;
        for (final CairnProcess process : processes) {
            bytes += sharedBytes(process.process().pid());
        }
        return bytes;
    }

    /** Returns the length of the media driver's files that a process has mapped. */
    private static long sharedBytes(final long pid) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(pid), "maps")).stream().filter(line -> line.contains("/cairn-driver-"))
            .map(line -> line.substring(line.indexOf('/'))).distinct().mapToLong(file -> Path.of(file).toFile().length()).sum();
    }

    private long connections(final int id) {
        try (CountersView view = CountersView.open(scratch.resolve("member-" + id).resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> sample.counter() == EngineCounter.REMOTE_CLIENTS).mapToLong(CounterSample::value).sum();
        }
    }

    private static String list(final IntFunction<String> ofMember, final String separator) {
        return IntStream.range(0, MEMBERS).mapToObj(ofMember).collect(Collectors.joining(separator));
    }

    private String endpoint(final int id) {
        return "cairn-" + id + ".test:" + port;
    }

    private void publishNames() throws IOException {
        final String hosts = "127.0.0.1 localhost\n" + list(id -> addresses[id] + " cairn-" + id + ".test\n", "");
        Files.move(Files.writeString(scratch.resolve("hosts.new"), hosts), scratch.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    private void start(final int id) throws IOException {
        processes[id] = CairnProcess.start(
            scratch, Map.of("CAIRN_JVM_OPTS", "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + scratch.resolve("hosts")),
            "node", "--id", Integer.toString(id), "--members", list(member -> member + "=" + endpoint(member), ","), "--bootstrap",
            "--data-dir", scratch.resolve("member-" + id).toString(), "--set", "prometheus.port=" + (port + id));
    }

    private void awaitReady(final int id) {
        Members.await(() -> {
            try {
                URI.create("http://127.0.0.1:" + (port + id) + "/ready").toURL().openConnection(Proxy.NO_PROXY).getInputStream().close();
                return true;
            } catch (final IOException notReady) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
                return false;
            }
        });
    }
}
