package io.cairn.bench.peers.kv;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.report.Result;
import org.agrona.DirectBuffer;

import java.nio.ByteBuffer;
import java.util.List;

/** Adapts a {@link Store} to {@link Peer}. Loads the store once and validates every read. Not thread-safe. */
final class StorePeer implements Peer {
    private static final int LOAD_BATCH = 1_000;
    private static final int STRIDE = 7_919;

    private final String name;
    private final PeersPlan plan;
    private final Store store;
    private final KeyBytes bytes;
    private final ByteBuffer key;
    private final ByteBuffer value;
    private boolean isLoaded;
    private long stamp;
    private long mixed;

    StorePeer(final String name, final PeersPlan plan, final Store store) {
        this.name = name;
        this.plan = plan;
        this.store = store;
        bytes = new KeyBytes(plan.keyBytes(), plan.valueBytes());
        key = ByteBuffer.allocateDirect(plan.keyBytes());
        value = ByteBuffer.allocateDirect(plan.valueBytes());
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String configuration() {
        return store.configuration();
    }

    @Override
    public boolean isStateKept() {
        return true;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        final long before = isLoaded ? 0 : Footprint.memoryBytes();
        store.open(turn.directory(), turn.isForced());
        if (!isLoaded) {
            load();
            isLoaded = true;
            Footprint.note(turn, before);
        }
        store.prepare();
        // Warm the store's caches with a full scan, because Cairn has its state in memory after opening.
        mixed += store.scan(ByteBuffer.allocateDirect(plan.keyBytes()), plan.keys());
    }

    private void load() throws Exception {
        for (int first = 0; first < plan.keys(); first += LOAD_BATCH) {
            store.begin();
            for (int number = first; number < Math.min(plan.keys(), first + LOAD_BATCH); number++) {
                store.add(key(number), value(number));
            }
            store.commit();
        }
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final LoadSession single = turn.session(new CallTarget(this::single), 1);
        final List<Result> results = KvPhases.measure(turn, single, turn.session(new CallTarget(this::batch), 1));
        if (!turn.isForced()) {
            store.pin();
            results.addAll(KvPhases.measureView(turn, single));
            store.release();
        }
        return results;
    }

    private boolean single(final int operation, final int number) throws Exception {
        return switch (operation) {
            case LoadOperation.PUT -> {
                store.put(key(number), value(number));
                yield true;
            }
            case LoadOperation.GET -> store.get(key(number)) == number;
            case LoadOperation.SCAN -> {
                final long read = store.scan(key(number), KvPhases.SCAN_ROWS);
                mixed += read;
                yield read != Store.MISSING;
            }
            default -> throw new IllegalArgumentException("unknown operation " + operation);
        };
    }

    private boolean batch(final int operation, final int first) throws Exception {
        store.begin();
        for (int i = 0; i < plan.batch(); i++) {
            final int number = (int) ((first + (long) i * STRIDE) % plan.keys());
            store.add(key(number), value(number));
        }
        store.commit();
        return operation == LoadOperation.PUT;
    }

    private ByteBuffer key(final int number) {
        return copy(bytes.key(number), key);
    }

    private ByteBuffer value(final int number) {
        return copy(bytes.value(number, ++stamp), value);
    }

    private static ByteBuffer copy(final DirectBuffer from, final ByteBuffer to) {
        to.clear();
        to.put(0, from.byteArray());
        return to;
    }

    /** Returns a sum over the scanned rows, which is kept so that the JIT cannot eliminate the scans. */
    long mixed() {
        return mixed;
    }

    @Override
    public void close() throws Exception {
        store.close();
    }
}
