package io.cairn.engine.cli.cluster;

import io.cairn.engine.CairnClient;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.rpc.protocol.CloseReason;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Sends administrative requests so that they outlast a pause of the member. A client drops its connection to a member that is silent for its liveness
 * timeout, which fails the open request. The request is sent again if the member comes back. Thread-safe.
 */
record MemberRequests(CairnClient client) {
    private static final AdminRequest STATUS = AdminRequest.withOperation(AdminRequest.STATUS);

    /**
     * Sends a request to one member.
     *
     * @param deadlineNs when to give up, by {@link System#nanoTime}.
     * @param comebackNs how long a member may take to answer again after a failure, before it counts as down.
     * @return the member's reply, or a string that explains the failure.
     */
    CompletableFuture<Object> send(final String endpoint, final AdminRequest request, final long deadlineNs, final long comebackNs) {
        return sendOnce(endpoint, request, deadlineNs - System.nanoTime()).thenCompose(answer -> {
            final long waitNs = Math.min(comebackNs, deadlineNs - System.nanoTime());
            if (waitNs <= 0 || isFinal(answer) || !isRepeatable(request)) {
                return CompletableFuture.completedFuture(answer);
            }
            return sendOnce(endpoint, STATUS, waitNs).thenCompose(status ->
                status instanceof AdminReply ? send(endpoint, request, deadlineNs, comebackNs) : CompletableFuture.completedFuture(answer));
        });
    }

    private CompletableFuture<Object> sendOnce(final String endpoint, final AdminRequest request, final long timeoutNs) {
        return client.administer(endpoint, request, Duration.ofNanos(Math.max(1, timeoutNs)))
            .handle((reply, failure) -> failure == null ? reply : describe(failure));
    }

    private boolean isFinal(final Object answer) {
        return answer instanceof AdminReply || isDenied(answer) || answer.equals(client.refusal());
    }

    /** A change or a transfer is for whoever leads, so its sender looks for the leader again instead of waiting for this member. */
    private static boolean isRepeatable(final AdminRequest request) {
        return request.operation() != AdminRequest.CHANGE && request.operation() != AdminRequest.TRANSFER;
    }

    /** Returns true if the client's certificate lacks the role for the request. */
    static boolean isDenied(final Object answer) {
        return answer instanceof String text && text.startsWith(CloseReason.PERMISSION_DENIED_TEXT);
    }

    private static String describe(final Throwable failure) {
        return ErrorMessages.describe(failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure);
    }
}
