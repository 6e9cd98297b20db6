package io.cairn.fsm.page;

import io.cairn.fsm.census.RangeSize;
import org.agrona.BitUtil;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class SizeEstimatorTest {
    private static final int MEMORY_BYTES = 128 << 20;
    private static final int RANGES = 200;
    private static final int LARGE_PAGES = 1_000;

    private final SplittableRandom random = new SplittableRandom(7);

    enum Shape { EQUAL, MIXED, SMALL_THEN_LARGE, THINNED, OVERFLOWING }

    private int valueLength(final Shape shape, final int row, final int rows) {
        return switch (shape) {
            case EQUAL, THINNED -> 100;
            case MIXED -> (int)(20 * Math.pow(125, random.nextDouble()));
            case SMALL_THEN_LARGE -> row < rows * 0.9 ? 10 : 900;
            case OVERFLOWING -> random.nextInt(20_000);
        };
    }

    private static UnsafeBuffer key(final long row) {
        return new UnsafeBuffer(ByteBuffer.allocate(Long.BYTES).putLong(row).array());
    }

    @ParameterizedTest
    @CsvSource({"EQUAL, 4096, 200000", "EQUAL, 512, 200000", "MIXED, 4096, 80000", "SMALL_THEN_LARGE, 4096, 200000", "THINNED, 1024, 200000",
        "OVERFLOWING, 4096, 8000"})
    void shouldBeWithinAQuarterFromAtMostAHundredPages(final Shape shape, final int pageSize, final int rows) {
        final ByteBuffer memory = ByteBuffer.allocateDirect(MEMORY_BYTES + pageSize);
        try {
            final Tables tables = new Tables(new PageArena(new ExtentSource() {
                @Override
                public long allocate(final int lengthBytes) {
                    return BitUtil.align(BufferUtil.address(memory), (long)pageSize);
                }

                @Override
                public void close() {
                    // The one extent is freed by the test.
                }
            }, pageSize, MEMORY_BYTES / pageSize, MEMORY_BYTES / pageSize));
            final BTree tree = tables.create("t");
            final UnsafeBuffer value = new UnsafeBuffer(new byte[20_000]);
            final long[] bytesBefore = new long[rows + 1];
            final long[] rowsBefore = new long[rows + 1];
            for (long i = 0; i < rows; i++) {
                final int row = (int)(shape == Shape.SMALL_THEN_LARGE ? i : i * 7_919 % rows);
                final int length = valueLength(shape, row, rows);
                tree.put(key(row), 0, Long.BYTES, value, 0, length);
                bytesBefore[row + 1] = Long.BYTES + length;
                rowsBefore[row + 1] = 1;
            }
            for (int row = 0; row < rows / 2 && shape == Shape.THINNED; row++) {
                if (row % 10 != 0) {
                    tree.remove(key(row), 0, Long.BYTES);
                    bytesBefore[row + 1] = 0;
                    rowsBefore[row + 1] = 0;
                }
            }
            Arrays.parallelPrefix(bytesBefore, Long::sum);
            Arrays.parallelPrefix(rowsBefore, Long::sum);
            int large = 0;
            for (int i = 0; i < RANGES; i++) {
                final int from = random.nextInt(rows);
                final int to = i % 10 == 0 ? Math.min(rows, from + 5) : random.nextInt(from, rows + 1);
                final RangeSize size = tree.cursor().estimateSize(key(from), key(to), stored -> 0);
                final long bytes = bytesBefore[to] - bytesBefore[from];
                final long count = rowsBefore[to] - rowsBefore[from];
                final double error = i % 10 == 0 ? 0 : 0.25;
                assertTrue(size.pagesRead() <= 100, size.toString());
                if (error == 0 || bytes > LARGE_PAGES * pageSize / 2) {
                    assertEquals(bytes, size.bytes(), error * bytes, from + " to " + to);
                    assertEquals(count, size.rows(), error * count, from + " to " + to);
                    large += error == 0 ? 0 : 1;
                }
            }
            assertTrue(large > RANGES / 20, large + " large ranges");
            assertEquals(tree.size(), tree.cursor().estimateSize(new UnsafeBuffer(0, 0), new UnsafeBuffer(0, 0), stored -> 0).rows());
        } finally {
            BufferUtil.free(memory);
        }
    }
}
