package io.cairn.engine.docs;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.build.Build;
import io.cairn.wal.ReleaseBuild;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A program that follows the manual of {@link #RELEASE} keeps working. The Java blocks and the examples of that manual are compiled against that
 * release, and are then used with today's classes. Programs and tests run. All classes must link, also those that cannot run alone.
 */
@Tag("full")
@Timeout(600)
final class ReleasedManualTest {
    /** The release whose manual docs/api.md promises. */
    private static final String RELEASE = "ece8f94f";
    private static final String VERSION = "0.7.0";
    private static final String TESTKIT = "engine/testkit/src/main/java";
    private static final String CORE = "engine/core/src/main/java";
    private static final String TODAY = System.getProperty("java.class.path");

    @TempDir
    private static Path release;
    private static String releasedClassPath;
    private static List<String> flags;

    @TempDir
    private Path dir;

    @BeforeAll
    static void buildRelease() throws IOException, InterruptedException {
        final String program = ReleaseBuild.classPath(RELEASE);
        ReleaseBuild.extract(RELEASE, release, List.of("README.md", "docs", TESTKIT, CORE + "/io/cairn/engine/micrometer"));
        releasedClassPath = program + File.pathSeparator + compile(release.resolve(TESTKIT), release.resolve("testkit"), "-cp", program);
        flags = DocumentationTest.flags(Page.of(release.resolve("docs/embedding.md").toString()));
        flags.add("-XX:TieredStopAtLevel=1");
    }

    static List<Named<Page>> pagesWithJava() throws IOException {
        return Page.all(release).stream().filter(page -> !page.blocks("java").isEmpty())
            .map(page -> Named.of(release.relativize(page.file()).toString(), page)).toList();
    }

    @ParameterizedTest
    @MethodSource("pagesWithJava")
    void shouldLinkEveryBlockAndRunThePrograms(final Page page) throws Exception {
        final Path classes = Files.createDirectory(dir.resolve("classes"));
        assertEquals(List.of(), new Snippets(page).compile(classes, releasedClassPath));
        assertEquals(page.text().contains("@Test"), linkAndTest(classes) > 0);
        final List<Page.Block> blocks = page.blocks();
        for (int i = 0; i < blocks.size(); i++) {
            if ("java".equals(blocks.get(i).language()) && blocks.get(i).text().contains("public static void main(")) {
                assertPrints(blocks.get(i + 1).text(), classes, Snippets.typeName(blocks.get(i)));
            }
        }
    }

    @Test
    void shouldRunTheJobQueue() throws Exception {
        final Path classes = compileExample("embedded");
        assertEquals(2, linkAndTest(classes));
        assertPrints("job 1: resize photos\njob 2: send invoices\nwaiting: [rebuild index]\n", classes, "com.example.jobs.Main", "data");
    }

    @Test
    void shouldRunTheLedger() throws Exception {
        final Path classes = compileExample("shaded");
        linkAndTest(classes);
        assertPrints("Ada: -12\nGrace: 12\n", classes, "com.example.ledger.Ledger", "data", "Ada", "Grace", "12");
    }

    @Test
    void shouldPassTheTestsOfTheOrderBook() throws Exception {
        assertEquals(6, linkAndTest(compileExample("order-book")));
    }

    @Test
    void shouldPassTheTestOfTheCopyFromRocksDb() throws Exception {
        assertEquals(1, linkAndTest(compileExample("from-rocksdb")));
    }

    /** Maven downloads the frameworks, the first time. */
    @Tag("soak")
    @ParameterizedTest
    @ValueSource(strings = {"spring-boot", "janusgraph"})
    void shouldLinkAnExampleWithItsFramework(final String name) throws Exception {
        final Path example = release.resolve("docs/examples").resolve(name);
        final String libraries = libraries(example);
        final Path classes = compile(example.resolve("src"), dir.resolve("classes"), "-cp", releasedClassPath + File.pathSeparator + libraries,
            "-sourcepath", release.resolve(CORE).toString(), "-implicit:none");
        final List<URL> urls = new ArrayList<>(List.of(classes.toUri().toURL()));
        for (final String entry : (TODAY + File.pathSeparator + libraries).split(File.pathSeparator)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        // Not a child of the tests' loader, because Cairn's binder of metrics must see the example's Micrometer.
        try (URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            assertEquals(List.of(), Linkage.errors(classes, loader));
        }
    }

    @Test
    void shouldStartAStoreFromEveryProfileThatTheReleaseShows() throws Exception {
        final List<String> profiles = releasedCairn("profile", "list").lines().map(line -> line.split(" ")[0]).toList();
        assertTrue(profiles.containsAll(List.of("balanced", "small")), profiles::toString);
        for (final String profile : profiles) {
            final String shown = releasedCairn("profile", "show", profile);
            assertTrue(shown.contains("\ndurability="), shown);
            final Path file = Files.writeString(dir.resolve(profile + ".properties"), shown);
            try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir.resolve(profile)).configurationFile(file))) {
                cairn.put(new byte[] {1}, new byte[] {2});
                assertArrayEquals(new byte[] {2}, cairn.get(new byte[] {1}), profile);
            }
        }
    }

    /** The program is compiled against an invented release, whose names are gone. */
    @Test
    void shouldNoticeWhatNoLongerLinks() throws Exception {
        final Path invented = Files.createDirectory(dir.resolve("invented"));
        Files.writeString(invented.resolve("PolledWriteBack.java"), "package io.cairn.wal.io; public class PolledWriteBack { }");
        Files.writeString(invented.resolve("WalContext.java"), """
            package io.cairn.wal;
            public class WalContext {
                public native WalContext pollingWrites(boolean value);
                public native boolean isPollingWrites();
            }
            """);
        Files.writeString(Files.createDirectory(dir.resolve("sources")).resolve("Old.java"), """
            class Old {
                Object call = new io.cairn.wal.WalContext().pollingWrites(true);
                java.util.function.Predicate<io.cairn.wal.WalContext> reference = io.cairn.wal.WalContext::isPollingWrites;
                Object type = io.cairn.wal.io.PolledWriteBack.class;
            }
            """);
        final Path classes = compile(dir.resolve("sources"), dir.resolve("classes"), "-cp", compile(invented, invented).toString());
        try (URLClassLoader loader = loader(classes)) {
            assertLinesMatch(List.of(".*isPollingWrites.*NoSuchMethod.*", ".*pollingWrites.*NoSuchMethod.*", ".*PolledWriteBack.*ClassNotFound.*"),
                Linkage.errors(classes, loader));
        }
    }

    private Path compileExample(final String name) throws IOException {
        return compile(release.resolve("docs/examples").resolve(name).resolve("src"), dir.resolve("classes"), "-cp", releasedClassPath);
    }

    private static Path compile(final Path sources, final Path classes, final String... options) throws IOException {
        final List<String> arguments = new ArrayList<>(List.of("-proc:none", "-encoding", "UTF-8", "-d", classes.toString()));
        arguments.addAll(List.of(options));
        try (Stream<Path> files = Files.walk(sources)) {
            files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(arguments::add);
        }
        final ByteArrayOutputStream errors = new ByteArrayOutputStream();
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new)), errors::toString);
        return classes;
    }

    /** Returns an example's class path without Cairn. Its pom gets today's version, because only that is in the repository. */
    private String libraries(final Path example) throws IOException, InterruptedException {
        final String pom = Files.readString(example.resolve("pom.xml"));
        Files.writeString(dir.resolve("pom.xml"), pom.replace("<version>" + VERSION + "<", "<version>" + Build.CURRENT.version() + "<"));
        final Path users = Path.of(System.getProperty("localRepository"));
        final BuiltRepository repository = new BuiltRepository(users, dir.resolve("repository"));
        try (repository) {
            final ChildProcess maven = ChildProcess.shell(dir,
                "mvn -B -q -Dmaven.repo.local=repository dependency:build-classpath -DexcludeGroupIds=io.cairn -Dmdep.outputFile=libraries");
            assertEquals(0, maven.code(), maven.out());
            final Path copies = Files.createDirectory(dir.resolve("jars"));
            final List<String> jars = new ArrayList<>();
            for (final String jar : Files.readString(dir.resolve("libraries")).strip().split(File.pathSeparator)) {
                // Closing the repository moves or unlinks its files.
                jars.add(Files.copy(dir.resolve(jar), copies.resolve(jars.size() + ".jar")).toString());
            }
            return String.join(File.pathSeparator, jars);
        }
    }

    private static URLClassLoader loader(final Path classes) throws IOException {
        return new URLClassLoader(new URL[] {classes.toUri().toURL()}, ReleasedManualTest.class.getClassLoader());
    }

    /** Links the classes with today's, runs the tests among them, and returns the number of those. */
    private int linkAndTest(final Path classes) throws IOException, ReflectiveOperationException {
        final List<String> names = Linkage.classNames(classes);
        assertFalse(names.isEmpty());
        int count = 0;
        try (URLClassLoader loader = loader(classes)) {
            assertEquals(List.of(), Linkage.errors(classes, loader));
            for (final String name : names) {
                for (final Method method : loader.loadClass(name).getDeclaredMethods()) {
                    if (method.isAnnotationPresent(Test.class)) {
                        runTest(method);
                        count++;
                    }
                }
            }
        }
        return count;
    }

    /** Of JUnit's features, the manual's tests use only temporary directories. */
    private void runTest(final Method test) throws IOException, ReflectiveOperationException {
        final Constructor<?> constructor = test.getDeclaringClass().getDeclaredConstructor();
        constructor.setAccessible(true);
        final Object instance = constructor.newInstance();
        for (final Field field : test.getDeclaringClass().getDeclaredFields()) {
            if (field.isAnnotationPresent(TempDir.class)) {
                field.setAccessible(true);
                field.set(instance, Files.createTempDirectory(dir, "test"));
            }
        }
        final Object[] directories = new Object[test.getParameterCount()];
        for (int i = 0; i < directories.length; i++) {
            directories[i] = Files.createTempDirectory(dir, "test");
        }
        test.setAccessible(true);
        test.invoke(instance, directories);
    }

    private void assertPrints(final String expected, final Path classes, final String... program) throws IOException, InterruptedException {
        final Path fresh = Files.createTempDirectory(dir, "run");
        final ChildProcess run = ChildProcess.java(fresh, flags, classes + File.pathSeparator + TODAY, List.of(program));
        assertEquals(new ChildProcess(0, expected, ""), run, program[0]);
    }

    private String releasedCairn(final String... arguments) throws IOException, InterruptedException {
        final List<String> program = Stream.concat(Stream.of("io.cairn.engine.cli.CairnCli"), Stream.of(arguments)).toList();
        final ChildProcess run = ChildProcess.java(dir, flags, releasedClassPath, program);
        assertEquals(0, run.code(), run.err());
        return run.out();
    }
}
