package io.cairn.engine.cli;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.wal.WalInspector;
import io.cairn.wal.io.MappedStorageIo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The commands that read a directory whose log has a damaged entry, without and with {@code --salvage}. */
final class SalvageTest {
    @Test
    @Tag("full")
    void shouldRefuseADamagedLogUnlessAskedToSalvageIt(@TempDir final Path dir) throws IOException {
        final String data = dir.resolve("data").toString();
        final long damagedIndex;
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(Path.of(data)).profile("small").set("snapshot.close.timeout", "0"))) {
            cairn.put("a".getBytes(US_ASCII), "kept".getBytes(US_ASCII));
            damagedIndex = cairn.put("b".getBytes(US_ASCII), "to be damaged".getBytes(US_ASCII));
            cairn.put("c".getBytes(US_ASCII), "lost".getBytes(US_ASCII));
        }
        final Path segment = new WalInspector(new MappedStorageIo(), Path.of(data, "wal")).segments().get(0).file();
        Files.writeString(segment, Files.readString(segment, ISO_8859_1).replace("to be damaged", "is now broken"), ISO_8859_1);

        final String export = dir.resolve("export").toString();
        final String refusal = CliRun.refusal(1, "export", "--data-dir", data, export);
        assertTrue(refusal.contains("index " + damagedIndex + ": ") && refusal.contains("--salvage"), refusal);
        assertTrue(CliRun.refusal(2, "kv", "--data-dir", data, "--salvage", "put", "k", "v").contains("--salvage is for"));

        final String warning = "cairn: warning: the log is damaged: entries " + damagedIndex + " to ";
        for (final List<String> command : List.of(
            List.of("rows=1 ", "export", "--data-dir", data, "--salvage", export),
            List.of("a\tkept\n", "kv", "--data-dir", data, "scan", "--salvage"),
            List.of("entry " + (damagedIndex - 1) + ", the rest is damaged", "wal", "replay", data, "--salvage"),
            List.of("index=" + (damagedIndex - 1) + " ", "checkpoint", data, "--to", dir.resolve("copy").toString(), "--allow-stale"))) {
            final CliRun run = CliRun.of(command.subList(1, command.size()).toArray(String[]::new));
            assertTrue(run.out.contains(command.get(0)) && run.err.contains(warning), command + ": " + run.out + run.err);
        }
    }
}
