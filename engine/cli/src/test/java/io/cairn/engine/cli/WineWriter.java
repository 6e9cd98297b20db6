package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * For .ci/wine. {@code write DURABILITY} puts rows until it is killed, into the directory of that name. Segments and the cache are small, so that
 * files are renamed and deleted while they are in use. {@code check DURABILITY DIRECTORY COUNT} reads the acknowledged rows.
 */
public final class WineWriter {
    private static final int REPORT_ROWS = 500;

    private WineWriter() {
    }

    public static void main(final String[] args) {
        final boolean isWriter = "write".equals(args[0]);
        final EngineContext context = new EngineContext().dataDirectory(Path.of(args[isWriter ? 1 : 2])).profile("small").set("durability", args[1])
            .set("wal.segment.size", "256k").set("wal.record.max", "64k").set("log.trailing.bytes", "0").set("log.trailing.entries", "0")
            .set("snapshot.trigger.entries", "700").set("state.cache.size", "1m");
        try (Cairn cairn = Cairn.open(context)) {
            for (int row = 0; isWriter || row < Integer.parseInt(args[3]); row++) {
                final byte[] key = ("key-" + row * 0x9E3779B1).getBytes(StandardCharsets.UTF_8);
                final byte[] value = (row + " ").repeat(100).getBytes(StandardCharsets.UTF_8);
                if (isWriter) {
                    cairn.put(key, value);
                } else if (!Arrays.equals(value, cairn.get(key))) {
                    throw new IllegalStateException("row " + row + " is lost");
                }
                if (isWriter && (row + 1) % REPORT_ROWS == 0) {
                    System.out.println("acknowledged " + (row + 1) + ".");
                }
            }
        }
        System.out.println("whole");
    }
}
