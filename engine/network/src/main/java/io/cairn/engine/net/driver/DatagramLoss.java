package io.cairn.engine.net.driver;

import java.net.InetSocketAddress;

/**
 * Drops outgoing datagrams of embedded media drivers, for fault injection without privileges. The system property {@value #PROPERTY} names a class
 * that implements it. Aeron's own property for this has no effect, because Cairn supplies the driver's endpoints.
 */
public interface DatagramLoss {
    String PROPERTY = "io.cairn.datagramLoss";

    /** Returns true to drop a datagram of a publication. Called on the driver's sender thread. */
    boolean isLost(InetSocketAddress destination);

    /** Returns a new instance of the class that the property names, or null if it is not set. */
    static DatagramLoss configured() {
        final String name = System.getProperty(PROPERTY);
        try {
            return name == null ? null : Class.forName(name).asSubclass(DatagramLoss.class).getConstructor().newInstance();
        } catch (final ReflectiveOperationException ex) {
            throw new IllegalStateException(PROPERTY + "=" + name + " cannot be created: unset the property", ex);
        }
    }
}
