package io.cairn.engine.net.driver;

import io.aeron.ChannelUriStringBuilder;
import io.aeron.CommonContext;
import io.aeron.driver.media.UdpChannel;
import io.cairn.engine.net.Endpoints;

import java.net.Inet6Address;
import java.net.InetAddress;

/**
 * Names the sockets that carry both directions of a connection between a client and a member.
 *
 * <p>Aeron gives every publication its own socket, so replies would reach a client as a new flow, which NAT and stateful firewalls drop. (Aeron's
 * response channels avoid that, but need a second port on the member.) Here a publication sends through the socket of a subscription instead: a
 * member replies from its client port, and a client sends requests from the socket on which it receives. The network sees one UDP flow per client and
 * member. The frames are Aeron's own, so either end may be an external driver.
 *
 * <p>Each shared socket has a number. A member's client port is 0. A client has 1 to 4, for IPv4 and IPv6, each with and without loopback. The
 * subscription's channel carries the number as its tag, and the publication's channel carries it in its alias. A shared socket stays open as long as
 * its driver.
 */
public final class SharedSockets {
    static final int NONE = -1;
    static final int CLIENT_PORT = 0;
    static final int COUNT = 5;

    private static final String ALIAS = "via-";

    private SharedSockets() {
    }

    /** Returns the channel alias that makes a member's publication send from its client port. */
    public static String replyAlias() {
        return ALIAS + CLIENT_PORT;
    }

    /** Returns the channel alias that makes a client's publication send from the socket of {@link #replyChannel}. */
    public static String requestAlias(final InetAddress member) {
        return ALIAS + numberFor(member);
    }

    /** Returns the channel on which a client receives replies from the member. */
    public static String replyChannel(final InetAddress member) {
        final boolean isIpv6 = member instanceof Inet6Address;
        final String local = member.isLoopbackAddress() ? isIpv6 ? "::1" : "127.0.0.1" : isIpv6 ? "::" : "0.0.0.0";
        return new ChannelUriStringBuilder().media(CommonContext.UDP_MEDIA).endpoint(Endpoints.of(local, 0))
            .tags(Integer.toString(numberFor(member))).build();
    }

    private static int numberFor(final InetAddress member) {
        return 1 + (member instanceof Inet6Address ? 2 : 0) + (member.isLoopbackAddress() ? 1 : 0);
    }

    /** Returns the number of the shared socket through which a publication sends, or {@link #NONE}. */
    static int numberOfPublication(final UdpChannel channel) {
        final String alias = channel.channelUri().get(CommonContext.ALIAS_PARAM_NAME, "");
        return alias.startsWith(ALIAS) ? Integer.parseInt(alias.substring(ALIAS.length())) : NONE;
    }
}
