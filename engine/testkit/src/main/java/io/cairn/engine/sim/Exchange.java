package io.cairn.engine.sim;

/**
 * One request of a simulated client, with the reply that it received.
 *
 * @param client the client's number.
 * @param isQuery true for a read-only query, false for a command.
 * @param request the bytes of the command or query.
 * @param startNs the simulated time at which the client first issued the request.
 * @param endNs the simulated time at which the client received the reply.
 * @param index the log index of the command or, for a query, of the last applied entry; negative if the request was rejected.
 * @param status the reply's status, as set by the state machine.
 * @param answer the bytes of the reply.
 */
public record Exchange(int client, boolean isQuery, byte[] request, long startNs, long endNs, long index, int status, byte[] answer) {
    /** Returns false if the command or query was rejected before it reached the state machine. */
    public boolean isApplied() {
        return index >= 0;
    }

    @Override
    public String toString() {
        return "client " + client + (isQuery ? " asked " : " sent ") + Payloads.text(request) + " and was told status " + status + " and " +
            Payloads.text(answer) + " as of entry " + index;
    }
}
