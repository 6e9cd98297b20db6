package io.cairn.snapshot.store;

import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageFormat;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.write.SnapshotRequest;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/** A small paged state that changes at random: tiny pages, two tables, values large enough for overflow pages now and then. */
public final class TestState implements AutoCloseable {
    public static final int PAGE_SIZE = 256;
    private static final int EXTENT_BYTES = 64 << 10;
    private static final int PAGES_MAX = 1 << 16;

    private final UnsafeBuffer key = new UnsafeBuffer(ByteBuffer.allocateDirect(8));
    private final UnsafeBuffer value = new UnsafeBuffer(ByteBuffer.allocateDirect(2048));
    private final Tables tables;
    private int formatVersionMax = SnapshotManifest.FORMAT_VERSION;

    /** A blank one. */
    public TestState() {
        this(new Tables(newArena(PAGE_SIZE, 0)));
        tables.create("$a");
        tables.create("$b");
    }

    /** A restored one. */
    public TestState(final Tables tables) {
        this.tables = tables;
    }

    /** A blank one that writes the page format of the first releases. */
    static TestState ofFormatOne() {
        final PageArena arena = newArena(PAGE_SIZE, 0);
        PageFormat.restrictToVersion1(arena);
        final Tables tables = new Tables(arena);
        tables.create("$a");
        tables.create("$b");
        return new TestState(tables);
    }

    /** Its page cache holds the whole state, so a restore reads and checks every page at once. */
    public static PageArena newArena(final int pageSize, final int pageCount) {
        return new PageCache((long)PAGES_MAX * pageSize, pageSize, EXTENT_BYTES, false).newArena(PAGES_MAX);
    }

    /** The newest snapshot format of its requests. */
    TestState formatVersionMax(final int value) {
        formatVersionMax = value;
        return this;
    }

    public Tables tables() {
        return tables;
    }

    /** Puts and removes, at random. */
    public void change(final SplittableRandom random, final int operations, final int keys) {
        for (int i = 0; i < operations; i++) {
            final BTree tree = tables.table(random.nextInt(4) == 0 ? "$b" : "$a");
            key.putLong(0, random.nextInt(keys));
            if (random.nextInt(3) == 0) {
                tree.remove(key, 0, 8);
            } else {
                final int length = random.nextInt(20) == 0 ? random.nextInt(2048) : random.nextInt(40);
                for (int b = 0; b < length; b++) {
                    value.putByte(b, (byte)random.nextInt());
                }
                tree.put(key, 0, 8, value, 0, length);
            }
        }
    }

    public void removeAll() {
        tables.table("$a").clear();
        tables.table("$b").clear();
    }

    /** Freezes and pins; the caller hands the pin over. */
    public Pin freeze() {
        tables.freeze();
        return tables.pinNewest();
    }

    /** Digest of the state as it is now. */
    public long digest() {
        try (Pin pin = freeze()) {
            return StateDigest.of(tables.view(pin), 0, true);
        }
    }

    public SnapshotRequest request(final long index) {
        return new SnapshotRequest(index, 1, 1000 + index).pages(tables, freeze()).createdMs(5000 + index).walChain((int)index * 31)
            .configuration(new byte[] {1, 2, (byte)index}).formatVersionMax(formatVersionMax);
    }

    @Override
    public void close() {
        tables.arena().close();
    }
}
