package io.cairn.engine.net.driver;

import io.aeron.driver.media.ReceiveChannelEndpoint;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.RttMeasurementFlyweight;
import io.aeron.protocol.SetupFlyweight;
import org.agrona.ErrorHandler;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/** Passes a datagram to its endpoint, with the checks that Aeron makes. Owned by the driver's receiver thread. */
final class DatagramDispatch implements RunReceiver.Handler {
    private final DataHeaderFlyweight frame = new DataHeaderFlyweight();
    private final SetupFlyweight setup = new SetupFlyweight();
    private final RttMeasurementFlyweight measurement = new RttMeasurementFlyweight();
    private final ReceiveChannelEndpoint endpoint;
    private final ErrorHandler errorHandler;

    DatagramDispatch(final ReceiveChannelEndpoint endpoint, final ErrorHandler errorHandler) {
        this.endpoint = endpoint;
        this.errorHandler = errorHandler;
    }

    @Override
    public void onDatagram(final ByteBuffer buffer, final int length, final InetSocketAddress source) {
        if (frame.byteBuffer() != buffer) {
            frame.wrap(buffer);
            setup.wrap(buffer);
            measurement.wrap(buffer);
        }
        try {
            if (endpoint.isValidFrame(frame, length)) {
                endpoint.receiveHook(frame, length, source);
                switch (frame.headerType()) {
                    case HeaderFlyweight.HDR_TYPE_DATA, HeaderFlyweight.HDR_TYPE_PAD -> endpoint.onDataPacket(frame, frame, length, source, 0);
                    case HeaderFlyweight.HDR_TYPE_SETUP -> endpoint.onSetupMessage(setup, frame, length, source, 0);
                    case HeaderFlyweight.HDR_TYPE_RTTM -> endpoint.onRttMeasurement(measurement, frame, length, source, 0);
                    default -> {
                        // The hook has handled the other types.
                    }
                }
            }
        } catch (final RuntimeException ex) {
            errorHandler.onError(ex);
        }
    }
}
