package io.cairn.engine.embedded.call;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.pipeline.link.ClientChannel;

import java.util.List;

/**
 * The client of a request ring and a reply ring, on which a connection sends the calls of stores. One thread at a time uses it. A method that sends
 * returns the correlation id, or a negative status.
 */
public interface RingClient {
    /** Returns the requests that any client can send. */
    AsyncKeyValue requests();

    long getMany(int tableId, List<byte[]> keys);

    long sync();

    long openSession(long timeoutMs);

    /** Sends later commands in the session that a reply has opened. */
    void enterSession(long sessionId);

    long closeSession();

    /** Sends a call, whose request invokes one of the methods above. */
    long send(Call<?> call, CallWindow window);

    /** Fills {@link Call#encoded} of an asynchronous call without sending it. It stays null if the request is too long. */
    void copy(Call<?> call, CallWindow window);

    /** Delivers the available replies without driving the engine. */
    int readReplies(ReplyHandler handler, int limit);

    /** Returns the place of a request in the window. */
    int slotOf(long correlationId);

    int inFlight();

    int inFlightMax();

    int requestBytesMax();

    int ringBytes();

    ClientChannel channel();

    /** Runs a duty cycle of the engine if the threading mode lets callers do so, and returns the amount of work done. Thread-safe. */
    int runEngineOnCaller();

    /** Runs one duty cycle of the engine in invoker mode. */
    void drive();

    /** Wakes the engine's thread, because the caller is about to stop running the engine. Thread-safe. */
    void wakeEngine();

    boolean isOpen();

    /** Closes the client and frees its window. Nothing may be in flight. */
    void close();
}
