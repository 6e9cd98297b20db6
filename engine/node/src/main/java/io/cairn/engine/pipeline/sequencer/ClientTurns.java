package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.InFlightLimit;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * Gives the clients that compete for a full {@link CommitWindow} equal shares of bytes, by fair queueing: the next command is the one that would
 * finish first if all were served at once. It keeps no account while nobody waits. Owner: the Sequencer.
 */
final class ClientTurns {
    /** After the window opens, a client that was served has this long to present its next command, which may take many cycles to reassemble. */
    private static final long GRACE_NS = TimeUnit.MILLISECONDS.toNanos(5);
    /**
     * The grace before a command that is longer than the whole window. The others' share is then more than they have in flight, so they need round
     * trips to use it. It lasts as long as they keep the path half busy.
     */
    private static final long LONG_GRACE_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final class Client {
        /** True exactly while it is among the contenders. */
        boolean isContending;
        /** Where its next command starts on the scale of {@link ClientTurns#shareBytes}, and the length of the last one that it offered. */
        long startBytes;
        int length;
        /** The last cycle in which it had to wait. */
        long waitedCycle;
        /** When it last offered a command. */
        long offeredNs;
    }

    private final InFlightLimit limit;
    private final Client[] bySlot = new Client[ClientRegistry.SLOTS];
    /** The first {@link #count} elements are the contenders, in no order. */
    private final Client[] contenders = new Client[ClientRegistry.SLOTS];
    private int count;
    /** What a client that had always contended would have been served. It only grows, and no new contender starts below it. */
    private long shareBytes;
    /** The number and the time of the current duty cycle, and the time of the last one that found the window full. */
    private long cycle;
    private long nowNs;
    private long fullNs;
    /** How long the path is busy with what contenders were served since {@link #fullNs}, at its rate then. Later rates are only the clients'. */
    private long servedNs;
    private double nsPerByte;
    /** The longest command that has had to wait in this cycle. */
    private int waitingLengthMax;

    ClientTurns(final InFlightLimit limit) {
        this.limit = limit;
        Arrays.setAll(bySlot, slot -> new Client());
    }

    /** Drops the contenders that have stopped waiting, so that a client that has gone holds up nobody. */
    void beginCycle(final boolean wasFull, final long timeNs) {
        nowNs = timeNs;
        if (wasFull) {
            fullNs = nowNs;
            servedNs = 0;
            nsPerByte = limit.nsPerByte();
        }
        final boolean isLongGrace = waitingLengthMax > limit.limitBytes() && nowNs - fullNs < LONG_GRACE_NS + 2 * servedNs;
        waitingLengthMax = 0;
        long leastStartBytes = Long.MAX_VALUE;
        for (int i = count - 1; i >= 0; i--) {
            final Client client = contenders[i];
            final boolean isExpected = nowNs - fullNs < GRACE_NS && nowNs - client.offeredNs < GRACE_NS;
            if (client.waitedCycle == cycle || isExpected || isLongGrace) {
                leastStartBytes = Math.min(leastStartBytes, client.startBytes);
            } else {
                client.isContending = false;
                contenders[i] = contenders[--count];
            }
        }
        shareBytes = count == 0 ? shareBytes : Math.max(shareBytes, leastStartBytes);
        cycle++;
    }

    /** Returns true if there is room and it is this client's turn. Otherwise records that it waits. */
    boolean request(final int slot, final int length, final boolean hasRoom) {
        if (hasRoom && count == 0) {
            return true;
        }
        final Client client = bySlot[slot];
        if (!client.isContending) {
            client.isContending = true;
            // A client that returns is still ahead by its last command, but by no more than the one that it now offers.
            client.startBytes = Math.max(shareBytes, Math.min(client.startBytes, shareBytes + length));
            contenders[count++] = client;
        }
        client.length = length;
        client.offeredNs = nowNs;
        // A client may get half a window ahead, so that a turn is a batch and not one command.
        if (hasRoom && !finishesAnyBefore(client.startBytes + length - limit.limitBytes() / 2, length > limit.limitBytes())) {
            return true;
        }
        client.waitedCycle = cycle;
        waitingLengthMax = Math.max(waitingLengthMax, length);
        return false;
    }

    private boolean finishesAnyBefore(final long bytes, final boolean isLong) {
        for (int i = 0; i < count; i++) {
            final Client other = contenders[i];
            final boolean isPresent = isLong || other.waitedCycle >= cycle - 1 || nowNs - other.offeredNs < GRACE_NS;
            if (isPresent && other.startBytes + other.length < bytes) {
                return true;
            }
        }
        return false;
    }

    void onServed(final int slot, final int length) {
        if (count > 0 && bySlot[slot].isContending) {
            bySlot[slot].startBytes += length;
            servedNs += (long)(length * nsPerByte);
            shareBytes += Math.max(1, length / count);
        }
    }
}
