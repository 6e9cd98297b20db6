package io.cairn.engine.cli.store;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ShortCommandsTest {
    @TempDir
    private Path dir;

    @Tag("full")
    @Test
    void shouldNotPrefetchThePageFilesForOneCommand() throws Exception {
        final Path data = dir.resolve("data");
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(data).profile("small").set("durability", "os"))) {
            for (int i = 0; i < 200; i++) {
                store.table("blobs", KeyCodec.INT, Codec.BYTES).put(i, new byte[100_000]);
            }
            store.engine().compact().get(1, TimeUnit.MINUTES);
        }
        final Path events = dir.resolve("threads.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.ThreadStart");
            recording.start();
            CliRun.success("kv", "--data-dir", data.toString(), "put", "a", "b");
            CliRun.success("snapshot", "take", data.toString());
            recording.stop();
            recording.dump(events);
        }
        final List<String> started = RecordingFile.readAllEvents(events).stream().filter(event -> event.hasField("parentThread"))
            .map(event -> event.getThread("thread")).filter(Objects::nonNull).map(thread -> String.valueOf(thread.getJavaName())).toList();
        assertTrue(started.stream().anyMatch(name -> name.startsWith("cairn-")), started::toString);
        assertFalse(started.contains("cairn-prefetch"), started::toString);
    }
}
