package io.cairn.engine.embedded.live;

import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.MachineFixture;
import io.cairn.fsm.Reply;
import io.cairn.fsm.page.OptimisticTree;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.util.concurrent.atomic.LongAdder;

import static io.cairn.fsm.KeyValueCommands.DEFAULT_TABLE;
import static org.junit.jupiter.api.Assertions.assertEquals;

final class LiveReaderTest {
    private static final long TTL_MS = 10;

    @Test
    void shouldNotCopyAValueThatHasExpiredButIsNotEvicted() {
        final byte[] key = {7};
        final UnsafeBuffer command = MachineFixture.buffer(256);
        final UnsafeBuffer target = new UnsafeBuffer(new byte[1]);
        final UnsafeBuffer part = new UnsafeBuffer(key);
        try (MachineFixture state = new MachineFixture(512, 256)) {
            state.views().share(state.index(), state.timestampMs());
            final LiveReader reader = new LiveReader(state.views()::live, false, 256, new LongAdder());
            final int length = new KeyValueCommands().encodePut(command, 0, DEFAULT_TABLE, part, 0, 1, part, 0, 1, TTL_MS);
            state.apply(command, 0, length, new Reply().wrap(MachineFixture.buffer(256), 0, 256));

            // Log time moves on without an entry, which would evict the key.
            state.views().publish(state.index(), state.timestampMs() + TTL_MS - 1);
            assertEquals(1, reader.copy(DEFAULT_TABLE, key, 1, target, 0, 1));
            state.views().publish(state.index() + 1, state.timestampMs() + TTL_MS);
            assertEquals(OptimisticTree.ABSENT, reader.copy(DEFAULT_TABLE, key, 1, target, 0, 1));
        }
    }
}
