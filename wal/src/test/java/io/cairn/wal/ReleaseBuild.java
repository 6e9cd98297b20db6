package io.cairn.wal;

import org.agrona.DirectBuffer;
import org.agrona.IoUtil;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Builds the program {@code cairn} of an earlier release from the git history, and keeps it in the top {@code target/releases}. It runs the SBE
 * generator and javac directly, which takes a fraction of Maven's time. Maven only resolves the release's own libraries, and downloads those that
 * are missing. It is in this module because the others share its test jar.
 */
public final class ReleaseBuild {
    private static final Path ROOT = Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
        .filter(dir -> Files.isDirectory(dir.resolve(".mvn"))).findFirst().orElseThrow();
    /** The modules that the program is made of. Up to 0.7.0, those in {@code engine} were only {@code core} and {@code cli}. */
    private static final Pattern PROGRAM_MODULE = Pattern.compile("wal|fsm|snapshot|engine/(?!bom|kafka-streams|testkit)[a-z-]+");
    private static final Pattern DEPENDENCY = Pattern.compile("<dependency>.*?</dependency>", Pattern.DOTALL);
    /** Cairn's own modules, and the libraries that an application or a test chooses. */
    private static final Pattern NOT_BROUGHT = Pattern.compile("<groupId>io\\.cairn<|<optional>true<|<scope>(test|provided)<");
    private static final String LIBRARIES_POM = """
        <project>
          <modelVersion>4.0.0</modelVersion>
          %s
          <artifactId>libraries</artifactId>
          <dependencies>
            %s
            <dependency><groupId>uk.co.real-logic</groupId><artifactId>sbe-tool</artifactId><version>${sbe.version}</version></dependency>
          </dependencies>
        </project>
        """;
    private static final long TIMEOUT_S = 240;

    private ReleaseBuild() {
    }

    /** Skips the calling test if git or the commit is missing. */
    public static String classPath(final String commit) throws IOException, InterruptedException {
        final Path releases = Files.createDirectories(ROOT.resolve("target/releases"));
        final Path classes = releases.resolve(commit);
        final Path work = Files.createTempDirectory(releases, "build");
        try {
            final String libraries = withLibrariesOfTests(libraries(commit, work));
            if (!Files.isDirectory(classes)) {
                publish(build(commit, libraries, work), classes);
            }
            return classes + File.pathSeparator + libraries;
        } finally {
            IoUtil.delete(work.toFile(), true);
        }
    }

    /** Renames a complete build, so that an interrupted one is never used. */
    private static void publish(final Path built, final Path classes) throws IOException {
        try {
            Files.move(built, classes);
        } catch (final FileSystemException ex) {
            // A test in another JVM may have built it meanwhile.
            if (!Files.isDirectory(classes)) {
                throw ex;
            }
        }
    }

    /** Writes these files and directories of a commit into {@code work}. Skips the calling test if git or the commit is missing. */
    public static void extract(final String commit, final Path work, final List<String> paths) throws IOException, InterruptedException {
        requireCommit(commit, work);
        final Path archive = work.resolve("sources.tar");
        run(work, List.of("git", "-C", ROOT.toString(), "archive", "--output", archive.toString(), commit), paths);
        run(work, List.of("tar", "-xf", archive.toString()), List.of());
    }

    private static List<String> modules(final String commit, final Path work) throws IOException, InterruptedException {
        extract(commit, work, List.of("pom.xml"));
        return Modules.of(work).stream().filter(PROGRAM_MODULE.asMatchPredicate()).toList();
    }

    private static Path build(final String commit, final String libraries, final Path work) throws IOException, InterruptedException {
        extract(commit, work, modules(commit, work).stream().map(module -> module + "/src/main").toList());
        run(work, List.of(jdkTool("java"), "-XX:TieredStopAtLevel=1", "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED",
            "-cp", libraries, "-Dsbe.output.dir=generated", "-Dsbe.validation.stop.on.error=true",
            "uk.co.real_logic.sbe.SbeTool"), files(work, ".+/codec/[^/]+\\.xml"));
        // Micrometer is an optional library, which the program does not have.
        Files.write(work.resolve("sources.txt"), files(work, "(?!.+/micrometer/).+\\.java"));
        run(work, List.of(jdkTool("javac"), "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "--release", "17", "-encoding", "UTF-8",
            "-proc:none", "-nowarn", "-XDstringConcat=inline", "-cp", libraries, "-d", "classes"), List.of("@sources.txt"));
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

    /** Returns the jars that the release's poms name, with its SBE generator. The list is kept beside the release's classes. */
    private static List<Path> libraries(final String commit, final Path work) throws IOException, InterruptedException {
        final Path list = work.resolveSibling(commit + ".libraries");
        if (!Files.exists(list) || !jars(Files.readString(list)).stream().allMatch(Files::exists)) {
            Files.move(resolveLibraries(commit, work), list, StandardCopyOption.ATOMIC_MOVE);
        }
        return jars(Files.readString(list));
    }

    /** Maven cannot resolve the release's modules without building them, so it is given one more module, which has only their libraries. */
    private static Path resolveLibraries(final String commit, final Path work) throws IOException, InterruptedException {
        final List<String> poms = modules(commit, work).stream().map(module -> module + "/pom.xml").toList();
        extract(commit, work, poms);
        final Set<String> dependencies = new LinkedHashSet<>();
        for (final String pom : poms) {
            final String withoutPlugins = Files.readString(work.resolve(pom)).split("<build>")[0];
            DEPENDENCY.matcher(withoutPlugins).results().map(MatchResult::group).filter(NOT_BROUGHT.asPredicate().negate())
                .forEach(dependencies::add);
        }
        final String parent = Files.readString(work.resolve("wal/pom.xml")).replaceFirst("(?s).*(<parent>.*</parent>).*", "$1");
        final Path module = Files.createDirectory(work.resolve("libraries"));
        Files.writeString(module.resolve("pom.xml"), LIBRARIES_POM.formatted(parent, String.join("\n", dependencies)));
        run(module, List.of("mvn", "-B", "-q", "-Dmaven.repo.local=" + repository(), "-DincludeScope=runtime", "-Dmdep.outputFile=jars"),
            List.of("dependency:build-classpath"));
        return module.resolve("jars");
    }

    /** Returns a class path of these jars, and of the other libraries of the tests, such as JUnit and RocksDB. */
    private static String withLibrariesOfTests(final List<Path> released) {
        final Path repository = repository();
        // A jar's directory is that of its version, and the one above is that of its artifact.
        final Set<Path> artifacts = released.stream().map(jar -> jar.getParent().getParent()).collect(Collectors.toSet());
        final Stream<Path> others = jars(System.getProperty("java.class.path")).stream()
            .filter(entry -> entry.startsWith(repository) && !entry.startsWith(repository.resolve("io/cairn")))
            .filter(jar -> !artifacts.contains(jar.getParent().getParent()));
        return Stream.concat(released.stream(), others).map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }

    private static List<Path> jars(final String classPath) {
        return Stream.of(classPath.strip().split(File.pathSeparator)).map(Path::of).toList();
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
