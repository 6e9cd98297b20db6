package io.cairn.snapshot.cache;

import io.cairn.memory.AnonymousExtentSource;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.SystemPages;
import org.agrona.UnsafeApi;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

class FrameMemoryTest {
    @Test
    void shouldKeepHugePagesOutOfAnExtentWhileAFrameIsReturned() throws IOException {
        assumeTrue(PosixMemory.isAvailable() && Files.exists(Path.of("/sys/kernel/mm/transparent_hugepage/enabled")), "no huge pages");
        final int pageSize = SystemPages.CURRENT.sizeBytes();
        final int extentBytes = (int)SystemPages.CURRENT.hugeSizeBytes();
        try (AnonymousExtentSource source = new AnonymousExtentSource(true)) {
            final FrameMemory memory = new FrameMemory(source, extentBytes, pageSize, true);
            final long[] frames = new long[2 * extentBytes / pageSize];
            for (int i = 0; i < frames.length; i++) {
                frames[i] = memory.take();
            }
            UnsafeApi.putLong(frames[1], 1);
            UnsafeApi.putLong(frames[2], 2);

            memory.release(new long[] {frames[3], frames[1]});
            assertEquals(0, UnsafeApi.getLong(frames[1]));
            assertEquals(2, UnsafeApi.getLong(frames[2]));
            assertFalse(mayHaveHugePages(frames[0]));
            assertTrue(mayHaveHugePages(frames[frames.length - 1]));

            assertEquals(frames[3], memory.take());
            assertFalse(mayHaveHugePages(frames[0]));
            assertEquals(frames[1], memory.take());
            assertTrue(mayHaveHugePages(frames[0]));
        }
    }

    @Test
    void shouldUseAnExtentThatWasReturnedWholeLikeANewOne() throws IOException {
        assumeTrue(PosixMemory.isAvailable() && Files.exists(Path.of("/sys/kernel/mm/transparent_hugepage/enabled")), "no huge pages");
        final int pageSize = SystemPages.CURRENT.sizeBytes();
        final int extentBytes = (int)SystemPages.CURRENT.hugeSizeBytes();
        final int perExtent = extentBytes / pageSize;
        try (AnonymousExtentSource source = new AnonymousExtentSource(true)) {
            final FrameMemory memory = new FrameMemory(source, extentBytes, pageSize, true);
            final long[] frames = LongStream.generate(memory::take).limit(3L * perExtent).sorted().toArray();
            final long highest = frames[2 * perExtent];
            assertEquals(highest, memory.startOfHighest(perExtent));

            memory.release(Arrays.copyOfRange(frames, 2 * perExtent, frames.length));

            assertEquals(frames[2 * perExtent - 5], memory.startOfHighest(5));
            assertEquals(highest, memory.take());
            assertTrue(mayHaveHugePages(highest));
            assertEquals(highest, memory.startOfHighest(1));
        }
    }

    private static boolean mayHaveHugePages(final long address) throws IOException {
        boolean isInside = false;
        for (final String line : Files.readAllLines(Path.of("/proc/self/smaps"))) {
            final List<String> words = List.of(line.split("[ -]"));
            if (line.matches("\\p{XDigit}+-\\p{XDigit}+ .*")) {
                isInside = Long.parseUnsignedLong(words.get(0), 16) <= address && address < Long.parseUnsignedLong(words.get(1), 16);
            } else if (isInside && line.startsWith("VmFlags:")) {
                return words.contains("hg");
            }
        }
        throw new AssertionError("the address is not mapped");
    }
}
