package io.cairn.engine.docs;

import io.cairn.wal.Modules;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Holds the pages to their word: what they show as Java compiles, what they show as a program prints what stands below it, what they show as a
 * session in a shell runs and answers as shown, and what they link to is there.
 */
final class DocumentationTest {
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)#]*)#?([^)]*)\\)");
    private static final Pattern POM_FLAGS = Pattern.compile("<cairn.jvm.flags>(.*)</cairn.jvm.flags>");
    private static final String PROMPT = "$ ";
    /** Stands for what differs from run to run: within a line for any characters, alone for any lines. */
    private static final String ANYTHING = "…";

    @TempDir
    private Path dir;

    static List<Page> pages() throws IOException {
        return Page.all();
    }

    static List<Page> pagesWithJava() throws IOException {
        return Page.all().stream().filter(page -> !page.blocks("java").isEmpty()).toList();
    }

    static List<Page> pagesWithSessions() throws IOException {
        return Page.all().stream().filter(page -> !page.blocks("console").isEmpty()).toList();
    }

    private static List<String> flags() throws IOException {
        return flags(Page.of("docs/embedding.md"));
    }

    static List<String> flags(final Page page) {
        final List<String> flags = new ArrayList<>(words(page.commented("flags").text()));
        if (Runtime.version().feature() >= 24) {
            flags.addAll(words(page.commented("flags from JDK 24").text()));
        }
        flags.add("-Dslf4j.internal.verbosity=ERROR");
        flags.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=off");
        return flags;
    }

    private static List<String> words(final String text) {
        return Arrays.asList(text.strip().split("\\s+"));
    }

    @Test
    void shouldNameExistingTestsInEachRowOfTheGuarantees() throws IOException {
        final List<Path> sources = new ArrayList<>();
        for (final String module : Modules.of(Page.root())) {
            final Path tests = Page.root().resolve(module + "/src/test/java");
            try (Stream<Path> files = Files.exists(tests) ? Files.walk(tests) : Stream.empty()) {
                files.forEach(sources::add);
            }
        }
        final List<String> rows =
            Files.readAllLines(Page.root().resolve("docs/guarantees.md")).stream().filter(line -> line.startsWith("|")).skip(2).toList();
        assertFalse(rows.isEmpty());
        for (final String row : rows) {
            for (final String test : row.substring(row.lastIndexOf(" | ")).replaceAll("[ |`]", "").split("<br>")) {
                final String[] name = test.split("#");
                boolean exists = false;
                for (final Path source : sources) {
                    exists |= source.endsWith(name[0] + ".java") && Files.readString(source).contains("void " + name[1] + "(");
                }
                assertTrue(exists, "docs/guarantees.md names the missing test '" + test + "'");
            }
        }
    }

    @ParameterizedTest
    @MethodSource("pagesWithJava")
    void shouldCompileEverySnippet(final Page page) {
        assertEquals(List.of(), new Snippets(page).compile(dir));
    }

    @ParameterizedTest
    @MethodSource("pagesWithJava")
    @Tag("full")
    void shouldPrintWhatStandsBelowAProgram(final Page page) throws IOException, InterruptedException {
        final Path classes = Files.createDirectory(dir.resolve("classes"));
        assertEquals(List.of(), new Snippets(page).compile(classes));
        final List<Page.Block> blocks = page.blocks();
        for (int i = 0; i < blocks.size(); i++) {
            if ("java".equals(blocks.get(i).language()) && blocks.get(i).text().contains("public static void main(")) {
                final Path fresh = Files.createDirectory(dir.resolve("run" + i));
                final ChildProcess run = ChildProcess.java(fresh, flags(), classes, Snippets.typeName(blocks.get(i)));
                assertEquals(new ChildProcess(0, blocks.get(i + 1).text(), ""), run, page + ":" + blocks.get(i).line());
            }
        }
    }

    @ParameterizedTest
    @MethodSource("pagesWithSessions")
    @Tag("full")
    void shouldAnswerAsShownInAShell(final Page page) throws IOException, InterruptedException {
        final Path link = Files.createSymbolicLink(dir.resolve("engine"), Page.root().resolve("engine"));
        try {
            for (final Page.Block block : page.blocks("console")) {
                answerAsShown(page, block);
            }
        } finally {
            Files.delete(link);
        }
    }

    private void answerAsShown(final Page page, final Page.Block block) throws IOException, InterruptedException {
        final List<String> lines = block.text().lines().toList();
        int at = 0;
        while (at < lines.size()) {
            final String command = lines.get(at++);
            assertTrue(command.startsWith(PROMPT), page + ":" + (block.line() + at) + ": not a command: " + command);
            final StringBuilder expected = new StringBuilder();
            while (at < lines.size() && !lines.get(at).startsWith(PROMPT)) {
                expected.append(lines.get(at++)).append('\n');
            }
            final String typed = command.substring(PROMPT.length()).replace("/tmp/", dir + "/tmp-");
            final String answer = ChildProcess.shell(dir, typed).out().replace(dir + "/tmp-", "/tmp/");
            assertTrue(pattern(expected.toString()).matcher(answer).matches(), page + ":" + (block.line() + at) + ": " + command + "\n" + answer);
        }
    }

    private static Pattern pattern(final String expected) {
        final StringBuilder pattern = new StringBuilder();
        expected.lines().forEach(line -> {
            if (ANYTHING.equals(line)) {
                // Not a group that repeats: each repetition would take some of the stack.
                pattern.append("(?s:(?:.*\n)?)");
            } else {
                pattern.append(Pattern.quote(line).replace(ANYTHING, "\\E.*\\Q")).append('\n');
            }
        });
        return Pattern.compile(pattern.toString());
    }

    @ParameterizedTest
    @MethodSource("pages")
    void shouldLinkToWhatIsThere(final Page page) throws IOException {
        final Matcher matcher = LINK.matcher(page.text());
        while (matcher.find()) {
            final String link = matcher.group(1);
            final String anchor = matcher.group(2);
            if (link.contains("://")) {
                continue;
            }
            final Path target = link.isEmpty() ? page.file() : page.file().resolveSibling(link);
            assertTrue(Files.exists(target), page + " links to " + link);
            final Path inRepository = Page.root().relativize(target.normalize());
            assertTrue(inRepository.startsWith("docs") || inRepository.startsWith("README.md"), "no archive has " + link + " of " + page);
            assertTrue(anchor.isEmpty() || Page.of(target.toString()).anchors().contains(anchor), page + " links to " + link + "#" + anchor);
        }
    }

    @Test
    void shouldNameTheFlagsThatTheBuildUses() throws IOException {
        final Matcher matcher = POM_FLAGS.matcher(Files.readString(Page.root().resolve("pom.xml")));
        assertTrue(matcher.find());
        final Set<String> build = new TreeSet<>(pairs(words(matcher.group(1))));
        assertEquals(build, new TreeSet<>(pairs(words(Page.of("docs/embedding.md").commented("flags").text()))));
        assertTrue(Files.readString(Page.root().resolve("engine/bin/launcher.cmd")).contains(matcher.group(1)));
    }

    private static List<String> pairs(final List<String> words) {
        return Arrays.asList(String.join(" ", words).split(" (?=--)"));
    }

    /** As api.md says, a single node may load a few plain types of aeron-client, but neither a client nor a media driver. */
    @Test
    @Tag("full")
    void shouldStartNothingOfAeronInASingleNode() throws IOException, InterruptedException {
        final Page readme = Page.of("README.md");
        assertEquals(List.of(), new Snippets(readme).compile(dir));
        final List<String> flags = flags();
        flags.add("-Xlog:class+load:file=loaded:none");
        final ChildProcess run = ChildProcess.java(dir, flags, dir, Snippets.typeName(readme.blocks("java").get(0)));
        assertEquals(0, run.code(), run.err());
        final List<String> all = Files.readAllLines(dir.resolve("loaded"));
        assertTrue(all.stream().anyMatch(line -> line.startsWith("io.cairn.engine.")), "the JVM has logged the classes that it loaded");
        final List<String> loaded = all.stream().filter(line -> line.startsWith("io.aeron.")).toList();
        loaded.forEach(line -> assertTrue(line.startsWith("io.aeron.exceptions.") || line.contains(".ControlledFragmentHandler"), line));
    }

    /** The program of the README, started as someone would who has not read on. */
    @Test
    @Tag("full")
    void shouldNameTheFlagsThatAreMissing() throws IOException, InterruptedException {
        final Page readme = Page.of("README.md");
        assertEquals(List.of(), new Snippets(readme).compile(dir));
        final String program = Snippets.typeName(readme.blocks("java").get(0));
        final ChildProcess none = ChildProcess.java(dir, List.of(), dir, program);
        assertEquals(1, none.code());
        assertEquals("", none.out());
        final String shown = Page.of("docs/embedding.md").commented("without flags").text().replaceAll("\\s+", " ").strip();
        assertTrue(none.err().startsWith(shown), none.err());
        assertTrue(Files.notExists(dir.resolve("data")), "a directory was made");

        final List<String> pairs = pairs(words(Page.of("docs/embedding.md").commented("flags").text()));
        final String needed = "--add-exports java.base/jdk.internal.misc=ALL-UNNAMED";
        final List<String> others = pairs.stream().filter(pair -> !needed.equals(pair)).flatMap(pair -> words(pair).stream()).toList();
        final ChildProcess one = ChildProcess.java(dir, others, dir, program);
        assertTrue(one.err().contains("add " + needed + " (docs/embedding.md"), one.err());
    }
}
