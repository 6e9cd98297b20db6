package io.cairn.engine.embedded;

import io.cairn.engine.pipeline.link.ClientChannel;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;

import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * The buffers and callbacks that connect a client to its engine.
 *
 * @param ingress the request ring to the Sequencer, shared by all clients.
 * @param channel this client's reply ring.
 * @param inFlightMax the maximum number of requests that this client may have in flight.
 * @param isOpen returns false once the engine stops accepting requests.
 * @param hasEnded returns true once the engine's agents have stopped, after which no reply arrives.
 * @param onIngress called after a request is written, to wake a parked Sequencer; may do nothing.
 * @param driver called before replies are read, to run the engine in invoker mode; otherwise does nothing.
 * @param lender runs a duty cycle of the engine on a waiting caller's thread; null if only the engine's threads run it.
 * @param onClose releases the channel.
 * @hidden
 */
public record ClientLink(
    ManyToOneRingBuffer ingress,
    ClientChannel channel,
    int inFlightMax,
    BooleanSupplier isOpen,
    BooleanSupplier hasEnded,
    Runnable onIngress,
    Runnable driver,
    IntSupplier lender,
    Runnable onClose) {

    /** Creates a link whose client never runs the engine while it waits. */
    public ClientLink(
        final ManyToOneRingBuffer ingress,
        final ClientChannel channel,
        final int inFlightMax,
        final BooleanSupplier isOpen,
        final BooleanSupplier hasEnded,
        final Runnable onIngress,
        final Runnable driver,
        final Runnable onClose) {
        this(ingress, channel, inFlightMax, isOpen, hasEnded, onIngress, driver, null, onClose);
    }
}
