package io.cairn.engine.memory;

import io.cairn.fsm.Jdks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** An engine in a JVM that has little direct memory, little stack, no native code, or very many threads. */
@Tag("full")
final class ConstrainedJvmTest {
    @TempDir
    private Path dir;

    @Tag("soak")
    @Test
    void shouldKeepTheCacheBoundedWhenAHundredThousandVirtualThreadsMiss() throws IOException, InterruptedException {
        final Path jdk = Jdks.withVirtualThreads();
        final Properties results = run(jdk, "virtual-threads", 400_000,
            "-Xmx1g", "-XX:MaxDirectMemorySize=10m", "-Dcairn.state.cache.size=64m", "-XX:TieredStopAtLevel=1");
        assertTrue(number(results, "cacheKib") > 32 << 10, results::toString);
        assertTrue(number(results, "cacheKib") < 96 << 10, results::toString);
        assertTrue(number(results, "directKib") < 4 << 10, results::toString);
    }

    /** Cleaning up needs more stack than the step before it when only that step is compiled, which the options make certain. */
    @Tag("soak")
    @Test
    void shouldLeakNoGuardOrFrameWhenTheStackOverflowsInARead() throws IOException, InterruptedException {
        final Properties results = run(Jdks.CURRENT, "stack-overflows", 60_000, "-Xmx256m", "-Dcairn.state.cache.size=16m", "-XX:TieredStopAtLevel=1",
            "-XX:CompileCommand=quiet", "-XX:CompileCommand=exclude,io.cairn.*::exit");
        assertTrue(number(results, "overflows") > 100, results::toString);
        assertTrue(number(results, "cacheKib") < 20 << 10, results::toString);
    }

    /** Frame sizes depend on the JDK and on the compiler, both for the stack probe and for the code that it protects. */
    @Tag("soak")
    @ParameterizedTest
    @CsvSource({"false, -Xint", "false, -XX:TieredStopAtLevel=1", "false, -XX:-TieredCompilation",
        "true, -Xint", "true, -XX:TieredStopAtLevel=1", "true, -XX:-TieredCompilation"})
    void shouldKeepRunningWhenACallerWritesAtEveryStackDepth(final boolean isNewest, final String compiler) throws IOException, InterruptedException {
        final Path jdk = isNewest ? Jdks.newest() : Jdks.CURRENT;
        assumeTrue(!isNewest || Jdks.version(jdk) > Jdks.version(Jdks.CURRENT), "no later JDK is installed: set JAVA_HOME_25");
        final Properties results = run(jdk, "stack-margin", 4_000, "-Xmx256m", "-Dcairn.threading.mode=callers", compiler);
        assertTrue(number(results, "overflows") > 100, results::toString);
    }

    /** The put is compiled, but the method that counts it out is interpreted, and so needs more stack than the one that counted it in. */
    @Test
    void shouldCloseAStoreAfterTheStackOverflowsInAPut() throws IOException, InterruptedException {
        final Properties results = run(Jdks.CURRENT, "stack-margin", 4_000, "-Xmx256m", "-Dcairn.threading.mode=callers", "-XX:-TieredCompilation",
            "-Xbatch", "-XX:CompileThreshold=3000", "-XX:CompileCommand=quiet", "-XX:CompileCommand=exclude,*PaddedCounter::decrement");
        assertTrue(number(results, "overflows") > 100, results::toString);
    }

    @Test
    void shouldHoldAStateLargerThanDirectMemoryWithoutNativeCode() throws IOException, InterruptedException {
        final Path unusable = Files.createFile(dir.resolve("file")).resolve("directory");
        final Properties results = run(Jdks.CURRENT, "read", 300_000, "-Xmx128m", "-Djffi.extract.dir=" + unusable, "-XX:TieredStopAtLevel=1");
        assertEquals("false", results.getProperty("nativeCode"));
    }

    private static long number(final Properties results, final String name) {
        return Long.parseLong(results.getProperty(name));
    }

    private Properties run(final Path jdk, final String mode, final int keys, final String... options) throws IOException, InterruptedException {
        final String text = Jdks.run(jdk, List.of(options), dir.resolve("output"), 0, ConstrainedJvmProgram.class,
            mode, Files.createDirectory(dir.resolve("data")).toString(), Integer.toString(keys));
        final Properties results = new Properties();
        results.load(new StringReader(text));
        assertEquals("null", results.getProperty("failure"), text);
        assertEquals("0", results.getProperty("errors"), text);
        assertEquals("0", results.getProperty("openFiles"), text);
        System.out.println(mode + " on JDK " + Jdks.version(jdk) + ": cache " + number(results, "cacheKib") + " KiB, direct memory " +
            number(results, "directKib") + " KiB");
        return results;
    }
}
