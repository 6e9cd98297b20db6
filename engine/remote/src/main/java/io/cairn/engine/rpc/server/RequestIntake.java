package io.cairn.engine.rpc.server;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.RequestEntry;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;

import java.util.function.BiConsumer;

/** Validates the requests in a client's message, and passes each to the Sequencer or refuses it with a status. Owned by the Sequencer thread. */
final class RequestIntake {
    private final GatewaySettings settings;
    private final BiConsumer<ClientConnection, String> onViolation;
    private RequestSource.Sink sink;
    private boolean isStopping;
    private long nowNs;
    private RuntimeException sinkFailure;

    /** @param onViolation closes the connection of a client that has broken the protocol. */
    RequestIntake(final GatewaySettings settings, final BiConsumer<ClientConnection, String> onViolation) {
        this.settings = settings;
        this.onViolation = onViolation;
    }

    /** Sets the sink, shutdown flag and time for this duty cycle. Call it before polling the clients. */
    void beginCycle(final RequestSource.Sink to, final boolean stopping, final long timeNs) {
        sink = to;
        isStopping = stopping;
        nowNs = timeNs;
    }

    /** Returns the exception that the Sequencer threw while accepting a request, or null if there was none. It must stop the node. */
    RuntimeException sinkFailure() {
        return sinkFailure;
    }

    /**
     * Processes the requests in one message, which {@code position} identifies.
     *
     * @return false if the message must be redelivered. Processing then resumes at the first request that was not accepted.
     */
    boolean onRequests(final ClientConnection client, final ServedSubchannel subchannel, final DirectBuffer body, final long position) {
        int at = client.resumeAt(position);
        while (at < body.capacity() && client.isOpen()) {
            if (!RequestEntry.isInBounds(body, at)) {
                onViolation.accept(client, "a request is longer than its message");
                break;
            }
            if (!processRequest(client, subchannel, body, at)) {
                client.resumeFrom(position, at);
                if (RequestEntry.type(body, at) == IngressDescriptor.COMMAND) {
                    client.onCommandDeferred(subchannel, RequestEntry.length(body, at));
                }
                return false;
            }
            subchannel.parts().onTaken(RequestEntry.type(body, at), nowNs);
            at += RequestEntry.alignedLength(RequestEntry.length(body, at));
        }
        return true;
    }

    /** Collects a part of a long request, and processes the request with its last part. Returns false if the part must be redelivered. */
    boolean onPart(final ClientConnection client, final ServedSubchannel subchannel, final ClientMessage part, final long position) {
        final RequestAssembler parts = subchannel.parts();
        if (!parts.isValid(part, settings.requestBytesMax())) {
            onViolation.accept(client, "the parts of a request do not fit together");
            return true;
        }
        try {
            if (!parts.add(part)) {
                return true;
            }
        } catch (final OutOfMemoryError ex) {
            client.close(CloseReason.FULL, "member " + settings.memberId() + " has no memory for a long request: give it more", nowNs);
            return true;
        }
        return onRequests(client, subchannel, part.body, position);
    }

    /** Validates one request and submits or refuses it. Returns false if it must be offered again later. */
    private boolean processRequest(final ClientConnection client, final ServedSubchannel subchannel, final DirectBuffer body, final int at) {
        final int type = RequestEntry.type(body, at);
        final int flags = RequestEntry.flags(body, at);
        final int length = RequestEntry.length(body, at);
        final int crc = RequestEntry.payloadCrc(body, at);
        final int payload = at + RequestEntry.HEADER_LENGTH;
        final boolean isKnownType = type >= IngressDescriptor.COMMAND && type <= IngressDescriptor.KEEP_ALIVE_SESSION;
        final boolean isKnownKind = isKnownType && (flags == 0 || flags == flagAllowedFor(type));
        if (!isKnownKind) {
            onViolation.accept(client, "a request is of no known kind");
            return true;
        }
        if (subchannel.isReader() && type != IngressDescriptor.QUERY) {
            onViolation.accept(client, "a connection that was opened for reads sent something else");
            return true;
        }
        if (subchannel.inFlight() >= settings.inFlightMax()) {
            onViolation.accept(client, "more than " + settings.inFlightMax() + " requests were in flight");
            return true;
        }
        if (Crc32c.compute(body, payload, length) != crc) {
            onViolation.accept(client, "a request does not match its checksum");
            return true;
        }
        final long correlationId = RequestEntry.correlationId(body, at);
        final int refusal = client.permits(Operation.ofRequest(type)) ? refusalOf(subchannel, length) : ReplyStatus.PERMISSION_DENIED;
        if (refusal != 0) {
            subchannel.onRequestAccepted();
            sink.refuse(subchannel.clientId(), correlationId, refusal);
            return true;
        }
        final int takenFlags = subchannel.isLocal() ? IngressDescriptor.FLAG_LOCAL : flags;
        if (needsFirstCommit(subchannel, type) && !sink.servesReads()) {
            return false;
        }
        try {
            if (!sink.take(type, subchannel.clientId(), correlationId, takenFlags, crc, body, payload, length)) {
                return false;
            }
        } catch (final RuntimeException ex) {
            sinkFailure = ex;
            throw ex;
        }
        subchannel.onRequestAccepted();
        return true;
    }

    /**
     * Returns true if the request must wait until the leader has committed an entry in its term. A new cluster logs its feature level right after
     * that commit, and session ids and sync entries depend on the level.
     */
    private boolean needsFirstCommit(final ServedSubchannel subchannel, final int type) {
        if (type == IngressDescriptor.QUERY) {
            return !subchannel.isReader();
        }
        final boolean dependsOnLevel = type == IngressDescriptor.OPEN_SESSION || type == IngressDescriptor.KEEP_ALIVE_SESSION;
        return dependsOnLevel && sink.configuration().featureLevel() == FeatureLevel.BASE;
    }

    private static int flagAllowedFor(final int type) {
        return switch (type) {
            case IngressDescriptor.COMMAND -> IngressDescriptor.FLAG_SESSION;
            case IngressDescriptor.QUERY -> IngressDescriptor.FLAG_UNORDERED;
            default -> 0;
        };
    }

    private int refusalOf(final ServedSubchannel subchannel, final int length) {
        if (subchannel.isRedirecting() || !subchannel.isReader() && !sink.acceptsCommands()) {
            subchannel.redirect(nowNs);
            return ReplyStatus.NOT_LEADER;
        }
        if (isStopping) {
            return ReplyStatus.CLOSED;
        }
        return length > settings.requestBytesMax() ? ReplyStatus.TOO_LARGE : 0;
    }
}
