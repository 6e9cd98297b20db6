package io.cairn.snapshot.crash;

import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.RestoreReport;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A chain whose older elements are only parts is received, into an empty directory and beside an older chain. After a crash or a failure at any
 * operation, the receiver has its old state or a newer one and reports no damage, and the next attempt finishes the work.
 */
final class ChainInstallTest {
    private final SnapshotRun sender = new SnapshotRun("install", 21, 2, 3, 3, 300).quietly().take(true);
    private final SimulatedStorageIo receiver = new SimulatedStorageIo(1).writeBackOneOf(4);
    private long oldIndex;

    @AfterEach
    void close() {
        sender.close();
        receiver.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldKeepAStateAndReportNoDamageWhenPowerFailsAtAnyOperation(final boolean hasOlderChain) {
        prepare(hasOlderChain);
        receiver.observer((number, operation, path) -> {
            try (SimulatedStorageIo after = number % 4 == 0 ? receiver.afterProcessCrash() : receiver.afterPowerLoss(number)) {
                checkAndFinish(after, "before " + operation + " " + path);
            }
        });

        copy(receiver);

        assertEquals(sender.store().newestIndex(), check(receiver.afterPowerLoss(1), "at the end"));
        assertTrue(receiver.files().stream().anyMatch(file -> file.endsWith("PART")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldKeepAStateAndReportNoDamageWhenAnyOperationFails(final boolean hasOlderChain) {
        prepare(hasOlderChain);
        boolean hasFailed = true;
        for (int step = 0; hasFailed; step++) {
            try (SimulatedStorageIo disk = receiver.afterProcessCrash()) {
                final int[] left = {step};
                disk.faults((number, operation, path) -> operation.isChanging() && left[0]-- == 0 ? StorageException.Kind.IO : null);
                try {
                    copy(disk);
                } catch (final SnapshotException | StorageException failure) {
                    assertTrue(left[0] < 0, failure::toString);
                }
                hasFailed = left[0] < 0;
                disk.faults(FaultPlan.NONE);
                checkAndFinish(disk, "after a failure at step " + step);
            }
        }
    }

    /** Goes on until the sender's chain has several elements, of which the oldest is an increment that the receiver cannot restore. */
    private void prepare(final boolean hasOlderChain) {
        sender.change(4).take(true);
        oldIndex = hasOlderChain ? copy(receiver).manifest().index() : 0;
        List<SnapshotManifest> chain = List.of();
        for (int i = 0; i < 50 && !isOnlyRestorableWhole(chain); i++) {
            chain = SnapshotRun.newestChain(sender.change(4).take(true).work().store());
        }
        assertTrue(isOnlyRestorableWhole(chain));
    }

    private boolean isOnlyRestorableWhole(final List<SnapshotManifest> chain) {
        return chain.size() >= 3 && chain.get(0).isIncremental() && chain.get(0).index() > oldIndex + SnapshotRun.INDEX_STEP;
    }

    private SnapshotCopy.Result copy(final SimulatedStorageIo target) {
        return new SnapshotCopy(sender.disk(), SnapshotRun.DIR, target, SnapshotRun.DIR).retain(2).run(null);
    }

    private void checkAndFinish(final SimulatedStorageIo disk, final String where) {
        final long index = check(disk, where);
        // Beside an older chain, an element that continues it is restorable too.
        assertTrue(index == sender.store().newestIndex() || (oldIndex == 0 ? index == 0 : index >= oldIndex), where);
        copy(disk);
        assertEquals(sender.store().newestIndex(), check(disk, where + ", and another attempt"));
        assertEquals(0, disk.openHandles(), where);
    }

    /** @return the index that is restored, or 0. */
    private long check(final SimulatedStorageIo disk, final String where) {
        try (SnapshotStore store = new SnapshotStore(sender.context(disk))) {
            final RestoreReport report = store.restoreNewest(PagedState::newArena);
            assertEquals(List.of(), report.findings(), where);
            report.loaded().ifPresent(loaded -> {
                assertNull(SnapshotRun.differs(loaded, sender.stateAt(loaded.manifest().index())), where);
                loaded.tables().arena().close();
            });
            assertEquals(store.listWithParts().stream().map(SnapshotManifest::name).toList(), disk.list(SnapshotRun.DIR), where);
            return store.newestIndex();
        }
    }
}
