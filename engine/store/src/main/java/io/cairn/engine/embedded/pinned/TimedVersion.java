package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.embedded.call.CallDeadline;
import io.cairn.engine.versions.Version;

/** A remote version, each of whose queries ends by the timeout of the store that reads it. The version stays usable after that. */
public record TimedVersion(Version version, long timeoutNs) implements Version {
    /** @param timeoutNs 0 for none. */
    public static Version of(final Version version, final long timeoutNs) {
        return timeoutNs == 0 ? version : new TimedVersion(version, timeoutNs);
    }

    @Override
    public long index() {
        return version.index();
    }

    @Override
    public StreamPosition position() {
        return version.position();
    }

    @Override
    public Answer query(final byte[] query) {
        return CallDeadline.within(timeoutNs, () -> version.query(query));
    }

    @Override
    public void failFast() {
        version.failFast();
    }

    @Override
    public void close() {
        version.close();
    }
}
