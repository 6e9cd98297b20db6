package io.cairn.engine;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;

import java.nio.file.Path;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Stores of one engine, or of one remote client of a cluster that is at the current feature level. */
final class StoreRig implements AutoCloseable {
    final StorageEngine engine;
    /** Null, like the client, unless the stores are remote. */
    final Members members;
    final CairnClient client;

    private StoreRig(final StorageEngine engine, final Members members, final CairnClient client) {
        this.engine = engine;
        this.members = members;
        this.client = client;
    }

    static StoreRig embedded(final Path dir, final String threadingMode) {
        final EngineContext context =
            new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("threading.mode", threadingMode);
        return new StoreRig(StorageEngine.launch(context), null, null);
    }

    static StoreRig remote(final Path dir, final int memberCount) {
        final Members members = new Members();
        members.launch(dir, false, memberCount);
        final StoreRig rig = new StoreRig(members.engine(members.leader()), members, CairnClient.connect(members.context()));
        try (KeyValueStore store = rig.store()) {
            Members.await(() -> takesExpiryTimes(store));
        }
        return rig;
    }

    private static boolean takesExpiryTimes(final KeyValueStore store) {
        try {
            store.write(new WriteBatch().ifEqual(store.id(), bytes("none"), bytes(""), 1));
            return true;
        } catch (final KeyValueException ex) {
            assertEquals(ReplyStatus.UNSUPPORTED, ex.status());
            return false;
        }
    }

    static byte[] bytes(final Object text) {
        return text.toString().getBytes(UTF_8);
    }

    static int number(final byte[] bytes) {
        return bytes == null ? 0 : Integer.parseInt(new String(bytes, UTF_8));
    }

    KeyValueStore store() {
        return client == null ? engine.keyValueStore() : client.keyValueStore();
    }

    @Override
    public void close() {
        if (client == null) {
            engine.close();
        } else {
            client.close();
            members.close();
        }
    }
}
