package io.cairn.engine.rpc.client;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.engine.net.tls.TlsService;
import io.cairn.engine.rpc.protocol.HeartbeatInterval;

import java.util.List;

/**
 * The settings with which a remote client reaches its cluster.
 *
 * @param targets the members' endpoints: HOST:PORT, or member ids over shared memory.
 * @param isSharedMemory true if the members share the client's media driver.
 * @param clusterId the required cluster id, or 0 to accept any.
 * @param authenticator null if the client has no secret.
 * @param tls null if the client does not use TLS.
 * @param timeoutNs how long a request is retried.
 * @param livenessNs how long a member may be silent before it counts as down.
 * @param inFlightMax the maximum number of unanswered requests per client.
 * @param bufferLength the length of each of a client's rings in bytes, a power of two.
 * @param termLength the term buffer length of a request stream. A request may be an eighth of it.
 * @param mtuLength the datagram length, or {@link io.cairn.engine.net.driver.Datagrams#BY_NETWORK}.
 * @param readFrom which members may answer queries.
 * @param addresses resolves host names.
 */
public record RemoteSettings(
    List<String> targets,
    boolean isSharedMemory,
    long clusterId,
    Authenticator authenticator,
    TlsService tls,
    long timeoutNs,
    long livenessNs,
    int inFlightMax,
    int bufferLength,
    int termLength,
    int mtuLength,
    ReadFrom readFrom,
    HostAddresses addresses) {
    private static final int SMALL_BUFFER_LENGTH = 1 << 20;
    private static final int SMALL_IN_FLIGHT_MAX = 1_024;
    private static final int HEARTBEATS_PER_LIVENESS = 4;

    /** Returns how often a member must send to this client while it is idle. A reader leaves a silent member long before the liveness timeout. */
    long idleHeartbeatNs() {
        return readFrom == ReadFrom.LEADER ? HeartbeatInterval.clampNs(livenessNs / HEARTBEATS_PER_LIVENESS) : HeartbeatInterval.MIN_NS;
    }

    /** Returns a copy of these settings for a link with short requests and replies. */
    RemoteSettings withSmallBuffers() {
        return new RemoteSettings(
            targets, isSharedMemory, clusterId, authenticator, tls, timeoutNs, livenessNs, Math.min(inFlightMax, SMALL_IN_FLIGHT_MAX),
            Math.min(bufferLength, SMALL_BUFFER_LENGTH), termLength, mtuLength, readFrom, addresses);
    }

    /** Returns a copy of these settings with another term buffer length. */
    RemoteSettings withTermLength(final int length) {
        return new RemoteSettings(
            targets, isSharedMemory, clusterId, authenticator, tls, timeoutNs, livenessNs, inFlightMax, bufferLength, length, mtuLength, readFrom,
            addresses);
    }
}
