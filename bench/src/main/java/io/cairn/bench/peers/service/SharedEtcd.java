package io.cairn.bench.peers.service;

import io.cairn.bench.peers.LibraryVersion;
import io.cairn.bench.workload.SharedStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * Three etcd processes, accessed by all threads through one shared jetcd client. The client connects to the leader, so that no request is forwarded.
 */
final class SharedEtcd implements SharedStore {
    /** etcd's default for {@code --max-txn-ops}. */
    private static final int BATCH_ROWS_MAX = 128;
    private static final long READY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Path program;
    private EtcdProcesses processes;
    private io.etcd.jetcd.Client client;

    SharedEtcd(final Path program) {
        this.program = program;
    }

    @Override
    public String configuration() {
        return "etcd " + EtcdProcesses.version(program) + " with default settings; one shared client of jetcd "
            + LibraryVersion.fromJarName(KV.class) + ", connected to the leader, linearizable reads";
    }

    @Override
    public void open(final Path directory, final boolean isSynced) throws InterruptedException {
        if (!isSynced) {
            throw new IllegalArgumentException("etcd is measured with fsync only");
        }
        processes = new EtcdProcesses(program, directory);
        client = connect(awaitLeader());
    }

    private static io.etcd.jetcd.Client connect(final String url) {
        return io.etcd.jetcd.Client.builder().endpoints(url).build();
    }

    private String awaitLeader() throws InterruptedException {
        final long startNs = System.nanoTime();
        do {
            processes.requireAlive();
            for (final String url : processes.clientUrls()) {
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
        CloseHelper.closeAll(client, processes);
        client = null;
        processes = null;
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
