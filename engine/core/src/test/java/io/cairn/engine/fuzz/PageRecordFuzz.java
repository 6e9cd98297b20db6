package io.cairn.engine.fuzz;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.RootPages;
import io.cairn.fsm.page.Tables;
import io.cairn.memory.AnonymousExtentSource;
import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageEncoder;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageRecord;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * Page records whose checksum matches. The first byte chooses the page size and the encoding, and the rest is the record. Nothing outside the page
 * is written, nothing around the record or in the page before changes the result, and whatever is decoded survives being encoded again.
 */
public final class PageRecordFuzz implements FuzzTarget {
    private static final int[] PAGE_SIZES = {256, 512, 4096, PageDescriptor.PAGE_SIZE_MAX};
    private static final int ENCODINGS = 4;
    private static final int GUARD_LENGTH = 256;
    private static final int PAGE_ID_OFFSET = 8;

    private final Guarded guarded = new Guarded();
    private final UnsafeBuffer target = new UnsafeBuffer(ByteBuffer.allocateDirect(PageDescriptor.PAGE_SIZE_MAX + 2 * GUARD_LENGTH));
    private final long page = target.addressOffset() + GUARD_LENGTH;
    private final List<PageEncoder> encoders = Arrays.stream(PAGE_SIZES).mapToObj(size -> new PageEncoder(size, 3)).toList();

    /** Blank. */
    public PageRecordFuzz() {
    }

    @Override
    public List<byte[]> seeds() {
        final List<byte[]> seeds = new ArrayList<>();
        final SplittableRandom random = new SplittableRandom(1);
        for (int size = 0; size < PAGE_SIZES.length; size++) {
            try (PageArena arena = new PageArena(new AnonymousExtentSource(false), PAGE_SIZES[size], 64, 64)) {
                final Tables tables = new Tables(arena);
                fill(tables.create("$text"), PAGE_SIZES[size], null);
                fill(tables.create("$random"), PAGE_SIZES[size], random);
                tables.freeze();
                try (Pin pin = tables.pinNewest()) {
                    for (final int pageId : IntStream.range(0, pin.root().pageCount()).filter(new RootPages(pin)::isAlive).toArray()) {
                        UnsafeApi.copyMemory(arena.address(pageId), encoders.get(size).pageAddress(), PAGE_SIZES[size]);
                        seeds.add(encode(size));
                    }
                }
            }
        }
        // A page of the largest size that does not compress would only slow the mutations down.
        seeds.removeIf(seed -> seed.length > 1 + 4096);
        return seeds;
    }

    private static void fill(final BTree tree, final int pageSize, final SplittableRandom random) {
        for (int i = 0; i < 8; i++) {
            final UnsafeBuffer key = new UnsafeBuffer(("order-" + i).getBytes(StandardCharsets.US_ASCII));
            final byte[] value = "{\"item\":7}".repeat(i == 5 ? pageSize / 9 : 2).getBytes(StandardCharsets.US_ASCII);
            if (random != null) {
                random.nextBytes(value);
            }
            tree.put(key, 0, key.capacity(), new UnsafeBuffer(value), 0, value.length);
        }
    }

    @Override
    public void accept(final byte[] input) {
        final byte[] decoded = input.length == 0 ? null : decode(input, 0x00);
        if (decoded == null) {
            return;
        }
        assertArrayEquals(decoded, decode(input, 0xA5), "bytes outside the record have changed the page");
        final int size = size(input);
        final UnsafeBuffer copy = new UnsafeBuffer(encoders.get(size).pageAddress(), decoded.length);
        copy.putBytes(0, decoded);
        final byte[] again = encode(size);
        final byte[] cleared = new byte[decoded.length];
        copy.getBytes(0, cleared);
        assertArrayEquals(cleared, decode(again, 0x5A));
    }

    private static int size(final byte[] input) {
        return (input[0] & 0xFF) / ENCODINGS % PAGE_SIZES.length;
    }

    /** @return the page in the encoder as an input. */
    private byte[] encode(final int size) {
        target.setMemory(0, PAGE_SIZES[size] + 2 * GUARD_LENGTH, (byte)-1);
        final int entry = encoders.get(size).encode(page);
        checkGuards(PAGE_SIZES[size], 0xFF);
        final byte[] input = new byte[1 + PageRecord.length(entry)];
        input[0] = (byte)(size * ENCODINGS + PageRecord.encoding(entry));
        target.getBytes(GUARD_LENGTH, input, 1, input.length - 1);
        return input;
    }

    /** @return the page; null if the record is refused. */
    private byte[] decode(final byte[] input, final int guard) {
        final int pageSize = PAGE_SIZES[size(input)];
        final int length = input.length - 1;
        final long place = PageRecord.location(PageFile.HEADER_LENGTH, PageRecord.entry((input[0] & 0xFF) % ENCODINGS, length));
        if (length > 0xFFFF || !PageRecord.isValid(place, pageSize)) {
            return null;
        }
        final long record = guarded.wrap(input, 1, guard).addressOffset() + Guarded.OFFSET;
        final int checksum = Checksums.of(record, length);
        final Findings findings = new Findings("fuzz");
        target.setMemory(0, pageSize + 2 * GUARD_LENGTH, (byte)guard);
        assertEquals(PageDecoder.read(0, place, checksum, record, page, pageSize, findings), findings.isEmpty());
        checkGuards(pageSize, guard);

        // Now with the id that the page has, and in place, as a page miss does it.
        final int pageId = target.getInt(GUARD_LENGTH + PAGE_ID_OFFSET, ByteOrder.LITTLE_ENDIAN);
        target.putBytes(GUARD_LENGTH, input, 1, length);
        final boolean isRead = PageDecoder.read(pageId, place, checksum, page, page, pageSize, null);
        checkGuards(pageSize, guard);
        final byte[] decoded = new byte[pageSize];
        target.getBytes(GUARD_LENGTH, decoded);
        return isRead ? decoded : null;
    }

    private void checkGuards(final int pageSize, final int guard) {
        for (int i = 0; i < GUARD_LENGTH; i++) {
            if (target.getByte(i) != (byte)guard || target.getByte(GUARD_LENGTH + pageSize + i) != (byte)guard) {
                throw new AssertionError("a byte outside the page was written");
            }
        }
    }

    @Override
    public void close() {
        encoders.forEach(PageEncoder::close);
    }
}
