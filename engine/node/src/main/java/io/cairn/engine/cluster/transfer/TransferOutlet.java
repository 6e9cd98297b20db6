package io.cairn.engine.cluster.transfer;

import org.agrona.DirectBuffer;

/** Sends snapshot transfer messages to other members. */
@FunctionalInterface
public interface TransferOutlet {
    /**
     * Tries to send a message to the member {@code message.to}.
     *
     * @param length the payload length in bytes, or 0 for none.
     * @return false if there is no connection or no buffer space; the caller should retry later.
     */
    boolean send(TransferMessage message, DirectBuffer data, int offset, int length);
}
