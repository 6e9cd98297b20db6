package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.CliRun;
import io.cairn.fsm.Bytes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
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
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Lines as Windows, spreadsheets and editors save them give the rows of a clean file, or a message that names the remedy. */
final class SavedFilesTest {
    private static final String TEXT = "color\tblue\nJ\u00F6rg\t\uD83D\uDE00 M\u00FCnchen\n\nlast\t\n";
    private static final List<String> ROWS = List.of("color=blue", "J\u00F6rg=\uD83D\uDE00 M\u00FCnchen", "last=");

    @TempDir
    private Path dir;

    static byte[] zipped(final byte[] content) throws IOException {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
            gzip.write(content);
        }
        return out.toByteArray();
    }

    private static byte[] joined(final byte[] first, final byte[] second) {
        final byte[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }

    private static RowReader reader(final InputStream source, final Separator cells, final String... options) throws IOException {
        final LineInput input = new LineInput();
        new CommandLine(input).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(options);
        return new KvLoad.InputFormat(input, false, cells, 0).rows(source);
    }

    private static List<String> rows(final InputStream source, final Separator cells, final String... options) throws IOException {
        final RowReader reader = reader(source, cells, options);
        final List<String> rows = new ArrayList<>();
        final Bytes key = new Bytes();
        final Bytes value = new Bytes();
        while (reader.next(key, value)) {
            if (!key.isEmpty() || !value.isEmpty()) {
                rows.add(new String(key.toArray(), UTF_8) + "=" + new String(value.toArray(), UTF_8));
            }
        }
        return rows;
    }

    private static List<String> rows(final byte[] file, final Separator cells, final String... options) throws IOException {
        return rows(new ByteArrayInputStream(file), cells, options);
    }

    private static List<String> rows(final String file, final Separator cells, final String... options) throws IOException {
        return rows(file.getBytes(UTF_8), cells, options);
    }

    /** As through a pipe: a byte at a time, and never any available. */
    private static InputStream trickle(final byte[] file) {
        return new ByteArrayInputStream(file) {
            @Override
            public synchronized int read(final byte[] target, final int offset, final int length) {
                return super.read(target, offset, Math.min(1, length));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
    }

    @Test
    void shouldReadTheSameRowsHoweverTheyWereSaved() throws IOException {
        final String windows = "\uFEFF" + TEXT.replace("\n", "\r\n");
        for (final byte[] file : new byte[][] {
            TEXT.getBytes(UTF_8), TEXT.substring(0, TEXT.length() - 1).getBytes(UTF_8), windows.getBytes(UTF_8), windows.getBytes(UTF_16LE),
            windows.getBytes(UTF_16BE), windows.getBytes("UTF-32LE"), windows.getBytes("UTF-32BE"), zipped(windows.getBytes(UTF_16LE)),
            TEXT.replaceFirst("\n", "\r\n").getBytes(UTF_8), TEXT.replace("\n", "\r\r\n").getBytes(UTF_8),
            windows.replace("last", "\uFEFFlast").getBytes(UTF_8), ("  \n\t\t\n" + TEXT).getBytes(UTF_8),
            joined(zipped(TEXT.substring(0, 5).getBytes(UTF_8)), zipped(TEXT.substring(5).getBytes(UTF_8)))}) {
            for (final Separator cells : new Separator[] {null, Separator.TAB}) {
                assertEquals(ROWS, rows(file, cells));
                assertEquals(ROWS, rows(trickle(file), cells));
            }
        }
        assertEquals(ROWS, rows(TEXT.getBytes("GB18030"), null, "--charset=GB18030"));
        assertEquals(ROWS, rows(TEXT.getBytes(UTF_16LE), null, "--charset=UTF-16LE"));
        assertEquals(ROWS, rows(windows, null, "--charset=windows-1252"));
        assertEquals(ROWS, rows(TEXT.replace('\n', '\r'), null, "--line-ends=cr"));
        assertEquals(List.of(), rows("", null));
    }

    @Test
    void shouldReadCellsAsSpreadsheetsSaveThem() throws IOException {
        assertEquals(List.of("a=1", "b;=say \"hi\"\n\r\nbye", "c=", "d=5\" disk"),
            rows("a;1;;\r\n\"b;\";\"say \"\"hi\"\"\n\r\nbye\"\r\n;;\r\nc;\r\nd;5\" disk", Separator.SEMICOLON));
        assertEquals(List.of("a=1", "sep=="), rows("sep=,\r\na,1\r\nsep=,\r\n", Separator.COMMA));
        final String longValue = "v\u00F6".repeat(100_000);
        assertEquals(List.of("a=" + longValue, "b=2"), rows("a," + longValue + "\nb,2\n", Separator.COMMA));
    }

    @Test
    void shouldKeepEveryLineBreakOfAQuotedCellWithAnyOption() throws IOException {
        final String cell = "1\r\n2\r3\n\uFEFF4\r";
        for (final String end : List.of("\n", "\r\n", "\r")) {
            final String file = "\"a\",\"" + cell + '"' + end + "b,2" + end;
            final List<String> expected = List.of("a=" + cell, "b=2");
            for (final String option : List.of("--line-ends=crlf", "--line-ends=lf", "--line-ends=cr", "--charset=bytes")) {
                assertEquals(expected, rows(trickle(file.getBytes(UTF_8)), Separator.COMMA, option));
            }
            assertEquals(expected, rows(zipped(('\uFEFF' + file).getBytes(UTF_16LE)), Separator.COMMA));
        }
    }

    @Test
    void shouldStoreNoRowForTheLineThatNamesTheSeparator() throws IOException {
        for (final String line : List.of("sep=;", "\uFEFFsep=;", "SEP=;", "\"sep=;\"", "sep=;;;", "\"sep=;\";")) {
            assertEquals(List.of("a=1"), rows(line + "\r\n;;\r\na;1\r\n", Separator.SEMICOLON));
        }
        assertEquals(List.of("a=1"), rows("\uFEFFsep=;\r\na;1\r\n", Separator.SEMICOLON, "--charset=bytes"));
        assertRefused("use --cells=semicolon", "sep=;,\na;1,5\n", Separator.COMMA);
    }

    @Test
    @Tag("full")
    void shouldSkipAndCountTheLinesOfWholeRecords() {
        final byte[] file = "\"the\r\nkey\",\"the\r\nvalue\"\r\na,\"1\r\n2\"\rb,2\r\nc,\0\r\n".getBytes(UTF_8);
        for (int skip = 1; skip <= 3; skip++) {
            final CliRun run = kv(file, "load", "-", "--cells=comma", "--skip=" + skip);
            assertTrue(run.out.endsWith("acked 6\n") && run.err.startsWith("cairn: -: line 7: "), run.out + run.err);
        }
        final byte[] named = "sep=,\r\nkey,value\r\nb,3".getBytes(UTF_8);
        assertTrue(kv(named, "load", "-", "--cells=comma", "--skip=1").err.contains("use --skip=2 if a header follows it"));
        assertTrue(kv(named, "load", "-", "--cells=comma", "--skip=2").out.endsWith("acked 3\n"));
        assertEquals("a\t1\\x0d\\n2\nb\t3\n", kv(new byte[0], "scan", "--escaped").out);
    }

    @Test
    void shouldKeepWhatAnOptionCallsData() throws IOException {
        assertEquals(List.of("a=1\r", "b=2\r3"), rows("a\t1\r\nb\t2\r3\n", null, "--line-ends=lf"));
        assertEquals(List.of("\uFEFFa=\0\r"), rows("\uFEFFa\t\0\r\n", null, "--charset=bytes"));
        assertEquals(List.of("\"a\"=\"\"\"\""), rows("\"a\"\t\"\"\"\"\n", Separator.NONE));
        assertEquals(List.of(" =", "a=\"\\\"json\\\"\""), rows(" \t\na\t\"\\\"json\\\"\"\n", null));
    }

    @Test
    void shouldReturnARowWithoutWaitingForMoreInput() throws IOException {
        final InputStream silent = new InputStream() {
            @Override
            public int read() {
                throw new AssertionError("a pipe would block here");
            }
        };
        for (final byte[] line : new byte[][] {"a\t\n".getBytes(UTF_8), "\uFEFFa\t\n".getBytes(UTF_8), "\uFEFFa\t\r\n".getBytes(UTF_16LE)}) {
            for (final Separator cells : new Separator[] {null, Separator.TAB}) {
                final Bytes key = new Bytes();
                assertTrue(reader(new SequenceInputStream(new ByteArrayInputStream(line), silent), cells).next(key, new Bytes()));
                assertEquals("a", new String(key.toArray(), UTF_8));
            }
        }
    }

    private static void assertRefused(final String message, final byte[] file, final Separator cells, final String... options) {
        final String said = LineInput.describe(assertThrows(IOException.class, () -> rows(file, cells, options)));
        assertTrue(said.contains(message), said);
    }

    private static void assertRefused(final String message, final String file, final Separator cells, final String... options) {
        assertRefused(message, file.getBytes(ISO_8859_1), cells, options);
    }

    @Test
    void shouldNameTheOptionForWhatIsNotText() throws IOException {
        assertRefused("'J\\xf6rg\\t1' is not valid UTF-8; name its encoding, such as --charset=windows-1252", "J\u00F6rg\t1\n", null);
        assertRefused("--charset=UTF-16LE", TEXT.getBytes(UTF_16LE), null);
        assertRefused("save a spreadsheet as text, or use --charset=bytes", "PK\3\4\24\0rest", Separator.COMMA);
        assertRefused("is not text in windows-1252", "a\t\u0081\n", null, "--charset=windows-1252");
        assertRefused("is not text in UTF-16LE", "\u00FF\u00FEa\0\t\0b", null);
        assertRefused("use --line-ends=cr", "a\t1\rb\t2\r", null);
        assertRefused("is not text in UTF-8", "\"a\",\"1\"\n".getBytes(UTF_16LE), Separator.COMMA);
        assertRefused("'J\\xf6rg' is not valid UTF-8", "a,J\u00F6rg\n", Separator.COMMA);
        assertRefused("joined from several", "a,1\n\uFEFF\"b\",2\n".getBytes(UTF_8), Separator.COMMA);
        assertRefused("leave out --line-ends=cr", "a\t1\r\nb\t2\r\n", null, "--line-ends=cr");
        final byte[] whole = zipped(TEXT.getBytes(UTF_8));
        assertRefused("the compressed data is damaged or truncated", Arrays.copyOf(whole, whole.length - 12), null);
        assertRefused("or other bytes follow it", joined(whole, "a\t1\n".getBytes(UTF_8)), null);
    }

    @Test
    void shouldReadTheLinesBeforeTheEndOfATruncatedArchive() throws IOException {
        final byte[] whole = zipped("a\t1\n".repeat(3).getBytes(UTF_8));
        final RowReader reader = reader(new ByteArrayInputStream(whole, 0, whole.length - 4), null);
        for (int line = 0; line < 3; line++) {
            assertTrue(reader.next(new Bytes(), new Bytes()));
        }
    }

    @Test
    void shouldRefuseARowThatIsNotAKeyAndAValue() {
        assertRefused("'a,\"1, 2\"' has no tab between key and value; use --cells=comma", "a,\"1, 2\"\n", null);
        assertRefused("use --cells=semicolon", "a;1,5\n", Separator.NONE, "--charset=bytes");
        assertRefused("use --cells=tab", "a\t1\n", Separator.COMMA);
        assertRefused("or use --skip=2 if it is a title", "\nPrices\na\t1\n", null);
        assertRefused("or use --skip=2 if it is a title", ",\nPrices\na,1\n", Separator.COMMA);
        assertRefused("'b' has no tab between key and value; put one after the key", "a\t1\nb\n", null);
        assertRefused("use --cells=tab if it continues a quoted cell", "a\t\"1\n2\"\n", null);
        assertRefused("has quoted cells; use --cells=tab", "\"a\"\t1\n", null);
        assertRefused("has quoted cells; use --cells=tab", "a\t\"say \"\"hi\"\"\"\n", null);
        assertRefused("has quoted cells; use --cells=tab", "a\t\"1\t2\"\n", null);
        assertRefused("there are 3 cells", "a,1,x,\n", Separator.COMMA);
        assertRefused("does not end with one", "a,\"1\nb,2\n", Separator.COMMA);
        assertRefused("does not end with one", "a,\"1\"2\n", Separator.COMMA);
    }

    private CliRun kv(final byte[] input, final String... words) {
        final List<String> arguments = new ArrayList<>(List.of("kv", "--data-dir", dir.resolve("data").toString(), "--profile", "small"));
        arguments.addAll(List.of(words));
        return CliRun.withInput(new ByteArrayInputStream(input), arguments.toArray(String[]::new));
    }

    @Test
    @Tag("full")
    void shouldLoadTheLinesBeforeOneThatIsNotInItsCharset() throws IOException {
        final String file = Files.writeString(dir.resolve("file"), "Gr\u00F6\u00DFe\na\t1\nb\t\u00F6\u0081\nc\t3", ISO_8859_1).toString();
        for (final Charset charset : List.of(UTF_8, Charset.forName("windows-1252"))) {
            final CliRun run = kv(new byte[0], "load", file, "--skip=1", "--charset=" + charset);
            assertTrue(run.code == 1 && run.out.endsWith("acked 2\n") && run.err.startsWith("cairn: " + file + ": line 3: "), run.err);
        }
        assertEquals("a\t1\n", kv(new byte[0], "scan").out);
        final CliRun skipped = kv("name\tprice\ra\t2\r".getBytes(UTF_8), "load", "-", "--skip=1");
        assertTrue(skipped.code == 1 && skipped.err.contains("--line-ends=cr") && skipped.err.contains("nothing is loaded"), skipped.err);
    }

    @Test
    void shouldReadABatchAsWindowsSavesIt() {
        final CliRun run = kv("\uFEFFget\tk\nput\tk\tv\r\nget\tk\r\n".getBytes(UTF_16LE), "batch");
        assertEquals("", run.err);
        assertTrue(run.out.endsWith("\nVAL\tv\n"), run.out);
    }

    @Test
    void shouldStopABatchAtALineThatIsNotText() {
        final byte[] input = "put\ta\t1\n\nput\ta\t\u00F6\nput\ta\t3\n".getBytes(ISO_8859_1);
        final CliRun run = kv(input, "batch");
        assertEquals(1, run.code);
        assertTrue(run.err.contains("--charset=windows-1252") && run.err.endsWith("line 3 and those after it were not executed\n"), run.err);
        assertEquals("1\n", kv(new byte[0], "get", "a").out);
        assertEquals(3, kv(input, "batch", "--charset=bytes").out.lines().count());
    }
}
