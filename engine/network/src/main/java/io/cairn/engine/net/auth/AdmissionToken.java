package io.cairn.engine.net.auth;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Proves that a peer knows the shared secret before the driver allocates memory for its stream. The token is appended to Aeron's setup frame in the
 * same datagram, so a receiver without token support ignores it:
 *
 * <pre>
 *             0      8        16     32
 *   ----------+------+--------+------+
 *     request | PASS | ticket | code |
 *   ----------+------+--------+------+
 * </pre>
 *
 * <ul>
 * <li><b>ticket</b>: the value that the receiver recently sent to this socket, or 0. It is a hash of the sender's address, its port and the time,
 * under a random key that is drawn for each receiving port at startup. The receiver therefore keeps no state for a ticket (like the DTLS cookie, RFC
 * 6347, 4.2.1). A recorded token cannot be replayed from another socket, to another port, or {@link #PERIOD_NS two periods} later.
 * <li><b>code</b>: the first 16 bytes of the HMAC-SHA256 of all preceding bytes, under a key derived from the secret.
 * </ul>
 *
 * <p>Not thread-safe.
 */
public final class AdmissionToken {
    /** The label with which token keys are derived from the shared secret. */
    public static final String PURPOSE = "cairn streams 1";
    /** Length of a token, in bytes. */
    public static final int LENGTH = 32;

    private static final int TICKET_OFFSET = 8;
    private static final int MAC_OFFSET = 16;
    private static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(5);

    private final List<MacKey> keys;
    private final int requestLength;
    private final MacKey ticketKey;
    private final KeyedHash hash = new KeyedHash();
    private final UnsafeBuffer ticketInput = new UnsafeBuffer(new byte[2 * Long.BYTES]);

    /**
     * @param secrets keys derived from the cluster's secrets: first this process's own, then the others that it accepts.
     * @param requestLength the length of the request that precedes the token, in bytes.
     */
    public AdmissionToken(final List<byte[]> secrets, final int requestLength) {
        keys = secrets.stream().map(secret -> new MacKey(0, secret)).toList();
        this.requestLength = requestLength;
        final byte[] drawn = new byte[KeyedHash.LENGTH];
        new SecureRandom().nextBytes(drawn);
        ticketKey = new MacKey(0, drawn);
    }

    /** On the sender, appends a token to the request at the start of the datagram. */
    public void write(final MutableDirectBuffer datagram, final long ticket) {
        datagram.putLong(requestLength, AuthHeader.TOKEN);
        datagram.putLong(requestLength + TICKET_OFFSET, ticket);
        hash.begin(keys.get(0)).add(datagram, 0, requestLength + MAC_OFFSET).end().putMac(datagram, requestLength + MAC_OFFSET);
    }

    /** On the receiver, returns true if the datagram has a token whose MAC matches an accepted secret. Does not check the token's age. */
    public boolean hasValidMac(final DirectBuffer datagram, final int length) {
        if (length != requestLength + LENGTH || datagram.getLong(requestLength) != AuthHeader.TOKEN) {
            return false;
        }
        final int at = requestLength + MAC_OFFSET;
        boolean isGenuine = false;
        for (int i = 0; i < keys.size(); i++) {
            isGenuine |= hash.begin(keys.get(i)).add(datagram, 0, at).end().matchesMac(datagram, at);
        }
        return isGenuine;
    }

    /** On the receiver, returns true if the token's ticket was issued to this sender in the current or the previous period. */
    public boolean isFresh(final DirectBuffer datagram, final InetSocketAddress sender, final long nowNs) {
        final long ticket = datagram.getLong(requestLength + TICKET_OFFSET);
        return ticket == ticket(sender, nowNs) || ticket == ticket(sender, nowNs - PERIOD_NS);
    }

    /** On the receiver, computes the ticket that this sender must put in its tokens during the current period. */
    public long ticket(final InetSocketAddress sender, final long nowNs) {
        ticketInput.putLong(0, Math.floorDiv(nowNs, PERIOD_NS));
        ticketInput.putLong(Long.BYTES, sender.getPort());
        return hash.begin(ticketKey).add(ticketInput.byteArray()).add(sender.getAddress().getAddress()).end().word(0);
    }
}
