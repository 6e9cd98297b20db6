package io.cairn.engine.cli;

import io.cairn.wal.Modules;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * When the real launchers build. They stand in a checkout of their own, with a Maven that writes down each call and leaves the files of the real one,
 * and a Java that prints its class path.
 */
@Timeout(120)
@Tag("full")
class LauncherBuildTest {
    private static final Path REPOSITORY = Path.of("..", "..");
    private static final String MAVEN = """
        #!/usr/bin/env bash
        root=$(cd "$(dirname "$0")/.." && pwd -P)
        echo "$*" >>"$root/calls"
        for room in %s; do
            mkdir -p "$root/$room/target"
            # As the real one: a jar whose content would be the same stays as it is.
            [ -e "$root/keep-jars" ] || touch "$root/$room/target/${room##*/}-1.jar" "$root/$room/target/${room##*/}-1-tests.jar"
            echo "$root/wal/target/wal-1.jar:$root/fsm/target/fsm-1.jar" >"$root/$room/target/classpath"
        done
        """;
    private static final String JAVA = """
        #!/usr/bin/env bash
        while [ "$1" != -cp ]; do shift; done
        echo "$2"
        """;

    @TempDir
    private Path dir;
    private Path root;

    @BeforeEach
    void makeCheckout() throws IOException {
        root = dir.toRealPath().resolve("a checkout");
        for (final String room : Modules.of(REPOSITORY)) {
            Files.createDirectories(root.resolve(room).resolve("src/main"));
            Files.createDirectories(root.resolve(room).resolve("src/test"));
            Files.writeString(root.resolve(room).resolve("src/main/Program.java"), "");
            Files.writeString(root.resolve(room).resolve("pom.xml"), "");
        }
        Files.writeString(root.resolve("pom.xml"), "<cairn.jvm.flags></cairn.jvm.flags>");
        for (final String script : List.of("engine/bin/cairn", "engine/bin/launcher.sh", "bench/bin/cairn-bench")) {
            Files.createDirectories(root.resolve(script).getParent());
            Files.copy(REPOSITORY.resolve(script), root.resolve(script));
        }
        executable("tools/mvn", MAVEN.formatted(String.join(" ", Modules.of(REPOSITORY))));
        executable("jdk/bin/java", JAVA);
        Files.writeString(root.resolve("jdk/release"), "JAVA_VERSION=\"17.0.1\"\n");
    }

    private void executable(final String name, final String text) throws IOException {
        final Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
        assertTrue(file.toFile().setExecutable(true));
    }

    private long builds() throws IOException {
        final Path calls = root.resolve("calls");
        return Files.exists(calls) ? Files.readAllLines(calls).size() : 0;
    }

    private String start(final String launcher) throws IOException, InterruptedException {
        return start(launcher, "--version");
    }

    private ProcessBuilder command(final String launcher, final String argument) {
        final ProcessBuilder builder = new ProcessBuilder(root.resolve(launcher).toString(), argument);
        builder.environment().remove("CAIRN_CLASSPATH");
        builder.environment().put("JAVA_HOME", root.resolve("jdk").toString());
        builder.environment().put("PATH", root.resolve("tools") + ":" + System.getenv("PATH"));
        return builder;
    }

    private String start(final String launcher, final String argument) throws IOException, InterruptedException {
        final Path err = dir.resolve("err");
        final Process process = command(launcher, argument).redirectError(err.toFile()).start();
        try {
            final String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(process.waitFor(60, TimeUnit.SECONDS), "still running");
            assertEquals(0, process.exitValue(), () -> launcher + ": " + out);
            for (final String entry : out.strip().split(":")) {
                assertTrue(Files.isRegularFile(Path.of(entry)), "not a jar that is there: '" + entry + "' in " + out);
            }
            return Files.readString(err, StandardCharsets.UTF_8);
        } finally {
            process.destroyForcibly();
        }
    }

    /** Gives a file the time of now, or of a moment later than anything that was built. */
    private void touch(final String name) throws IOException {
        Files.setLastModifiedTime(root.resolve(name), FileTime.from(Instant.now()));
    }

    @Test
    void shouldBuildNothingAtTheSecondStart() throws IOException, InterruptedException {
        for (final String launcher : List.of("engine/bin/cairn", "bench/bin/cairn-bench")) {
            Files.deleteIfExists(root.resolve("calls"));
            for (final String room : Modules.of(REPOSITORY)) {
                Files.deleteIfExists(root.resolve(room).resolve("target").resolve(Path.of(room).getFileName() + "-1.jar"));
            }
            final String said = start(launcher);
            assertTrue(said.contains(": building ("), () -> "nothing says why it takes long: " + said);
            assertEquals(1, builds());
            assertEquals("", start(launcher));
            assertEquals(1, builds(), launcher);
        }
    }

