package io.cairn.engine;

import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.EngineHistogram;
import io.cairn.wal.Modules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** What is given away: the archive works without this checkout, and what lies beside the program fits it. */
@Timeout(300)
final class ArchiveTest {
    private static final Path SERVICE = Path.of("cli/src/archive/service");
    private static final Pattern METRIC = Pattern.compile("cairn_[a-z_]+");
    private static final Pattern PAGE = Pattern.compile("docs/[\\w/-]+\\.md");
    private static final Pattern ARTIFACT = Pattern.compile("<artifactId>([^<]+)</artifactId>");

    @TempDir
    private Path dir;

    private String run(final Path where, final String... command) throws IOException, InterruptedException {
        final Path out = dir.resolve("out");
        final ProcessBuilder builder = new ProcessBuilder(command).directory(where.toFile()).redirectErrorStream(true).redirectOutput(out.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().keySet().removeIf(name -> name.startsWith("CAIRN_"));
        final Process process = builder.start();
        try {
            assertTrue(process.waitFor(120, TimeUnit.SECONDS), "still running");
            assertEquals(0, process.exitValue(), Files.readString(out));
            return Files.readString(out);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    @Tag("full")
    void shouldRunWhereverItIsUnpacked() throws IOException, InterruptedException {
        final Path archive;
        try (Stream<Path> built = Files.exists(Path.of("cli/target")) ? Files.list(Path.of("cli/target")) : Stream.empty()) {
            archive = built.filter(file -> file.toString().endsWith(".tar.gz")).findFirst().orElse(null);
        }
        assumeTrue(archive != null, "mvn package makes the archive");
        run(dir, "tar", "xzf", archive.toAbsolutePath().toString());
        final Path home;
        try (Stream<Path> unpacked = Files.list(dir)) {
            home = unpacked.filter(Files::isDirectory).findFirst().orElseThrow();
        }
        assertEquals("OK index=2\n", run(home, "engine/bin/cairn", "kv", "put", "city", "Turin", "--data-dir", "data", "--profile", "small"));
        assertEquals("Turin\n", run(home, "bin/cairn", "kv", "get", "city", "--data-dir", "data", "--profile", "small"));
        assertTrue(run(home, "engine/bin/cairn", "doctor").contains(", flags present\n"));
        assertTrue(Files.exists(home.resolve("service/cairn.service")));
        final Set<String> cited = citedPages(home);
        assertTrue(cited.containsAll(List.of("docs/embedding.md", "docs/kubernetes.md")), cited::toString);
        cited.forEach(page -> assertTrue(Files.exists(home.resolve(page)), page + " is cited, but not in the archive"));

        final Path jar;
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(home.resolve("lib"), "cairn-wal-*.jar")) {
            jar = jars.iterator().next();
        }
        for (final String harmless : List.of("cairn-wal-tools-1.0.jar", jar.getFileName().toString().replace(".jar", "-sources.jar"))) {
            Files.copy(jar, jar.resolveSibling(harmless));
        }
        run(home, "bin/cairn", "--version");
        Files.copy(jar, jar.resolveSibling("cairn-wal-0.4.0.jar"));
        final String refusal = run(home, "sh", "-c", "! bin/cairn --version");
        assertTrue(refusal.matches("cairn: .*/lib has jars of both .*0\\.4\\.0.*: unpack the archive into an empty directory\n"), refusal);
    }

    /** Returns the pages that the service files and the messages in Cairn's classes name. */
    private static Set<String> citedPages(final Path home) throws IOException {
        final Set<String> pages = new TreeSet<>();
        addCitedPages(home.resolve("service"), "", pages);
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(home.resolve("lib"), "cairn-*.jar")) {
            for (final Path jar : jars) {
                try (FileSystem classes = FileSystems.newFileSystem(jar)) {
                    addCitedPages(classes.getPath("/"), ".class", pages);
                }
            }
        }
        return pages;
    }

    private static void addCitedPages(final Path directory, final String suffix, final Set<String> pages) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (final Path file : files.filter(each -> Files.isRegularFile(each) && each.toString().endsWith(suffix)).toList()) {
                PAGE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1)).results().forEach(found -> pages.add(found.group()));
            }
        }
    }

    @Test
    void shouldWatchMetricsThatThereAre() throws IOException {
        final Set<String> known = Stream.concat(Stream.of(EngineCounter.values()).map(EngineCounter::metricName),
            Stream.of(EngineHistogram.values()).map(histogram -> histogram.metricName() + "_bucket")).collect(Collectors.toSet());
        for (final String file : new String[] {"alerts.yml", "dashboard.json"}) {
            final Matcher matcher = METRIC.matcher(Files.readString(SERVICE.resolve(file)));
            int count = 0;
            while (matcher.find()) {
                assertTrue(known.contains(matcher.group()), file + ": " + matcher.group());
                count++;
            }
            assertTrue(count > 5, file);
        }
    }

    @Test
    void shouldAlertOnlyOnTheAffectedMembers() throws IOException, InterruptedException {
        assumeTrue(Stream.of(System.getenv("PATH").split(":")).anyMatch(entry -> Files.isExecutable(Path.of(entry, "promtool"))),
            "promtool is not installed");
        Files.copy(SERVICE.resolve("alerts.yml"), dir.resolve("alerts.yml"));
        Files.copy(Path.of("src/test/resources/io/cairn/engine/alerts-test.yml"), dir.resolve("alerts-test.yml"));
        assertTrue(run(dir, "promtool", "test", "rules", "alerts-test.yml").contains("SUCCESS"));
    }

    @Test
    void shouldRunTheServiceUnprivilegedWithATemporaryDirectory() throws IOException {
        final List<String> unit = Files.readAllLines(SERVICE.resolve("cairn.service"));
        assertTrue(unit.containsAll(List.of("User=cairn", "PrivateTmp=true", "After=network-online.target time-sync.target")), unit::toString);
        assertTrue(unit.containsAll(List.of("StateDirectoryMode=0700", "UMask=0077")), unit::toString);
        assertTrue(Files.readAllLines(SERVICE.resolve("Containerfile")).stream().anyMatch(line -> line.matches("USER [1-9][0-9:]*")));
    }

    /** Each jar that is built here, but for the benchmarks. */
    @Test
    void shouldNameEveryArtifactInTheBillOfMaterials() throws IOException {
        final Set<String> built = new TreeSet<>();
        for (final String module : Modules.of(Path.of(".."))) {
            final String pom = Files.readString(Path.of("..", module, "pom.xml"));
            final Matcher artifact = ARTIFACT.matcher(pom.substring(Math.max(0, pom.indexOf("</parent>"))));
            assertTrue(artifact.find());
            built.add(artifact.group(1));
        }
        assertTrue(built.remove("cairn-bench") && built.remove("cairn-bench-peers") && built.remove("cairn-bom"));
        final String bom = Files.readString(Path.of("bom/pom.xml"));
        final String managed = bom.substring(bom.indexOf("<dependencies>"), bom.indexOf("</dependencies>"));
        final Set<String> named = ARTIFACT.matcher(managed).results().map(found -> found.group(1))
            .collect(Collectors.toCollection(TreeSet::new));
        for (final String library : List.of("agrona", "aeron-client", "aeron-driver", "aeron-archive", "aeron-cluster", "lz4-java", "jffi")) {
            built.add(library);
            final String version = element(library.replaceAll("-.*", "") + ".version");
            assertTrue(bom.replaceAll("\\s", "").contains(">" + library + "</artifactId><version>" + version + "<"), library + " " + version);
        }
        assertEquals(built, named);
        assertTrue(bom.contains("<version>" + element("version") + "</version>"));
    }

    private static String element(final String name) throws IOException {
        final Matcher version = Pattern.compile("<" + name + ">([^<]+)<").matcher(Files.readString(Path.of("../pom.xml")));
        assertTrue(version.find());
        return version.group(1);
    }
}
