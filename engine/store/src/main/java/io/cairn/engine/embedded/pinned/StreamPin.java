package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.client.typed.StreamSource;

import java.lang.ref.Reference;

/** Owns the version of an index's stream, which reads two tables. */
public final class StreamPin implements StreamSource.Pinned {
    private final PinnedReads reads;
    private final VersionRelease release;

    public StreamPin(final StreamVersion version) {
        reads = PinnedReads.of(version);
        release = new VersionRelease(this, version);
    }

    @Override
    public OneVersion direct() {
        return reads.version().view() == null ? null : reads;
    }

    /** The index passes only its own tables, and writes nothing. */
    @Override
    public Transaction transaction() {
        return new VersionTransaction(reads, AsyncKeyValue.DEFAULT_TABLE, KeyValueTable::id, () -> new KeyValueException(ReplyStatus.READ_ONLY));
    }

    @Override
    public void close() {
        release.close();
        Reference.reachabilityFence(this);
    }
}
