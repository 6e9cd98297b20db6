package io.cairn.snapshot.format;

import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class CheckedBlocksTest {
    private static final Path DIR = Path.of("/blocks");
    private final SimulatedStorageIo io = new SimulatedStorageIo(1);

    private StoredFile write(final String name, final int words) {
        final Path parityDir = DIR.resolve(name + ".parity");
        io.createDirectories(parityDir);
        try (StorageFile file = io.open(DIR.resolve(name), OpenMode.CREATE_NEW); ParityWriter parity = new ParityWriter(io, parityDir)) {
            final CheckedBlocksWriter writer =
                new CheckedBlocksWriter(file, parity.of(name), new UnsafeBuffer(BufferUtil.allocateDirectAligned(8192, 4096)));
            for (int i = 0; i < words; i++) {
                writer.putLong(i * 0x9E3779B97F4A7C15L);
            }
            writer.putInt(words);
            writer.finish();
            return new StoredFile(name, writer.lengthBytes(), writer.checksum());
        }
    }

    @Test
    void shouldReadWhatWasWrittenWhateverTheNumberOfBlocks() {
        for (final int words : new int[] {0, 1, 510, 511, 512, 3 * 511, 5000}) {
            final StoredFile file = write("words-" + words, words);
            final Findings findings = new Findings("s");
            try (CheckedBlocksReader reader = CheckedBlocksReader.load(io, DIR, file, findings)) {
                assertNotNull(reader, () -> findings.list().toString());
                for (int i = 0; i < words; i++) {
                    assertEquals(i * 0x9E3779B97F4A7C15L, reader.getLong(i * 8));
                }
                assertEquals(words, reader.getInt(words * 8));
                assertTrue(reader.isZeroFrom(words * 8 + 4));
            }
        }
    }

    @Test
    @Tag("full")
    void shouldNoticeEveryFlippedByteAndNameIt() {
        final StoredFile file = write("f", 600);
        for (int i = 0; i < file.lengthBytes(); i++) {
            final byte was = io.byteAt(DIR.resolve("f"), i);
            io.damage(DIR.resolve("f"), i, (byte)(was ^ 1 << i % 8));
            final Findings findings = new Findings("s");
            try (CheckedBlocksReader reader = CheckedBlocksReader.load(io, DIR, file, findings)) {
                assertNull(reader, "byte " + i);
                if (i % 4096 < 4092) {
                    assertEquals(i, findings.list().get(0).offset());
                }
            }
            io.damage(DIR.resolve("f"), i, was);
        }
    }

    @Test
    void shouldNoticeWhenTheFileIsAnotherOneOrHasAnotherLength() {
        final StoredFile a = write("a", 600);
        write("b", 601);
        io.damageBySwap(DIR.resolve("a"), DIR.resolve("b"));
        final Findings findings = new Findings("s");
        assertNull(CheckedBlocksReader.load(io, DIR, a, findings));
        assertEquals(1, findings.total());
        io.damageSize(DIR.resolve("a"), 4096);
        assertNull(CheckedBlocksReader.load(io, DIR, a, findings));
        assertEquals(2, findings.total());
        assertEquals(4096, findings.list().get(1).offset());
    }
}
