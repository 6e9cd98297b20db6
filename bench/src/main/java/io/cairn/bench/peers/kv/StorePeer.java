package io.cairn.bench.peers.kv;

import io.cairn.bench.load.KeyBytes;
import io.cairn.bench.load.LoadSession;
import io.cairn.bench.peers.CallTarget;
import io.cairn.bench.peers.Footprint;
import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Turn;
import io.cairn.bench.peers.store.PeerStore;
import io.cairn.bench.report.Result;
import org.agrona.CloseHelper;

import java.util.List;

/** Runs the key-value suite on another product. Loads the store once and validates every read. Not thread-safe. */
final class StorePeer extends Peer {
    private final PeersPlan plan;
    private final PeerStore store;
    private StoreCalls calls;
    private boolean isLoaded;

    StorePeer(final String name, final PeersPlan plan, final PeerStore store) {
        super(name, store::configuration);
        this.plan = plan;
        this.store = store;
    }

    @Override
    public boolean isStateKept() {
        return true;
    }

    @Override
    public void open(final Turn turn) throws Exception {
        final long before = isLoaded ? 0 : Footprint.memoryBytes();
        store.open(turn.directory(), turn.isSynced());
        calls = new StoreCalls(store.newClient(), new KeyBytes(plan.keyBytes(), plan.valueBytes()), plan.keys(), plan.batch());
        if (!isLoaded) {
            calls.load();
            isLoaded = true;
            Footprint.record(turn, before);
            store.finishLoad();
        }
        store.prepareWrites();
        calls.warmCaches();
    }

    @Override
    public List<Result> measure(final Turn turn) throws Exception {
        final LoadSession single = turn.session(new CallTarget(calls::single), 1);
        final List<Result> results = KvSuite.measure(turn, single, turn.session(new CallTarget(calls::batch), 1));
        if (!turn.isSynced()) {
            calls.pin();
            results.addAll(KvSuite.measureView(turn, single));
        }
        return results;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(calls, store::close);
        calls = null;
    }
}
