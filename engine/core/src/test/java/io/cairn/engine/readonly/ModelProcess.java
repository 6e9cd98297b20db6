package io.cairn.engine.readonly;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import org.agrona.CloseHelper;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/** The writer and the readers of {@link ReadersModelTest}, each a process that reports in lines, and the writes that all of them know. */
final class ModelProcess {
    /** In each cycle of steps, the puts fill the disk and the deletes then make room again. */
    static final int CYCLE_STEPS = 3_000;
    private static final int PUT_STEPS = 2_700;
    private static final int KEYS = 40_000;

    private ModelProcess() {
    }

    /** Returns the values that a step puts, by key. A null value stands for a delete. */
    static Map<Integer, byte[]> changes(final long step) {
        final SplittableRandom random = new SplittableRandom(step);
        final boolean isPut = step % CYCLE_STEPS < PUT_STEPS;
        final Map<Integer, byte[]> changes = new TreeMap<>();
        for (int i = isPut ? 8 : 48; i > 0; i--) {
            final byte[] value = new byte[random.nextInt(16) == 0 ? 9_000 : random.nextInt(1_000)];
            random.nextBytes(value);
            changes.put(random.nextInt(KEYS), isPut ? value : null);
        }
        return changes;
    }

    static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** The digest of a state is the sum of these. */
    static long hash(final byte[] key, final byte[] value) {
        final CRC32C crc = new CRC32C();
        crc.update(key);
        crc.update(value);
        return new SplittableRandom(crc.getValue() << Integer.SIZE | Arrays.hashCode(key) & 0xFFFF_FFFFL).nextLong();
    }

    static long digest(final KeyValueStore store) {
        final long[] sum = new long[1];
        try (RowIterator rows = store.iterate(KeyRange.all())) {
            rows.forEachRemaining(row -> sum[0] += hash(row.key(), row.value()));
        }
        return sum[0];
    }

    /** @param arguments the directory, and for a writer its durability and first step. */
    public static void main(final String[] arguments) throws IOException {
        final EngineContext context = new EngineContext().dataDirectory(Path.of(arguments[0])).profile("small").set("state.page.size", "4k");
        if (arguments.length == 1) {
            read(Path.of(arguments[0]));
        } else {
            write(context.set("durability", arguments[1]), Long.parseLong(arguments[2]));
        }
    }

    /** Writes until it is killed, or nobody reads its reports. It keeps no log for readers. */
    private static void write(final EngineContext context, final long firstStep) {
        context.set("disk.max", "28m").set("wal.segment.size", "256k").set("wal.record.max", "100k").set("snapshot.trigger.bytes", "512k")
            .set("log.trailing.entries", "0").set("log.trailing.bytes", "0");
        try (Cairn cairn = Cairn.open(context)) {
            System.out.println("started " + digest(cairn) + " " + cairn.engine().appliedIndex());
            for (long step = firstStep; !System.out.checkError(); step++) {
                final WriteBatch batch = new WriteBatch();
                changes(step).forEach((key, value) -> {
                    if (value == null) {
                        batch.delete(key(key));
                    } else {
                        batch.put(key(key), value);
                    }
                });
                try {
                    System.out.println("acknowledged " + step + " " + cairn.write(batch).index());
                } catch (final KeyValueException refusal) {
                    if (refusal.status() != ReplyStatus.NO_SPACE) {
                        throw refusal;
                    }
                    System.out.println("refused " + step);
                }
                if (step % 400 == 0) {
                    cairn.engine().compact();
                }
            }
        }
    }

    /** Reports all rows for each line of input: "open" in a new store, and "again" in the one that is open. The rows outgrow its cache. */
    private static void read(final Path dir) throws IOException {
        final BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        KeyValueStore store = null;
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            try {
                if ("open".equals(line) || store == null) {
                    CloseHelper.close(store);
                    store = null;
                    store = Cairn.openReadOnly(new EngineContext().dataDirectory(dir).set("state.page.size", "4k").set("state.cache.size", "8m"));
                }
                System.out.println("rows " + digest(store) + " " + store.sync());
            } catch (final RuntimeException failure) {
                System.out.println("error " + failure);
            }
        }
    }
}
