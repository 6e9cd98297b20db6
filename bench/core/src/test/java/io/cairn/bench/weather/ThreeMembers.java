package io.cairn.bench.weather;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.cluster.NetworkPath;
import io.cairn.bench.process.Programs;
import io.cairn.bench.process.Threads;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.status.EngineCounter;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

/** Three processes that a build's own launcher starts, and a client in the trial's process. Owned by the trial's main thread. */
final class ThreeMembers implements Deployment {
    private static final long POLL_NS = MILLISECONDS.toNanos(100);
    private static final int HTTP_TIMEOUT_MS = 5_000;
    /** The trial has a network of its own, so all ports are free. */
    private static final int FIRST_PORT = 24_000;
    private static final int FIRST_HTTP_PORT = 25_000;

    private final Setup setup;
    private final List<String> addresses;
    private final List<String> boundAddresses;
    private final MemberProcess[] members = new MemberProcess[3];
    private final KeyValueStore store;

    ThreeMembers(final Setup setup) throws IOException {
        this.setup = setup;
        addresses = setup.ids().mapToObj(id -> "127.0.0.1:" + (FIRST_PORT + 10 * id)).toList();
        final CairnClientContext client = new CairnClientContext().cluster(cluster());
        boundAddresses = setup.relay == null ? addresses : addresses.stream().map(setup.relay::addMember).toList();
        for (int id = 0; id < members.length; id++) {
            start(id, setup.build);
        }
        settle();
        store = CairnClient.connect(setup.relay == null ? client : client.mtu(NetworkPath.MTU)).keyValueStore();
    }

    private void start(final int id, final Build build) throws IOException {
        final List<String> command = cairn(build, "node", "--bootstrap", "--id", Integer.toString(id),
            "--members", setup.ids().mapToObj(each -> each + "=" + addresses.get(each)).collect(Collectors.joining(",")),
            "--data-dir", setup.dataDirectory(id).toString(), "--set", "prometheus.port=" + (FIRST_HTTP_PORT + id));
        if (setup.relay != null) {
            command.addAll(List.of("--bind", boundAddresses.get(id), "--mtu", Integer.toString(NetworkPath.MTU)));
        }
        setup.settings.forEach((key, value) -> command.addAll(List.of("--set", key + '=' + value)));
        command.addAll(0, setup.launcher.apply(id));
        members[id] = new MemberProcess("member", id, command, setup.logs);
        members[id].start();
    }

    private List<String> cairn(final Build build, final String... arguments) throws IOException {
        final List<String> command = new ArrayList<>(List.of("env", "CAIRN_CLASSPATH=" + build.classPath(),
            "CAIRN_JVM_OPTS=" + setup.compilers + " -Xmx256m -Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"), build.launcher()));
        command.addAll(List.of(arguments));
        return command;
    }

    String cluster() {
        return String.join(",", addresses);
    }

    MemberProcess member(final int id) {
        return members[id];
    }

    /** Restarts the members on today's jars, each when the one before has caught up, and the leader last. */
    void upgrade() throws IOException {
        final List<Integer> remaining = new ArrayList<>(setup.ids().boxed().toList());
        while (!remaining.isEmpty()) {
            final Integer id = remaining.stream().filter(each -> setup.counter(each, EngineCounter.LEADER) != each).findFirst()
                .orElse(remaining.get(0));
            requireRunning();
            members[id].terminate();
            if (members[id].exitCode() != 0) {
                throw new IllegalStateException("member " + id + " ended with code " + members[id].exitCode() + ": " + members[id].tail());
            }
            start(id, setup.today);
            settle();
            remaining.remove(id);
        }
    }

    @Override
    public KeyValueStore store() {
        return store;
    }

    @Override
    public List<ProcessHandle> processes() {
        return Stream.of(members).map(MemberProcess::handle).toList();
    }

    @Override
    public void compact() throws IOException {
        Programs.require(cairn(setup.build, "compact", "--cluster", cluster()).toArray(String[]::new));
    }

    @Override
    public void restartStopped() {
        Stream.of(members).filter(member -> !member.isAlive()).forEach(MemberProcess::start);
    }

    @Override
    public void requireRunning() {
        Stream.of(members).forEach(MemberProcess::requireAlive);
    }

    /** A member that is more than a second of load behind has not caught up, even if it is ready. */
    @Override
    public void settle() {
        await("ready", () -> setup.ids().allMatch(ThreeMembers::isReady));
        final long committed = setup.highest(EngineCounter.COMMITTED_INDEX);
        await("up to date", () -> {
            final long wanted = Math.max(committed, setup.highest(EngineCounter.COMMITTED_INDEX) - Workload.CALLS_PER_SECOND);
            return setup.ids().allMatch(id -> setup.counter(id, EngineCounter.APPLIED_INDEX) >= wanted);
        });
    }

    private void await(final String state, final BooleanSupplier condition) {
        final boolean isReached = Threads.await(TIMEOUT_NS, POLL_NS, () -> {
            requireRunning();
            return condition.getAsBoolean();
        });
        if (!isReached) {
            throw new IllegalStateException("not all members were " + state + " after " + NANOSECONDS.toSeconds(TIMEOUT_NS) + " s; they have applied "
                + setup.ids().mapToObj(id -> setup.counter(id, EngineCounter.APPLIED_INDEX)).toList());
        }
    }

    private static boolean isReady(final int id) {
        try {
            final HttpURLConnection connection =
                (HttpURLConnection) URI.create("http://127.0.0.1:" + (FIRST_HTTP_PORT + id) + "/ready").toURL().openConnection(Proxy.NO_PROXY);
            connection.setConnectTimeout(HTTP_TIMEOUT_MS);
            connection.setReadTimeout(HTTP_TIMEOUT_MS);
            try {
                return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
            } finally {
                connection.disconnect();
            }
        } catch (final IOException ex) {
            return false;
        }
    }
}
