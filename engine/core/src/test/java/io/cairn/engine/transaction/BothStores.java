package io.cairn.engine.transaction;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Leases;
import org.agrona.CloseHelper;

import java.nio.file.Path;

/** An embedded store, and a remote store of another engine. */
final class BothStores implements AutoCloseable {
    private final Members members = new Members().engine(engine -> engine.set("durability", "os"));
    private final StorageEngine engine;
    private final CairnClient client;
    private final KeyValueStore embedded;
    private final KeyValueStore remote;

    BothStores(final Path dir) {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("embedded")).profile("small").set("durability", "os"));
        embedded = engine.keyValueStore();
        members.launch(dir, false, 1);
        client = CairnClient.connect(members.context());
        remote = client.keyValueStore();
    }

    KeyValueStore store(final boolean isRemote) {
        return isRemote ? remote : embedded;
    }

    Leases leases(final boolean isRemote) {
        return isRemote ? Leases.of(client) : Leases.of(engine);
    }

    @Override
    public void close() {
        CloseHelper.closeAll(remote, client, members, embedded, engine);
    }
}
