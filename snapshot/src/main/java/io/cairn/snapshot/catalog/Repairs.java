package io.cairn.snapshot.catalog;

import io.cairn.snapshot.parity.Repair;

import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/** The files that reads have repaired from parity, and that are still damaged on disk. Thread-safe. */
public final class Repairs implements Consumer<Repair> {
    private final Map<String, Repair> pending = new ConcurrentSkipListMap<>();
    private final Queue<Repair> unreported = new ConcurrentLinkedQueue<>();

    public static SnapshotFinding describe(final Repair repair) {
        return new SnapshotFinding(repair.snapshot(), repair.file(), repair.offset(), -1, "it is damaged, and was read with the help of its parity");
    }

    @Override
    public void accept(final Repair repair) {
        if (pending.putIfAbsent(repair.snapshot() + '/' + repair.file(), repair) == null) {
            unreported.add(repair);
        }
    }

    /** Returns the first repair of a file once, or null if there is no further one. */
    public Repair takeUnreported() {
        return unreported.poll();
    }

    public boolean isPending(final String snapshot, final String file) {
        return pending.containsKey(snapshot + '/' + file);
    }

    /** Returns the first repair of each file. */
    public List<Repair> pending() {
        return List.copyOf(pending.values());
    }

    /** Records that a snapshot's files are intact again, or gone. */
    public void forget(final String snapshot) {
        pending.values().removeIf(repair -> repair.snapshot().equals(snapshot));
    }
}
