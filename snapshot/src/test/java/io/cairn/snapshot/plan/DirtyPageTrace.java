package io.cairn.snapshot.plan;

import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.RootPages;
import io.cairn.fsm.page.Tables;
import io.cairn.memory.AnonymousExtentSource;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** The live and the changed pages at each snapshot of a real B+tree, whose leaves hold about ten entries as they do with values of 350 bytes. */
final class DirtyPageTrace {
    private static final int PAGE_SIZE = 512;

    final List<Snapshot> snapshots = new ArrayList<>();
    private final UnsafeBuffer entry = new UnsafeBuffer(new byte[16]);
    private long baseEpoch = Long.MIN_VALUE;

    /** @param puts since the snapshot before. */
    record Snapshot(BitSet live, BitSet changed, int puts) {
    }

    /** Loads keys in random order, and then records snapshots with so many puts between them. */
    DirtyPageTrace(final int keyCount, final int snapshotCount, final int puts, final LongSupplier keys) {
        try (PageArena arena = new PageArena(new AnonymousExtentSource(false), PAGE_SIZE, 1024, 1 << 16)) {
            final Tables tables = new Tables(arena);
            tables.create("t");
            final List<Integer> order = new ArrayList<>(IntStream.range(0, keyCount).boxed().toList());
            Collections.shuffle(order, new Random(1));
            order.forEach(key -> put(tables, key));
            record(tables, 0);
            for (int snapshot = 0; snapshot < snapshotCount; snapshot++) {
                for (int i = 0; i < puts; i++) {
                    put(tables, keys.getAsLong());
                }
                record(tables, puts);
            }
        }
    }

    private void put(final Tables tables, final long key) {
        entry.putLong(0, key, ByteOrder.BIG_ENDIAN);
        entry.putLong(8, entry.getLong(8) + 1);
        tables.table("t").put(entry, 0, 8, entry, 0, 16);
    }

    private void record(final Tables tables, final int puts) {
        tables.freeze();
        try (Pin pin = tables.pinNewest()) {
            final RootPages pages = new RootPages(pin);
            final Snapshot snapshot = new Snapshot(new BitSet(), new BitSet(), puts);
            for (int page = 0; page < pin.root().pageCount(); page++) {
                if (pages.isAlive(page)) {
                    snapshot.live.set(page);
                    snapshot.changed.set(page, pages.isNewer(page, baseEpoch));
                }
            }
            baseEpoch = pin.root().epoch();
            snapshots.add(snapshot);
        }
    }
}
