package io.cairn.snapshot;

import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.store.StoreFixture;
import io.cairn.snapshot.store.TestState;
import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.restore;
import static io.cairn.snapshot.store.StoreFixture.take;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A chain is copied while the node that owns it goes on. */
final class SnapshotCopyTest {
    private static final Path TARGET = Path.of("/backup");

    private final SplittableRandom random = new SplittableRandom(5);
    private SimulatedStorageIo io = new SimulatedStorageIo(3);
    private final TestState state = new TestState();

    @AfterEach
    void close() {
        state.close();
        io.close();
    }

    private SnapshotManifest change(final SnapshotStore store, final long index, final boolean incremental) {
        state.change(random, incremental ? 20 : 2000, 600);
        return take(store, state, index, incremental);
    }

    private SnapshotCopy copy() {
        return new SnapshotCopy(io, DIR, TARGET);
    }

    private long digestOfTarget() {
        try (SnapshotStore store = new SnapshotStore(context(io).dir(TARGET).conclude())) {
            final TestState restored = new TestState(restore(store).tables());
            final long digest = restored.digest();
            restored.close();
            return digest;
        }
    }

    @Test
    void shouldCopyWhatTheTargetLacks() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            final SnapshotManifest full = change(store, 10, false);
            assertEquals(full.lengthBytes(), copy().run(null).copiedBytes());
            assertEquals(0, copy().run(null).copiedBytes());
            final SnapshotManifest increment = change(store, 20, true);
            final SnapshotCopy.Result result = copy().run(null);
            assertEquals(increment.name(), result.manifest().name());
            assertEquals(increment.lengthBytes(), result.copiedBytes());
            assertEquals(state.digest(), digestOfTarget());
        }
        state.close();
        assertEquals(0, io.openHandles());
    }

    /** All files are open by then. */
    @Test
    void shouldFinishWhatRetentionTakesAwayMeanwhile() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            change(store, 10, false);
            change(store, 20, true);
            copy().progress((name, copied, all) -> io.list(DIR).forEach(gone -> DirectoryTree.delete(io, DIR.resolve(gone)))).run(null);
            assertEquals(state.digest(), digestOfTarget());
        }
    }

    @Test
    void shouldKeepAsManyAsAskedFor() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            for (int i = 1; i <= 5; i++) {
                change(store, i, false);
                copy().retain(i < 4 ? 0 : 2).run(null);
                assertEquals(i < 4 ? i : 2, new SnapshotVerifier(io).names(TARGET).size());
            }
        }
    }

    @Test
    void shouldSayWhyNothingWasCopied() {
        assertEquals(DIR + ": there is no snapshot yet, take one first", refusal(copy()));
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            final SnapshotManifest first = change(store, 10, false);
            change(store, 20, false);
            copy().run(null);
            assertTrue(assertThrows(SnapshotException.class, () -> copy().run(first.name())).getMessage().contains("an older one was named"));
            assertTrue(assertThrows(SnapshotException.class, () -> copy().run("x")).getMessage().endsWith("there is no snapshot x"));
            final SnapshotManifest damaged = change(store, 30, false);
            StoreFixture.damageBeyondRepair(io, DIR.resolve(damaged.name()).resolve("pages.dat"), 5000, (byte)-1);
            assertTrue(refusal(copy()).contains("pages.dat"));
            assertEquals(1, io.list(TARGET).size(), "nothing of it is left");
        }
        final Path other = Path.of("/other");
        try (SnapshotStore store = new SnapshotStore(context(io).dir(other).clusterId(7).conclude())) {
            change(store, 100, false);
        }
        assertEquals(TARGET + " holds snapshots of another node: name another directory", refusal(new SnapshotCopy(io, other, TARGET)));
        io.createDirectories(TARGET.resolve("photos"));
        assertTrue(refusal(copy()).contains("it holds photos, which is not a snapshot"));
    }

    private static String refusal(final SnapshotCopy copy) {
        return assertThrows(SnapshotException.class, () -> copy.run(null)).getMessage();
    }

    /** Whatever has the name of a snapshot can be restored, and the next copy does the rest. */
    @Test
    void shouldSurviveAPowerLossAtEveryStep() {
        try (SnapshotStore store = new SnapshotStore(context(io).conclude())) {
            change(store, 10, false);
            change(store, 20, true);
        }
        final SimulatedStorageIo before = io;
        boolean crashed = true;
        int crashes = 0;
        while (crashed) {
            io = before.afterProcessCrash();
            io.losePowerAt(io.operations() + crashes);
            try {
                copy().run(null);
                crashed = false;
                io.losePowerAt(Long.MAX_VALUE);
            } catch (final SimulatedCrash e) {
                io.powerLoss(crashes++);
                final SnapshotVerifier verifier = new SnapshotVerifier(io);
                for (final String name : verifier.names(TARGET)) {
                    assertEquals(List.of(), verifier.verifyChain(TARGET, name, new HashMap<>()));
                }
                copy().run(null);
            }
            assertEquals(state.digest(), digestOfTarget());
            io.close();
        }
        io = before;
        assertTrue(crashes > 20, "crashes: " + crashes);
    }
}
