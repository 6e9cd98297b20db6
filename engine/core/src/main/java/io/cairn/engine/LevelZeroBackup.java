package io.cairn.engine;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.node.backup.source.NodeSource;
import org.agrona.collections.MutableLong;
import org.agrona.concurrent.UnsafeBuffer;

/** What a backup's client does for members of feature level 0, which cannot confirm that they are up to date. */
final class LevelZeroBackup {
    private LevelZeroBackup() {
    }

    /**
     * Obtains a read index by sending a linearizable query. Every reply of the state machine carries one, even a rejection. The client's timeout
     * bounds the wait.
     */
    static long readIndex(final CairnClient client) {
        if (client.readFrom() == ReadFrom.LOCAL) {
            throw new EngineException("a client with ReadFrom.LOCAL cannot confirm that a member of an older release is current; use another client");
        }
        try (AsyncKeyValue reader = client.newClient()) {
            final MutableLong result = new MutableLong(reader.get(AsyncKeyValue.DEFAULT_TABLE, new UnsafeBuffer(new byte[1]), 0, 1));
            final ReplyHandler handler = (id, status, index, body, offset, length) ->
                result.set(status > ReplyStatus.BACK_PRESSURED || status == ReplyStatus.MACHINE_FAILED ? index : status);
            while (result.get() >= 0 && reader.poll(handler, 1) == 0) {
                NodeSource.park();
            }
            if (result.get() <= 0) {
                throw new KeyValueException(ReplyStatus.UNAVAILABLE, "the cluster has no leader; accept an older state with --allow-stale");
            }
            return result.get();
        }
    }
}
