package io.cairn.wal;

import org.agrona.DirectBuffer;
import org.agrona.IoUtil;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Builds the program {@code cairn} of an earlier release from the git history, and keeps it in the top {@code target/releases}. It runs the SBE
 * generator and javac directly, with the libraries of this build, which takes a fraction of Maven's time and needs no network. It is in this module
 * because the others share its test jar.
 */
public final class ReleaseBuild {
    private static final Path ROOT = Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
        .filter(dir -> Files.isDirectory(dir.resolve(".mvn"))).findFirst().orElseThrow();
    private static final List<String> MODULES = List.of("wal", "fsm", "snapshot", "engine/core", "engine/cli");
    private static final long TIMEOUT_S = 240;

    private ReleaseBuild() {
    }

    /** Skips the calling test if git or the commit is missing. */
    public static String classPath(final String commit) throws IOException, InterruptedException {
        final Path releases = Files.createDirectories(ROOT.resolve("target/releases"));
        final Path classes = releases.resolve(commit);
        if (!Files.isDirectory(classes)) {
            final Path work = Files.createTempDirectory(releases, "build");
            try {
                // Renamed when complete, so that an interrupted build is never used.
                Files.move(build(commit, work), classes);
            } catch (final FileSystemException ex) {
                // A test in another JVM may have built it meanwhile.
                if (!Files.isDirectory(classes)) {
                    throw ex;
                }
            } finally {
                IoUtil.delete(work.toFile(), true);
            }
        }
        return classes + File.pathSeparator + libraries();
    }

    /** Writes these files and directories of a commit into {@code work}. Skips the calling test if git or the commit is missing. */
    public static void extract(final String commit, final Path work, final List<String> paths) throws IOException, InterruptedException {
        requireCommit(commit, work);
        final Path archive = work.resolve("sources.tar");
        run(work, List.of("git", "-C", ROOT.toString(), "archive", "--output", archive.toString(), commit), paths);
        run(work, List.of("tar", "-xf", archive.toString()), List.of());
    }

    private static Path build(final String commit, final Path work) throws IOException, InterruptedException {
        extract(commit, work, MODULES.stream().map(module -> module + "/src/main").toList());
        run(work, List.of(jdkTool("java"), "-XX:TieredStopAtLevel=1", "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED",
            "-cp", sbeTool() + File.pathSeparator + libraries(), "-Dsbe.output.dir=generated", "-Dsbe.validation.stop.on.error=true",
            "uk.co.real_logic.sbe.SbeTool"), files(work, ".+/codec/[^/]+\\.xml"));
        // Micrometer is an optional library, which the program does not have.
        Files.write(work.resolve("sources.txt"), files(work, "(?!.+/micrometer/).+\\.java"));
        run(work, List.of(jdkTool("javac"), "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "--release", "17", "-encoding", "UTF-8",
            "-proc:none", "-nowarn", "-XDstringConcat=inline", "-cp", libraries(), "-d", "classes"), List.of("@sources.txt"));
        final Path classes = work.resolve("classes");
        for (final String resource : files(work, ".+/src/main/resources/.+")) {
            final Path copy = classes.resolve(resource.replaceFirst(".+/src/main/resources/", ""));
            Files.createDirectories(copy.getParent());
            Files.copy(work.resolve(resource), copy);
        }
        return classes;
    }

    private static void requireCommit(final String commit, final Path work) throws InterruptedException {
        try {
            assumeTrue(exitCode(work, List.of("git", "-C", ROOT.toString(), "cat-file", "-e", commit + ":pom.xml")) == 0,
                "git does not find the commit " + commit + " in " + ROOT + "; use a full clone, or run git fetch --unshallow");
        } catch (final IOException ex) {
            abort("git is needed to build the release " + commit + ": " + ex.getMessage());
        }
    }

    /** Maven's local repository, found from the place of a library. */
    private static Path repository() {
        final String jar = DirectBuffer.class.getProtectionDomain().getCodeSource().getLocation().toString();
        return Path.of(URI.create(jar.substring(0, jar.lastIndexOf("/org/agrona/agrona/"))));
    }

    /** The generator that this build has used. */
    private static Path sbeTool() throws IOException {
        final Matcher version = Pattern.compile("<sbe\\.version>([^<]+)<").matcher(Files.readString(ROOT.resolve("pom.xml")));
        assertTrue(version.find(), "the root pom has no sbe.version");
        return repository().resolve("uk/co/real-logic/sbe-tool/" + version.group(1) + "/sbe-tool-" + version.group(1) + ".jar");
    }

    /** The class path of the tests without Cairn. */
    private static String libraries() {
        final Path repository = repository();
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator)).map(Path::of)
            .filter(entry -> entry.startsWith(repository) && !entry.startsWith(repository.resolve("io/cairn")))
            .map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    private static String jdkTool(final String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    private static List<String> files(final Path work, final String pattern) throws IOException {
        try (Stream<Path> files = Files.walk(work)) {
            return files.filter(Files::isRegularFile).map(file -> work.relativize(file).toString()).filter(name -> name.matches(pattern)).toList();
        }
    }

    private static void run(final Path work, final List<String> program, final List<String> inputs) throws IOException, InterruptedException {
        final List<String> command = new ArrayList<>(program);
        command.addAll(inputs);
        final int code = exitCode(work, command);
        assertEquals(0, code, program.get(0) + " failed: " + Files.readString(work.resolve("output")));
    }

    private static int exitCode(final Path work, final List<String> command) throws IOException, InterruptedException {
        final Process process =
            new ProcessBuilder(command).directory(work.toFile()).redirectErrorStream(true).redirectOutput(work.resolve("output").toFile()).start();
        try {
            assertTrue(process.waitFor(TIMEOUT_S, TimeUnit.SECONDS), command.get(0) + " did not end within " + TIMEOUT_S + " s");
            return process.exitValue();
        } finally {
            process.destroyForcibly();
        }
    }
}
