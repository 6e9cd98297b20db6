package io.cairn.engine.node.backup;

import io.cairn.engine.Checkpoint;
import io.cairn.wal.io.OperationObserver;
import io.cairn.wal.io.SimulatedOperation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static io.cairn.engine.node.backup.BackupRig.DATA;
import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * Compares every operation by which a checkpoint or a backup changes the disk with a transcript in the test resources. The crash tests show that the
 * order is safe, and the transcripts show what it is. A rename is listed under the old name, a link under the new one, and an open
 * file under the name that it was opened with. Consecutive writes to a file share a line, and numbers lose their leading zeros.
 */
@Tag("full")
final class CopyTranscriptTest {
    private final BackupRig rig = new BackupRig();
    private final List<String> transcript = new ArrayList<>();

    @BeforeEach
    void writeSource() {
        rig.settings.put("snapshot.incremental", "false");
        writeSnapshotAndLog();
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void shouldWriteACheckpointInThisOrder() throws IOException {
        record("a checkpoint with hard links", () -> new Checkpoint(Path.of("/linked")).take(rig.context(rig.io, DATA)));
        rig.io.linksSupported(false);
        record("a checkpoint without hard links", () -> new Checkpoint(Path.of("/copied")).take(rig.context(rig.io, DATA)));
        assertTranscript("checkpoint.txt");
    }

    @Test
    void shouldWriteAndPruneABackupInThisOrder() throws IOException {
        record("the first backup, with the log", () -> rig.backup().includeLog(true).take(DATA));
        writeSnapshotAndLog();
        rig.backup().includeLog(true).take(DATA);
        writeSnapshotAndLog();
        record("the third backup, which prunes the first", () -> rig.backup().includeLog(true).retain(2).take(DATA));
        assertTranscript("backup.txt");
    }

    private void writeSnapshotAndLog() {
        rig.launch(DATA);
        rig.put(3);
        rig.snapshot();
        rig.put(2);
        rig.stop();
    }

    private void record(final String title, final Runnable action) {
        transcript.add("# " + title);
        rig.io.observer((number, operation, path) -> onOperation(operation, path));
        action.run();
        rig.io.observer(OperationObserver.NONE);
    }

    private void onOperation(final SimulatedOperation operation, final Path path) {
        final String name = path.toString().replace('\\', '/').replaceAll("-\\d{13}\\b", "-TIME").replaceAll("\\b0+(?=\\d)", "");
        final String line = String.format("%-15s %s", operation, name);
        final boolean continuesWrite = operation == SimulatedOperation.WRITE && line.equals(transcript.get(transcript.size() - 1));
        if (!continuesWrite) {
            transcript.add(line);
        }
    }

    private void assertTranscript(final String name) throws IOException {
        final String actual = String.join("\n", transcript) + "\n";
        final Path copy = Files.writeString(Path.of("target", name), actual);
        try (InputStream expected = CopyTranscriptTest.class.getResourceAsStream(name)) {
            assertEquals(new String(expected.readAllBytes(), StandardCharsets.UTF_8), actual,
                "if the new order is intended, copy " + copy + " over the test resource");
        }
    }
}
