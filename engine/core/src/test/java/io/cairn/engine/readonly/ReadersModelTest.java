package io.cairn.engine.readonly;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Readers in other processes beside a writer that takes snapshots, compacts and fills its disk, while both sides are killed. Each reader must show
 * exactly the rows of one log index, which includes every write acknowledged before its open, and go on showing them.
 */
@Tag("full")
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ReadersModelTest {
    private static final int WRITERS = 4;
    private static final int OPENS_PER_WRITER = 10;
    /** Errors that a reader may report beside this writer, which keeps no log for it and may change more pages than it has room for. */
    private static final String CLEAR_ERRORS = "error \\S+EngineException: .*(its writer replaced files during each of|raise state.cache.size).*";

    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Process> processes = new ArrayList<>();
    /** The hash of each row by its key, and their sum. */
    private final Map<Integer, Long> rows = new HashMap<>();
    private long digest;
    /** The digest from each index on. */
    private final NavigableMap<Long, Long> digests = new TreeMap<>(Map.of(0L, 0L));
    /** The digest before a write that a kill left in flight, by the highest index that it may have. From there on, it is in {@link #digests}. */
    private final NavigableMap<Long, Long> undecided = new TreeMap<>();
    private final List<Seen> seen = new ArrayList<>();
    private long lastStep;
    private long acknowledgedIndex;
    private int refusals;
    private int errors;

    @TempDir
    private Path dir;

    private record Seen(long digest, long index) {
    }

    @AfterEach
    void killAll() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    private Process start(final String... arguments) throws IOException {
        final List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m",
            "-cp", System.getProperty("java.class.path"), ModelProcess.class.getName(), dir.resolve("data").toString()));
        command.addAll(List.of(arguments));
        final Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.appendTo(dir.resolve("errors").toFile())).start();
        processes.add(process);
        return process;
    }

    /** Unlike {@link Process#destroyForcibly}, this leaves the last reports readable. */
    private static void kill(final Process process) {
        process.toHandle().destroyForcibly();
    }

    private String line(final Process process) throws IOException {
        final String line = process.inputReader().readLine();
        assertNotNull(line, line == null ? Files.readString(dir.resolve("errors")) : "");
        return line;
    }

    private static void send(final Process reader, final String command) throws IOException {
        reader.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
        reader.getOutputStream().flush();
    }

    private void apply(final long step) {
        ModelProcess.changes(step).forEach((key, value) -> {
            digest -= rows.getOrDefault(key, 0L);
            rows.put(key, value == null ? 0 : ModelProcess.hash(ModelProcess.key(key), value));
            digest += rows.get(key);
        });
    }

    private void onReport(final String line) {
        final String[] fields = line.split(" ");
        assertEquals(++lastStep, Long.parseLong(fields[1]), line);
        if ("refused".equals(fields[0])) {
            refusals++;
        } else {
            apply(lastStep);
            acknowledgedIndex = Long.parseLong(fields[2]);
            digests.put(acknowledgedIndex, digest);
        }
    }

    /** The state in which a writer starts tells whether the step that was in flight at the last kill has taken effect. */
    private void onStart(final String line) {
        final String[] fields = line.split(" ");
        lastStep++;
        if (Long.parseLong(fields[1]) != digest) {
            apply(lastStep);
            assertEquals(digest, Long.parseLong(fields[1]), "the writer has lost rows");
            undecided.put(Long.parseLong(fields[2]), digests.lastEntry().getValue());
            digests.put(acknowledgedIndex + 1, digest);
            acknowledgedIndex = Long.parseLong(fields[2]);
        }
    }

    /** Lets the writer take some steps, and catches up with its reports. */
    private void follow(final Process writer, final int steps) throws IOException {
        for (int i = 0; i < steps || writer.inputReader().ready() && i < ModelProcess.CYCLE_STEPS; i++) {
            onReport(line(writer));
        }
    }

    /** Returns null for an error. */
    private Seen answer(final Process reader, final long leastIndex) throws IOException {
        final String line = line(reader);
        if (line.startsWith("error")) {
            assertTrue(line.matches(CLEAR_ERRORS), line);
            errors++;
            return null;
        }
        final Seen answer = new Seen(Long.parseLong(line.split(" ")[1]), Long.parseLong(line.split(" ")[2]));
        assertTrue(answer.index >= leastIndex, answer + " lacks the acknowledged entry " + leastIndex);
        seen.add(answer);
        return answer;
    }

    private Seen open(final Process reader) throws IOException {
        send(reader, "open");
        return answer(reader, acknowledgedIndex);
    }

    @Test
    void shouldShowEachReaderTheRowsOfOneIndex() throws IOException {
        final Process holder = start();
        Process opener = start();
        Seen held = null;
        for (int round = 0; round <= WRITERS; round++) {
            final Process writer = start(round % 2 == 0 ? "group" : "os", Long.toString(lastStep + 2));
            // These opens meet the writer's recovery.
            for (int i = 0; round > 0 && i < OPENS_PER_WRITER && !writer.inputReader().ready(); i++) {
                open(opener);
            }
            onStart(line(writer));
            if (held != null) {
                send(holder, "again");
                assertEquals(held, answer(holder, 0), "an open store has changed");
            }
            if (round == WRITERS) {
                kill(writer);
                break;
            }
            follow(writer, 100);
            held = open(holder);
            for (int i = 0; i < OPENS_PER_WRITER; i++) {
                follow(writer, random.nextInt(150));
                if (i == OPENS_PER_WRITER / 2) {
                    send(opener, "open");
                    follow(writer, random.nextInt(40));
                    kill(opener);
                    opener = start();
                }
                open(opener);
            }
            send(opener, "open");
            final long leastIndex = acknowledgedIndex;
            follow(writer, random.nextInt(20));
            kill(writer);
            writer.inputReader().lines().forEach(this::onReport);
            writer.onExit().join();
            answer(opener, leastIndex);
            open(opener);
        }
        checkSeen();
    }

    private void checkSeen() {
        for (final Seen one : seen) {
            final Map.Entry<Long, Long> state = digests.floorEntry(one.index);
            final Map.Entry<Long, Long> before = undecided.higherEntry(one.index);
            final boolean mayPrecedeWrite = before != null && state.getKey().equals(digests.floorKey(before.getKey()));
            assertTrue(one.digest == state.getValue() || mayPrecedeWrite && one.digest == before.getValue(), one + " is not the state " + state);
        }
        final String summary = lastStep + " steps, " + refusals + " refused; " + seen.size() + " states read, " + errors + " errors";
        assertTrue(refusals > 0, "the disk was never full: " + summary);
        assertTrue(seen.size() > 4 * errors, summary);
        System.out.println(summary);
    }
}
