package io.cairn.bench;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** The benchmarks run from their archive, without this checkout. */
@Timeout(300)
@Tag("full")
final class ArchiveIT {
    private static final long SIZE_MAX = 120L << 20;

    @TempDir
    private static Path dir;
    private static Path home;

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        final Path archive;
        try (Stream<Path> built = Files.list(Path.of("target"))) {
            archive = built.filter(file -> file.toString().endsWith(".tar.gz")).findFirst().orElse(null);
        }
        assumeTrue(archive != null, "mvn package makes the archive");
        assertTrue(Files.size(archive) < SIZE_MAX, archive + " has " + Files.size(archive) + " bytes");
        assertEquals(0, run(dir, "tar", "xzf", archive.toAbsolutePath().toString()));
        try (Stream<Path> unpacked = Files.list(dir)) {
            home = unpacked.filter(Files::isDirectory).findFirst().orElseThrow();
        }
    }

    private static int run(final Path where, final String... command) throws IOException, InterruptedException {
        final ProcessBuilder builder = new ProcessBuilder(command)
            .directory(where.toFile()).redirectErrorStream(true).redirectOutput(dir.resolve("out").toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().keySet().removeIf(name -> name.startsWith("CAIRN_"));
        final Process process = builder.start();
        try {
            assertTrue(process.waitFor(120, TimeUnit.SECONDS), "still running");
            return process.exitValue();
        } finally {
            process.destroyForcibly();
        }
    }

    private static String output() throws IOException {
        return Files.readString(dir.resolve("out"));
    }

    @Test
    void shouldMeasureLatency() throws IOException, InterruptedException {
        final int code = run(home, "bin/cairn-bench", "latency",
            "--profile", "small", "--keys", "1k", "--rate", "1k", "--warm-up", "100ms", "--duration", "100ms", "--runs", "1");
        assertEquals(0, code, output());
        assertTrue(output().lines().anyMatch(line -> line.contains("put")), output());
        assertTrue(output().contains("not measured: put the jar of org.rocksdb:rocksdbjni into lib/"), output());
        assertTrue(Files.deleteIfExists(home.resolve(output().strip().replaceFirst("(?s).*Charts and details: ", ""))), output());
    }

    @Test
    void shouldSayWhatPeersNeedAndWhereItGoes() throws IOException, InterruptedException {
        assertEquals(1, run(home, "bench/bin/cairn-bench", "peers"), output());
        final List<String> lines = output().lines().toList();
        assertEquals(1, lines.size(), output());
        assertTrue(lines.get(0).contains("org.rocksdb:rocksdbjni") && lines.get(0).endsWith(home.resolve("lib").toString()), output());
    }
}
