package io.cairn.wal;

import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Damage to a deleted entry costs a {@link LogStore} nothing, and damage to a durable one is an error. */
final class LogStoreDamageTest {
    private static final Path DIR = Path.of("/log");
    private static final int IN_PAYLOAD = 16;
    private static final int IN_HEADER = RecordDescriptor.INDEX_OFFSET - RecordDescriptor.HEADER_LENGTH;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogStore.Options options = new LogStore.Options().segmentBytes(16 << 10).epochClockMs(() -> 1);

    @AfterEach
    void giveBack() {
        disk.close();
    }

    private LogStore open(final SimulatedStorageIo on) {
        return LogStore.open(DIR, options.storageIo(on));
    }

    private static List<byte[]> entries(final int from, final int to) {
        return IntStream.rangeClosed(from, to).mapToObj(index -> ("entry " + index + " of the store").getBytes(ISO_8859_1)).toList();
    }

    /** Flips a bit at a distance from the start of an entry's payload. */
    private static void flip(final SimulatedStorageIo on, final int index, final int distance) {
        for (final Path file : on.files()) {
            final int at = new String(on.bytesOf(file), ISO_8859_1).indexOf("entry " + index + " of");
            if (at >= 0) {
                on.damage(file, at + distance, (byte)(on.byteAt(file, at + distance) ^ 1));
                return;
            }
        }
        throw new AssertionError("no file has entry " + index);
    }

    private static void assertHolds(final LogStore store, final int from, final int to) {
        assertEquals(from, store.firstIndex());
        assertArrayEquals(entries(from, to).toArray(), store.read(from, Integer.MAX_VALUE).toArray());
    }

    @ParameterizedTest
    @CsvSource({"5, 15", "14, 15", "1, 2", "5, 21", "20, 21"})
    void shouldKeepAllEntriesAfterADeletedOneThatIsDamaged(final int damaged, final int first) {
        for (final int distance : new int[] {IN_PAYLOAD, IN_HEADER}) {
            try (SimulatedStorageIo own = new SimulatedStorageIo(1)) {
                final LogStore store = open(own);
                store.append(entries(1, 20));
                store.deleteBefore(first);
                flip(own, damaged, distance);
                try (SimulatedStorageIo killed = own.afterProcessCrash()) {
                    store.close();
                    assertGoesOn(own, first);
                    assertGoesOn(killed, first);
                }
            }
        }
    }

    private void assertGoesOn(final SimulatedStorageIo on, final int first) {
        try (LogStore store = open(on)) {
            assertHolds(store, first, 20);
            assertTrue(store.recovery().findings().get(0).reason().endsWith("that entry is deleted"), store.recovery()::toString);
            store.append(entries(21, 200));
        }
        try (LogStore store = open(on)) {
            assertHolds(store, first, 200);
        }
    }

    @ParameterizedTest
    @CsvSource({"5, 18", "14, 15", "14, 16"})
    void shouldDeleteASuffixAfterADeletedEntryThatIsDamaged(final int damaged, final int from) {
        try (LogStore store = open(disk)) {
            store.append(entries(1, 200));
            store.deleteBefore(15);
            flip(disk, damaged, IN_PAYLOAD);
            store.deleteFrom(from);
            store.append(entries(from, 200));
            assertHolds(store, 15, 200);
        }
        try (LogStore store = open(disk)) {
            assertHolds(store, 15, 200);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 11", "true, 20", "false, 11", "false, 20"})
    void shouldRefuseDamageInTheLastSyncedGroupAfterAKill(final boolean syncsAppends, final int damaged) {
        options.syncAppends(syncsAppends);
        try (LogStore store = open(disk)) {
            store.append(entries(1, 10));
            store.deleteBefore(10);
            store.append(entries(11, 20));
            store.sync();
            try (SimulatedStorageIo killed = disk.afterProcessCrash()) {
                flip(killed, damaged, IN_PAYLOAD);
                final WalException refusal = assertThrows(WalException.class, () -> open(killed));
                assertEquals(WalException.Kind.CORRUPT, refusal.kind());
                assertTrue(refusal.getMessage().contains("; replace the whole directory with a backup"), refusal::getMessage);
                flip(killed, damaged, IN_PAYLOAD);
                try (LogStore repaired = open(killed)) {
                    assertHolds(repaired, 10, 20);
                }
            }
        }
    }

    /** The same boot id proves nothing: a volume that is detached loses its unsynced pages too. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldOpenWithATornGroupWhoseFsyncNeverReturned(final boolean syncsAppends) {
        options.syncAppends(syncsAppends);
        final List<SimulatedStorageIo> crashed = new ArrayList<>();
        try (LogStore store = open(disk)) {
            store.append(entries(1, 10));
            store.sync();
            disk.observer((number, operation, path) -> IntStream.range(0, 6).forEach(seed -> crashed.add(disk.afterLostPages(seed))));
            store.append(entries(11, 40));
            store.sync();
            disk.observer((number, operation, path) -> { });
        }
        int cutCount = 0;
        for (final SimulatedStorageIo after : crashed) {
            try (after; LogStore store = open(after)) {
                assertTrue(store.lastIndex() >= 10);
                assertHolds(store, 1, (int)store.lastIndex());
                cutCount += store.recovery().findings().size();
            }
        }
        assertTrue(cutCount > 0);
    }

    @Test
    void shouldWarnOfDamageInTheLastGroupIfAPowerLossTookTheProofOfItsFsync() {
        final List<SimulatedStorageIo> beforeProof = new ArrayList<>();
        try (LogStore store = open(disk)) {
            store.append(entries(1, 10));
            disk.observer((number, operation, path) -> {
                if (beforeProof.isEmpty() && operation == SimulatedOperation.WRITE && path.endsWith(StableFile.FILE_NAME)) {
                    beforeProof.add(disk.afterProcessCrash());
                }
            });
            store.append(entries(11, 20));
        }
        try (SimulatedStorageIo after = beforeProof.get(0)) {
            flip(after, 15, IN_PAYLOAD);
            try (LogStore store = open(after)) {
                assertHolds(store, 1, 14);
                assertEquals(15, store.recovery().undecidedIndex());
                assertEquals(1, store.recovery().warnings().size());
            }
        }
    }

    @Test
    void shouldWarnOfNothingAfterKillsOfASoundStoreWhoseSettingChanges() {
        for (int run = 0; run < 16; run++) {
            options.syncAppends((run & 2) == 0);
            final LogStore store = open(disk);
            assertEquals(List.of(), store.recovery().findings(), "run " + run);
            store.append(entries(1, run % 3));
            disk.processCrash();
        }
    }

    @Test
    void shouldAdviseToDeleteAnEntryThatCannotBeRead() {
        try (LogStore store = open(disk)) {
            store.append(entries(1, 3));
            flip(disk, 1, IN_PAYLOAD);
            flip(disk, 3, IN_HEADER);
            for (final int index : new int[] {1, 3}) {
                assertTrue(assertThrows(WalException.class, () -> store.get(index)).getMessage().contains("; delete the entry with deleteBefore"));
            }
            store.deleteBefore(2);
            store.deleteFrom(3);
        }
        try (LogStore store = open(disk)) {
            assertHolds(store, 2, 2);
        }
    }
}
