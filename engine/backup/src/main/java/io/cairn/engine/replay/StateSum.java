package io.cairn.engine.replay;

import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.ReadViews;
import io.cairn.fsm.SnapshotSink;
import io.cairn.fsm.StateDigest;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.state.ContentHash;
import io.cairn.wal.io.disk.FileTrees;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Computes a digest of any state machine's state. Tables are hashed by content: with {@link StateDigest} for the key-value machine, so that the
 * result matches a running node's, and byte by byte for other machines. State outside the tables is hashed from the files that the machine's snapshot
 * writes, so the machine must serialize equal states to equal bytes.
 *
 * <p>Use it from one thread, between entries.
 */
public final class StateSum {
    private final boolean isKeyValueForm;

    /**
     * Creates a digester.
     *
     * @param isKeyValueForm true if the tables store values in the key-value machine's format.
     */
    public StateSum(final boolean isKeyValueForm) {
        this.isKeyValueForm = isKeyValueForm;
    }

    /**
     * Freezes the state and returns its digest.
     *
     * @param index the index of the last applied entry.
     * @param timestampMs the log time of that entry.
     * @hidden
     */
    public long of(final ReadViews views, final StateMachine machine, final long index, final long timestampMs) {
        views.freeze(index, timestampMs);
        final long tables;
        try (ReadView view = views.open()) {
            tables = isKeyValueForm ? StateDigest.of(view, false) : StateDigest.ofBytes(view);
        }
        return machine instanceof KeyValueStateMachine ? tables : tables + ofFiles(machine);
    }

    /** Returns the digest of the state that a machine keeps outside the tables; 0 if there is none. Call between entries. */
    public static long ofFiles(final StateMachine machine) {
        try (MachineSnapshot snapshot = machine.snapshot()) {
            return snapshot.inTables() ? 0 : filesOf(snapshot);
        }
    }

    private static long filesOf(final MachineSnapshot snapshot) {
        try (Sink sink = new Sink()) {
            snapshot.writeTo(sink);
            return sink.sum();
        }
    }

    /** Hashes each file of a machine's snapshot and adds up the hashes, so that the order of the files does not matter. */
    private static final class Sink implements SnapshotSink, AutoCloseable {
        private final ContentHash hash = new ContentHash();
        private Path scratch;
        private boolean isBegun;
        private long sum;

        @Override
        public void begin(final String name) {
            endFile();
            final byte[] bytes = name.getBytes(UTF_8);
            hash.reset();
            hash.add(new UnsafeBuffer(bytes), 0, bytes.length);
            hash.endField();
            isBegun = true;
        }

        private void endFile() {
            if (isBegun) {
                hash.endField();
                sum += hash.value();
                isBegun = false;
            }
        }

        @Override
        public void write(final DirectBuffer source, final int offset, final int length) {
            hash.add(source, offset, length);
        }

        @Override
        public String scratchDirectory() {
            if (scratch == null) {
                try {
                    scratch = Files.createTempDirectory("cairn-replay");
                } catch (final IOException ex) {
                    throw new UncheckedIOException(ex);
                }
            }
            return scratch.toString();
        }

        @Override
        public void adopt(final String scratchPath, final String name) {
            begin(name);
            final byte[] bytes = new byte[1 << 16];
            final UnsafeBuffer buffer = new UnsafeBuffer(bytes);
            try (InputStream in = Files.newInputStream(scratch.resolve(scratchPath))) {
                for (int length = in.read(bytes); length >= 0; length = in.read(bytes)) {
                    write(buffer, 0, length);
                }
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        private long sum() {
            endFile();
            return sum;
        }

        @Override
        public void close() {
            try {
                if (scratch != null) {
                    FileTrees.delete(scratch);
                }
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }
    }
}
