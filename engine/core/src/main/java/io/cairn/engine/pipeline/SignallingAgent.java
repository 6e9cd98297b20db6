package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.ClientRegistry;
import org.agrona.concurrent.Agent;

/** Wraps an agent that writes replies, and wakes the waiting clients after each of its duty cycles. */
final class SignallingAgent implements Agent {
    private final Agent delegate;
    private final ClientRegistry clients;

    SignallingAgent(final Agent delegate, final ClientRegistry clients) {
        this.delegate = delegate;
        this.clients = clients;
    }

    @Override
    public void onStart() {
        delegate.onStart();
    }

    @Override
    public int doWork() throws Exception {
        final int work = delegate.doWork();
        clients.signalReplies();
        return work;
    }

    @Override
    public void onClose() {
        try {
            delegate.onClose();
        } finally {
            clients.signalEnd();
        }
    }

    @Override
    public String roleName() {
        return delegate.roleName();
    }
}
