package io.cairn.fsm;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.util.List;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class EmitTest {
    private static final byte[] NONE = {};

    private final LogEntry entry = new LogEntry().wrap(7, 1, 1_000, null, 0, 0);

    private Bytes details() {
        return new Bytes().wrap(entry.details().buffer(), 0, entry.details().length());
    }

    @Test
    void shouldKeepOrderAndIgnoreAnEventWithBadBounds() {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[] {1, 2, 3});
        entry.emit(NONE, NONE);
        assertThrows(IndexOutOfBoundsException.class, () -> entry.emit(bytes, 0, 1, bytes, 1, 3));
        entry.emit(bytes, 1, 2, bytes, 0, 1);
        assertEquals(List.of(new Event(7, 1_000, NONE, NONE), new Event(7, 1_000, new byte[] {2, 3}, new byte[] {1})), entry.events());
        assertEquals(Limits.EVENT_BYTES_PER_ENTRY - 2 * Limits.EVENT_OVERHEAD_BYTES - 3, entry.eventBytesLeft());
    }

    @Test
    void shouldNotMatchAPrefixThatReachesIntoTheValue() {
        final UnsafeBuffer prefix = new UnsafeBuffer(new byte[] {1, 2});
        entry.emit(new byte[] {1}, new byte[] {2});
        assertTrue(ChangeDetails.concernsEvents(details(), new Bytes().wrap(prefix, 0, 1)));
        assertFalse(ChangeDetails.concernsEvents(details(), new Bytes().wrap(prefix, 0, 2)));
    }

    @Test
    void shouldRefuseEveryEventOfAnEntryAfterOneWasTooLong() {
        assertFalse(entry.emit(NONE, new byte[Limits.EVENT_BYTES_PER_ENTRY]));
        assertFalse(entry.emit(NONE, NONE));
        assertThrows(IllegalStateException.class, entry::events);
        assertTrue(entry.wrap(8, 1, 1_000, null, 0, 0).emit(NONE, NONE));
    }

    @Test
    void shouldRejectAReceivedEventWhoseKeyExceedsIt() {
        entry.emit(new byte[1], new byte[1]);
        assertTrue(ChangeDetails.isWellFormed(details()));
        new UnsafeBuffer(entry.details().buffer()).putInt(ChangeDetails.TABLE_OFFSET, 3, LITTLE_ENDIAN);
        assertFalse(ChangeDetails.isWellFormed(details()));
    }
}
