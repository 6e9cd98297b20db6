package io.cairn.fsm.page;

import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class OptimisticTreeTest {
    private static final int PAGE_SIZE = 256;

    private final List<ByteBuffer> extents = new ArrayList<>();
    private final PageArena arena = new PageArena(new ExtentSource() {
        @Override
        public long allocate(final int lengthBytes) {
            extents.add(BufferUtil.allocateDirectAligned(lengthBytes, PAGE_SIZE));
            return BufferUtil.address(extents.get(extents.size() - 1));
        }

        @Override
        public void close() {
            extents.forEach(extent -> new UnsafeBuffer(extent).setMemory(0, extent.capacity(), (byte)0));
        }
    }, PAGE_SIZE, 256, 65_536);
    private final Tables tables = new Tables(arena);
    private final BTree tree = tables.create("t");
    private final PageVersions versions = new PageVersions(arena, 0);
    private final OptimisticTree reader = OptimisticTree.of(tree);
    private final TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
    private final SplittableRandom random = new SplittableRandom(26);

    @Test
    @Tag("full")
    void shouldStampEveryChangedPageAndReadThePublishedVersionOrConflict() {
        for (int version = 0; version < 2_000; version++) {
            final TreeMap<byte[], byte[]> before = new TreeMap<>(model);
            final List<byte[]> images = IntStream.range(0, arena.pageCount()).mapToObj(this::image).toList();
            final byte[] key = change(version % 500 < 330);

            for (int pageId = 0; pageId < images.size(); pageId++) {
                assertTrue(!versions.isUnchanged(pageId, version) || Arrays.equals(images.get(pageId), image(pageId)), "a change without a stamp");
            }
            read(version, key, before);
            read(version, newKey(), before);
            versions.publish(version + 1);
            assertTrue(read(version + 1, key, model));
            if (random.nextInt(20) == 0) {
                tables.freeze();
            } else if (random.nextInt(20) == 0) {
                tables.forgetNewest();
            }
        }
    }

    @Test
    void shouldReadThePublishedVersionOrConflictThroughoutALongEntry() {
        final BTree other = tables.create("other");
        OptimisticTree.of(other);
        for (int version = 0; version < 60; version++) {
            final TreeMap<byte[], byte[]> before = new TreeMap<>(model);
            final boolean isFrozen = version % 3 != 0;
            if (isFrozen) {
                tables.freezeForReaders();
                versions.beginFrozen();
            }
            for (int operation = 0; operation < 25; operation++) {
                final byte[] changed = change(random.nextInt(10) > 0);
                other.put(new UnsafeBuffer(changed), 0, changed.length, new UnsafeBuffer(changed), 0, 1);
                for (final byte[] key : new byte[][] { changed, before.ceilingKey(changed), before.lowerKey(changed), before.floorKey(newKey()) }) {
                    final long found = key == null ? OptimisticTree.CONFLICT : reader.find(version, key);
                    if (found != OptimisticTree.CONFLICT) {
                        assertEquals(before.containsKey(key), found >= 0);
                        final byte[] value = found >= 0 ? reader.value(version, found, 0) : null;
                        assertTrue(value == null || Arrays.equals(before.get(key), value));
                    }
                }
                if (isFrozen) {
                    assertTrue(read(version, changed, before));
                    assertEquals(before.size(), reader.size(version));
                    assertTrue(version < 2 || reader.find(0, changed) == OptimisticTree.CONFLICT, "an older version was given the frozen root");
                }
            }
            versions.endFrozen();
            assertTrue(!isFrozen || reader.root(version) == OptimisticTree.CONFLICT, "the frozen root could be read with a later log time");
            versions.publish(version + 1);
            tables.forgetNewest();
            if (version % 7 == 0) {
                tables.freeze();
            }
        }
    }

    @Test
    void shouldNotReadAnotherTableThroughTheReusedPagesOfADroppedOne() {
        final BTree other = tables.create("other");
        OptimisticTree.of(other);
        final byte[] key = change(true);
        versions.publish(1);
        tables.drop("t");
        for (int i = 0; i < 100; i++) {
            other.put(new UnsafeBuffer(key), 0, 1 + i % key.length, new UnsafeBuffer(new byte[60]), 0, i % 60);
            assertEquals(OptimisticTree.CONFLICT, reader.find(1, key));
        }
    }

    @Test
    void shouldConflictWhenTheArenaIsClosedDuringARead() {
        final byte[] key = change(true);
        versions.publish(1);
        final long entry = reader.find(1, key);
        arena.close();
        assertNull(reader.value(1, entry, 0));
        assertEquals(OptimisticTree.CONFLICT, reader.find(1, key));
        assertEquals(OptimisticTree.CONFLICT, reader.find(versions.published(), key));
    }

    @Test
    void shouldConflictWhenAValueChangesWhileItIsCopiedIntoABuffer() {
        final UnsafeBuffer key = new UnsafeBuffer(new byte[] {7});
        tree.put(key, 0, 1, new UnsafeBuffer(new byte[] {1}), 0, 1);
        versions.publish(1);
        // The reader asks for the array between its first check of the page and the copy.
        final UnsafeBuffer target = new UnsafeBuffer(new byte[1]) {
            @Override
            public byte[] byteArray() {
                tree.put(key, 0, 1, new UnsafeBuffer(new byte[] {2}), 0, 1);
                return super.byteArray();
            }
        };

        assertEquals(OptimisticTree.CONFLICT, reader.copyValue(1, reader.find(1, key.byteArray()), 0, target, 0, 1));
    }

    @Test
    void shouldCopyALongValuePastOtherWritesButNotOnceItsPagesAreReused() {
        final UnsafeBuffer key = new UnsafeBuffer(new byte[] {7});
        final byte[] value = new byte[LongValue.LENGTH_MIN];
        random.nextBytes(value);
        tree.put(key, 0, 1, new UnsafeBuffer(value), 0, value.length);
        versions.publish(1);
        final LongValue found = reader.longValue(1, reader.find(1, key.byteArray()));

        tree.put(new UnsafeBuffer(new byte[] {8}), 0, 1, key, 0, 1);
        versions.publish(2);
        assertArrayEquals(Arrays.copyOfRange(value, 3, value.length), found.toArray(3));

        for (int version = 3; version < 6; version++) {
            tree.put(key, 0, 1, new UnsafeBuffer(new byte[value.length]), 0, value.length);
            versions.publish(version);
        }
        assertNull(found.toArray(0));
        assertEquals(OptimisticTree.CONFLICT, found.copyTo(0, new UnsafeBuffer(value), 0, value.length));
    }

    @Test
    void shouldConflictWhateverAChangingPageContains() {
        final byte[] key = change(true);
        versions.publish(1);
        final long entry = reader.find(1, key);
        final long page = arena.address(tree.rootPageId());
        final byte[] noise = new byte[PAGE_SIZE];
        arena.beforeChange(tree.rootPageId());
        for (int i = 0; i < 5_000; i++) {
            for (int at = 0; at < PAGE_SIZE; at++) {
                noise[at] = (byte)(random.nextBoolean() ? 0 : random.nextInt(random.nextBoolean() ? 3 : 256));
            }
            new UnsafeBuffer(page, PAGE_SIZE).putBytes(0, noise);
            final int found = BoundedSearch.search(page, PAGE_SIZE, 0, new byte[20], 20);
            assertTrue(SlottedPage.slot(page, found < 0 ? ~found : found + 1) <= page + PAGE_SIZE);
            assertEquals(OptimisticTree.CONFLICT, reader.find(1, key));
            assertEquals(OptimisticTree.CONFLICT, new OptimisticCursor(reader, 1, true).seek(null));
            assertNull(reader.key(1, entry));
            assertNull(reader.value(1, entry, 0));
        }
    }

    /** Without the epoch and the tree's size, which readers do not use. */
    private byte[] image(final int pageId) {
        final byte[] image = new byte[PAGE_SIZE];
        new UnsafeBuffer(arena.address(pageId), PAGE_SIZE).getBytes(0, image);
        Arrays.fill(image, PageDescriptor.TREE_SIZE_OFFSET, PageDescriptor.HEADER_LENGTH, (byte)0);
        Arrays.fill(image, PageDescriptor.EPOCH_OFFSET, PageDescriptor.PAGE_ID_OFFSET, (byte)0);
        return image;
    }

    private byte[] newKey() {
        // One key in eight is too long for its page, and equal to its neighbours in all that the page holds.
        return ("tenant/".repeat(random.nextInt(8) == 0 ? 9 + random.nextInt(2) * 40 : random.nextInt(3)) +
            random.nextInt(200) + "/order".repeat(random.nextInt(3))).getBytes(UTF_8);
    }

    private byte[] change(final boolean isGrowing) {
        final byte[] key = newKey();
        if (isGrowing) {
            final byte[] value = new byte[random.nextInt(random.nextInt(10) == 0 ? 700 : random.nextInt(4) == 0 ? 170 : 20)];
            random.nextBytes(value);
            tree.put(new UnsafeBuffer(key), 0, key.length, new UnsafeBuffer(value), 0, value.length);
            model.put(key, value);
        } else {
            final int limit = 1 + random.nextInt(random.nextInt(20) == 0 ? 60 : 4);
            for (long i = tree.removeRange(new UnsafeBuffer(key), 0, key.length, null, 0, 0, limit); i > 0; i--) {
                model.remove(model.ceilingKey(key));
            }
        }
        return key;
    }

    /** Compares a lookup and a short scan with the model. @return false on a conflict. */
    private boolean read(final long version, final byte[] key, final TreeMap<byte[], byte[]> expected) {
        final long found = reader.find(version, key);
        if (found == OptimisticTree.CONFLICT) {
            return false;
        }
        assertEquals(expected.containsKey(key), found >= 0);
        final boolean isReverse = random.nextBoolean();
        final var rows = (isReverse ? expected.headMap(key, false).descendingMap() : expected.tailMap(key, true)).entrySet().iterator();
        final OptimisticCursor cursor = new OptimisticCursor(reader, version, isReverse);
        long entry = cursor.seek(key);
        for (int i = 0; i < 30 && entry >= 0; i++) {
            final var row = rows.next();
            final int skip = random.nextInt(row.getValue().length + 1);
            final byte[] value = reader.value(version, entry, skip);
            if (value == null) {
                return false;
            }
            final byte[] rowKey = reader.key(version, entry);
            if (rowKey == null) {
                return false;
            }
            assertArrayEquals(row.getKey(), rowKey);
            assertArrayEquals(Arrays.copyOfRange(row.getValue(), skip, row.getValue().length), value);
            entry = cursor.next();
        }
        assertFalse(entry == OptimisticTree.ABSENT && rows.hasNext());
        return entry != OptimisticTree.CONFLICT;
    }
}
