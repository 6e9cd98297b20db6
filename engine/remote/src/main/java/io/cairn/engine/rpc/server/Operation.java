package io.cairn.engine.rpc.server;

import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.codec.admin.ChangesRequestDecoder;
import io.cairn.engine.codec.admin.VersionRequestDecoder;
import io.cairn.engine.net.tls.TlsRole;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.rpc.protocol.AdminCodec;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.engine.rpc.protocol.VersionRequest;
import org.agrona.DirectBuffer;

/**
 * The kinds of request that a remote client can make, each with the role that it needs. An unrecognized administrative request needs {@code admin}.
 */
enum Operation {
    QUERY(TlsRole.READ, "queries"),
    COMMAND(TlsRole.WRITE, "commands"),
    STATUS(TlsRole.READ, "status"),
    WATCH(TlsRole.READ, "watches"),
    ITERATOR(TlsRole.READ, "iterators"),
    BACKUP(TlsRole.ADMIN, "backups"),
    ADMINISTRATION(TlsRole.ADMIN, "administration");

    private final TlsRole role;
    private final String description;

    Operation(final TlsRole role, final String description) {
        this.role = role;
        this.description = description;
    }

    /** Classifies a request by its ingress ring type. Session requests and syncs are written to the log, so they count as commands. */
    static Operation ofRequest(final int type) {
        return type == IngressDescriptor.QUERY ? QUERY : COMMAND;
    }

    /** Classifies an administrative request. This must match the dispatch in {@link AdminServer}. */
    static Operation ofAdmin(final long context, final DirectBuffer body) {
        final int length = body.capacity();
        if (!ClientMessage.isToEngine(context)) {
            return ADMINISTRATION;
        }
        if (length == DigestService.REQUEST_LENGTH) {
            return QUERY;
        }
        return switch (AdminFrames.templateId(body, 0, length)) {
            case ChangesRequestDecoder.TEMPLATE_ID -> WATCH;
            case VersionRequestDecoder.TEMPLATE_ID -> {
                final VersionRequest request = VersionRequest.decode(body, 0, length);
                yield request != null && request.kind() == VersionRequest.STATE ? ITERATOR : BACKUP;
            }
            default -> {
                final AdminRequest request = AdminCodec.decodeRequest(body, 0, length);
                yield request != null && request.operation() == AdminRequest.STATUS ? STATUS : ADMINISTRATION;
            }
        };
    }

    TlsRole role() {
        return role;
    }

    /** Returns the one-line denial message for the client and the log. */
    String denial(final String subject) {
        return CloseReason.PERMISSION_DENIED_TEXT + "the certificate " + subject + " lacks the role for " + description + "; use one with OU=" +
            role.organizationalUnit();
    }
}
