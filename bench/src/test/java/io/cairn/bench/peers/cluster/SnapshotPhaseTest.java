package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.Target;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.bench.peers.SnapshotPause;
import io.cairn.bench.report.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(120)
@Tag("full")
class SnapshotPhaseTest {
    private static final long MILLISECOND = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int STATE_BYTES = 2 << 20;
    private static final int ENTRY_BYTES = 1_016;
    private static final int KEYS = (STATE_BYTES + ENTRY_BYTES - 1) / ENTRY_BYTES;
    private static final PeersPlan PLAN = new PeersPlan(
        100, 16, 100, 64, 64, 5_000, 1_000, 8, 1, MILLISECOND, 10 * MILLISECOND, 1, 1_000, STATE_BYTES, 1);

    @TempDir
    Path directory;

    /** Answers at once, but for the time in which a snapshot is written. */
    private static final class PausingMembers implements Members, Target {
        private final long pauseNs;
        private final int failing;
        private final Queue<Integer> slots = new ArrayDeque<>();
        private final Map<Integer, Integer> puts = new HashMap<>();
        private long snapshotNs;
        private int keysInSnapshot;

        PausingMembers(final long pauseNs, final int failing) {
            this.pauseNs = pauseNs;
            this.failing = failing;
        }

        @Override
        public int submit(final int operation, final int key, final int slot) {
            puts.merge(key, 1, Integer::sum);
            slots.add(slot);
            return ACCEPTED;
        }

        @Override
        public int poll(final Completions completions, final int limit) {
            final int count = isWriting() ? 0 : slots.size();
            for (int i = 0; i < count; i++) {
                completions.onCompletion(slots.remove(), puts.size() == failing ? FAILED : OK);
            }
            return count;
        }

        private boolean isWriting() {
            return snapshotNs != 0 && System.nanoTime() - snapshotNs < pauseNs;
        }

        @Override
        public Target target() {
            return this;
        }

        @Override
        public BooleanSupplier takeSnapshots() {
            snapshotNs = System.nanoTime();
            keysInSnapshot = puts.size();
            if (pauseNs < 0) {
                throw new IllegalStateException("no snapshot now");
            }
            return () -> !isWriting();
        }

        @Override
        public String lastFailure() {
            return failing > 0 ? "no room" : "";
        }

        @Override
        public void close() {
        }
    }

    private Result measure(final Members members) {
        return new SnapshotPhase(PLAN, directory).measure(settings -> members);
    }

    @Test
    void shouldTellTheLongestWaitOfPutsThatWereDueWhileTheWholeStateWasWritten() {
        final PausingMembers members = new PausingMembers(100 * MILLISECOND, 0);
        final Result result = measure(members);
        assertEquals(KEYS, members.keysInSnapshot);
        assertTrue(result.latency().max() >= 95 * MILLISECOND, result.latency()::toString);
        assertTrue(result.count() >= 100, () -> result.count() + " puts were due");
        assertTrue((long) result.extraFields().get("snapshotNs") >= 100 * MILLISECOND, result.extraFields()::toString);
        assertEquals((long) KEYS * ENTRY_BYTES, result.extraFields().get("stateBytes"));
        final Map<String, Object> more = new HashMap<>(result.extraFields());
        more.put(Result.VARIANT, "somebody");
        final String finding = SnapshotPause.findings(List.of(new Result("put", "open", 1L, 1, 1, result.latency(), null, more))).get(0);
        assertTrue(finding.matches("somebody: puts waited for at most .* while every member wrote a snapshot of 2.00 MiB, for .*"), finding);
    }

    @Test
    void shouldSayWhyAPutFailed() {
        final String message = assertThrows(IllegalStateException.class, () -> measure(new PausingMembers(0, KEYS))).getMessage();
        assertTrue(
            message.matches("before the state had its size: \\d+ operations failed, 0 were never answered; the last one: no room"), message);
    }

    @Test
    void shouldCountNoSnapshotThatWasNotTaken() {
        assertEquals("no snapshot now", assertThrows(IllegalStateException.class, () -> measure(new PausingMembers(-1, 0))).getMessage());
    }

    @Test
    void shouldSayWhatHasNoRoom() {
        final long plenty = Long.MAX_VALUE;
        final long free = 5L << 30;
        new SnapshotResources(free, free, free, false).check(256 << 20);
        assertNoRoom("three members need 6.00 GiB of direct memory for their snapshots, and there are 5.00 GiB: ",
            new SnapshotResources(plenty, free, plenty, false));
        assertNoRoom("three members need 7.00 GiB of memory for their snapshots, and there are 5.00 GiB: ",
            new SnapshotResources(free, plenty, plenty, false));
        assertNoRoom("three members need 17.0 GiB of memory", new SnapshotResources(3 * free, plenty, plenty, true));
        assertNoRoom("three members need 10.0 GiB on the disk", new SnapshotResources(plenty, plenty, free, false));
    }

    private static void assertNoRoom(final String words, final SnapshotResources room) {
        final String message = assertThrows(IllegalStateException.class, () -> room.check(1L << 30)).getMessage();
        assertTrue(message.startsWith(words), message);
    }

    @Test
    void shouldHaveEveryMemberOfCairnWriteItsWholeState() {
        final Result result = new SnapshotPhase(PLAN, directory).measure(settings -> new CairnMembers(settings, false));
        assertTrue(result.count() > 0, result::toString);
        for (int id = 0; id < MemberSettings.COUNT; id++) {
            final long bytes = bytesIn(directory.resolve("member-" + id).resolve("snapshots"));
            assertTrue(bytes >= STATE_BYTES, "a snapshot of " + bytes + " bytes");
        }
    }

    private static long bytesIn(final Path place) {
        try (Stream<Path> files = Files.walk(place)) {
            return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
