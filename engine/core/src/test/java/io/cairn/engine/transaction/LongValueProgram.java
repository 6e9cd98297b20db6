package io.cairn.engine.transaction;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;

/** Puts and gets a value of 60 MB in a process with little memory, and prints the outcome. Its arguments are a directory and a threading mode. */
final class LongValueProgram {
    private static final byte[] KEY = {1};

    private LongValueProgram() {
    }

    static byte[] value(final int length) {
        final byte[] value = new byte[length];
        new SplittableRandom(length).nextBytes(value);
        return value;
    }

    public static void main(final String[] args) {
        final byte[] value = value(60_000_000);
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(Path.of(args[0])).set("threading.mode", args[1]).set("durability", "os"))) {
            final long index = store.put(KEY, KEY);
            try {
                store.put(KEY, value);
                store.putAsync(KEY, value).join();
                System.out.println("outcome: " + (Arrays.equals(value, store.get(KEY)) ? "stored" : "wrong"));
            } catch (final KeyValueException ex) {
                final boolean isUnchanged = Arrays.equals(KEY, store.get(KEY)) && store.put(KEY, KEY) == index + 1;
                System.out.println("outcome: " + (ex.status() == ReplyStatus.TOO_LARGE && isUnchanged ? "refused" : ex));
            }
        }
    }
}