    @Test
    void shouldSayWhyMavenDidNotStart() throws IOException, InterruptedException {
        executable("tools/mvn", """
            #!/usr/bin/env bash
            echo "Error occurred during initialization of VM"
            echo "Multiple garbage collectors selected"
            exit 1
            """);

        final Process process = command("engine/bin/cairn", "--version").start();
        final String err = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);

        assertEquals(1, process.waitFor());
        assertTrue(err.contains("the build failed: Multiple garbage collectors selected"), err);
    }

    @Test
    void shouldRecordAClassArchiveOnceAndAgainWhenAJarChanges() throws IOException, InterruptedException {
        executable("jdk/bin/java", """
            #!/usr/bin/env bash
            root=$(dirname "$0")/../..
            use=none
            while [ "$1" != -cp ]; do
                case $1 in
                    -XX:ArchiveClassesAtExit=*) use=record; [ ! -e "$root/refuse" ] && echo classes >"${1#*=}" || use=refused ;;
                    -XX:SharedArchiveFile=*) use=$(cat "${1#*=}") ;;
                esac
                shift
            done
            echo "$use" >>"$root/uses"
            echo "$2"
            [ "$use" != refused ]
            """);
        for (final String command : List.of("stat", "kv", "kv", "stat")) {
            start("engine/bin/cairn", command);
        }
        assertEquals(List.of("none", "record", "classes", "classes", "classes"), Files.readAllLines(root.resolve("uses")));

        Files.delete(root.resolve("uses"));
        Files.writeString(root.resolve("wal/target/wal-1.jar"), "longer");
        Files.createFile(root.resolve("refuse"));
        for (final String command : List.of("stat", "kv", "kv")) {
            assertEquals("", start("engine/bin/cairn", command));
        }
        assertEquals(List.of("none", "refused", "none", "none"), Files.readAllLines(root.resolve("uses")));
    }

    @Test
    void shouldStartOnlyANodeOnJdk25FromAnAheadOfTimeCache() throws IOException, InterruptedException {
        executable("jdk/bin/java", """
            #!/usr/bin/env bash
            use=none
            while [ "$1" != -cp ]; do
                [[ $1 != -XX:AOTCache=* ]] || use=$(cat "${1#*=}")
                shift
            done
            echo "$use" >>"$(dirname "$0")/../../uses"
            echo "$2"
            """);
        start("engine/bin/cairn", "node");
        Files.writeString(root.resolve("engine/target/node.aot"), "cache");
        start("engine/bin/cairn", "node");
        Files.writeString(root.resolve("jdk/release"), "JAVA_VERSION=\"25.0.1\"\n");
        start("engine/bin/cairn", "stat");
        start("engine/bin/cairn", "node");
        assertEquals(List.of("none", "none", "none", "cache"), Files.readAllLines(root.resolve("uses")));
    }

    @Test
    void shouldUseWhatMavenBuilt() throws IOException, InterruptedException {
        assertEquals(0, new ProcessBuilder(root.resolve("tools/mvn").toString(), "install").start().waitFor());
        assertEquals("", start("engine/bin/cairn"));
        assertEquals("", start("bench/bin/cairn-bench"));
        assertEquals(1, builds());
    }

    @Test
    void shouldNoticeAChangeInEveryModule() throws IOException, InterruptedException {
        start("bench/bin/cairn-bench", "streams");
        for (final String module : Modules.of(REPOSITORY)) {
            if (Files.exists(REPOSITORY.resolve(module).resolve("src/main"))) {
                final long before = builds();
                touch(module + "/src/main/Program.java");
                start("bench/bin/cairn-bench", "streams");
                assertEquals(before + 1, builds(), "launcher.sh does not list " + module);
            }
        }
    }

    @Test
    void shouldBuildOnceWhereASourceChanged() throws IOException, InterruptedException {
        start("bench/bin/cairn-bench");
        touch("fsm/src/main/Program.java");
        start("bench/bin/cairn-bench");
        assertEquals(2, builds());
        Files.delete(root.resolve("wal/src/main/Program.java"));
        start("bench/bin/cairn-bench");
        assertEquals(3, builds());
        touch("wal/src/test");
        start("engine/bin/cairn");
        start("bench/bin/cairn-bench");
        assertEquals(3, builds(), "tests are no part of either program");
        touch("engine/kafka-streams/src/main/Program.java");
        touch("bench/src/main/Program.java");
        start("bench/bin/cairn-bench");
        assertEquals(3, builds(), "only peers and streams need the peers");
        start("bench/bin/cairn-bench", "streams");
        assertEquals(4, builds());
        assertEquals(List.of("bench/core", "bench/core", "bench/core", "bench"),
            Files.readAllLines(root.resolve("calls")).stream().map(call -> call.replaceAll(".* -pl (\\S+) .*", "$1")).toList());
        Files.writeString(root.resolve("keep-jars"), "");
        touch("pom.xml");
        start("bench/bin/cairn-bench");
        start("bench/bin/cairn-bench");
        assertEquals(5, builds());
    }
}
