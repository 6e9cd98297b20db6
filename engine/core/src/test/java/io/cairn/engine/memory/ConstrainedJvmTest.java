package io.cairn.engine.memory;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** An engine in a JVM that has little direct memory, little stack, no native code, or very many threads. */
@Tag("full")
final class ConstrainedJvmTest {
    private static final Path THIS_JDK = Path.of(System.getProperty("java.home"));
    private static final Pattern VERSION = Pattern.compile("JAVA_VERSION=\"(\\d+)");

    @TempDir
    private Path dir;

    @Test
    void shouldKeepTheCacheBoundedWhenAHundredThousandVirtualThreadsMiss() throws IOException, InterruptedException {
        final Path jdk = newestJdk();
        assumeTrue(version(jdk) >= 21, "no JDK 21 or later is installed: set JAVA_HOME_25");
        final Properties results = run(jdk, "virtual-threads", 400_000,
            "-Xmx1g", "-XX:MaxDirectMemorySize=10m", "-Dcairn.state.cache.size=64m", "-XX:TieredStopAtLevel=1");
        assertTrue(number(results, "cacheKib") > 32 << 10, results::toString);
        assertTrue(number(results, "cacheKib") < 96 << 10, results::toString);
        assertTrue(number(results, "directKib") < 4 << 10, results::toString);
    }

    /** Cleaning up needs more stack than the step before it when only that step is compiled, which the options make certain. */
    @Test
    void shouldLeakNoGuardOrFrameWhenTheStackOverflowsInARead() throws IOException, InterruptedException {
        final Properties results = run(THIS_JDK, "stack-overflows", 60_000, "-Xmx256m", "-Dcairn.state.cache.size=16m", "-XX:TieredStopAtLevel=1",
            "-XX:CompileCommand=quiet", "-XX:CompileCommand=exclude,io.cairn.*::exit");
        assertTrue(number(results, "overflows") > 100, results::toString);
        assertTrue(number(results, "cacheKib") < 20 << 10, results::toString);
    }

    /** Frame sizes depend on the JDK and on the compiler, both for the stack probe and for the code that it protects. */
    @ParameterizedTest
    @CsvSource({"false, -Xint", "false, -XX:TieredStopAtLevel=1", "false, -XX:-TieredCompilation",
        "true, -Xint", "true, -XX:TieredStopAtLevel=1", "true, -XX:-TieredCompilation"})
    void shouldKeepRunningWhenACallerWritesAtEveryStackDepth(final boolean isNewest, final String compiler) throws IOException, InterruptedException {
        final Path jdk = isNewest ? newestJdk() : THIS_JDK;
        assumeTrue(!isNewest || version(jdk) > version(THIS_JDK), "no later JDK is installed: set JAVA_HOME_25");
        final Properties results = run(jdk, "stack-margin", 4_000, "-Xmx256m", "-Dcairn.threading.mode=callers", compiler);
        assertTrue(number(results, "overflows") > 100, results::toString);
    }

    @Test
    void shouldHoldAStateLargerThanDirectMemoryWithoutNativeCode() throws IOException, InterruptedException {
        final Path unusable = Files.createFile(dir.resolve("file")).resolve("directory");
        final Properties results = run(THIS_JDK, "read", 300_000, "-Xmx128m", "-Djffi.extract.dir=" + unusable, "-XX:TieredStopAtLevel=1");
        assertEquals("false", results.getProperty("nativeCode"));
    }

    private static long number(final Properties results, final String name) {
        return Long.parseLong(results.getProperty(name));
    }

    /** Looks where {@code .ci/run} does. */
    private static Path newestJdk() throws IOException {
        final List<Path> homes = new ArrayList<>(List.of(THIS_JDK));
        Stream.of("JAVA_HOME_25", "JAVA_HOME_25_X64", "JAVA_HOME_25_ARM64").map(System::getenv).filter(Objects::nonNull).map(Path::of)
            .forEach(homes::add);
        for (final Path parent : List.of(THIS_JDK.getParent(), Path.of("/usr/lib/jvm"))) {
            if (Files.isDirectory(parent)) {
                try (Stream<Path> siblings = Files.list(parent)) {
                    siblings.forEach(homes::add);
                }
            }
        }
        return homes.stream().filter(home -> Files.isExecutable(home.resolve("bin/java")))
            .max(Comparator.comparingInt(ConstrainedJvmTest::version)).orElseThrow();
    }

    private static int version(final Path jdk) {
        try {
            final Matcher matcher = VERSION.matcher(Files.readString(jdk.resolve("release")));
            return matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
        } catch (final IOException unknown) {
            return 0;
        }
    }

    private Properties run(final Path jdk, final String mode, final int keys, final String... options) throws IOException, InterruptedException {
        final List<String> command = new ArrayList<>(List.of(
            jdk.resolve("bin/java").toString(), "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:+UseSerialGC"));
        command.addAll(List.of(options));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), ConstrainedJvmProgram.class.getName(),
            mode, Files.createDirectory(dir.resolve("data")).toString(), Integer.toString(keys)));
        final Path output = dir.resolve("output");
        final Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(5, TimeUnit.MINUTES));
            final String text = Files.readString(output);
            assertEquals(0, process.exitValue(), text);
            final Properties results = new Properties();
            results.load(new StringReader(text));
            assertEquals("null", results.getProperty("failure"), text);
            assertEquals("0", results.getProperty("errors"), text);
            assertEquals("0", results.getProperty("openFiles"), text);
            System.out.println(mode + " on JDK " + version(jdk) + ": cache " + number(results, "cacheKib") + " KiB, direct memory " +
                number(results, "directKib") + " KiB");
            return results;
        } finally {
            process.destroyForcibly();
        }
    }
}
