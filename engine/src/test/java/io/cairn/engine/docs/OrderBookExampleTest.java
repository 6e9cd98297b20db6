package io.cairn.engine.docs;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

/** Types the commands of the order book's page: three processes go through a rolling upgrade, events, a backup and a restore. */
@Tag("soak")
final class OrderBookExampleTest {
    private static final String BOOK = "docs/examples/order-book";
    private static final String TIMEOUT_S = "500";
    private static final int PORTS = 30;

    @TempDir
    Path dir;

    @Test
    void shouldPrintWhatThePageShows() throws IOException, InterruptedException {
        final Page page = Page.of(BOOK + "/README.md");
        build(Files.createDirectories(dir.resolve(BOOK)));
        final int port = freePorts();
        final String script = page.blocks("sh").stream().map(Page.Block::text).collect(Collectors.joining()).replace("/tmp/", dir + "/tmp-")
            .replace(":24000", ":" + port).replace(":24010", ":" + (port + 10)).replace(":24020", ":" + (port + 20));
        final Path link = Files.createSymbolicLink(dir.resolve("engine"), Page.root().resolve("engine"));
        try {
            final int code = run(script);
            final String out = Files.readString(dir.resolve("out"));
            final String said = out + Files.readString(dir.resolve("err"));
            assertEquals(0, code, said);
            assertLinesMatch(page.blocks("text").stream().flatMap(block -> block.text().lines())
                .map(line -> Pattern.quote(line).replace("…", "\\E.*\\Q")), out.lines(), said);
        } finally {
            Files.delete(link);
        }
    }

    /** The members end with the script, also if it fails or this JVM is killed. */
    private int run(final String script) throws IOException, InterruptedException {
        final String guarded = "set -e; trap 'for job in $(jobs -p); do kill -9 $job; done' EXIT\n" + script;
        final ProcessBuilder builder = new ProcessBuilder("timeout", TIMEOUT_S, "bash", "-c", guarded).directory(dir.toFile())
            .redirectOutput(dir.resolve("out").toFile()).redirectError(dir.resolve("err").toFile());
        final String java = System.getProperty("java.home");
        builder.environment().put("JAVA_HOME", java);
        builder.environment().merge("PATH", java + "/bin", (path, bin) -> bin + ":" + path);
        builder.environment().put("CAIRN_CLASSPATH", System.getProperty("java.class.path"));
        // On a busy machine the default timeouts cause elections, during which a digest fails.
        builder.environment().put(
            "CAIRN_JVM_OPTS", "-XX:TieredStopAtLevel=1 -Dcairn.cluster.election.timeout.min=2s -Dcairn.cluster.election.timeout.max=3s");
        return builder.start().waitFor();
    }

    /** Leaves what Maven would, in a second: the jar, and in place of the libraries one jar that refers to this build. */
    private void build(final Path book) throws IOException {
        final Path classes = compile(dir.resolve("classes"));
        final Path lib = Files.createDirectories(book.resolve("target/lib"));
        tool("jar", "cf", book.resolve("target/order-book.jar").toString(), "-C", classes.toString(), ".");
        final Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Class-Path", Stream.of(System.getProperty("java.class.path").split(":"))
            .map(entry -> Path.of(entry).toUri().toString()).collect(Collectors.joining(" ")));
        new JarOutputStream(Files.newOutputStream(lib.resolve("cairn.jar")), manifest).close();
        Files.copy(Page.root().resolve(BOOK).resolve("jvm.flags"), book.resolve("jvm.flags"));
    }

    static Path compile(final Path classes) throws IOException {
        final List<String> arguments = new ArrayList<>(List.of("-proc:none", "-cp", System.getProperty("java.class.path"), "-d", classes.toString()));
        try (Stream<Path> files = Files.walk(Page.root().resolve(BOOK).resolve("src/main/java"))) {
            files.filter(Files::isRegularFile).forEach(file -> arguments.add(file.toString()));
        }
        tool("javac", arguments.toArray(new String[0]));
        return classes;
    }

    private static void tool(final String name, final String... arguments) {
        final StringWriter said = new StringWriter();
        final PrintWriter out = new PrintWriter(said);
        assertEquals(0, ToolProvider.findFirst(name).orElseThrow().run(out, out, arguments), said::toString);
    }

    static int freePorts() {
        return new SplittableRandom().ints(1_000, 20_000, 32_000)
            .filter(first -> IntStream.range(first, first + PORTS).allMatch(OrderBookExampleTest::isFree)).findFirst().orElseThrow();
    }

    private static boolean isFree(final int port) {
        try (DatagramSocket socket = new DatagramSocket(new InetSocketAddress("127.0.0.1", port))) {
            return socket.isBound();
        } catch (final IOException ex) {
            return false;
        }
    }
}
