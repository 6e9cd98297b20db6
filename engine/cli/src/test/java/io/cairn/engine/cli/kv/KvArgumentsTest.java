package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.CliRun;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Ranges of keys, values from files, and arguments that begin with a dash. */
final class KvArgumentsTest {
    private static final String ROWS = "a\t1\nb\t2\nb1\t3\nb2\t4\nc\t5\n\\xff\t6\n\\xff\\xff\t7\n";

    @TempDir
    private Path dir;

    /** @param line words between spaces, in which two quotes stand for an empty word. */
    private String[] kv(final String line) {
        return Stream.concat(Stream.of("kv", "--data-dir", dir.resolve("data").toString(), "--profile", "small"),
            Stream.of(line.split(" ")).map(word -> "\"\"".equals(word) ? "" : word)).toArray(String[]::new);
    }

    private String out(final String line) {
        return CliRun.success(kv(line)).out;
    }

    private String keys(final String options) {
        return out("scan --escaped --keys-only " + options).replace('\n', ' ').strip();
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--prefix b                    | b b1 b2           | a c \\xff \\xff\\xff",
        "--from b1 --to c              | b1 b2             | a b c \\xff \\xff\\xff",
        "--to b                        | a                 | b b1 b2 c \\xff \\xff\\xff",
        "--from c                      | c \\xff \\xff\\xff | a b b1 b2",
        "--prefix b --from a --to b2   | b b1              | a b2 c \\xff \\xff\\xff",
        "--prefix \\xff                | \\xff \\xff\\xff  | a b b1 b2 c",
        "--prefix c --to b             | ''                | a b b1 b2 c \\xff \\xff\\xff",
        "--from b --to b               | ''                | a b b1 b2 c \\xff \\xff\\xff",
        "--from \\x00                  | a b b1 b2 c \\xff \\xff\\xff | ''"
    })
    void shouldDeleteTheRowsThatAScanOfTheRangeShows(final String range, final String inside, final String outside) {
        assertEquals(0, CliRun.withInput(ROWS, kv("load - --escaped")).code);
        assertEquals(inside, keys(range));
        final String answer = out("delete --escaped " + range);
        assertTrue(answer.matches("OK index=\\d+ removed=" + (inside.isEmpty() ? 0 : inside.split(" ").length) + "\\R"), answer);
        assertEquals(outside, keys(""));
    }

    @Test
    @Tag("full")
    void shouldApplyARangeToANamedTableAndPrintJson() {
        assertEquals(0, CliRun.withInput(ROWS, kv("load - --escaped --table t")).code);
        out("put b 0");
        assertEquals("b2\t4\nb1\t3\n", out("scan --table t --from b --to c --reverse --limit 2"));
        assertEquals("a\n", out("scan --table t --prefix \"\" --from \"\" --to b --keys-only"));
        assertTrue(out("scan --table t --to b --keys-only --json").replaceAll("\\s", "").startsWith("{\"rows\":[{\"key\":\"a\"}],\"count\":1,"));
        assertTrue(out("delete --table t --prefix b --json").replaceAll("\\s", "").matches("\\{\"removed\":3,\"index\":\\d+}"));
        assertEquals("b\t0\n", out("scan"));
    }

    @Test
    @Tag("full")
    void shouldPrintAKeyAloneOnlyIfItFitsItsLine() {
        out("put --escaped a 1\\n2");
        assertEquals("a\n", out("scan --keys-only"));
        out("put --escaped b\\x0d 1");
        assertTrue(CliRun.refusal(1, kv("scan --keys-only")).contains("use --escaped"));
    }

    @Test
    void shouldNotPrintAValueWhoseLastByteALoadWouldRemove() {
        out("put --escaped a 1\\x0d");
        assertTrue(CliRun.refusal(1, kv("scan")).contains("use --escaped"));
    }

    @Test
    @Tag("full")
    void shouldPutAllBytesOfAFileOrOfStandardInput() throws IOException {
        final Path file = Files.write(dir.resolve("value"), new byte[] {(byte)0xFF, (byte)0xFE, 0, '\\', 'n', '\r', '\n'});
        out("put file --escaped --value-file " + file);
        assertEquals(0, CliRun.withInput("---\nreplicas: 3\n", kv("put input --value-file -")).code);
        out("put empty --value-file=-");
        assertEquals("empty\t\nfile\t\\xff\\xfe\\x00\\\\n\\x0d\\n\ninput\t---\\nreplicas: 3\\n\n", out("scan --escaped"));
    }

    @Test
    void shouldRefuseAValueFileBeforeItCreatesTheDirectory() throws IOException {
        assertTrue(CliRun.refusal(1, kv("put k --value-file " + dir.resolve("none"))).contains("no such file; name the file with the value"));
        final Path file = Files.write(dir.resolve("value"), new byte[Limits.VALUE_BYTES_CAP + 1]);
        assertTrue(CliRun.refusal(1, kv("put k --value-file " + file)).contains("is longer than"));
        assertFalse(Files.exists(dir.resolve("data")));
    }

    @Test
    @Tag("full")
    void shouldStoreArgumentsThatBeginWithADash() {
        out("put -- --help -h");
        out("put a -- -hello");
        out("put b -5");
        out("put c -");
        assertEquals("--help\t-h\na\t-hello\nb\t-5\nc\t-\n", out("scan"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "delete --prefix \"\"          | --prefix is empty",
        "delete --prefix=              | --prefix is empty",
        "delete --from \"\" --to b     | --from is empty",
        "delete --from a --to=         | --to is empty",
        "delete --from --to b          | --from",
        "delete --from --to=b          | --from",
        "delete --to --json            | --to",
        "delete --prefix               | --prefix",
        "delete                        | give a KEY, or a range",
        "delete k --prefix p           | not both",
        "put k v --value-file -        | not both",
        "put k -hello                  | then --,",
        "put k -h                      | then --,",
        "put k --help                  | then --,",
        "put -h v                      | then --,",
        "put k ---                     | then --,",
        "put k --json                  | then --,",
        "cas k old -hello              | then --,",
        "cas k -h new                  | then --,",
        "cas k old --escaped           | then --,",
        "get -hello                    | then --,",
        "delete -hello                 | then --,",
        "delete --prefx=a              | did you mean --pr"
    })
    void shouldRefuseACommandLineBeforeItOpensTheStore(final String line, final String message) {
        final String said = CliRun.refusal(2, kv(line));
        assertTrue(said.contains(message), said);
        assertFalse(Files.exists(dir.resolve("data")));
    }

    @Test
    void shouldStillPrintTheHelp() {
        for (final String line : new String[] {"put -h", "put k v --help", "put k --value-file f --help", "incr k --help", "delete --to b -h"}) {
            assertTrue(out(line).startsWith("Usage: cairn kv "), line);
        }
    }
}
