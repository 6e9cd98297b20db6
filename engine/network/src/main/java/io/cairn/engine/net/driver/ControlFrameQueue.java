package io.cairn.engine.net.driver;

import io.aeron.driver.DriverConductorProxy;
import io.aeron.driver.DutyCycleTracker;
import io.aeron.driver.MediaDriver;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.NakFlyweight;
import io.aeron.protocol.RttMeasurementFlyweight;
import io.aeron.protocol.StatusMessageFlyweight;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Carries control frames, such as status messages and NAKs, from a {@linkplain SharedSockets shared socket} to the publications that send through it.
 * The driver's receiver thread reads and offers these frames, but only its sender thread may act on them. The duty cycle tracker is the only callback
 * that Aeron makes in every sender cycle, so the queue is drained there. A full queue drops frames, as a full socket buffer does.
 */
final class ControlFrameQueue extends DutyCycleTracker {
    private static final int CAPACITY = 1_024;
    /** Bytes per queue slot, enough for any control frame. */
    private static final int SLOT_LENGTH = 64;

    private final UnsafeBuffer slots = new UnsafeBuffer(new byte[CAPACITY * SLOT_LENGTH]);
    private final SendingSocket[] targets = new SendingSocket[CAPACITY];
    private final int[] lengths = new int[CAPACITY];
    private final AtomicLong head = new AtomicLong();
    private final AtomicLong tail = new AtomicLong();
    private final UnsafeBuffer frame = new UnsafeBuffer(new byte[SLOT_LENGTH]);
    private final StatusMessageFlyweight status = new StatusMessageFlyweight(frame);
    private final NakFlyweight nak = new NakFlyweight(frame);
    private final RttMeasurementFlyweight measurement = new RttMeasurementFlyweight(frame);
    private final MediaDriver.Context context;
    private final Method conductorAccessor;
    private DriverConductorProxy conductor;

    private ControlFrameQueue(final MediaDriver.Context context, final Method conductorAccessor) {
        this.context = context;
        this.conductorAccessor = conductorAccessor;
    }

    /** Installs the queue; call it before the driver is launched. Returns null if this Aeron version gives no access to its conductor. */
    static ControlFrameQueue install(final MediaDriver.Context context) {
        try {
            final Method accessor = MediaDriver.Context.class.getDeclaredMethod("driverConductorProxy");
            accessor.setAccessible(true);
            final ControlFrameQueue queue = new ControlFrameQueue(context, accessor);
            context.senderDutyCycleTracker(queue);
            return queue;
        } catch (final NoSuchMethodException | InaccessibleObjectException ex) {
            return null;
        }
    }

    void offer(final SendingSocket target, final DirectBuffer datagram, final int length) {
        final long sequence = tail.getPlain();
        if (length <= SLOT_LENGTH && sequence - head.getAcquire() < CAPACITY) {
            final int slot = (int)sequence & CAPACITY - 1;
            slots.putBytes(slot * SLOT_LENGTH, datagram, 0, length);
            lengths[slot] = length;
            targets[slot] = target;
            tail.setRelease(sequence + 1);
        }
    }

    @Override
    public void reportMeasurement(final long durationNs) {
        final long end = tail.getAcquire();
        for (long sequence = head.getPlain(); sequence < end; sequence++) {
            final int slot = (int)sequence & CAPACITY - 1;
            final SendingSocket target = targets[slot];
            final int length = lengths[slot];
            frame.putBytes(0, slots, slot * SLOT_LENGTH, length);
            targets[slot] = null;
            head.setRelease(sequence + 1);
            deliver(target, length);
        }
    }

    private void deliver(final SendingSocket target, final int length) {
        final int type = FrameDescriptor.frameType(frame, 0);
        if (type == HeaderFlyweight.HDR_TYPE_SM && length >= StatusMessageFlyweight.HEADER_LENGTH && status.frameLength() == length) {
            target.onStatusMessage(status, frame, length, target.peer(), conductor());
        } else if (type == HeaderFlyweight.HDR_TYPE_NAK && length >= NakFlyweight.HEADER_LENGTH) {
            target.onNakMessage(nak, frame, length, target.peer());
        } else if (type == HeaderFlyweight.HDR_TYPE_RTTM && length >= RttMeasurementFlyweight.HEADER_LENGTH) {
            target.onRttMeasurement(measurement, frame, length, target.peer());
        } else {
            target.receiveHook(frame, length, target.peer());
        }
    }

    /** Fetches the conductor proxy lazily, because the context has it only after the driver is launched. */
    private DriverConductorProxy conductor() {
        if (conductor == null) {
            try {
                conductor = (DriverConductorProxy)conductorAccessor.invoke(context);
            } catch (final ReflectiveOperationException ex) {
                throw new IllegalStateException(ex);
            }
        }
        return conductor;
    }
}
