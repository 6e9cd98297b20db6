package io.cairn.snapshot.format;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.RootPages;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.TreeVerifier;
import io.cairn.memory.AnonymousExtentSource;
import net.jpountz.lz4.LZ4Factory;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class PageRecordTest {
    private static final int SIZE = PageDescriptor.PAGE_SIZE_MAX;

    private final SplittableRandom random = new SplittableRandom(1);
    private final UnsafeBuffer record = new UnsafeBuffer(ByteBuffer.allocateDirect(SIZE));
    private final UnsafeBuffer page = new UnsafeBuffer(ByteBuffer.allocateDirect(SIZE));
    private final UnsafeBuffer key = new UnsafeBuffer(new byte[Long.BYTES]);
    private Tables tables;
    private PageEncoder encoder;
    private int pageSize;

    @AfterEach
    void close() {
        tables.arena().close();
        encoder.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {256, 512, 1024, 2048, 4096, 8192, 16_384, 32_768})
    void shouldGiveTheSameTreeWhenEveryPageIsReplacedByItsDecodedRecord(final int size) {
        open(size, 3);
        for (int i = 0; i < 300; i++) {
            final int number = random.nextInt(200);
            put(number, value(random.nextInt(i % 10 == 0 ? 3 * size : size / 4), number < 100));
            remove(random.nextInt(800));
        }
        final long digest = digest();
        final Set<Integer> encodings = new HashSet<>();

        for (final int pageId : livePages()) {
            final int entry = encode(pageId);
            encodings.add(PageRecord.encoding(entry));
            // A page miss decodes in place, a restore from a buffer.
            page.setMemory(0, size, (byte)-1);
            page.putBytes(0, record, 0, PageRecord.length(entry));
            assertTrue(read(pageId, entry, page.addressOffset(), page.addressOffset()));
            UnsafeApi.setMemory(tables.arena().address(pageId), size, (byte)-1);
            assertTrue(read(pageId, entry, record.addressOffset(), tables.arena().address(pageId)));
            assertArrayEquals(bytes(page.addressOffset(), size), bytes(tables.arena().address(pageId), size));
            assertFalse(read(pageId + 1, entry, record.addressOffset(), page.addressOffset()), "the record of another page");
        }

        assertEquals(Set.of(PageRecord.RAW, PageRecord.PACKED, PageRecord.LZ4), encodings);
        assertEquals(digest, digest());
        TreeVerifier.verify(tables.arena(), tables.newest());
    }

    @Test
    void shouldStorePagesAsTheyAreBeforeFormatThree() {
        open(4096, 2);
        put(1, value(100, true));
        remove(1);
        for (final int pageId : livePages()) {
            assertEquals(PageRecord.entry(PageRecord.RAW, 4096), encode(pageId));
            assertArrayEquals(bytes(tables.arena().address(pageId), 4096), bytes(record.addressOffset(), 4096));
        }
    }

    /** Format 2 shows that the search finds them. */
    @ParameterizedTest
    @CsvSource({"2, 100", "3, 100", "2, 3500", "3, 3500"})
    void shouldStoreNoBytesOfDeletedValuesFromFormatThreeOn(final int format, final int length) {
        open(4096, format);
        final List<String> deleted = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            final byte[] value = value(length, false);
            put(i, value);
            if (i % 2 == 0) {
                deleted.add(new String(value, length - 32, 16, StandardCharsets.ISO_8859_1));
            }
        }
        for (int i = 0; i < 100; i += 2) {
            remove(i);
            if (i % 4 == 0) {
                put(i, value(length - 64, false));
            }
        }

        final StringBuilder stored = new StringBuilder();
        for (final int pageId : livePages()) {
            assertTrue(read(pageId, encode(pageId), record.addressOffset(), page.addressOffset()));
            stored.append(new String(bytes(page.addressOffset(), pageSize), StandardCharsets.ISO_8859_1));
        }

        assertEquals(format == 2, deleted.stream().anyMatch(value -> stored.indexOf(value) >= 0));
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 350, 900})
    void shouldStoreIncompressibleEntriesInLittleMoreThanTheirBytes(final int length) {
        open(4096, 3);
        for (int i = 0; i < 1_500; i++) {
            put(random.nextInt(500) * 0x9E37_79B9_7F4A_7C15L, value(length - random.nextInt(20), false));
        }
        final int[] pages = livePages();
        final long usedBytes = tables.table("$t").size() * (length - 9L + PageDescriptor.SLOT_LENGTH) +
            (long)pages.length * (PageDescriptor.HEADER_LENGTH + PageDescriptor.SLOT_LENGTH);

        final long storedBytes = Arrays.stream(pages).map(pageId -> PageRecord.length(encode(pageId))).sum();

        assertTrue(storedBytes <= usedBytes * 1.05, storedBytes + " for " + usedBytes);
        assertTrue(usedBytes * 1.2 < pages.length * 4096L, "the pages have free bytes to leave out");
    }

    @Test
    void shouldCompressAgainSoonAfterManyIncompressiblePages() {
        open(4096, 3);
        for (int run = 1; run <= 50; run++) {
            for (int i = 0; i < run; i++) {
                assertEquals(PageRecord.RAW, encodeContent(false));
            }
            int missed = 0;
            while (missed < 100 && encodeContent(true) != PageRecord.LZ4) {
                missed++;
            }
            assertTrue(missed < (run < 16 ? 1 : 16), missed + " pages missed after " + run);
            assertEquals(PageRecord.LZ4, encodeContent(true));
        }
    }

    @Test
    void shouldReadWhatTheOtherImplementationOfLz4Wrote() {
        open(4096, 3);
        for (int i = 0; i < 300; i++) {
            put(i, value(random.nextInt(i % 10 == 0 ? 10_000 : 400), true));
        }
        final LZ4Factory inJava = LZ4Factory.safeInstance();
        for (final int pageId : livePages()) {
            final int entry = encode(pageId);
            final byte[] expected = bytes(encoder.pageAddress(), pageSize);
            if (PageRecord.encoding(entry) == PageRecord.LZ4) {
                final int length = PageRecord.length(entry);
                assertEquals(pageSize, inJava.safeDecompressor().decompress(record.byteBuffer(), 0, length, page.byteBuffer(), 0, pageSize));
                assertArrayEquals(expected, bytes(page.addressOffset(), pageSize));
            } else {
                assertTrue(PageRecord.length(entry) < 400, "only a nearly empty page is not compressed");
            }

            final byte[] compressed = inJava.fastCompressor().compress(expected);
            record.putBytes(0, compressed);
            assertTrue(read(pageId, PageRecord.entry(PageRecord.LZ4, compressed.length), record.addressOffset(), page.addressOffset()));
            assertArrayEquals(expected, bytes(page.addressOffset(), pageSize));
        }
    }

    private void open(final int size, final int format) {
        pageSize = size;
        tables = new Tables(new PageArena(new AnonymousExtentSource(false), size, 64, 1 << 12));
        tables.create("$t");
        encoder = new PageEncoder(size, format);
    }

    private byte[] value(final int length, final boolean isCompressible) {
        final byte[] value = new byte[length];
        random.nextBytes(value);
        for (int i = 5; isCompressible && i < length; i++) {
            value[i] = value[i - 5];
        }
        return value;
    }

    private void put(final long number, final byte[] value) {
        key.putLong(0, number, ByteOrder.BIG_ENDIAN);
        tables.table("$t").put(key, 0, Long.BYTES, new UnsafeBuffer(value), 0, value.length);
    }

    private void remove(final long number) {
        key.putLong(0, number, ByteOrder.BIG_ENDIAN);
        tables.table("$t").remove(key, 0, Long.BYTES);
    }

    private int[] livePages() {
        tables.freeze();
        try (Pin pin = tables.pinNewest()) {
            return IntStream.range(0, pin.root().pageCount()).filter(new RootPages(pin)::isAlive).toArray();
        }
    }

    private long digest() {
        tables.freeze();
        try (Pin pin = tables.pinNewest()) {
            return StateDigest.of(tables.view(pin), 0, true);
        }
    }

    private int encode(final int pageId) {
        UnsafeApi.copyMemory(tables.arena().address(pageId), encoder.pageAddress(), pageSize);
        final int entry = encoder.encode(record.addressOffset());
        assertTrue(PageRecord.isValid(entry, pageSize));
        return entry;
    }

    /** @return the encoding of a page that has no unused bytes. */
    private int encodeContent(final boolean isCompressible) {
        final byte[] content = value(pageSize, isCompressible);
        Arrays.fill(content, 8, 16, (byte)-1);
        new UnsafeBuffer(encoder.pageAddress(), pageSize).putBytes(0, content);
        return PageRecord.encoding(encoder.encode(record.addressOffset()));
    }

    private boolean read(final int pageId, final int entry, final long from, final long to) {
        return PageDecoder.read(pageId, PageRecord.location(4096, entry), Checksums.of(from, PageRecord.length(entry)), from, to, pageSize, null);
    }

    private static byte[] bytes(final long address, final int length) {
        final byte[] bytes = new byte[length];
        new UnsafeBuffer(address, length).getBytes(0, bytes);
        return bytes;
    }
}
