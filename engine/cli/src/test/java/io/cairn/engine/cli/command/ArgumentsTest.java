package io.cairn.engine.cli.command;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Words of a command line are the bytes that were typed, whatever the locale, in processes too: there the shell writes them, since the JVM of the
 * test may itself have no locale.
 */
@Timeout(300)
@Tag("full")
final class ArgumentsTest {
    @TempDir
    private Path dir;

    private static byte[] latin(final String bytes) {
        return bytes.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Test
    void shouldGiveBackEveryByteWhateverWasTyped() {
        assertEquals("J\u00F6rg \uD83D\uDE00", Arguments.decode("J\u00F6rg \uD83D\uDE00".getBytes(StandardCharsets.UTF_8)));
        final SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 10_000; i++) {
            final byte[] bytes = new byte[random.nextInt(12)];
            for (int j = 0; j < bytes.length; j++) {
                // Beginnings and continuations of characters of all lengths, so that whole, cut and wrong ones stand side by side.
                bytes[j] = (byte)(random.nextBoolean() ? 0x80 + random.nextInt(64) : random.nextInt(0xC0, 0x100));
            }
            assertArrayEquals(bytes, Arguments.encode(Arguments.decode(bytes)));
        }
        assertFalse(Arguments.isText(Arguments.decode(latin("J\u00F6rg"))));
        assertEquals("J\\xf6rg", Arguments.formatForMessage(Arguments.decode(latin("J\u00F6rg"))));
    }

    @Test
    void shouldTakeTheLastWordsOfTheProcessWhereTheyAreTheOnesThatJavaGives() {
        final byte[] commandLine = latin("java\0Main\0put\0J\u00F6rg\0\0");
        final Charset ascii = StandardCharsets.US_ASCII;
        final String[] words = Arguments.extractArguments(commandLine, new String[] {"put", "J\uFFFDrg", ""}, ascii);
        assertArrayEquals(latin("J\u00F6rg"), Arguments.encode(words[1]));
        assertEquals("", words[2]);
        for (final String[] others : new String[][] {{"get", "J\uFFFDrg", ""}, {"put", "J\uFFFDrg"}, {"a", "b", "c", "d", "e", "f"}}) {
            assertSame(others, Arguments.extractArguments(commandLine, others, ascii));
        }
        assertEquals(0, Arguments.extractArguments(new byte[0], new String[0], ascii).length);
    }

    /** Runs lines of the shell, where {@code kv} is {@code cairn kv} without a locale, and octal escapes stand for bytes. */
    private byte[] shell(final String... lines) throws IOException, InterruptedException {
        final Path out = dir.resolve("out");
        final Path script = Files.writeString(
            dir.resolve("script"), "set -e\nkv() { \"$CAIRN\" kv \"$@\"; }\n" + String.join("\n", lines) + "\n");
        final ProcessBuilder builder = new ProcessBuilder("bash", script.toString()).directory(dir.toFile())
            .redirectErrorStream(true).redirectOutput(out.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.startsWith("LANG"));
        builder.environment().put("CAIRN", Path.of("..", "bin", "cairn").toAbsolutePath().toString());
        builder.environment().put("CAIRN_CLASSPATH", System.getProperty("java.class.path"));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        final Process process = builder.start();
        try {
            assertTrue(process.waitFor(200, TimeUnit.SECONDS), "still running");
            return Files.readAllBytes(out);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void shouldStoreAndPrintWhatWasTypedWhereNoLocaleIsSet() throws IOException, InterruptedException {
        final byte[] out = shell(
            "d=$'D\\303\\244ten'",
            "kv put $'J\\303\\266rg' 1 --data-dir \"$d\" --profile small >index",
            "kv put $'J\\303\\244rg' $'@\\376' --data-dir \"$d\" --profile small >index",
            "kv scan --prefix $'J\\303' --data-dir \"$d\" --profile small",
            "ls -d D*",
            "kv get x --data-dir $'J\\366rg' || true");
        final String rows = new String("J\u00E4rg\t@".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1) + "\u00FE\n" +
            new String("J\u00F6rg\t1\nD\u00E4ten\n".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        assertEquals(rows + "cairn: Invalid value for option '--data-dir': J\\xf6rg: the name is not valid UTF-8; rename the file, or link to it "
            + "under another name; see cairn kv get --help\n", new String(out, StandardCharsets.ISO_8859_1));
    }
}
