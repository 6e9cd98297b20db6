package io.cairn.engine.node.backup;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.EngineException;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A store never silently goes on with a copy of its log that lacks writes, as long as any file shows that, and always opens with its current log. */
final class OutdatedLogTest {
    private static final Path HOME = DATA.resolve("wal");
    private static final Path FAST = Path.of("/fast");
    private static final Path SERIAL = DATA.resolve("cairn.serial");
    /** Each leads from a stopped store to a stopped store. A run is a start and a write. */
    private static final List<String> ROUNDS = List.of(
        "copy", "run stop", "run kill", "run copy stop", "run copy kill", "run copy write stop", "run copy write kill");

    private long nowNs;
    /** What happened after the copy, in the orders in which it opened with rows missing. */
    private final Set<String> unnoticed = new TreeSet<>();

    /** A store on a disk of its own, with its log in one place and perhaps a copy in the other. */
    private final class Store implements AutoCloseable {
        private SimulatedStorageIo io;
        private Path log = HOME;
        private Cairn running;
        private long rows;
        private String order = "";
        /** The steps since the copy, or null if there is none. */
        private String sinceCopy;

        Store(final SimulatedStorageIo io) {
            this.io = io;
        }

        Store fork() {
            final Store fork = new Store(io.afterProcessCrash());
            fork.log = log;
            fork.rows = rows;
            fork.order = order;
            fork.sinceCopy = sinceCopy;
            return fork;
        }

        Path other() {
            return log.equals(HOME) ? FAST : HOME;
        }

        Store play(final String steps) {
            for (final String step : steps.split(" ")) {
                order += " " + step;
                sinceCopy = "copy".equals(step) ? "" : sinceCopy == null ? null : (sinceCopy + " " + step).strip();
                switch (step) {
                    case "run" -> run();
                    case "write" -> write();
                    case "stop" -> running.close();
                    case "kill" -> kill();
                    case "switch" -> log = other();
                    default -> {
                        remove(other());
                        BackupRig.copyTree(io, log, io, other());
                    }
                }
            }
            return this;
        }

        private void run() {
            running = open(io, log);
            assertEquals(rows, running.count(), order);
            write();
        }

        private void write() {
            running.put(new byte[] {(byte)rows++}, new byte[1]);
        }

        private void kill() {
            final SimulatedStorageIo left = io.afterProcessCrash();
            close();
            io = left;
        }

        void remove(final Path dir) {
            io.files().stream().filter(file -> file.startsWith(dir)).forEach(io::delete);
        }

        /** Returns the rows that the store has with the log in this place, or -1 if that is refused as outdated. */
        long rowsWith(final Path place) {
            try (Cairn store = open(io, place)) {
                return store.count();
            } catch (final EngineException refusal) {
                assertTrue(refusal.getMessage().contains("older copy of the log"), order + ": " + refusal);
                return -1;
            }
        }

        @Override
        public void close() {
            CloseHelper.closeAll(running, io);
        }
    }

    private Cairn open(final SimulatedStorageIo io, final Path log) {
        return Cairn.open(BackupRig.tinyContext(io, DATA).set("wal.dir", log.toString())
            .clocks(() -> 1_700_000_000_000L + nowNs / 1_000_000, () -> nowNs += 10_000));
    }

    private Store newStore(final String steps) {
        return new Store(new SimulatedStorageIo(1)).play(steps);
    }

    @Test
    @Tag("full")
    void shouldNoticeEveryOutdatedCopyUnlessTheNodeWasKilledAndItsLogIsGone() {
        checkOrders(2);
    }

    @Test
    @Tag("soak")
    void shouldNoticeOutdatedCopiesInLongerOrders() {
        checkOrders(4);
    }

    private void checkOrders(final int rounds) {
        try (Store store = newStore("run stop")) {
            explore(store, rounds);
        }
        assertEquals(Set.of("write kill"), unnoticed);
    }

    private void explore(final Store before, final int rounds) {
        for (final String round : rounds == 0 ? List.<String>of() : ROUNDS) {
            try (Store store = before.fork().play(round)) {
                final boolean maySwitch = store.sinceCopy != null && checkSwitch(store);
                explore(store, rounds - 1);
                if (maySwitch) {
                    explore(store.play("switch"), rounds - 1);
                }
            }
        }
    }

