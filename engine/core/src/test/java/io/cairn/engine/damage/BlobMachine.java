package io.cairn.engine.damage;

import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.SnapshotSink;
import io.cairn.fsm.SnapshotSource;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

/** A machine whose state is one fixed file. A restore fails unless both ways of reading it give every byte. */
final class BlobMachine implements StateMachine {
    private static final String NAME = "blob";

    private final byte[] blob = new byte[1_200_000];
    private final Runnable onRestored;

    BlobMachine(final Runnable onRestored) {
        this.onRestored = onRestored;
        new SplittableRandom(1).nextBytes(blob);
    }

    @Override
    public void restore(final SnapshotSource source) {
        if (source.names().isEmpty()) {
            return;
        }
        final byte[] read = new byte[blob.length];
        source.read(NAME, 0, new UnsafeBuffer(read), 0, read.length);
        assertArrayEquals(blob, read);
        assertArrayEquals(blob, assertDoesNotThrow(() -> Files.readAllBytes(Path.of(source.path(NAME)))));
        onRestored.run();
    }

    @Override
    public MachineSnapshot snapshot() {
        return new MachineSnapshot() {
            @Override
            public boolean inTables() {
                return false;
            }

            @Override
            public void writeTo(final SnapshotSink sink) {
                sink.begin(NAME);
                sink.write(new UnsafeBuffer(blob), 0, blob.length);
            }

            @Override
            public void close() {
            }
        };
    }

    @Override
    public void open(final StateMachineContext context) {
    }

    @Override
    public void apply(final LogEntry entry, final Reply reply) {
    }

    @Override
    public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
    }

    @Override
    public int validate(final DirectBuffer command, final int offset, final int length) {
        return 0;
    }
}
