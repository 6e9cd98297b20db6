package io.cairn.engine.config;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Configuration files as people write and save them. No quote, comment or {@code ~} becomes a part of a directory's name.
 */
final class WrittenValueTest {
    @TempDir
    private Path dir;

    private static ConfigurationBuilder builder() {
        return EffectiveConfiguration.builder().systemProperties(new Properties()).cores(8);
    }

    private EffectiveConfiguration read(final String text, final Charset charset) throws IOException {
        return builder().file(Files.write(dir.resolve("node.properties"), text.getBytes(charset))).conclude();
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "/data/wal", "\"/data/wal\"", "'/data/wal'", "\"/data/wal\"  # the fast disk", "\u201C/data/wal\u201D", "\u00A0/data/wal\u200B"})
    void shouldNameTheDirectoryThatIsMeant(final String written) throws IOException {
        assertEquals(Path.of("/data/wal"), read("wal.dir=" + written, UTF_8).directory(ConfigKeys.WAL_DIR, dir));
        assertEquals(Path.of("/data/wal"), builder().set("wal.dir", written).conclude().directory(ConfigKeys.WAL_DIR, dir));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "D:\\cairn\\wal | D:\\cairn\\wal",
        "D:\\temp\\new\\ | D:\\temp\\new\\",
        "\"C:\\users\\a b\" | C:\\users\\a b",
        "\\\\host\\share | \\\\host\\share",
        "..\\wal | ..\\wal",
        "D:\\\\cairn\\\\wal | D:\\cairn\\wal",
        "D\\:\\\\cairn | D:\\cairn",
        "/a\\ b/\\u0041 | /a b/A"
    })
    void shouldKeepTheBackslashesOfAWindowsPath(final String written, final String meant) throws IOException {
        final EffectiveConfiguration configuration = read("wal.dir=" + written + "\r\ndurability=\\\r\n  os\r\n", UTF_8);
        assertEquals(meant, configuration.text(ConfigKeys.WAL_DIR));
        assertEquals("os", configuration.text(ConfigKeys.DURABILITY));
    }

    @Test
    void shouldPointToDataUnderTheNameWithoutBackslashes() throws IOException {
        final Path former = Files.createDirectory(dir.resolve("cairnwal"));
        final String message = assertThrows(ConfigException.class, () -> read("wal.dir=" + dir + "/cairn\\wal", UTF_8)).getMessage();
        assertTrue(message.contains(" is " + former + " if its backslashes are escapes, and that exists"), message);
    }

    @Test
    void shouldExplainTheCacheSizeThatIsInEffect() {
        final EffectiveConfiguration configuration = builder().conclude();
        final String size = AutoValues.formatSize(configuration.limits().cacheBytes(Runtime.getRuntime().maxMemory()));
        assertTrue(configuration.explain(ConfigKeys.STATE_CACHE_SIZE).startsWith("state.cache.size = " + size + "  ("));
    }

    @Test
    void shouldReadNumbersAndWordsWithACommentBehindThem() throws IOException {
        final EffectiveConfiguration configuration = read(
            "profile = 'small'  # a laptop\nsnapshot.retain=5 # five\ndurability=\"os\" ; fast\nwal.segment.size=16m // large\nwal.dir=\"\"\n",
            UTF_8);
        assertEquals("small", configuration.profileName());
        assertEquals(5, configuration.integer(ConfigKeys.SNAPSHOT_RETAIN));
        assertEquals("os", configuration.text(ConfigKeys.DURABILITY));
        assertEquals(16 << 20, configuration.sizeBytes(ConfigKeys.WAL_SEGMENT_SIZE));
        assertEquals(dir, configuration.directory(ConfigKeys.WAL_DIR, dir));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "/data/wal # fast | may end with a comment; write that on a line of its own, or quotes around the value if all of it is meant",
        "~/wal | begins with ~, which only a shell replaces; write the whole path, such as /",
        "\"~other/wal\" | begins with ~, which only a shell replaces; write the whole path",
        "\"/data/wal | does not end with the quote that it begins with; write all of it between two quotes, or none",
        "/data/wal' | ends with a quote that it does not begin with",
        "'/data' /wal | does not end with the quote that it begins with",
        "/da\u0000ta | contains a non-text character (at position 4)"
    })
    void shouldRefuseWhatMayBeMeantOtherwise(final String written, final String reason) {
        final String message = assertThrows(ConfigException.class, () -> builder().set("wal.dir", written).conclude()).getMessage();
        assertTrue(message.startsWith("code: wal.dir=" + written + " " + reason), message);
    }

    @Test
    void shouldKeepWhatOnlyLooksLikeAComment() {
        for (final String name : new String[] {"/data/a#1", "/a b/$HOME/*", "/home/o'brien/wal", "//data;x", "./~wal"}) {
            assertEquals(name, builder().set("wal.dir", name).conclude().text(ConfigKeys.WAL_DIR));
        }
        assertEquals("/data/a #1", builder().set("wal.dir", "\"/data/a #1\"").conclude().text(ConfigKeys.WAL_DIR));
    }

    @Test
    void shouldReadAFileHoweverItWasSaved() throws IOException {
        final String text = "durability=os\r\n\r\nwal.dir=/data\r\n";
        for (final Charset charset : new Charset[] {UTF_8, UTF_16LE, UTF_16BE}) {
            assertEquals("os", read("\uFEFF" + text, charset).text(ConfigKeys.DURABILITY));
            assertEquals("/data", read("\uFEFF" + text, charset).text(ConfigKeys.WAL_DIR));
            assertEquals("os", read("\uFEFF# joined files\n\uFEFF" + text, charset).text(ConfigKeys.DURABILITY));
        }
        assertEquals("os", read("# Gr\u00F6\u00DFe \u00E9\n" + text, ISO_8859_1).text(ConfigKeys.DURABILITY));
        assertEquals("os", read("durability=os # caf\u00E9\n", ISO_8859_1).text(ConfigKeys.DURABILITY));
    }

    private void assertUnreadable(final String reason, final String text, final Charset charset) {
        final String message = assertThrows(ConfigException.class, () -> read(text, charset)).getMessage();
        assertTrue(message.contains("node.properties cannot be read: " + reason), message);
    }

    @Test
    void shouldRefuseASettingThatItCannotDecode() {
        assertUnreadable("'wal.dir=/K?ln' is not valid UTF-8; save the file as UTF-8", "durability=os\nwal.dir=/K\u00F6ln\n", ISO_8859_1);
        assertUnreadable("'wal.dir=\"/a #?\"' is not valid UTF-8", "wal.dir=\"/a #\u00F6\"", ISO_8859_1);
        assertUnreadable("it is not text in UTF-8, or in UTF-16 with a byte-order mark", "durability=os\n", UTF_16LE);
        assertUnreadable("it is longer than 4194304 characters", "#\n".repeat(3 << 20), UTF_8);
    }
}
