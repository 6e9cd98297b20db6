package io.cairn.engine.pipeline.sequencer;

import io.cairn.wal.layout.RecordDescriptor;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ReservedTest {
    @Test
    void shouldNeverMissAnEntryThatIsNotApplied() {
        final Reserved reserved = new Reserved();
        final CommandNeeds needs = new CommandNeeds(null, null);
        needs.begin(RecordDescriptor.COMMAND, 0, 0, false);
        needs.pages(2);
        needs.costBytes = 100;
        for (int lastIndex = 0; lastIndex < 20; lastIndex++) {
            final int unapplied = Math.min(lastIndex, 3);
            reserved.update(lastIndex - unapplied, lastIndex);
            assertTrue(reserved.bytes() >= 100L * unapplied, reserved.bytes() + " bytes at entry " + lastIndex);
            assertTrue(reserved.pages() >= 2L * unapplied, reserved.pages() + " pages at entry " + lastIndex);
            reserved.add(needs);
        }
        reserved.update(20, 20);
        assertEquals(0, reserved.bytes());
        assertEquals(0, reserved.pages());
    }
}
