package io.cairn.engine.memory;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Engines in a JVM with a small heap and the one required flag. */
@Tag("full")
final class JvmFootprintTest {
    @TempDir
    Path dir;

    @Test
    void shouldRunTwentyEnginesAndFreeTheirMemoryWithoutACollection() throws IOException, InterruptedException {
        final Properties results = run("20", "-XX:+DisableExplicitGC");
        assertEquals("[]", results.getProperty("fallbacks"));
        assertEquals("[]", results.getProperty("opened"));
        assertEquals("true", results.getProperty("dump"));
        assertTrue(number(results, "closedMib") < number(results, "openMib") / 4, results::toString);
        assertTrue(number(results, "buffersKib") < 20 * 256, results::toString);
    }

    @Test
    void shouldLetADiscardedClassLoaderBeCollected() throws IOException, InterruptedException {
        assertEquals("true", run("redeploy", "-XX:-DisableExplicitGC").getProperty("collected"));
    }

    @Test
    void shouldLeaveNoThreadAndNoClassLoaderOfAnApplicationAfterTheLastClose() throws IOException, InterruptedException {
        final Properties results = run("leftovers", "-XX:-DisableExplicitGC");
        assertEquals("true", results.getProperty("collected"));
        assertEquals("[]", results.getProperty("threads"));
    }

    @Test
    void shouldLetADiscardedClassLoaderBeCollectedDuringARecording() throws IOException, InterruptedException {
        final Properties results = run("redeploy", "-XX:StartFlightRecording");
        assertEquals("0", results.getProperty("errors"));
        assertEquals("true", results.getProperty("collected"));
    }

    @Test
    void shouldRunWithoutTheFlightRecorderModule() throws IOException, InterruptedException {
        assertEquals("0", run("1", "--limit-modules=java.se,jdk.unsupported").getProperty("errors"));
    }

    @Test
    void shouldLeaveTheFlightRecorderAloneUntilARecordingBegins() throws IOException, InterruptedException {
        final Properties results = run("record-later", "-Xlog:class+load:file=" + dir.resolve("classes.log"));
        assertEquals("false", results.getProperty("initialised"));
        assertEquals("false", results.getProperty("loaded"));
        assertEquals("true", results.getProperty("recorded"));
    }

    @Test
    void shouldRunWithoutNativeCodeAndRecordIt() throws IOException, InterruptedException {
        final Path unusable = Files.createFile(dir.resolve("file")).resolve("directory");
        assertEquals("[native-code]", run("1", "-Djffi.extract.dir=" + unusable).getProperty("fallbacks"));
    }

    @Test
    void shouldCompressInJavaWithoutATemporaryDirectory() throws IOException, InterruptedException {
        final Path unusable = Files.createFile(dir.resolve("file")).resolve("directory");
        assertTrue(run("1", "-Djava.io.tmpdir=" + unusable).getProperty("fallbacks").contains("lz4"));
    }

    @Test
    void shouldKeepNoTemporaryFileThatAKillWouldLeaveBehind() throws IOException, InterruptedException {
        final Properties results = run("1", "-Djava.io.tmpdir=" + Files.createDirectory(dir.resolve("tmp")));
        assertEquals("[]", results.getProperty("fallbacks"));
        assertEquals("[]", results.getProperty("temporary"));
    }

    private static long number(final Properties results, final String name) {
        return Long.parseLong(results.getProperty(name));
    }

    /** The heap is resident from the start, so that what grows is native memory. */
    private Properties run(final String mode, final String option) throws IOException, InterruptedException {
        final Path output = dir.resolve("output");
        final Process process = new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
            "-Xms256m", "-Xmx256m", "-XX:+AlwaysPreTouch", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", option,
            "-cp", System.getProperty("java.class.path"), JvmFootprintProgram.class.getName(), mode, dir.toString())
            .redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(3, TimeUnit.MINUTES));
            final String text = Files.readString(output);
            assertEquals(0, process.exitValue(), text);
            final Properties results = new Properties();
            results.load(new StringReader(text));
            return results;
        } finally {
            process.destroyForcibly();
        }
    }
}
