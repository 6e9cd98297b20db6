package io.cairn.fsm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Finds the installed JDKs, and runs a test's program in a JVM of its own. */
public final class Jdks {
    public static final Path CURRENT = Path.of(System.getProperty("java.home"));
    private static final Pattern VERSION = Pattern.compile("JAVA_VERSION=\"(\\d+)");

    private Jdks() {
    }

    /** Looks where {@code .ci/run} does. */
    public static Path newest() throws IOException {
        final List<Path> homes = new ArrayList<>(List.of(CURRENT));
        Stream.of("JAVA_HOME_25", "JAVA_HOME_25_X64", "JAVA_HOME_25_ARM64").map(System::getenv).filter(Objects::nonNull).map(Path::of)
            .forEach(homes::add);
        for (final Path parent : List.of(CURRENT.getParent(), Path.of("/usr/lib/jvm"))) {
            if (Files.isDirectory(parent)) {
                try (Stream<Path> siblings = Files.list(parent)) {
                    siblings.forEach(homes::add);
                }
            }
        }
        return homes.stream().filter(home -> Files.isExecutable(home.resolve("bin/java"))).max(Comparator.comparingInt(Jdks::version)).orElseThrow();
    }

    /** Returns the JDK in the property {@code cairn.test.jdk}, or else the newest. Skips the test if that one has no virtual threads. */
    public static Path withVirtualThreads() throws IOException {
        final String chosen = System.getProperty("cairn.test.jdk");
        final Path jdk = chosen == null ? newest() : Path.of(chosen);
        assumeTrue(version(jdk) >= 21, "no JDK 21 or later is installed: set JAVA_HOME_25");
        return jdk;
    }

    public static int version(final Path jdk) {
        try {
            final Matcher matcher = VERSION.matcher(Files.readString(jdk.resolve("release")));
            return matcher.find() ? Integer.parseInt(matcher.group(1)) : 0;
        } catch (final IOException unknown) {
            return 0;
        }
    }

    /** Runs a class of the tests, checks its exit code, and returns what it printed. */
    public static String run(
        final Path jdk, final List<String> options, final Path output, final int exitCode, final Class<?> main, final String... arguments)
        throws IOException, InterruptedException {
        final List<String> command = new ArrayList<>(List.of(
            jdk.resolve("bin/java").toString(), "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:+UseSerialGC"));
        command.addAll(options);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(List.of(arguments));
        final Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            if (!process.waitFor(5, TimeUnit.MINUTES)) {
                final String threads = threadDump(jdk, process, output.resolveSibling(output.getFileName() + ".threads"));
                fail("the process did not end; its output:\n" + Files.readString(output) + "\nits threads:\n" + threads);
            }
            final String text = Files.readString(output);
            assertEquals(exitCode, process.exitValue(), text);
            return text;
        } finally {
            process.destroyForcibly();
        }
    }

    private static String threadDump(final Path jdk, final Process process, final Path file) throws InterruptedException {
        try {
            final Process jstack = new ProcessBuilder(jdk.resolve("bin/jstack").toString(), Long.toString(process.pid()))
                .redirectErrorStream(true).redirectOutput(file.toFile()).start();
            try {
                return jstack.waitFor(30, TimeUnit.SECONDS) ? Files.readString(file) : "jstack did not end";
            } finally {
                jstack.destroyForcibly();
            }
        } catch (final IOException ex) {
            return ex.toString();
        }
    }
}
