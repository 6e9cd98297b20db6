package io.cairn.engine.rpc.server;

import io.cairn.engine.gateway.AdminHandler;

import java.util.Queue;

/**
 * An administrative request on its way, and its answer.
 */
final class AdminExchange implements AdminHandler.Answer {
    private final ClientConnection client;
    private final long context;
    private final Queue<AdminExchange> answered;
    /** Written once, by any thread, before it is handed over. */
    private byte[] answer;

    AdminExchange(final ClientConnection client, final long context, final Queue<AdminExchange> answered) {
        this.answered = answered;
        this.client = client;
        this.context = context;
    }

    ClientConnection client() {
        return client;
    }

    long context() {
        return context;
    }

    byte[] answer() {
        return answer;
    }

    /** Only the first answer counts. */
    @Override
    public synchronized void complete(final byte[] payload) {
        if (answer == null) {
            answer = payload == null ? new byte[0] : payload;
            answered.add(this);
        }
    }
}
