package io.cairn.engine.embedded;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.CallWindow;
import io.cairn.engine.embedded.call.RingClient;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.fsm.Limits;

import java.util.List;

/** Gives a connection the operations of an {@link EmbeddedClient} that applications do not get. */
final class StoreClient implements RingClient {
    private static final byte[] ANONYMOUS = new byte[0];

    private final EmbeddedClient client;

    StoreClient(final EmbeddedClient client) {
        this.client = client;
        client.dedicateToStore();
    }

    @Override
    public AsyncKeyValue requests() {
        return client;
    }

    @Override
    public long getMany(final int tableId, final List<byte[]> keys) {
        return client.getMany(tableId, keys);
    }

    @Override
    public long sync() {
        return client.sync();
    }

    @Override
    public long openSession(final long timeoutMs) {
        return client.openSession(timeoutMs, Limits.SESSION_WINDOW_MAX, ANONYMOUS);
    }

    @Override
    public void enterSession(final long sessionId) {
        client.session(new SessionIdentity(sessionId, 1, false));
    }

    @Override
    public long closeSession() {
        return client.closeSession(client.session().sessionId());
    }

    @Override
    public long send(final Call<?> call, final CallWindow window) {
        return client.send(call, window);
    }

    @Override
    public void copy(final Call<?> call, final CallWindow window) {
        client.copy(call, window);
    }

    @Override
    public int readReplies(final ReplyHandler handler, final int limit) {
        return client.readReplies(handler, limit);
    }

    @Override
    public int slotOf(final long correlationId) {
        return EmbeddedClient.slotOf(correlationId);
    }

    @Override
    public int inFlight() {
        return client.inFlight();
    }

    @Override
    public int inFlightMax() {
        return client.inFlightMax();
    }

    @Override
    public int requestBytesMax() {
        return client.requestBytesMax();
    }

    @Override
    public int ringBytes() {
        return client.ringBytes();
    }

    @Override
    public ClientChannel channel() {
        return client.channel();
    }

    @Override
    public int runEngineOnCaller() {
        return client.runEngineOnCaller();
    }

    @Override
    public void drive() {
        client.drive();
    }

    @Override
    public void wakeEngine() {
        client.wakeEngine();
    }

    @Override
    public boolean isOpen() {
        return client.isOpen();
    }

    @Override
    public void close() {
        client.close();
        client.releaseSlots();
    }
}
