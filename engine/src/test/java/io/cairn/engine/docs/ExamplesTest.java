package io.cairn.engine.docs;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.build.Build;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Types the command of each example as its page has it, in a copy of the examples, with the jars of this build. */
@Tag("full")
final class ExamplesTest {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| \\[([^]]+)].* \\| `([^`]+)` \\|$");
    private static final Pattern OPENED = Pattern.compile("java\\.base/[a-z.]+");
    private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+)");
    /** In which the libraries of the examples are downloaded, the first time. */
    private static final String TIMEOUT_S = "600";
    private static final int END_TIMEOUT_S = 30;

    @TempDir
    private static Path dir;
    private static BuiltRepository repository;
    private static final Map<String, String> COMMANDS = new TreeMap<>();

    private Process process;

    @BeforeAll
    static void copy() throws IOException {
        assumeTrue(System.getProperty("java.class.path").contains("cairn-core-"), "mvn package makes the jars");
        final Path examples = Page.root().resolve("docs/examples");
        try (Stream<Path> files = Files.walk(examples)) {
            for (final Path file : files.filter(Files::isRegularFile).filter(path -> !path.toString().contains("/target/")).toList()) {
                final Path copy = dir.resolve(Page.root().relativize(file));
                Files.createDirectories(copy.getParent());
                Files.copy(file, copy);
            }
        }
        final Matcher rows = ROW.matcher(Page.of("docs/examples/README.md").text());
        while (rows.find()) {
            COMMANDS.put(rows.group(1), rows.group(2));
        }
        repository = new BuiltRepository(Path.of(System.getProperty("localRepository")), dir.resolve("repository"));
    }

    @AfterAll
    static void giveBack() throws IOException {
        if (repository != null) {
            repository.close();
        }
    }

    private BufferedReader type(final String example) throws IOException {
        return start(COMMANDS.get(example).replace("/tmp/", dir + "/"));
    }

    private BufferedReader start(final String command) throws IOException {
        // A group of processes with an end, also where this JVM is killed.
        final ProcessBuilder builder = new ProcessBuilder("timeout", TIMEOUT_S, "bash", "-c", command)
            .directory(dir.toFile()).redirectError(dir.resolve("err").toFile());
        final String java = System.getProperty("java.home");
        builder.environment().put("JAVA_HOME", java);
        builder.environment().merge("PATH", java + "/bin", (path, bin) -> bin + ":" + path);
        // If MAVEN_OPTS is exported, mvn has added this project's collector to it, and a JVM takes only one.
        builder.environment().merge("MAVEN_OPTS", "-Dmaven.repo.local=" + dir.resolve("repository"),
            (given, ours) -> given.replaceAll("-XX:\\+Use\\w+GC", "") + " " + ours);
        // Short runs: what a compiler does for long ones would take most of the time.
        builder.environment().put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
        builder.environment().put("SERVER_PORT", "0");
        process = builder.start();
        return process.inputReader();
    }

    @AfterEach
    void end() throws InterruptedException, ExecutionException {
        if (process != null) {
            final List<ProcessHandle> all = Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
            // Not Process.destroy, which closes what is still to be read.
            process.toHandle().destroy();
            for (final ProcessHandle each : all) {
                try {
                    each.onExit().get(END_TIMEOUT_S, TimeUnit.SECONDS);
                } catch (final TimeoutException ex) {
                    each.destroyForcibly();
                }
            }
        }
    }

    private void assertPrints(final String expected, final String example) throws IOException, InterruptedException {
        try (BufferedReader out = type(example)) {
            // Without the colours that Maven puts back at its end.
            assertEquals(expected, out.lines().collect(Collectors.joining("\n")).replaceAll("\u001b\\[\\d*m", "").strip(), ExamplesTest::errors);
            assertEquals(0, process.waitFor(), ExamplesTest::errors);
        }
    }

    private static String errors() {
        try {
            return Files.readString(dir.resolve("err"));
        } catch (final IOException ex) {
            return ex.toString();
        }
    }

    @Test
    void shouldHaveACommandForEach() throws IOException {
        try (Stream<Path> files = Files.list(dir.resolve("docs/examples"))) {
            assertEquals(
                files.filter(Files::isDirectory).map(example -> example.getFileName().toString()).collect(Collectors.toCollection(TreeSet::new)),
                COMMANDS.keySet());
        }
    }

    /** What only silences a warning, too: nothing else would miss it. */
    @Test
    void shouldOpenWhatTheEngineNeeds() throws IOException {
        final String flags = Page.of("docs/embedding.md").commented("flags").text();
        final List<String> packages = OPENED.matcher(flags).results().map(MatchResult::group).toList();
        assertEquals(1, packages.size());
        for (final String file : List.of("embedded/jvm.flags", "order-book/jvm.flags", "shaded/pom.xml", "spring-boot/pom.xml")) {
            final String text = Files.readString(dir.resolve("docs/examples").resolve(file));
            assertEquals(List.of(), packages.stream().filter(name -> !text.contains(name)).toList(), file);
        }
    }

    @Test
    void shouldTestAndRunTheFirstProject() throws IOException, InterruptedException {
        final Page page = Page.of("docs/first-project.md");
        for (final String name : List.of("pom.xml", "src/main/java/Visits.java", "src/test/java/VisitsTest.java")) {
            final Path file = dir.resolve("visits").resolve(name);
            Files.createDirectories(file.getParent());
            Files.writeString(file, page.commented(name).text());
        }
        try (BufferedReader out = start("set -e; cd visits\n" + page.commented("build and run").text())) {
            final String printed = out.lines().collect(Collectors.joining("\n"));
            assertEquals(0, process.waitFor(), () -> printed + errors());
            assertTrue(printed.contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0") && printed.endsWith("visit 1"), printed);
        }
    }

    /** With a parent, it would impose the versions of Cairn's test libraries on every project that imports it. */
    @Test
    void shouldInstallABillOfMaterialsThatStandsAlone() throws IOException {
        final String bom = Files.readString(Page.root().resolve("engine/bom/target/installed.pom"));
        assertEquals(List.of(), Stream.of("<parent>", "junit", "${revision}").filter(bom::contains).toList());
    }

    @Tag("soak")
    @Test
    void shouldRunJobsWithAnEmbeddedEngine() throws IOException, InterruptedException {
        assertPrints("job 1: resize photos\njob 2: send invoices\nwaiting: [rebuild index]", "embedded");
    }

    /** {@link OrderBookExampleTest} runs it. */
    @Tag("soak")
    @Test
    void shouldBuildAndTestTheOrderBook() throws IOException, InterruptedException {
        assertPrints("", "order-book");
        assertTrue(Files.exists(dir.resolve("docs/examples/order-book/target/order-book.jar")));
        assertTrue(Files.exists(dir.resolve("docs/examples/order-book/target/lib/cairn-core-" + Build.CURRENT.version() + ".jar")));
    }

    @Test
    void shouldCopyARocksDatabaseInItsTest() throws IOException, InterruptedException {
        assertPrints("", "from-rocksdb");
    }

    @Tag("soak")
    @Test
    void shouldPassAPartOfTheSuitesOfJanusGraph() throws IOException, InterruptedException {
        assertPrints("", "janusgraph");
        final String report = Files.readString(dir.resolve("docs/examples/janusgraph/target/surefire-reports/com.example.graph.GraphTest.txt"));
        assertTrue(report.contains("Tests run: 3, Failures: 0, Errors: 0, Skipped: 0"), report);
    }

    @Test
    void shouldRunFromOneJar() throws IOException, InterruptedException {
        assertPrints("Ada: -12\nGrace: 12", "shaded");
    }

    @Tag("soak")
    @Test
    void shouldKeepNotesBehindHttp() throws IOException, InterruptedException, ExecutionException {
        try (BufferedReader out = type("spring-boot")) {
            final StringBuilder log = new StringBuilder();
            Matcher port;
            do {
                final String line = out.readLine();
                assertNotNull(line, () -> "it ended: " + log + errors());
                log.append(line).append('\n');
                port = PORT.matcher(line);
            } while (!port.find());
            final URI note = URI.create("http://127.0.0.1:" + port.group(1) + "/notes/milk");
            final HttpClient client = HttpClient.newHttpClient();
            final HttpRequest put = HttpRequest.newBuilder(note).PUT(HttpRequest.BodyPublishers.ofString("two litres"))
                .header("Content-Type", "application/x-www-form-urlencoded").build();
            assertEquals(204, client.send(put, HttpResponse.BodyHandlers.discarding()).statusCode());
            assertEquals("two litres", client.send(HttpRequest.newBuilder(note).build(), HttpResponse.BodyHandlers.ofString()).body());
            end();
            final String rest = out.lines().collect(Collectors.joining("\n"));
            assertTrue(rest.contains("Graceful shutdown complete") && !rest.contains("WARN") && !rest.contains("ERROR"), rest);
        }
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve("notes")).profile("small");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            assertArrayEquals("two litres".getBytes(UTF_8), store.get("milk".getBytes(UTF_8)));
        }
    }
}
