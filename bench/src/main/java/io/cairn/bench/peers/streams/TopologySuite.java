package io.cairn.bench.peers.streams;

import io.cairn.bench.peers.Peer;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.Suite;
import io.cairn.streams.CairnDslStoreSuppliers;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

import java.util.List;

/** Compares Cairn and RocksDB inside a complete Kafka Streams application with a real broker. Only the store supplier setting differs. */
public final class TopologySuite implements Suite {
    private final BrokerProcess broker = new BrokerProcess();

    @Override
    public String name() {
        return "topology";
    }

    @Override
    public String description() {
        return "an aggregation of Kafka Streams on a broker of its own, one partition, every key twice, 16-byte keys, 100-byte aggregates";
    }

    @Override
    public List<Peer> peers(final PeersPlan plan) {
        return List.of(
            new TopologyPeer("cairn", CairnDslStoreSuppliers.class, broker),
            new TopologyPeer("rocksdb", BuiltInDslStoreSuppliers.RocksDBDslStoreSuppliers.class, broker));
    }

    @Override
    public void close() {
        broker.stop();
    }
}
