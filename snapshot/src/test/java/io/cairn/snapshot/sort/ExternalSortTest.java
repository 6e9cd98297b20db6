package io.cairn.snapshot.sort;

import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(120)
final class ExternalSortTest {
    private static final int MIB = 1 << 20;
    private static final Comparator<Row> BY_KEY = Comparator.comparingInt(Row::table).thenComparing(Row::key, Arrays::compareUnsigned);

    @TempDir
    Path dir;

    private final List<Row> added = new ArrayList<>();
    private final List<Row> received = new ArrayList<>();
    private final Account account = new Account();

    private record Row(int table, byte[] key, byte[] value, long tag) {
    }

    private final class Account implements SpillSpace {
        long limitBytes = Long.MAX_VALUE;
        volatile long heldBytes;
        volatile long peakBytes;

        @Override
        public Path directory() {
            return dir;
        }

        @Override
        public void reserve(final Path file, final long bytes) {
            if (heldBytes + bytes > limitBytes) {
                throw new StorageException(StorageException.Kind.NO_SPACE, file, "full");
            }
            heldBytes += bytes;
            peakBytes = Math.max(peakBytes, heldBytes);
        }

        @Override
        public void release(final long bytes) {
            heldBytes -= bytes;
        }
    }

    private void receive(final RowBuffer rows) {
        for (int i = 0; i < rows.count(); i++) {
            received.add(new Row(rows.tableId(i), rows.key(i), rows.value(i), rows.tag(i)));
        }
    }

    private void add(final ExternalSort sort, final int table, final byte[] key, final byte[] value) {
        sort.add(table, key, value, added.size());
        added.add(new Row(table, key, value, added.size()));
    }

    /** Keys that repeat, extend each other, end in zeros and share long prefixes, and values that span blocks or exceed a buffer. */
    private void addRandom(final ExternalSort sort, final long seed, final long bytes) {
        final SplittableRandom random = new SplittableRandom(seed);
        final byte[] alphabet = {0, 1, 127, -128, -1};
        for (long total = 0; total < bytes;) {
            final byte[] key = new byte[random.nextInt(500) == 0 ? ExternalSort.KEY_BYTES_MAX - random.nextInt(3) : random.nextInt(11)];
            for (int i = Math.max(0, key.length - 6); i < key.length; i++) {
                key[i] = alphabet[random.nextInt(alphabet.length)];
            }
            final byte[] value = new byte[random.nextInt(random.nextInt(4_000) == 0 ? 500_000 : 300)];
            random.nextBytes(value);
            add(sort, random.nextInt(3) * 200, key, value);
            total += key.length + value.length;
        }
    }

    /** Checks that the sink got each row once and equal keys in their order, and returns the number of ascending sequences. */
    private int verify() {
        int sequences = 1;
        for (int i = 1; i < received.size(); i++) {
            sequences += BY_KEY.compare(received.get(i - 1), received.get(i)) > 0 ? 1 : 0;
        }
        added.sort(BY_KEY);
        received.sort(BY_KEY);
        assertEquals(added.stream().map(Row::tag).toList(), received.stream().map(Row::tag).toList());
        for (int i = 0; i < added.size(); i++) {
            assertEquals(0, BY_KEY.compare(added.get(i), received.get(i)));
            assertArrayEquals(added.get(i).value(), received.get(i).value());
        }
        assertEquals(0, account.heldBytes);
        assertEquals(0, dir.toFile().list().length);
        return sequences;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 200_000, 3 * MIB})
    void shouldEqualAStableSort(final int bytes) {
        try (ExternalSort sort = new ExternalSort(3 * MIB, account, this::receive, true)) {
            addRandom(sort, bytes, bytes);
            sort.flush(() -> { });
            assertEquals(1, verify());
            assertEquals(bytes > MIB, account.peakBytes > 0);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void shouldMergeEarlyWithoutMemoryForAnotherRun(final boolean hasThreads) {
        try (ExternalSort sort = new ExternalSort(MIB, account, this::receive, hasThreads)) {
            addRandom(sort, 1, 5 * MIB);
            sort.flush(() -> { });
            addRandom(sort, 2, MIB);
            sort.flush(() -> { });
            assertTrue(verify() > 2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3 * MIB / 2})
    @Tag("full")
    void shouldMergeEarlyWithoutDiskForAnotherRun(final int limitBytes) {
        account.limitBytes = limitBytes;
        try (ExternalSort sort = new ExternalSort(3 * MIB, account, this::receive, true)) {
            addRandom(sort, 3, 6 * MIB);
            sort.flush(() -> { });
            assertTrue(verify() > 1);
        }
    }

    @Test
    void shouldSpillNothingUntilATableIsOutOfOrder() {
        try (ExternalSort sort = new ExternalSort(MIB, account, this::receive, false)) {
            for (int i = 0; i < 8_000; i++) {
                add(sort, 2 - i % 3, ByteBuffer.allocate(Integer.BYTES).putInt(i / 6).array(), new byte[100]);
            }
            assertEquals(0, account.peakBytes);
            assertTrue(received.size() > 4_000);
            // These ascend too, but a run already holds older values of their keys.
            for (int i = 0; i < 9_000; i++) {
                add(sort, 0, ByteBuffer.allocate(Integer.BYTES).putInt(i == 0 ? 8_999 : i).array(), new byte[100]);
            }
            sort.flush(() -> { });
            assertTrue(account.peakBytes > 0);
            verify();
        }
    }

    @Test
    @Tag("full")
    void shouldShrinkTheSpillFileDuringTheMerge() {
        final List<Long> held = new ArrayList<>();
        try (ExternalSort sort = new ExternalSort(24 * MIB, account, rows -> held.add(account.heldBytes), false)) {
            final SplittableRandom random = new SplittableRandom(4);
            final byte[] value = new byte[4_000];
            for (int i = 0; i < 6_000; i++) {
                random.nextBytes(value);
                sort.add(0, Arrays.copyOf(value, 8), value, 0);
            }
            sort.flush(() -> { });
        }
        assertTrue(held.get(held.size() / 2) < account.peakBytes * 2 / 3, held::toString);
    }

    @Test
    void shouldPassNoRowAfterTheSinkHasFailed() {
        final IllegalStateException refusal = new IllegalStateException("refused");
        final List<RowBuffer> calls = new ArrayList<>();
        try (ExternalSort sort = new ExternalSort(3 * MIB, account, rows -> {
            calls.add(rows);
            throw refusal;
        }, true)) {
            addRandom(sort, 5, 2 * MIB);
            assertSame(refusal, assertThrows(IllegalStateException.class, () -> sort.flush(() -> { })));
            assertEquals(0, account.heldBytes);
        }
        assertEquals(1, calls.size());
    }
}
