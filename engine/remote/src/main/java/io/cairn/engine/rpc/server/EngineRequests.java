package io.cairn.engine.rpc.server;

import io.cairn.engine.gateway.AdminHandler;
import org.agrona.DirectBuffer;

/**
 * Connects the {@link ClientGateway} to the {@link AdminServer}, which exists only once the engine has started. Until then, requests get an empty
 * reply, which makes the client retry. Used by the Sequencer thread.
 */
public final class EngineRequests implements AdminHandler {
    private volatile AdminServer server;

    /** Called once, by the thread that starts the engine. */
    public void serveWith(final AdminServer started) {
        server = started;
    }

    @Override
    public void onRequest(final DirectBuffer buffer, final int offset, final int length, final Answer answer) {
        if (server == null) {
            answer.complete(new byte[0]);
        } else {
            server.onRequest(buffer, offset, length, answer);
        }
    }

    /** Continues the requests that wait on the Sequencer. Returns the amount of work done. */
    int doWork() {
        return server == null ? 0 : server.changes().doWork() + server.versionReads().doWork();
    }

    /** See {@link ChangeService#sendApplied}. */
    int sendApplied() {
        return server == null ? 0 : server.changes().sendApplied();
    }
}
