package io.cairn.engine.embedded.call;

import io.cairn.engine.pipeline.local.LocalWrites;
import org.junit.jupiter.api.Test;

import java.util.stream.Stream;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

final class WriteSlotsTest {
    private final WriteSlots slots = new WriteSlots(1024);
    private final LocalWrites writes = new LocalWrites();

    @Test
    void shouldReuseASlotWhenAllOthersAreHeld() {
        assertEquals(2_000, Stream.generate(slots::take).limit(2_000).distinct().count());
        final WriteSlots.Slot own = slots.take();
        own.close();
        assertSame(own, slots.take());
    }

    /** The next command would overwrite the abandoned one, and be logged twice. */
    @Test
    void shouldReuseASlotOnlyIfTheEngineHasFinishedItsWrite() {
        final WriteSlots.Slot slot = slots.take();
        slot.encoder.put(0, new byte[1], new byte[1], NO_EXPIRY);
        writes.accept(slot.prepare());
        writes.refuseAsClosed(slot.write);
        slot.close();
        assertSame(slot, slots.take());

        slot.encoder.put(0, new byte[1], new byte[1], NO_EXPIRY);
        writes.accept(slot.prepare());
        slot.close();
        assertNotSame(slot, slots.take());
    }
}
