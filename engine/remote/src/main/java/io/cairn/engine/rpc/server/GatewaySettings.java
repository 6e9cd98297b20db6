package io.cairn.engine.rpc.server;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.gateway.AdminHandler;
import io.cairn.engine.net.tls.MemberTls;
import org.agrona.concurrent.NanoClock;

import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The settings with which a member serves remote clients.
 *
 * @param identity supplies the cluster id, or 0 before the bootstrap; called on the Sequencer thread.
 * @param addresses supplies the ADDRESS:PORT of the other members by their NAME:PORT; the same object while they do not change.
 * @param channel the Aeron channel on which the member listens for clients.
 * @param isSharedMemory true if clients share the member's media driver.
 * @param inFlightMax the maximum number of unanswered requests per client.
 * @param connectionsMax the maximum number of authenticated connections.
 * @param identityConnectionsMax the maximum number of connections with one certificate subject, or 0 for no limit.
 * @param requestBytesMax the maximum length of a request's payload.
 * @param responseTermLength the maximum term buffer length of a reply stream.
 * @param mtuLength the datagram length for replies, or {@link io.cairn.engine.net.driver.Datagrams#BY_NETWORK}.
 * @param timeoutNs how long a client may be silent before it is disconnected. A client that does not read gets half that time.
 * @param authenticator verifies clients; null if no secret is required.
 * @param adminHandler the application's handler for administrative requests; null if it has none.
 * @param engineHandler the handler for administrative requests to the engine.
 */
public record GatewaySettings(
    int memberId,
    LongSupplier identity,
    Supplier<Map<String, String>> addresses,
    String channel,
    int streamId,
    boolean isSharedMemory,
    int inFlightMax,
    int connectionsMax,
    int identityConnectionsMax,
    int requestBytesMax,
    int responseTermLength,
    int mtuLength,
    long timeoutNs,
    Authenticator authenticator,
    MemberTls tls,
    AdminHandler adminHandler,
    EngineRequests engineHandler,
    NanoClock clock) {
    long clusterId() {
        return identity.getAsLong();
    }
}
