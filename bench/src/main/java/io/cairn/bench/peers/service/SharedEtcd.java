package io.cairn.bench.peers.service;

import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.peers.LibraryVersion;
import io.cairn.bench.process.Programs;
import io.cairn.bench.workload.SharedStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import org.agrona.CloseHelper;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Three etcd processes, accessed by all threads through one shared jetcd client. The client connects to the leader, so that no request is forwarded.
 */
final class SharedEtcd implements SharedStore {
    private static final int MEMBERS = 3;
    /** etcd's default for {@code --max-txn-ops}. */
    private static final int BATCH_ROWS_MAX = 128;
    private static final long READY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Path program;
    private final List<MemberProcess> processes = new ArrayList<>();
    /** First each member's client URL, then each member's peer URL. */
    private List<String> urls;
    private io.etcd.jetcd.Client client;

    SharedEtcd(final Path program) {
        this.program = program;
    }

    @Override
    public String configuration() {
        return "etcd " + version() + " with default settings; one shared client of jetcd "
            + LibraryVersion.fromJarName(KV.class) + ", connected to the leader, linearizable reads";
    }

    @Override
    public void open(final Path directory, final boolean isSynced) throws InterruptedException {
        if (!isSynced) {
            throw new IllegalArgumentException("etcd is measured with fsync only");
        }
        urls = LoopbackPorts.findFreeTcp(2 * MEMBERS).stream().map(port -> "http://127.0.0.1:" + port).toList();
        IntStream.range(0, MEMBERS).forEach(id -> processes.add(member(directory, id)));
        processes.forEach(MemberProcess::start);
        client = connect(awaitLeader());
    }

    /** Returns the path of the {@code etcd} executable, if it is on the PATH. */
    static Optional<Path> find() {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
            .filter(entry -> !entry.isEmpty())
            .map(entry -> Path.of(entry, "etcd"))
            .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
            .findFirst();
    }

    /** Returns etcd's version, such as {@code 3.4.16}. */
    private String version() {
        try {
            return Programs.require(program.toString(), "--version").replaceFirst("^[^:]*: (\\S+).*", "$1");
        } catch (final IOException ex) {
            return "(unknown version)";
        }
    }

    /** Prepares a member without the {@code ETCD_*} environment variables, which would override the default settings. */
    private MemberProcess member(final Path directory, final int id) {
        final String cluster = IntStream.range(0, MEMBERS).mapToObj(i -> "m" + i + "=" + urls.get(MEMBERS + i)).collect(Collectors.joining(","));
        final List<String> command = List.of(program.toString(), "--name", "m" + id, "--data-dir", directory.resolve("member-" + id).toString(),
            "--listen-client-urls", urls.get(id), "--advertise-client-urls", urls.get(id),
            "--listen-peer-urls", urls.get(MEMBERS + id), "--initial-advertise-peer-urls", urls.get(MEMBERS + id), "--initial-cluster", cluster);
        return new MemberProcess("etcd", id, command, directory)
            .environment(variables -> variables.keySet().removeIf(name -> name.startsWith("ETCD_")));
    }

    private static io.etcd.jetcd.Client connect(final String url) {
        return io.etcd.jetcd.Client.builder().endpoints(url).build();
    }

    private String awaitLeader() throws InterruptedException {
        final long startNs = System.nanoTime();
        do {
            processes.forEach(MemberProcess::requireAlive);
            for (final String url : urls.subList(0, MEMBERS)) {
                if (isLeader(url)) {
                    return url;
                }
            }
            LockSupport.parkNanos(RETRY_NS);
        } while (System.nanoTime() - startNs < READY_TIMEOUT_NS);
        throw new IllegalStateException("etcd elected no leader within " + TimeUnit.NANOSECONDS.toSeconds(READY_TIMEOUT_NS) + " s");
    }

    private static boolean isLeader(final String url) throws InterruptedException {
        try (io.etcd.jetcd.Client asking = connect(url)) {
            final StatusResponse status = asking.getMaintenanceClient().statusMember(url).get(2, TimeUnit.SECONDS);
            return status.getLeader() == status.getHeader().getMemberId();
        } catch (final ExecutionException | TimeoutException ex) {
            return false;
        }
    }

    io.etcd.jetcd.Client client() {
        return client;
    }

    @Override
    public Client newClient() {
        return new EtcdCalls(client.getKVClient());
    }

    @Override
    public void close() {
        CloseHelper.closeAll(client, () -> processes.forEach(MemberProcess::close));
        client = null;
        processes.clear();
    }

    private record EtcdCalls(KV kv) implements Client {
        @Override
        public byte[] get(final byte[] key) throws Exception {
            final List<KeyValue> found = kv.get(ByteSequence.from(key)).get().getKvs();
            return found.isEmpty() ? null : found.get(0).getValue().getBytes();
        }

        @Override
        public void put(final byte[] key, final byte[] value) throws Exception {
            kv.put(ByteSequence.from(key), ByteSequence.from(value)).get();
        }

        /** Writes the rows in transactions of at most {@code --max-txn-ops} each. A larger batch is not atomic, which is acceptable for loading. */
        @Override
        public void putAll(final List<Row> rows) throws Exception {
            for (int first = 0; first < rows.size(); first += BATCH_ROWS_MAX) {
                kv.txn().Then(rows.subList(first, Math.min(rows.size(), first + BATCH_ROWS_MAX)).stream()
                    .map(row -> Op.put(ByteSequence.from(row.key()), ByteSequence.from(row.value()), PutOption.DEFAULT)).toArray(Op[]::new))
                    .commit().get();
            }
        }
    }
}
