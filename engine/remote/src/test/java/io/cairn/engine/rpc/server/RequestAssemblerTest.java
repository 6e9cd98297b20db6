package io.cairn.engine.rpc.server;

import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.RequestEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

import java.util.Arrays;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RequestAssemblerTest {
    private static final int PART = 128 << 10;
    private static final int LIMIT = 4 * PART;

    private final RequestAssembler assembler = new RequestAssembler();

    private static ClientMessage part(final long offset, final int totalLength) {
        final ClientMessage part = new ClientMessage().reset(ClientMessage.PART, 1);
        final byte[] bytes = new byte[PART];
        Arrays.fill(bytes, (byte)1);
        part.body.wrap(bytes);
        part.partType = ClientMessage.REQUESTS;
        part.context = offset;
        part.totalLength = totalLength;
        return part;
    }

    @Test
    void shouldRefusePartsThatLeaveAGapOrExceedALimit() {
        assertTrue(assembler.isValid(part(0, RequestEntry.alignedLength(LIMIT)), LIMIT));
        assertFalse(assembler.isValid(part(0, RequestEntry.alignedLength(LIMIT) + 1), LIMIT));
        assertFalse(assembler.isValid(part(0, PART - 1), LIMIT));
        assembler.add(part(0, LIMIT));
        assertTrue(assembler.isValid(part(PART, LIMIT), LIMIT));
        assertFalse(assembler.isValid(part(PART + 1, LIMIT), LIMIT));
        assertFalse(assembler.isValid(part(-1, LIMIT), LIMIT));
        assertFalse(assembler.isValid(part(PART, LIMIT - 1), LIMIT));
    }

    @Test
    void shouldDropAPartialRequestAtAnyOtherButAKeepAlive() {
        assembler.add(part(0, LIMIT));
        assembler.onTaken(IngressDescriptor.KEEP_ALIVE_SESSION, 0);
        assertTrue(assembler.isValid(part(PART, LIMIT), LIMIT));
        assembler.onTaken(IngressDescriptor.QUERY, 0);
        assertFalse(assembler.isValid(part(PART, LIMIT), LIMIT));
    }

    /** Released memory reads as zeros. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldKeepARequestWhileItWaitsAndThenReleaseItsMemory() {
        final long laterNs = 10 * RequestAssembler.LINGER_NS;
        assertFalse(assembler.add(part(0, 2 * PART)));
        assertTrue(assembler.add(part(PART, 2 * PART)));
        assembler.releaseIfIdle(laterNs);
        final ClientMessage again = part(PART, 2 * PART);
        assertTrue(assembler.isValid(again, LIMIT) && assembler.add(again));
        assembler.onTaken(IngressDescriptor.COMMAND, laterNs);
        assertFalse(assembler.isValid(part(PART, 2 * PART), LIMIT));
        assembler.releaseIfIdle(laterNs + 1);
        assertEquals(1, again.body.getByte(0));
        assembler.onTaken(IngressDescriptor.QUERY, 2 * laterNs);
        assembler.releaseIfIdle(2 * laterNs);
        assertEquals(0, again.body.getByte(0));
    }
}
