package io.cairn.wal.io.disk;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class FailedReadTest {
    @Test
    void shouldReadAnyRangeOfTheOpenFileWhenAnotherHasTakenItsName(@TempDir final Path dir) throws IOException {
        final byte[] bytes = new byte[10_000];
        new SplittableRandom(1).nextBytes(bytes);
        final Path path = Files.write(dir.resolve("file"), bytes);
        try (FileChannel channel = FileChannel.open(path)) {
            Files.delete(path);
            Files.write(path, new byte[bytes.length]);
            for (final int position : new int[] {0, 1, 4095, 4096, 9999, 10_000}) {
                for (final int length : new int[] {1, 4096, 4097, 20_000}) {
                    final int expected = Math.min(length, bytes.length - position);
                    final ByteBuffer read = ByteBuffer.allocate(length);
                    assertEquals(expected == 0 ? -1 : expected, FailedRead.repeat(new CachedChannel(channel), false, read, position));
                    assertEquals(ByteBuffer.wrap(bytes, position, expected), read.flip());
                }
            }
        }
    }
}
