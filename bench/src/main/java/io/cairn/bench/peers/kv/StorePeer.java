package io.cairn.bench.peers.kv;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.store.PeerStore;
import io.cairn.bench.report.Result;
import io.cairn.engine.client.KeyValueTable.Row;
import org.agrona.CloseHelper;

import java.util.List;
import java.util.stream.Stream;

/** Runs the key-value suite on another product. Loads the store once and validates every read. Not thread-safe. */
final class StorePeer extends Peer {
    private static final int LOAD_BATCH = 1_000;
    private static final int STRIDE = 7_919;

    private final PeersPlan plan;
    private final PeerStore store;
    private final KeyBytes bytes;
    /** The rows of one batch, whose arrays are filled again for each. */
    private final List<Row> rows;
    private PeerStore.PeerClient client;
    private boolean isLoaded;
    private long valueVersion;
    /** A sum over the scanned rows, which is kept so that the JIT cannot eliminate the scans. */
    private long mixed;

    StorePeer(final String name, final PeersPlan plan, final PeerStore store) {
        super(name, store::configuration);
        this.plan = plan;
        this.store = store;
        bytes = new KeyBytes(plan.keyBytes(), plan.valueBytes());
        rows = Stream.generate(() -> new Row(new byte[plan.keyBytes()], new byte[plan.valueBytes()])).limit(Math.max(LOAD_BATCH, plan.batch()))
            .toList();
    }

    @Override
    public boolean isStateKept() {
        return true;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        final long before = isLoaded ? 0 : Footprint.memoryBytes();
        store.open(turn.directory(), turn.isSynced());
        client = store.newClient();
        if (!isLoaded) {
            load();
            isLoaded = true;
            Footprint.record(turn, before);
            store.finishLoad();
        }
        store.prepareWrites();
        // Warm the store's caches with a full scan, because Cairn has its state in memory after opening.
        mixed += client.sum(new byte[plan.keyBytes()], plan.keys(), plan.valueBytes());
    }

    private void load() throws Exception {
        for (int first = 0; first < plan.keys(); first += LOAD_BATCH) {
            putAll(first, Math.min(LOAD_BATCH, plan.keys() - first), 1);
        }
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final LoadSession single = turn.session(new CallTarget(this::single), 1);
        final List<Result> results = KvSuite.measure(turn, single, turn.session(new CallTarget(this::batch), 1));
        if (!turn.isSynced()) {
            client.pin();
            results.addAll(KvSuite.measureView(turn, single));
        }
        return results;
    }

    private boolean single(final int operation, final int number) throws Exception {
        return switch (operation) {
            case LoadOperation.PUT -> {
                client.put(key(number), value(number));
                yield true;
            }
            case LoadOperation.GET -> client.firstLong(key(number), plan.valueBytes()) == number;
            case LoadOperation.SCAN -> {
                final long read = client.sum(key(number), KvSuite.SCAN_ROWS, plan.valueBytes());
                mixed += read;
                yield read != PeerStore.ABSENT;
            }
            default -> throw new IllegalArgumentException("unknown operation " + operation);
        };
    }

    private boolean batch(final int operation, final int first) throws Exception {
        putAll(first, plan.batch(), STRIDE);
        return operation == LoadOperation.PUT;
    }

    private void putAll(final int first, final int count, final int stride) throws Exception {
        for (int i = 0; i < count; i++) {
            final int number = (int) ((first + (long) i * stride) % plan.keys());
            System.arraycopy(key(number), 0, rows.get(i).key(), 0, plan.keyBytes());
            System.arraycopy(value(number), 0, rows.get(i).value(), 0, plan.valueBytes());
        }
        client.putAll(rows.subList(0, count));
    }

    private byte[] key(final int number) {
        return bytes.key(number).byteArray();
    }

    private byte[] value(final int number) {
        return bytes.value(number, ++valueVersion).byteArray();
    }

    @Override
    public void close() {
        CloseHelper.closeAll(client, store::close);
        client = null;
    }
}
