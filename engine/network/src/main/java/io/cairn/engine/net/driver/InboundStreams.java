package io.cairn.engine.net.driver;

import org.agrona.collections.Long2ObjectHashMap;

/** Finds the {@link InboundStream} that a datagram belongs to. Owned by the driver's receiver thread. */
final class InboundStreams {
    private final Long2ObjectHashMap<InboundStream> streams = new Long2ObjectHashMap<>();

    static long key(final int sessionId, final int streamId) {
        return (long)streamId << Integer.SIZE | Integer.toUnsignedLong(sessionId);
    }

    /** Adds a stream, and forgets those that have been closed. */
    void add(final long key, final InboundStream stream) {
        streams.values().removeIf(InboundStream::isClosed);
        streams.put(key, stream);
    }

    boolean isOpen(final int sessionId, final int streamId) {
        final InboundStream stream = find(sessionId, streamId);
        return stream != null && !stream.isClosed();
    }

    /** Returns the stream, or null. */
    InboundStream find(final int sessionId, final int streamId) {
        return streams.get(key(sessionId, streamId));
    }
}
