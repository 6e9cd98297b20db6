package io.cairn.engine.net.peer;

import io.aeron.logbuffer.ControlledFragmentHandler.Action;
import io.aeron.logbuffer.Header;
import io.aeron.protocol.DataHeaderFlyweight;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

import static io.aeron.protocol.DataHeaderFlyweight.BEGIN_FLAG;
import static io.aeron.protocol.DataHeaderFlyweight.END_FLAG;
import static io.aeron.protocol.DataHeaderFlyweight.HEADER_LENGTH;
import static org.junit.jupiter.api.Assertions.assertEquals;

final class ImageAssemblersTest {
    private static final int FRAME_BYTES = 64;

    private final List<String> messages = new ArrayList<>();
    private final ImageAssemblers assemblers = new ImageAssemblers((buffer, offset, length, header) -> {
        messages.add(buffer.getStringWithoutLengthAscii(offset, length));
        return Action.CONTINUE;
    });

    @AfterEach
    void free() {
        assemblers.clear();
    }

    private void receive(final int frameNumber, final int flags, final String text) {
        final UnsafeBuffer frame = new UnsafeBuffer(new byte[FRAME_BYTES]);
        new DataHeaderFlyweight(frame).termOffset(frameNumber * FRAME_BYTES).flags((short)flags).frameLength(HEADER_LENGTH + text.length());
        frame.putStringWithoutLengthAscii(HEADER_LENGTH, text);
        assemblers.onFragment(frame, HEADER_LENGTH, text.length(), new Header(0, 16).buffer(frame));
    }

    @Test
    void shouldDropAMessageThatLacksAFragment() {
        receive(0, BEGIN_FLAG, "a");
        receive(1, END_FLAG, "b");
        receive(3, END_FLAG, "d");
        receive(4, BEGIN_FLAG, "e");
        receive(6, END_FLAG, "g");
        receive(7, BEGIN_FLAG, "h");
        receive(8, END_FLAG, "i");
        assertEquals(List.of("ab", "hi"), messages);
    }
}
