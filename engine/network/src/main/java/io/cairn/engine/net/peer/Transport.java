package io.cairn.engine.net.peer;

import io.cairn.engine.net.driver.Sleeper;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Message;

/**
 * The network between members, as the Sequencer sees it. Sending and polling never block. Messages may be lost, duplicated, delayed or reordered, but
 * a corrupted message is never delivered. Owned by the Sequencer thread.
 */
public interface Transport extends AutoCloseable {
    /** Handles incoming messages from other members. */
    @FunctionalInterface
    interface Receiver {
        /** Handles a hello from a member of this or another cluster. The object is valid only during the call. */
        default void onHello(final Hello introduction) {
        }

        /**
         * Handles one Raft message and its log records, both of which are valid only during the call.
         *
         * @return false to have the message redelivered at the next poll, before any later message of its stream.
         */
        boolean onMessage(Message message, RecordRun records);
    }

    /** Returns true if a message travels in order with the entries. All others use the control stream, where they wait for no entry. */
    static boolean usesLogStream(final Message message, final RecordRun records) {
        final boolean isOrderedAppend = message.type == Message.APPEND && !message.isKeepAlive;
        return isOrderedAppend || records.length() > 0;
    }

    /** Returns how many bytes have arrived on the log stream from a member since its last complete message, or 0 if that is unknown. */
    default long partialBytes(final int member) {
        return 0;
    }

    /** Passes incoming messages to the receiver, reading at most {@code limit} fragments. Returns the amount of work done. */
    int poll(Receiver receiver, int limit);

    /**
     * Tries to send a Raft message and its log records to {@code message.to}.
     *
     * @return false if there is no connection or the stream is back pressured; retry in a later cycle.
     */
    boolean send(Message message, RecordRun records);

    /** Tries to send a hello to {@code introduction.to}. Returns false if it was not sent; retry in a later cycle. */
    default boolean send(final Hello introduction) {
        return true;
    }

    /** Returns true if this transport carries hello messages, which are needed to bootstrap a cluster and to add members. */
    default boolean carriesHellos() {
        return false;
    }

    /**
     * Keeps a link to a member that is not in the configuration, because it has requested a vote or is waiting to be added. An endpoint in the
     * configuration takes precedence.
     *
     * @param endpoint the HOST:PORT that the member claims; null or empty over shared memory.
     */
    default void linkNonMember(final int id, final String endpoint) {
    }

    /**
     * Tells whether this member's list of endpoints is known to be current. Until it is, a silent peer may authenticate for another host than the
     * listed one, because it may have moved. Nor does this member begin to require a secret or certificates, which an unlisted one may lack.
     */
    default void setListCurrent(final boolean isCurrent) {
    }

    /** Sets the cluster id once it is known. Messages from other clusters are dropped. */
    default void setClusterId(final long clusterId) {
    }

    /**
     * Applies the current cluster configuration: opens links to new members and closes those to removed ones. If the configuration has a cluster id,
     * the transport adopts it.
     */
    void configure(ClusterConfiguration configuration);

    /** Returns false while no message can arrive because there is no media driver. */
    default boolean isListening() {
        return true;
    }

    /** Returns the bit set of the members that messages can be sent to. */
    long reachableMembers();

    /** Returns the maximum total length of the log records to batch into one message, in bytes. */
    int recordsBytesMax();

    /** Returns the length of the longest log record that can be sent alone in a message, in bytes. */
    default int recordBytesMax() {
        return Integer.MAX_VALUE;
    }

    /** Returns the means by which the owning thread can sleep until a message arrives, or null if it must poll. */
    default Sleeper sleeper() {
        return null;
    }

    /** Returns a warning for operators about why running members cannot communicate, or an empty string if there is no known problem. */
    default String notice() {
        return "";
    }

    /** Returns why this member and the given one have just refused each other, or null if they have not. */
    default String refusal(final int id) {
        return null;
    }

    /** Returns the number of messages dropped because they were not authenticated as coming from a member, or that member is refused. */
    default long refusedCount() {
        return 0;
    }

    /** Returns the number of Raft messages that could not be decoded for this cause. */
    default long droppedCount(final DropCause cause) {
        return 0;
    }

    /** Returns the snapshot stream for the Snapshotter thread. Every call returns the same instance. */
    default TransferChannel transferChannel() {
        return TransferChannel.NONE;
    }

    /** Runs the duty cycles of the media driver and the Aeron client, and reopens broken links. Returns the amount of work done. */
    int doWork();

    @Override
    void close();
}
