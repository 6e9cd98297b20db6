package io.cairn.engine.net.driver;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Gives a client and its embedded driver the same {@link RequestStream} for a publication, whichever asks first. Thread-safe. */
public final class RequestStreams {
    private final Map<Integer, RequestStream> bySession = new ConcurrentHashMap<>();

    /** Call this only while the publication is open. */
    public RequestStream of(final int sessionId) {
        return bySession.computeIfAbsent(sessionId, any -> new RequestStream());
    }

    void remove(final int sessionId) {
        bySession.remove(sessionId);
    }
}
