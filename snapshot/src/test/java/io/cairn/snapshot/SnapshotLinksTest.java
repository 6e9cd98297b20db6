package io.cairn.snapshot;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSink;
import io.cairn.snapshot.catalog.VerifiedSnapshots;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.store.SnapshotHold;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.store.StoreFixture;
import io.cairn.snapshot.store.TestState;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.DeferredSyncIo;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;

import static io.cairn.snapshot.store.StoreFixture.DIR;
import static io.cairn.snapshot.store.StoreFixture.context;
import static io.cairn.snapshot.store.StoreFixture.drive;
import static io.cairn.snapshot.store.StoreFixture.settle;
import static io.cairn.snapshot.store.StoreFixture.take;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The snapshot side of a checkpoint: a chain is held, linked and verified. */
final class SnapshotLinksTest {
    private static final Path TARGET = Path.of("/checkpoint/snapshots");
    private static final int POWER_CUTS = 20;

    private final SplittableRandom random = new SplittableRandom(5);
    private final SimulatedStorageIo io = new SimulatedStorageIo(3);
    private final TestState state = new TestState();
    private final SnapshotStore store = new SnapshotStore(context(io).fallback(false).trailingEntries(0).chainMax(64).conclude());
    private final List<String> suspects = new ArrayList<>();
    private int targetCount;

    @AfterEach
    void close() {
        store.close();
        state.close();
        io.close();
    }

    /** Adds a snapshot with pages and a file of the state machine. */
    private SnapshotManifest extend(final boolean isIncremental) {
        state.change(random, store.newestIndex() == 0 ? 3_000 : 6, 100_000);
        final MachineSnapshot machine = new MachineSnapshot() {
            @Override
            public boolean inTables() {
                return false;
            }

            @Override
            public void writeTo(final SnapshotSink sink) {
                sink.begin("own");
                sink.write(new UnsafeBuffer(new byte[100]), 0, 100);
            }

            @Override
            public void close() {
            }
        };
        final SnapshotWriter writer = store.begin(state.request(store.newestIndex() + 10).incremental(isIncremental).machineSnapshot(machine));
        drive(writer);
        return writer.manifest().orElseThrow();
    }

    private List<SnapshotManifest> chainOf(final int length) {
        for (int i = 0; i < length; i++) {
            extend(true);
        }
        final List<SnapshotManifest> chain = StoreFixture.chain(store);
        assertEquals(length, chain.size());
        return chain;
    }

    private static Map<Path, Long> contents(final SimulatedStorageIo disk, final Path dir) {
        return disk.files().stream().filter(file -> file.startsWith(dir)).collect(Collectors.toMap(dir::relativize, disk::fingerprint));
    }

    private void assertAfterPowerCuts(final Map<Path, Long> expected, final Path dir) {
        for (int seed = 0; seed < POWER_CUTS; seed++) {
            try (SimulatedStorageIo after = io.afterPowerLoss(seed)) {
                assertEquals(expected, contents(after, dir), "seed " + seed);
            }
        }
    }

