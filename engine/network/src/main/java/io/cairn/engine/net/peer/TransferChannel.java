package io.cairn.engine.net.peer;

import org.agrona.DirectBuffer;

/**
 * The dedicated stream for snapshot transfers, as the Snapshotter sees it. Sending and polling never block. Messages may be lost, duplicated, delayed
 * or reordered. Owned by the Snapshotter thread.
 */
public interface TransferChannel {
    /** A channel that sends and receives nothing. */
    TransferChannel NONE = new None();

    /** Handles incoming transfer messages. */
    @FunctionalInterface
    interface Receiver {
        /** Handles one message. The buffer is off-heap and valid only during the call. */
        void onTransfer(DirectBuffer buffer, int offset, int length);
    }

    /** Passes incoming messages to the receiver, reading at most {@code limit} fragments. Returns the amount of work done. */
    int poll(Receiver receiver, int limit);

    /**
     * Tries to send one message, which consists of the prefix followed by the data. The first send to a member requests a connection.
     *
     * @param dataLength the length of the data, which may be 0.
     * @return false if there is no connection or the stream is back pressured; retry later.
     */
    boolean send(int member, DirectBuffer prefix, int prefixLength, DirectBuffer data, int dataOffset, int dataLength);

    /** Allows the connection to the member to be closed, because no transfer to it is under way. */
    void release(int member);

    /** The implementation of {@link #NONE}. */
    final class None implements TransferChannel {
        private None() {
        }

        @Override
        public int poll(final Receiver receiver, final int limit) {
            return 0;
        }

        @Override
        public boolean send(
            final int member,
            final DirectBuffer prefix,
            final int prefixLength,
            final DirectBuffer data,
            final int dataOffset,
            final int dataLength) {
            return false;
        }

        @Override
        public void release(final int member) {
            // There is nothing to release.
        }
    }
}
