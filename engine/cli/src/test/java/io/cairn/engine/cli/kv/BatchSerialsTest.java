package io.cairn.engine.cli.kv;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.embedded.EmbeddedClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Runs {@code kv batch --session} with right and wrong serials. */
@Timeout(120)
final class BatchSerialsTest {
    private static final String INCREMENT = "incr\tn\t10\n";

    @TempDir
    private Path dir;

    private int window = 1;

    private CliRun batch(final long serial, final String input) {
        return CliRun.withInput(input, "kv", "batch", "--data-dir", dir.toString(), "--profile", "small", "--session", "s",
            "--window", Integer.toString(window), "--serial", Long.toString(serial));
    }

    /** Returns the first two fields of each answer. */
    private String answers(final long serial, final String input) {
        return batch(serial, input).out.lines().map(line -> String.join(" ", List.of((line + "\t-").split("\t")).subList(0, 2)))
            .collect(Collectors.joining(", "));
    }

    /** Executes the writes, and leaves their session open with its results, as a crash does. */
    private void crashAfter(final String... lines) {
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small"));
            EmbeddedClient client = engine.newSessionClient("s")) {
            for (final String text : lines) {
                final BatchLine line = BatchLine.parse(text.strip().getBytes(UTF_8), TableText.BYTES, 100);
                if (line.state() == BatchLine.State.ANSWERED) {
                    line.makeSequenceOnly();
                }
                client.command(line.request(), 0, line.requestLength());
                while (client.inFlight() > 0) {
                    client.poll((id, status, index, body, offset, length) -> { }, 1, 1_000_000);
                }
            }
        }
    }

    @Test
    void shouldLeaveTheSessionAsItWasWhenTheSerialIsTooHigh() {
        crashAfter(INCREMENT);
        final CliRun wrong = batch(11, INCREMENT);
        assertEquals(1, wrong.code);
        assertTrue(wrong.out.startsWith("ERR\tSESSION_GAP\t") && wrong.out.contains("next serial is 2"), wrong.out);
        assertEquals("NIL -", answers(11, "get\tother\n"));
        assertEquals("VAL 10, VAL 20", answers(1, INCREMENT + INCREMENT));
    }

    @Test
    void shouldExecuteNoWriteOfARetryWithALaterSerialWhenTheNameIsForgotten() {
        assertEquals("VAL 10, VAL 20", answers(1, INCREMENT + INCREMENT));
        final EngineContext later = new EngineContext().dataDirectory(dir).profile("small")
            .clocks(() -> System.currentTimeMillis() + TimeUnit.DAYS.toMillis(8), System::nanoTime);
        try (StorageEngine engine = StorageEngine.launch(later)) {
            while (EngineInternals.positions(engine).namesEndedSinceMs.get() != Long.MAX_VALUE) {
                Thread.yield();
            }
        }
        assertEquals("ERR SESSION_EXPIRED, ERR SESSION_EXPIRED", answers(2, INCREMENT + INCREMENT));
        assertTrue(batch(2, INCREMENT).out.contains("session.name.retention"));
        assertEquals("VAL 30", answers(1, INCREMENT));
    }

    @Test
    void shouldKeepTheResultsOfACrashedRunWhenAnotherOnlyReads() {
        crashAfter(INCREMENT);
        assertEquals("NIL -", answers(2, "get\tother\n"));
        assertEquals("VAL 10, VAL 20", answers(1, INCREMENT + INCREMENT));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 16})
    void shouldStoreNothingAndSaySoWhenTheSerialIsTooLow(final int lines) {
        window = lines;
        crashAfter("put\ta\t1", INCREMENT);
        assertEquals("ERR SESSION_MISMATCH, VAL 10, ERR SESSION_MISMATCH, NIL -, NIL -",
            answers(1, "put\tb\t2\n" + INCREMENT + "put\tc\t3\nget\tb\nget\tc\n"));
        assertTrue(answers(1, "put\ta\t1\n").startsWith("OK index="));
        assertEquals("VAL 10, VAL 20", answers(2, INCREMENT + INCREMENT));
    }

    @Test
    void shouldAnswerARetryWithAnErrorWhenTheSessionHasEnded() {
        assertEquals("VAL 10", answers(1, INCREMENT));
        assertEquals("ERR SESSION_REPLY_FORGOTTEN, ERR SESSION_MISMATCH", answers(1, INCREMENT + INCREMENT));
        assertEquals("VAL 20", answers(2, INCREMENT));
    }

    @Test
    void shouldGoOnWhenARetriedLineWasRejectedTheFirstTime() {
        crashAfter("incr\tn\tten");
        assertEquals("ERR REFUSED, VAL 10", answers(1, INCREMENT + INCREMENT));
    }
}