    /** Tries the copy with and without the current log in its place, and returns true if the copy is as good. */
    private boolean checkSwitch(final Store store) {
        final boolean isCurrent = store.sinceCopy.isEmpty() || "kill".equals(store.sinceCopy);
        try (Store kept = store.fork(); Store gone = store.fork()) {
            assertEquals(isCurrent ? store.rows : -1, kept.rowsWith(store.other()), store.order);
            assertEquals(isCurrent ? -1 : store.rows, kept.rowsWith(store.log), store.order + ", and back");
            gone.remove(store.log);
            final long rows = gone.rowsWith(store.other());
            if (isCurrent) {
                assertEquals(store.rows, rows, store.order);
            } else if (rows >= 0) {
                unnoticed.add(store.sinceCopy);
            }
        }
        return isCurrent;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNoticeARunOfAReleaseThatRecordsNoSerial(final boolean isRollback) {
        try (Store store = newStore("run stop copy")) {
            final byte[] serial = store.io.bytesOf(SERIAL);
            store.play("run stop").io.delete(SERIAL);
            if (isRollback) {
                FileBytes.writeAll(store.io, SERIAL, serial);
            }
            assertEquals(-1, store.rowsWith(FAST));
            assertEquals(2, store.rowsWith(HOME));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldOpenAWholeCopyBesideTheNewerLogUnlessTheSnapshotsAreCurrent(final boolean keepsSnapshots) {
        final Path saved = Path.of("/saved");
        final Path savedLog = Path.of("/saved-log");
        try (Store store = newStore("switch run stop")) {
            BackupRig.copyTree(store.io, DATA, store.io, saved);
            BackupRig.copyTree(store.io, FAST, store.io, savedLog);
            store.play("run");
            store.running.await(store.running.engine().takeSnapshot());
            store.play("stop");
            assertEquals(-1, store.rowsWith(savedLog), "the log alone");

            final Predicate<Path> isPutBack = file -> !keepsSnapshots || !file.toString().contains("snapshot");
            store.io.files().stream().filter(file -> file.startsWith(DATA)).filter(isPutBack).forEach(store.io::delete);
            store.io.files().stream().filter(file -> file.startsWith(saved)).filter(isPutBack.negate()).forEach(store.io::delete);
            BackupRig.copyTree(store.io, saved, store.io, DATA);

            assertEquals(keepsSnapshots ? -1 : 1, store.rowsWith(savedLog));
        }
    }

    @Test
    void shouldRefuseTheLogThatWasGivenUpOnceTheWholeCopyIsAheadOfIt() {
        final Path saved = Path.of("/saved");
        final Path savedLog = Path.of("/saved-log");
        try (Store store = newStore("switch run stop")) {
            BackupRig.copyTree(store.io, DATA, store.io, saved);
            BackupRig.copyTree(store.io, FAST, store.io, savedLog);
            store.play("run stop").remove(DATA);
            BackupRig.copyTree(store.io, saved, store.io, DATA);
            store.log = savedLog;
            store.rows = 1;
            store.play("run write write stop");

            assertEquals(-1, store.rowsWith(FAST));
            assertEquals(4, store.rowsWith(savedLog));
        }
    }

    @Test
    @Tag("full")
    void shouldOpenAWholeCopyThatHoldsTheFilesOfALinkedLog(@TempDir final Path dir) throws IOException {
        final Path data = Files.createDirectory(dir.resolve("data"));
        Files.createSymbolicLink(data.resolve("wal"), Files.createDirectory(dir.resolve("fast")));
        Cairn.open(data).close();
        try (Stream<Path> files = Files.walk(data, FileVisitOption.FOLLOW_LINKS)) {
            for (final Path file : files.toList()) {
                Files.copy(file, dir.resolve("saved").resolve(data.relativize(file)));
            }
        }
        try (Cairn store = Cairn.open(data)) {
            store.put(new byte[1], new byte[1]);
        }
        Files.move(data, dir.resolve("newer"));
        Files.move(dir.resolve("saved"), data);

        try (Cairn store = Cairn.open(data)) {
            assertEquals(0, store.count());
        }
    }

    @Test
    void shouldOpenACompleteCopyOfALogThatWasDamagedAfterwards() {
        try (Store store = newStore("run kill copy")) {
            store.io.damageSize(HOME.resolve("stable"), 100);
            assertEquals(1, store.rowsWith(FAST));
        }
    }

    @Test
    void shouldNameEverythingThatKeepsAnOlderCopyFromOpening() {
        try (Store store = newStore("run stop copy run stop")) {
            assertRefused("move aside " + SERIAL + " and " + HOME, () -> open(store.io, FAST));
            store.remove(SERIAL);
            store.remove(HOME);
            assertEquals(1, store.rowsWith(FAST));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"copy run kill", "run copy write stop"})
    void shouldRecordTheSerialOnAFullDisk(final String steps) {
        try (Store store = newStore("run stop copy switch run stop")) {
            store.io.faults((number, operation, path) ->
                operation == SimulatedOperation.CREATE && DATA.equals(path.getParent()) ? StorageException.Kind.NO_SPACE : null);
            assertFalse(checkSwitch(store.play(steps)));
            assertEquals(Set.of(), unnoticed);
        }
    }

    @Test
    void shouldOpenAndCloseWithoutRoomForTheFirstSerial() {
        try (Store store = newStore("run stop")) {
            store.remove(SERIAL);
            store.io.capacityBytes(0);
            assertEquals(1, store.rowsWith(HOME));
            assertFalse(store.io.exists(SERIAL));
        }
    }

    @Test
    @Tag("full")
    void shouldOpenAfterAPowerLossAtEveryStepOfAStartAndAStop() {
        try (Store store = newStore("run stop")) {
            final List<Store> crashed = new ArrayList<>();
            store.io.observer((number, operation, path) -> {
                final boolean syncsMetadata = path.endsWith("stable") && operation == SimulatedOperation.FORCE;
                if (syncsMetadata || path.equals(DATA) || path.toString().contains("cairn.serial")) {
                    crashed.add(new Store(store.io.afterPowerLoss(number)));
                }
            });
            store.rowsWith(HOME);
            assertTrue(crashed.size() > 6);
            for (final Store each : crashed) {
                try (each) {
                    assertEquals(1, each.rowsWith(HOME));
                }
            }
        }
    }

    @Test
    @Tag("full")
    void shouldFindTheFormerLogAfterALinkWasPointedAtItsCopy(@TempDir final Path dir) throws IOException {
        final Path data = Files.createDirectory(dir.resolve("data"));
        final Path link = Files.createSymbolicLink(data.resolve("wal"), Files.createDirectory(dir.resolve("slow")));
        final Path fast = Files.createDirectory(dir.resolve("fast"));
        Cairn.open(data).close();
        for (final String name : link.toFile().list()) {
            Files.copy(link.resolve(name), fast.resolve(name));
        }
        Cairn.open(data).close();
        Files.delete(data.resolve("cairn.serial"));
        Files.delete(link);
        Files.createSymbolicLink(link, fast);

        assertRefused("move aside " + dir.toRealPath().resolve("slow"), () -> Cairn.open(data));
    }
}
