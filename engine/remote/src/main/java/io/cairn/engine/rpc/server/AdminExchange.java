package io.cairn.engine.rpc.server;

import io.cairn.engine.gateway.AdminHandler;
import org.agrona.DirectBuffer;

import java.util.function.Consumer;

/** An administrative request in progress, and its reply. */
final class AdminExchange implements AdminHandler.Answer, WatchReplies {
    private final ClientConnection client;
    private final ServedSubchannel subchannel;
    private final long context;
    private final Consumer<AdminExchange> answered;
    /** Written once, by any thread, before the exchange is queued for the gateway. */
    private byte[] answer;

    AdminExchange(final ClientConnection client, final ServedSubchannel subchannel, final long context, final Consumer<AdminExchange> answered) {
        this.answered = answered;
        this.client = client;
        this.subchannel = subchannel;
        this.context = context;
    }

    ClientConnection client() {
        return client;
    }

    ServedSubchannel subchannel() {
        return subchannel;
    }

    long context() {
        return context;
    }

    byte[] answer() {
        return answer;
    }

    @Override
    public boolean isReady() {
        return client.isOpen() && subchannel.mayPush();
    }

    @Override
    public void push(final DirectBuffer reply, final int length, final long nowNs) {
        subchannel.pushAdminAnswer(context, reply, length, nowNs);
    }

    /** Stores the reply and queues it for the gateway. Later calls are ignored. */
    @Override
    public synchronized void complete(final byte[] payload) {
        if (answer == null) {
            answer = payload == null ? new byte[0] : payload;
            answered.accept(this);
        }
    }
}
