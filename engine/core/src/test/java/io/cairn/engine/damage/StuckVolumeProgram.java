package io.cairn.engine.damage;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Opens a store on each of the volumes {@code a} and {@code b}, freezes each in turn, and at last fills one. The other store must go on. If the JVM
 * stops instead, this never ends. The arguments are durability levels.
 */
final class StuckVolumeProgram {
    static final String DONE = "done";

    private static final int PUTS = 2_000;
    private static final int VALUE_LENGTH = 500;

    private StuckVolumeProgram() {
    }

    public static void main(final String[] levels) throws IOException {
        for (final String level : levels) {
            try (Cairn earlier = open("a", level)) {
                putAndGet(earlier);
                try (Cairn later = open("b", level)) {
                    freeze("a", earlier, later);
                    freeze("b", later, earlier);
                    if (level.equals(levels[levels.length - 1])) {
                        fill("a", earlier, later);
                    }
                }
            }
        }
        System.out.println(DONE);
    }

    private static Cairn open(final String volume, final String level) {
        return Cairn.open(new EngineContext().dataDirectory(Path.of(volume, level)).set("durability", level));
    }

    private static void freeze(final String volume, final Cairn stuck, final Cairn sound) throws IOException {
        final AtomicBoolean isThawed = new AtomicBoolean();
        run("fsfreeze", "-f", volume);
        final CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            stuck.put(new byte[1], new byte[1]);
            check(isThawed.get(), "a put has reached a frozen volume");
        }, task -> new Thread(task).start());
        for (int i = 0; i < 2; i++) {
            putAndGet(sound);
            System.gc();
        }
        isThawed.set(true);
        run("fsfreeze", "-u", volume);
        writer.join();
        putAndGet(stuck);
    }

    private static void fill(final String volume, final Cairn full, final Cairn sound) throws IOException {
        final Path filler = Path.of(volume, "filler");
        run("fallocate", "-l", Long.toString(Files.getFileStore(Path.of(volume)).getUsableSpace() - (64 << 10)), filler.toString());
        try {
            while (true) {
                putAndGet(full);
            }
        } catch (final RuntimeException refusal) {
            check(refusal.getMessage().contains("NO_SPACE"), refusal.toString());
        }
        putAndGet(sound);
        Files.delete(filler);
    }

    private static void putAndGet(final Cairn store) {
        final long stamp = System.nanoTime();
        final byte[] value = ByteBuffer.allocate(VALUE_LENGTH).putLong(stamp).array();
        for (int i = 0; i < PUTS; i++) {
            final byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(i).array();
            store.put(key, value);
            check(ByteBuffer.wrap(store.get(key)).getLong() == stamp, "a get has missed a put");
        }
    }

    private static void run(final String... command) throws IOException {
        final Process child = new ProcessBuilder(command).redirectErrorStream(true).start();
        final String output = new String(child.getInputStream().readAllBytes());
        check(child.onExit().join().exitValue() == 0, List.of(command) + ": " + output);
    }

    private static void check(final boolean isTrue, final String problem) {
        if (!isTrue) {
            throw new AssertionError(problem);
        }
    }
}
