package io.cairn.fsm.page;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class TreeShapeTest {
    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void shouldSplitBranchesBetweenGroupsOfKeys() {
        final int tenants = 16;
        try (PageArena arena = new PageArena(new DirectExtentSource(), 4096, 256, 1 << 16)) {
            final BTree tree = new Tables(arena).create("t");
            for (int i = 0; i < 40_000; i++) {
                put(tree, "tenant/" + (char)('a' + random.nextInt(tenants)) + "/customer/" + random.nextInt(1 << 30), 300);
            }

            final long root = arena.address(tree.rootPageId());
            assertEquals(2, PageDescriptor.level(root));
            final long boundaries =
                IntStream.range(1, SlottedPage.count(root)).filter(slot -> SlottedPage.keyLength(root, slot) == "tenant/a".length()).count();
            assertTrue(boundaries >= tenants * 3 / 4, boundaries + " separators lie between two tenants");
        }
    }

    @Test
    @Tag("full")
    void shouldFindRoomInBothHalvesWhenSeparatorsDifferWidelyInLength() {
        for (final int pageSize : new int[]{256, 512}) {
            try (PageArena arena = new PageArena(new DirectExtentSource(), pageSize, 256, 1 << 18)) {
                final Tables tables = new Tables(arena);
                final BTree tree = tables.create("t");
                for (int i = 0; i < 50_000; i++) {
                    final int group = random.nextInt(5_000);
                    put(tree, group + "/".repeat(group % 3 == 0 ? pageSize / 4 : 1 + group % 11) + i, pageSize / 8);
                }

                assertEquals(arena.livePages(), TreeVerifier.verify(arena, tables.freeze()).count());
                assertEquals(50_000, tree.size());
            }
        }
    }

    private static void put(final BTree tree, final String key, final int valueLength) {
        tree.put(new UnsafeBuffer(key.getBytes(US_ASCII)), 0, key.length(), new UnsafeBuffer(new byte[valueLength]), 0, valueLength);
    }
}
