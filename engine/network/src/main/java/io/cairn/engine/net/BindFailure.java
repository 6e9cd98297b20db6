package io.cairn.engine.net;

import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.DatagramChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.Objects;

/** Finds out why a UDP port cannot be bound, by trying. Java gives no error number, and the system's text is in the user's language. */
public final class BindFailure {
    private BindFailure() {
    }

    /** Returns the cause and the remedy for HOST:PORT, or null if the cause is none of the usual ones. */
    public static String explain(final String endpoint) {
        if (Endpoints.port(endpoint) < 0) {
            return null;
        }
        final InetSocketAddress address = new InetSocketAddress(Endpoints.host(endpoint), Endpoints.port(endpoint));
        if (address.isUnresolved()) {
            return "the name in " + endpoint + " is not known here";
        }
        try (DatagramChannel other = DatagramChannel.open()) {
            other.bind(new InetSocketAddress(address.getAddress(), 0));
            final boolean isTaken = Objects.equals(refusal(address), refusal(other.getLocalAddress()));
            return isTaken ? endpoint + " is already taken: close the member or program that has it, or give this member another address" : null;
        } catch (final BindException onAnyPort) {
            return endpoint + " is not an address of this machine; if it is forwarded to this one, set cluster.bind to a local address or 0.0.0.0";
        } catch (final IOException | UnsupportedAddressTypeException unknown) {
            return null;
        }
    }

    /** Returns the system's text, or null if the address can be bound. */
    private static String refusal(final SocketAddress address) throws IOException {
        try (DatagramChannel channel = DatagramChannel.open()) {
            channel.bind(address);
            return null;
        } catch (final BindException refused) {
            return refused.getMessage();
        }
    }
}
