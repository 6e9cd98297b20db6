package io.cairn.engine.pipeline.ring;

import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;

/**
 * Keeps a long ring from becoming resident. A ring has room for eight of the longest messages, but small ones would touch all of its pages in turn.
 * So its consumer skips the rest of the lap whenever the ring is empty and {@link #USED_BYTES} are behind it.
 *
 * <p>The skip is a claim like any producer's, of bytes that are already zero, which the consumer then releases. Between the two steps the ring looks
 * fuller than it is. A producer that cannot try again later repeats its check while it holds the ring's monitor.
 */
public final class RingRewind {
    /** The default size of a ring, which is therefore never rewound. */
    private static final int USED_BYTES = 16 << 20;

    private RingRewind() {
    }

    /** Creates a ring for {@link #rewind}. The consumer of a long ring counts as a second producer. */
    public static RingBuffer newRing(final AtomicBuffer memory, final boolean isSingleProducer) {
        final boolean isShort = memory.capacity() - RingBufferDescriptor.TRAILER_LENGTH <= USED_BYTES;
        return isSingleProducer && isShort ? new OneToOneRingBuffer(memory) : new ManyToOneRingBuffer(memory);
    }

    /** Lets the next message begin at the start of the ring's memory, if that is due. Only the consumer may call this, between two reads. */
    public static void rewind(final RingBuffer ring) {
        if (ring instanceof ManyToOneRingBuffer shared && shared.capacity() > USED_BYTES) {
            skipRestOfLap(shared);
        }
    }

    private static void skipRestOfLap(final ManyToOneRingBuffer ring) {
        final int capacity = ring.capacity();
        final long head = ring.consumerPosition();
        final long offset = head & capacity - 1;
        if (offset < USED_BYTES || ring.producerPosition() != head) {
            return;
        }
        final long nextLap = head - offset + capacity;
        synchronized (ring) {
            if (ring.buffer().compareAndSetLong(capacity + RingBufferDescriptor.TAIL_POSITION_OFFSET, head, nextLap)) {
                ring.buffer().putLongRelease(capacity + RingBufferDescriptor.HEAD_POSITION_OFFSET, nextLap);
            }
        }
    }
}
