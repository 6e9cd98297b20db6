package io.cairn.engine.transaction;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.WriteBatch;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.stream.IntStream;

/** Overwrites the same rows with one generation after another, each in one commit, until it is killed. */
final class LargeCommitProgram {
    static final int ROWS = 200_000;

    private LargeCommitProgram() {
    }

    static EngineContext context(final Path data) {
        return new EngineContext().dataDirectory(data).profile("small").set("state.cache.size", "4m");
    }

    static byte[] bytes(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    static WriteBatch batch(final int rows, final int generation) {
        final WriteBatch batch = new WriteBatch();
        IntStream.range(0, rows).forEach(i -> batch.put(bytes(i), bytes(generation)));
        return batch;
    }

    public static void main(final String[] args) {
        try (Cairn store = Cairn.open(context(Path.of(args[0])))) {
            for (int generation = 1; generation < 100; generation++) {
                final WriteBatch batch = batch(ROWS, generation);
                System.out.println("begin " + generation);
                store.write(batch);
                System.out.println("done " + generation);
            }
        }
    }
}
