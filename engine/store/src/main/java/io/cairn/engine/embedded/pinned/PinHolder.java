package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.versions.Version;
import org.agrona.CloseHelper;

/**
 * Owns the version of a pinned store. Most reads of a local version go directly to its pages, so the {@link VersionReaders} are created by the first
 * query. Thread-safe.
 */
public final class PinHolder implements AutoCloseable {
    final Version version;
    private final long timeoutNs;
    /** Written under this object's monitor, as is the flag. It owns the version once it exists. */
    private volatile VersionReaders readers;
    private volatile boolean isClosed;

    PinHolder(final Version version, final long timeoutNs) {
        this.version = version;
        this.timeoutNs = timeoutNs;
    }

    VersionReaders readers() {
        final VersionReaders created = readers;
        return created != null ? created : createReaders();
    }

    private synchronized VersionReaders createReaders() {
        checkOpen();
        if (readers == null) {
            readers = new VersionReaders(version, timeoutNs, this::checkOpen);
        }
        return readers;
    }

    void checkOpen() {
        if (isClosed) {
            throw new KeyValueException(ReplyStatus.CLOSED, "the pinned version is released, because it or its store was closed; pin another");
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    @Override
    public void close() {
        final AutoCloseable owner;
        synchronized (this) {
            owner = readers != null ? readers : isClosed ? null : version;
            isClosed = true;
        }
        CloseHelper.close(owner);
    }
}
