package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.CliRun;
import io.cairn.engine.cli.command.Escapes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Lines as Windows, spreadsheets and editors save them: read as they were meant where that is clear, otherwise named.
 */
final class SavedFilesTest {
    private static final String TEXT = "color\tblue\nJ\u00F6rg\t\uD83D\uDE00 M\u00FCnchen\n\nlast\t\n";

    @TempDir
    private Path dir;

    private static byte[] zipped(final byte[] content) throws IOException {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
            gzip.write(content);
        }
        return out.toByteArray();
    }

    private static List<String> lines(final InputStream source, final String... options) throws IOException {
        final List<String> all = new ArrayList<>();
        final LineInput input = new LineInput();
        new CommandLine(input).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(options);
        try (ByteLines lines = input.lines(source)) {
            while (lines.next()) {
                all.add(new String(lines.toArray(), UTF_8));
            }
        }
        return all;
    }

    private static List<String> lines(final byte[] file, final String... options) throws IOException {
        return lines(new ByteArrayInputStream(file), options);
    }

    /** As through a pipe: a byte at a time. */
    private static InputStream trickle(final byte[] file) {
        return new InputStream() {
            private int position;

            @Override
            public int read() {
                return position == file.length ? -1 : file[position++] & 0xFF;
            }

            @Override
            public int read(final byte[] target, final int offset, final int length) {
                final int value = read();
                if (value < 0) {
                    return -1;
                }
                target[offset] = (byte)value;
                return 1;
            }
        };
    }

    /** A file, unlike an array, cannot be asked for more once it is closed. */
    @Test
    @Tag("full")
    void shouldLoadAFileWithoutAFinalLineFeed() throws IOException {
        final String text = "a\t1\nb\t2";
        final Path file = dir.resolve("pairs");
        for (final byte[] content : new byte[][] {zipped(text.getBytes(UTF_8)), ("\uFEFF" + text).getBytes(UTF_16LE), text.getBytes(UTF_8)}) {
            assertEquals(List.of("a\t1", "b\t2"), lines(Files.newInputStream(Files.write(file, content))));
        }
        final String data = dir.resolve("data").toString();
        CliRun.success("kv", "load", file.toString(), "--data-dir", data, "--profile", "small");
        assertEquals("2\n", CliRun.success("kv", "get", "b", "--data-dir", data, "--profile", "small").out);
    }

    @Test
    void shouldReadTheSameLinesHoweverTheyWereSaved() throws IOException {
        final List<String> expected = List.of(TEXT.split("\n", -1)).subList(0, 4);
        final String windows = TEXT.replace("\n", "\r\n");
        for (final byte[] file : new byte[][] {
            TEXT.getBytes(UTF_8), ("\uFEFF" + TEXT).getBytes(UTF_8), ("\uFEFF" + TEXT).getBytes(UTF_16LE), ("\uFEFF" + windows).getBytes(UTF_16BE),
            windows.getBytes(UTF_8), windows.substring(0, windows.length() - 2).getBytes(UTF_8), zipped(("\uFEFF" + windows).getBytes(UTF_16LE))}) {
            assertEquals(expected, lines(file));
            assertEquals(expected, lines(trickle(file)));
        }
        assertEquals(expected, lines(TEXT.getBytes("GB18030"), "--charset=GB18030"));
        assertEquals(expected, lines(TEXT.replace('\n', '\r').getBytes(UTF_8), "--line-ends=cr"));
    }

    @Test
    void shouldKeepACarriageReturnThatNotAllLinesHave() throws IOException {
        assertEquals(List.of("a\t1", "b\t2\r", "c\t3"), lines("a\t1\nb\t2\r\nc\t3\n".getBytes(UTF_8)));
        assertEquals(List.of("a\t1\r", "b\t2"), lines("a\t1\r\nb\t2\n".getBytes(UTF_8)));
        assertEquals(List.of("a\t1", "b\t2"), lines("a\t1\r\nb\t2\n".getBytes(UTF_8), "--line-ends=crlf"));
        assertEquals(List.of("a\t1\r", "b\t2\r"), lines("a\t1\r\nb\t2\r\n".getBytes(UTF_8), "--line-ends=lf"));
        final String bytes = "\uFEFFa\r\nb\r\n";
        assertEquals(List.of("\uFEFFa\r", "b\r"), lines(bytes.getBytes(UTF_8), "--charset=bytes"));
    }

    @Test
    void shouldTakeAKeyThatBeginsAsAMarkDoesForWhatItIs() throws IOException {
        final ByteArrayInputStream source = new ByteArrayInputStream("\u00FF\u00FEk\t\0v\n\u00FF\u00FEl\t\1\n".getBytes(ISO_8859_1));
        try (ByteLines lines = new LineInput().lines(source)) {
            assertTrue(lines.next());
            assertEquals("\u00FF\u00FEk\t\0v", new String(lines.toArray(), ISO_8859_1));
        }
    }

    /** What a scan writes is what a load reads, whatever the first key is. */
    @Test
    void shouldGiveBackAKeyThatBeginsWithAByteOrderMark() throws IOException {
        final byte[] key = "\uFEFFkey".getBytes(UTF_8);
        final String line = lines(Escapes.toEscapedString(key).getBytes(UTF_8)).get(0);
        assertArrayEquals(key, Escapes.fields(line.getBytes(UTF_8)).get(0));
    }

    private static void refused(final String message, final byte[] file) {
        final String said = assertThrows(IOException.class, () -> lines(file)).getMessage();
        assertTrue(said.contains(message), said);
    }

    @Test
    void shouldNameWhatItDoesNotRead() throws IOException {
        refused("a spreadsheet (xlsx, ods): save it as text", "PK\3\4rest".getBytes(ISO_8859_1));
        refused("compressed with zstd: unpack it first", "(\u00B5/\u00FDrest".getBytes(ISO_8859_1));
        refused("UTF-16LE without a byte-order mark", TEXT.getBytes(UTF_16LE));
        refused("use --line-ends=cr", "a\t1\rb\t2\r".getBytes(UTF_8));
        final byte[] whole = zipped(TEXT.getBytes(UTF_8));
        refused("the compressed data is damaged or truncated", Arrays.copyOf(whole, whole.length - 12));
        // More than is looked at with the first line.
        refused("line 100001 ends with a line feed alone", ("key\tvalue\r\n".repeat(100_000) + "last\tvalue\nrest").getBytes(UTF_8));
    }

    private CliRun load(final byte[] file, final String... options) throws IOException {
        final List<String> arguments = new ArrayList<>(List.of(
            "kv", "load", Files.write(dir.resolve("file"), file).toString(), "--data-dir", dir.resolve("data").toString(), "--profile", "small"));
        arguments.addAll(List.of(options));
        return CliRun.of(arguments.toArray(String[]::new));
    }

    private void load(final int code, final String acked, final String error, final String file, final String... options) throws IOException {
        final CliRun run = load(file.getBytes(ISO_8859_1), options);
        assertEquals(code, run.code, run.err);
        assertTrue(run.out.endsWith("acked " + acked + "\n"), run.out);
        assertTrue(error.isEmpty() ? run.err.isEmpty() : run.err.contains(error) && run.err.lines().count() == 1, run.err);
    }

    private String scan() {
        return CliRun.success("kv", "scan", "--escaped", "--data-dir", dir.resolve("data").toString(), "--profile", "small").out;
    }

    @Test
    @Tag("full")
    void shouldLoadWhatIsClearAndNameTheRest() throws IOException {
        load(1, "1", "line 2: 'J\\xf6rg\\t1' is not valid UTF-8; specify its encoding, such as --charset=windows-1252", "a\t1\nJ\u00F6rg\t1\n");
        load(0, "2", "", "a\t1\nJ\u00F6rg\t1\n", "--charset=windows-1252");
        load(0, "2", "", "bin\0\t\u00FF\u00FE\n\u00F6\t\r\n");
        assertEquals("J\u00F6rg\t1\na\t1\nbin\\x00\t\\xff\\xfe\n\\xf6\t\\x0d\n", scan());
        load(1, "0", "use --cells=semicolon", "key;value\nb;2\n");
        load(0, "4", "", "key;value\nb;\"2;\"\"3\"\"\n4\"\n;\n", "--cells=semicolon", "--skip=1");
        load(1, "1", "use --cells=tab", "c\t3\nd\t\"say \"\"hi\"\"\"\n");
        load(0, "2", "", "c\t\"json\"\nd\t{\"a\": \"\"}\n");
        load(0, "3", "'Title' was loaded as a key; if it is a title, use --skip=1", "Title\n\t\ne\t5\n");
        load(0, "2", "line 2 ends with a carriage return, which was kept as data", "f\t6\ng\t7\r\n");
        final String rows = scan();
        assertTrue(rows.contains("\nb\t2;\"3\"\\n4\n") && rows.contains("\nc\t\"json\"\n") && rows.contains("\ng\t7\\x0d\n"), rows);
    }

    @Test
    void shouldReadABatchAsWindowsSavesIt() {
        final String[] batch = {"kv", "batch", "--data-dir", dir.resolve("data").toString(), "--profile", "small"};
        final CliRun run = CliRun.withInput("\uFEFFput\tk\tv\r\nget\tk\r\n", batch);
        assertEquals("", run.err);
        assertTrue(run.out.endsWith("\nVAL\tv\n"), run.out);
        assertTrue(CliRun.withInput("get\tk\nput\tk\tv\r\nget\tk\n", batch).out.endsWith("\nVAL\tv\\x0d\n"));
    }

    @Test
    void shouldWarnAboutLinesAroundTheData() {
        final String data = dir.resolve("around").toString();
        for (final List<String> sample : List.of(
            List.of("name\tcity\nAda\tLondon\nGrace\tNew York\n", "none", "'name city'; if it is a header"),
            List.of("apples,3\npears,4\nTotal,7\n", "comma", "line 3, 'Total', looks like a total row"),
            List.of("```csv\napples,3\npears,4\n```\n", "comma", "line 1 looks like a code fence"),
            List.of("apples,3\rpears,4\r", "comma", "use --line-ends=cr"))) {
            final CliRun run = CliRun.withInput(sample.get(0), "kv", "--data-dir", data, "--profile=small", "load", "--cells=" + sample.get(1), "-");
            assertTrue(run.err.contains(sample.get(2)), run.err);
        }
        assertEquals("", CliRun.withInput("total\t1\ntotally\t2\n", "kv", "--data-dir", data, "--profile=small", "load", "-").err);
    }
}
