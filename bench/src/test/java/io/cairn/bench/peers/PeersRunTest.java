package io.cairn.bench.peers;

import io.cairn.bench.load.LoadOperation;
import io.cairn.bench.report.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class PeersRunTest {
    private static final PeersPlan PLAN = new PeersPlan(
        100, 16, 100, 64, 64, 10_000, 1_000, 8, 2, TimeUnit.MILLISECONDS.toNanos(2), TimeUnit.MILLISECONDS.toNanos(1), 1, 1_000, 1_000, 1);

    @TempDir
    Path directory;

    private final List<String> diary = new ArrayList<>();

    /** A store that keeps one number, and writes down when it had its turns. */
    private class Diarist extends Peer {
        private final Throwable failure;

        Diarist(final String name, final Throwable failure) {
            super(name, () -> "one number");
            this.failure = failure;
        }

        @Override
        public void open(final Turn turn) throws IOException {
            diary.add(name() + (turn.isSynced() ? " forced" : "") + (turn.isWarmUp() ? " warm-up" : ""));
            Files.createFile(turn.directory().resolve("number"));
            if (failure instanceof final LinkageError error) {
                throw error;
            }
        }

        @Override
        public List<Result> measure(final Turn turn) {
            return List.of(turn.closedLoop(turn.session(new CallTarget((operation, key) -> key < PLAN.keys()), 1), "put", LoadOperation.PUT, 1));
        }

        @Override
        public void close() {
            diary.add("closed");
        }
    }

    private PeersRun run(final Peer... peers) throws IOException {
        final PeersRun run = new PeersRun(PLAN, directory, title -> { }, () -> diary.add("machine"));
        run.run(List.of(peers), List.of(false, true));
        return run;
    }

    @Test
    @Tag("full")
    void shouldTakeTurnsWithNobodyElseOpenAndFindAnEmptyDirectoryEachTime() throws IOException {
        final PeersRun run = run(new Diarist("a", null), new Diarist("b", null));
        assertEquals(List.of(
            "a warm-up", "closed", "b warm-up", "closed",
            "machine", "a", "closed", "b", "closed", "machine", "a", "closed", "b", "closed",
            "a forced warm-up", "closed", "b forced warm-up", "closed",
            "machine", "a forced", "closed", "b forced", "closed", "machine", "a forced", "closed", "b forced", "closed"), diary);
        assertTrue(run.skipped().isEmpty(), run.skipped()::toString);
        assertEquals(2, run.runs().size());
        assertEquals(List.of("put, closed 1 in flight, a", "put, closed 1 in flight, b", "put, forced, closed 1 in flight, a",
            "put, forced, closed 1 in flight, b"), run.runs().get(0).stream().map(Result::label).toList());
    }

    @Test
    void shouldOpenAPeerThatRestsOncePerDurabilityAndKeepItsDirectory() throws IOException {
        final PeersRun run = run(new Diarist("a", null) {
            @Override
            public List<Result> measure(final Turn turn) {
                diary.add("measured");
                assertTrue(Files.exists(turn.directory().resolve("number")));
                return super.measure(turn);
            }

            @Override
            public boolean pause() {
                return true;
            }
        });
        assertEquals(List.of(
            "a warm-up", "measured", "machine", "measured", "machine", "measured", "closed",
            "a forced warm-up", "measured", "machine", "measured", "machine", "measured", "closed"), diary);
        assertTrue(run.skipped().isEmpty(), run.skipped()::toString);
    }

    @Test
    @Tag("full")
    void shouldNameASeriesThatWasPassedOverAndCountTheOthers() throws IOException {
        final PeersRun run = run(new Diarist("a", null) {
            @Override
            public List<Result> measure(final Turn turn) {
                turn.skip("snapshots", new IllegalStateException("no room"));
                return super.measure(turn);
            }
        });
        assertEquals(Map.of("a (snapshots)", "IllegalStateException: no room"), run.skipped());
        assertEquals(2, run.runs().get(1).size());
    }

    @Test
    @Tag("full")
    void shouldNameAndPassOverWhoseLibraryDoesNotLoadAndMeasureTheOthers() throws IOException {
        final PeersRun run = run(new Diarist("a", new UnsatisfiedLinkError("no a in java.library.path")), new Diarist("b", null));
        assertEquals("UnsatisfiedLinkError: no a in java.library.path", run.skipped().get("a"));
        assertEquals(1, diary.stream().filter(line -> line.startsWith("a")).count());
        assertFalse(run.runs().get(1).isEmpty());
    }
}
