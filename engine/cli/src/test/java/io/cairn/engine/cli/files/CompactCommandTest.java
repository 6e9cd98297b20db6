package io.cairn.engine.cli.files;

import io.cairn.engine.cli.CliRun;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class CompactCommandTest {
    @TempDir
    private Path dir;

    @Test
    @Tag("full")
    void shouldCompactADirectory() {
        final String data = dir.resolve("data").toString();
        CliRun.success("kv", "put", "city", "Turin", "--data-dir", data, "--profile", "small");
        final String text = CliRun.success("compact", data, "--profile", "small").out;
        assertTrue(text.matches("OK before=\\d+ after=\\d+\n"), text);
        final String json = CliRun.success("compact", "--data-dir", data, "--profile", "small", "--set", "threading.mode=invoker", "--json").out;
        assertTrue(json.contains("\"bytesBefore\": ") && json.contains("\"bytes\": "), json);
        assertEquals(1, CliRun.success("snapshot", "list", data).out.lines().filter(line -> line.contains(" full ")).count());
        CliRun.success("compact", data, "--profile", "small", "--set", "snapshot.fallback=auto");
        assertEquals(2, CliRun.success("snapshot", "list", data).out.lines().filter(line -> line.contains(" full ")).count());
        assertEquals("Turin\n", CliRun.success("kv", "get", "city", "--data-dir", data, "--profile", "small").out);
    }

    @Test
    void shouldRefuseWhatNamesNoStoreOrTwo() {
        assertTrue(CliRun.refusal(1, "compact", dir.resolve("missing").toString()).contains("no such directory"));
        assertTrue(CliRun.refusal(2, "compact", dir.toString(), "--cluster", "127.0.0.1:1").contains("not both"));
    }

    @Test
    @Tag("full")
    void shouldCompactEveryMemberAndNameThoseThatAreAbsent() {
        try (Members members = new Members()) {
            members.launch(dir, false, 2);
            final String cluster = members.endpoint(0);
            CliRun.success("kv", "put", "city", "Turin", "--cluster", cluster);
            final String text = CliRun.success("compact", "--cluster", cluster).out;
            assertTrue(text.matches("OK member=0 before=\\d+ after=\\d+\nOK member=1 before=\\d+ after=\\d+\n"), text);
            final String list = CliRun.success("snapshot", "list", members.directory(0).toString()).out;
            assertEquals(1, list.lines().filter(line -> line.contains(" full ")).count(), list);
            members.stop(1);
            final CliRun partial = CliRun.of("compact", "--cluster", cluster);
            assertTrue(partial.out.startsWith("OK member=0 ") && partial.err.contains("not compacted: " + members.endpoint(1)), partial.err);
        }
    }
}
