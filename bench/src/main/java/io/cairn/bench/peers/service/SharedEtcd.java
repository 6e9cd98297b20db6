package io.cairn.bench.peers.service;

import io.cairn.bench.cluster.LoopbackPorts;
import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.peers.LibraryVersion;
import io.cairn.bench.process.Programs;
import io.cairn.bench.workload.SharedStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import org.agrona.CloseHelper;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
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
    private final boolean usesTls;
    private final List<MemberProcess> processes = new ArrayList<>();
    /** First each member's client URL, then each member's peer URL. */
    private List<String> urls;
    private io.etcd.jetcd.Client client;
    private Certificates files;

    SharedEtcd(final Path program, final boolean usesTls) {
        this.usesTls = usesTls;
        this.program = program;
    }

    @Override
    public String configuration() {
        return "etcd " + version() + " with default settings; one shared client of jetcd "
            + LibraryVersion.fromJarName(KV.class) + ", connected to the leader, linearizable reads" + (usesTls ? "; mutual TLS" : "");
    }

    @Override
    public void open(final Path directory, final boolean isSynced) throws InterruptedException {
        if (!isSynced) {
            throw new IllegalArgumentException("etcd is measured with fsync only");
        }
        files = usesTls ? Certificates.create(directory.resolve("tls")) : null;
        urls = LoopbackPorts.findFreeTcp(2 * MEMBERS).stream().map(port -> (usesTls ? "https" : "http") + "://127.0.0.1:" + port).toList();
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
        return new MemberProcess("etcd", id, Stream.concat(command.stream(), tlsOptions()).toList(), directory)
            .environment(variables -> variables.keySet().removeIf(name -> name.startsWith("ETCD_")));
    }

    private Stream<String> tlsOptions() {
        return !usesTls ? Stream.empty() : Stream.of("--", "--peer-").flatMap(prefix -> Stream.of(prefix + "client-cert-auth",
            prefix + "cert-file=" + files.certificate(Certificates.MEMBER), prefix + "key-file=" + files.key(Certificates.MEMBER),
            prefix + "trusted-ca-file=" + files.certificate(Certificates.AUTHORITY)));
    }

    private io.etcd.jetcd.Client connect(final String url) {
        final ClientBuilder builder = io.etcd.jetcd.Client.builder().endpoints(url);
        if (usesTls) {
            try {
                builder.authority("localhost").sslContext(tls -> tls.trustManager(files.certificate(Certificates.AUTHORITY).toFile())
                    .keyManager(files.certificate(Certificates.CLIENT).toFile(), files.key(Certificates.CLIENT).toFile()));
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }
        return builder.build();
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

    private boolean isLeader(final String url) throws InterruptedException {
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
