package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

@Tag("full")
final class RepairReportTest {
    @ParameterizedTest
    @CsvSource({
        "pages.dat, kv scan --data-dir DATA; export --data-dir DATA DATA.export; backup DATA --to DATA.backup; compact DATA --profile small",
        "MANIFEST, snapshot list DATA; snapshot show DATA; checkpoint DATA --to DATA.copy; kv put k v --data-dir DATA --profile small"})
    void shouldWarnOnceOfAFileThatACommandRepairs(final String name, final String commands, @TempDir final Path dir) throws IOException {
        final Path data = dir.resolve("data");
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(data).profile("small").set("durability", "os"))) {
            IntStream.range(0, 5000).forEach(row -> store.put(("key-" + row).getBytes(US_ASCII), ("value-" + row).getBytes(US_ASCII)));
            store.engine().compact().join();
        }
        try (Stream<Path> files = Files.walk(data)) {
            final Path file = files.filter(path -> path.endsWith(name)).sorted().findFirst().orElseThrow();
            final byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            Files.write(file, bytes);
        }
        for (final String command : commands.split("; ")) {
            final CliRun run = CliRun.of(Stream.of(command.split(" ")).map(word -> word.replace("DATA", data.toString())).toArray(String[]::new));
            assertEquals(0, run.code, run.err);
            assertEquals(1, run.err.lines().filter(line -> line.matches("cairn: warning: .*parity.*")).count(), command + ": " + run.err);
        }
    }
}
