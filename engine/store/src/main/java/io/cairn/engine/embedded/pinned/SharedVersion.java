package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.salvage.Losses;

import java.lang.ref.Reference;
import java.util.function.Supplier;

/**
 * The version of a pinned store, which all its reads borrow. The store, its tables and its iterators all refer to this object, so the pin is
 * abandoned once it is unreachable. Thread-safe.
 */
public record SharedVersion(PinHolder holder) implements Version, Version.Source {
    @Override
    public Version open(final long leastIndex) {
        holder.checkOpen();
        return this;
    }

    @Override
    public long index() {
        return holder.version.index();
    }

    @Override
    public StreamPosition position() {
        return holder.version.position();
    }

    @Override
    public boolean isSalvaged() {
        return holder.version.isSalvaged();
    }

    @Override
    public Losses losses() {
        return holder.version.losses();
    }

    @Override
    public ReadView view() {
        return holder.version.view();
    }

    @Override
    public Supplier<Version> copies() {
        return () -> this;
    }

    @Override
    public Answer query(final byte[] query) {
        try {
            return holder.readers().query(query);
        } finally {
            Reference.reachabilityFence(this);
        }
    }

    @Override
    public void close() {
        // A read only borrows the version. Closing the pinned store releases it.
    }
}
