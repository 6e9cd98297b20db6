package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.wal.ReleaseBuild;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A client of the previous release builds an index on a current member and writes its table, while a current client counts by the entries. */
@Timeout(600)
final class ReleasedIndexClientTest {
    private static final int COUNTS_TO_CERTIFY_MAX = 200;

    private final String endpoint = "127.0.0.1:" + Members.freePorts(10);
    private final AtomicInteger rowsRead = new AtomicInteger();
    private final Index<String, Integer> byLength = Index.of("length", KeyCodec.INT, word -> {
        rowsRead.incrementAndGet();
        return word.length();
    });
    @TempDir
    private Path scratch;

    @Test
    @Tag("full")
    void shouldCountExactlyAfterEachKindOfItsWrites() throws IOException, InterruptedException, URISyntaxException {
        final Process writer = startWriter();
        try (CairnProcess member = CairnProcess.start(scratch, Map.of(), "node", "--id", "0", "--members", "0=" + endpoint, "--bootstrap",
            "--profile", "small", "--data-dir", scratch.resolve("member").toString())) {
            assertNotNull(member.readLine(), member.errors());
            try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(endpoint).timeout(Duration.ofSeconds(120)));
                KeyValueStore store = client.keyValueStore()) {
                countBeside(writer, store);
            }
            member.terminate();
            member.await();
        } finally {
            writer.destroyForcibly().waitFor();
        }
    }

    private Process startWriter() throws IOException, InterruptedException, URISyntaxException {
        final Path testClasses = Path.of(ReleasedIndexWriter.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        return new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED",
            "-cp", ReleaseBuild.classPath(RollingUpgradeTest.PREVIOUS_RELEASE) + File.pathSeparator + testClasses,
            ReleasedIndexWriter.class.getName(), endpoint).redirectError(scratch.resolve("errors").toFile()).start();
    }

    private void countBeside(final Process writer, final KeyValueStore store) throws IOException {
        final BufferedWriter requests = writer.outputWriter();
        final BufferedReader answers = writer.inputReader();
        store.table("words", KeyCodec.LONG, Codec.STRING).putAll(LongStream.range(0, 200).mapToObj(key -> Map.entry(key, "a")).toList());
        for (final String request : List.of("put 1", "put 500", "delete 2", "raw-put 3", "raw-delete 4", "mixed 5")) {
            requests.write(request + "\n");
            requests.flush();
            final String answer = answers.readLine();
            assertNotNull(answer, Files.readString(scratch.resolve("errors")));
            final TypedTable<Long, String> words = store.table("words", KeyCodec.LONG, Codec.STRING, List.of(byLength));
            final List<Map.Entry<Long, String>> rows = words.scan(KeyRange.all());
            assertEquals(rows.stream().filter(row -> row.getValue().length() >= 2).count(), Long.parseLong(answer), request);
            int counts = 0;
            do {
                assertTrue(counts++ < COUNTS_TO_CERTIFY_MAX, "the counts still read rows after " + request);
                rowsRead.set(0);
                assertEquals(rows.size(), words.by(byLength).count(KeyRange.all()), request);
            } while (rowsRead.get() > 0);
        }
    }
}
