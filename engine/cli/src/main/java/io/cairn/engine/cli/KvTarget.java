package io.cairn.engine.cli;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.versions.Version;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

/**
 * Whose keys the commands of {@code cairn kv} read and write: those of a directory that this process has opened, or of a cluster. One thread.
 */
interface KvTarget extends AutoCloseable {
    /** Takes the rows of a scan. */
    @FunctionalInterface
    interface Rows {
        /** @return false for no more. */
        boolean onRow(byte[] key, byte[] value);
    }

    /** For a loop that polls for replies: spins, then yields, then parks for 20 µs at a time. */
    static IdleStrategy newIdleStrategy() {
        return new BackoffIdleStrategy(100, 20, 20_000, 20_000);
    }

    /** @return a client for the command; closed by whoever asked. */
    AsyncKeyValue newClient();

    /** @return a store; closed by whoever asked. */
    KeyValueStore keyValueStore();

    /** @return one state that has every write acknowledged before; closed by whoever asked. */
    Version version();

    /** @return a client within the session of that name. */
    EmbeddedClient newSessionClient(String name);

    /** Every row whose key begins like that, in the order of keys. @return the index that they are of. */
    long scan(int tableId, byte[] prefix, boolean reverse, Rows rows);

    /** @return digest of everything that was acknowledged before. */
    StorageEngine.Digest digest(boolean all);

    /** @return longest value that is worth sending. */
    int valueBytesMax();

    /** @return false once nobody answers any more. */
    boolean isServing();

    /** @return why nobody does, as a sentence for a person. */
    String reasonOfEnd();

    /** @return how long an answer may take. */
    long timeoutNs();

    @Override
    void close();
}