    private List<Path> recordFsyncs() {
        final List<Path> paths = new ArrayList<>();
        io.observer((number, operation, path) -> {
            if (operation.name().startsWith("FORCE")) {
                paths.add(path);
            }
        });
        return paths;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 12})
    void shouldMakeAChainOfAnyLengthDurableWithTwoFsyncs(final int length) {
        final List<SnapshotManifest> chain = chainOf(length);
        io.createDirectories(TARGET);
        final List<Path> fsyncs = recordFsyncs();

        assertTrue(new SnapshotCopy(io, DIR, TARGET).linkChain(chain) > 0);

        assertEquals(List.of(TARGET, TARGET), fsyncs);
        assertAfterPowerCuts(contents(io, DIR), TARGET);
    }

    @Test
    void shouldKeepTheSourceWholeThroughAPowerCutAtAnyStep() {
        final List<SnapshotManifest> chain = chainOf(2);
        final Map<Path, Long> source = contents(io, DIR);
        io.observer((number, operation, path) -> {
            try (SimulatedStorageIo after = io.afterPowerLoss(number)) {
                assertEquals(source, contents(after, DIR));
            }
        });
        assertTrue(new SnapshotCopy(io, DIR, TARGET).linkChain(chain) > 0);
    }

    @Test
    void shouldKeepItsFilesWhenTheSourceDeletesThemBeforeTheLastFsync() {
        final List<SnapshotManifest> chain = chainOf(3);
        final Map<Path, Long> source = contents(io, DIR);
        final DeferredSyncIo deferred = new DeferredSyncIo(io, true);
        new SnapshotCopy(deferred, DIR, TARGET).linkChain(chain);
        extend(false);
        settle(store);
        assertEquals(1, io.list(DIR).size());

        deferred.flush();
        assertAfterPowerCuts(source, TARGET);
    }

    @Test
    void shouldWriteAManifestThatTheSourceHasLost() {
        final List<SnapshotManifest> chain = chainOf(2);
        final Map<Path, Long> source = contents(io, DIR);
        io.damageByLoss(DIR.resolve(chain.get(0).name()).resolve(SnapshotManifest.FILE_NAME));

        new SnapshotCopy(io, DIR, TARGET).linkChain(chain);
        assertAfterPowerCuts(source, TARGET);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFsyncNothingIfTheCallerDoesWithout(final boolean canLink) {
        final List<SnapshotManifest> chain = chainOf(3);
        final List<Path> fsyncs = recordFsyncs();
        linkOrCopy(chain, canLink, false);

        assertEquals(List.of(), fsyncs);
        assertEquals(contents(io, DIR).keySet(), contents(io, TARGET).keySet());
        new SnapshotCopy(io, DIR, TARGET).verifyLinked();
    }

    @Test
    void shouldMakeACopyDurableWithOneFlush() {
        linkOrCopy(chainOf(3), false, true);

        assertEquals(contents(io, DIR).keySet(), contents(io, TARGET).keySet());
        assertAfterPowerCuts(contents(io, TARGET), TARGET);
    }

    private void linkOrCopy(final List<SnapshotManifest> chain, final boolean canLink, final boolean isDurable) {
        final DeferredSyncIo deferred = new DeferredSyncIo(io.linksSupported(canLink), isDurable);
        final SnapshotCopy copy = new SnapshotCopy(deferred, DIR, TARGET);
        assertEquals(canLink, copy.linkChain(chain) > 0);
        if (!canLink) {
            copy.restore(chain.get(chain.size() - 1).name());
        }
        deferred.flush();
    }

    @Test
    void shouldLeaveTheTargetEmptyIfALaterLinkIsRefused() {
        final List<SnapshotManifest> chain = chainOf(3);
        final int[] links = {0};
        io.faults((number, operation, path) -> operation == SimulatedOperation.LINK && ++links[0] == 8 ? StorageException.Kind.IO : null);

        assertEquals(0, new SnapshotCopy(io, DIR, TARGET).linkChain(chain));
        assertEquals(List.of(), io.list(TARGET));
    }

    /** Links and verifies the newest chain, and returns the names of the snapshots of which anything was read. */
    private Set<String> verifyNewest() {
        final Path target = Path.of("/checkpoint-" + targetCount++);
        final Set<String> read = new TreeSet<>();
        io.faults((number, operation, path) -> {
            final boolean isRead = operation == SimulatedOperation.READ || operation == SimulatedOperation.MAP;
            if (isRead && path.startsWith(target) && path.endsWith(PageFile.FILE_NAME)) {
                read.add(path.getParent().getFileName().toString());
            }
            return null;
        });
        final SnapshotCopy copy = new SnapshotCopy(io, DIR, target).verified(store.verified()).onSuspect(suspects::add);
        copy.linkChain(StoreFixture.chain(store));
        copy.verifyLinked();
        return read;
    }

    private static Path pagesOf(final SnapshotManifest manifest) {
        return DIR.resolve(manifest.name()).resolve(PageFile.FILE_NAME);
    }

    @Test
    void shouldVerifyOnlyWhatIsNewOrSuspected() {
        final String first = extend(true).name();
        assertEquals(Set.of(first), verifyNewest());
        assertEquals(Set.of(), verifyNewest());

        final String second = extend(true).name();
        assertEquals(Set.of(second), verifyNewest());

        store.damage().suspect(first);
        assertEquals(Set.of(first), verifyNewest());
        assertEquals(List.of(), suspects);
    }

    @Test
    void shouldReportDamageToEachCheckpoint() {
        extend(true);
        verifyNewest();
        final SnapshotManifest damaged = extend(true);
        io.damage(pagesOf(damaged), PageFile.HEADER_LENGTH, (byte)~io.byteAt(pagesOf(damaged), PageFile.HEADER_LENGTH));
        verifyNewest();
        verifyNewest();
        assertEquals(List.of(damaged.name(), damaged.name()), suspects, "parity makes up for it");

        StoreFixture.damagePages(io, damaged);
        for (int i = 0; i < 2; i++) {
            assertTrue(assertThrows(SnapshotException.class, this::verifyNewest).getMessage().contains("a snapshot is damaged"));
        }
    }

    @Test
    void shouldVerifyAgainAFileThatAProgramHasWrittenTo(@TempDir final Path dir) throws IOException {
        final StorageIo files = new MappedStorageIo();
        state.change(random, 200, 600);
        final String name = take(store, state, 1, false).name();
        final Path source = dir.resolve("source");
        new SnapshotCopy(io, DIR, files, source).run(name);
        final Path pages = source.resolve(name).resolve(PageFile.FILE_NAME);
        Files.setLastModifiedTime(pages, FileTime.fromMillis(1_000_000_000_000L));
        final SnapshotCopy copy = new SnapshotCopy(files, source, dir.resolve("target")).verified(new VerifiedSnapshots()).onSuspect(suspects::add);
        copy.link(name);
        copy.verifyLinked();
        assertEquals(List.of(), suspects);

        final byte[] bytes = Files.readAllBytes(pages);
        bytes[PageFile.HEADER_LENGTH] ^= 1;
        Files.write(pages, bytes);
        copy.verifyLinked();
        assertEquals(List.of(name), suspects);
    }

    @Test
    void shouldKeepAHeldChainAndItsLogUntilTheLastHoldEnds() {
        final List<SnapshotManifest> chain = chainOf(3);
        final SnapshotHold first = store.holds().holdNewest();
        final SnapshotHold second = store.holds().holdNewest();
        assertEquals(chain, first.chain());
        final SnapshotManifest newest = extend(false);

        first.close();
        first.close();
        settle(store);
        assertEquals(4, io.list(DIR).size());
        assertEquals(second.index(), store.releasableIndex());

        second.close();
        assertFalse(store.upkeep().isSettled());
        settle(store);
        assertEquals(List.of(newest.name()), io.list(DIR));
        assertEquals(newest.index(), store.releasableIndex());
    }

    @Test
    void shouldRevokeOnlyTheHoldsThatTakeSpace() {
        final SnapshotHold wholeLog = store.holds().holdNewest();
        assertNull(wholeLog.top());
        final SnapshotManifest newest = extend(false);
        final SnapshotHold current = store.holds().holdNewest();
        assertEquals(0, store.releasableIndex());
        assertTrue(store.holds().hasOutdated());

        store.holds().revokeOutdated();
        assertTrue(wholeLog.isRevoked());
        assertFalse(current.isRevoked());
        assertFalse(store.holds().hasOutdated());
        assertEquals(newest.index(), store.releasableIndex());
    }
}
