package io.cairn.engine.cli.store;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

/** The store that {@code cairn kv} commands operate on: a local data directory or a remote cluster. Not thread-safe. */
public interface KvTarget extends KvSource {
    /** Returns an idle strategy for polling replies, which spins, then yields, then parks for 20 µs at a time. */
    static IdleStrategy newIdleStrategy() {
        return new BackoffIdleStrategy(100, 20, 20_000, 20_000);
    }

    /** Validates a key length before a command is sent, so that an invalid line cannot block a session. */
    static int checkKeyLength(final int lengthBytes) {
        if (lengthBytes == 0) {
            return ApplyStatus.KEY_EMPTY;
        }
        return lengthBytes > Limits.KEY_BYTES_MAX ? ApplyStatus.KEY_TOO_LONG : ApplyStatus.OK;
    }

    /** Returns a new asynchronous client, which the caller must close. */
    AsyncKeyValue newClient();

    /** Returns a client that opens or resumes the session with this name. */
    EmbeddedClient newSessionClient(String name);

    /** Returns an upper bound on the size of values that the store accepts. */
    int valueBytesMax();

    /** Returns false once the engine has stopped or the client is closed. */
    boolean isServing();

    /** Returns a message for the user that explains why the target has stopped serving. */
    String stopReason();

    /** Returns how long to wait for a reply. */
    long timeoutNs();
}
